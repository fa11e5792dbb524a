//! The [effort](crate::effort) of Redis commands. Only those that walk keys, lists or sorted sets count: all others are bounded by the limit for replies.

use super::Keyspace;
use super::args::Args;
use crate::effort::EFFORT_MAX;
use crate::ids::Serial;

/// The effort of visiting a key or an element.
const VISIT: u64 = 30;
/// Patterns with at most this many bytes after each star take about linear time.
const SHORT: u64 = 16;

impl Keyspace {
    /// The effort of a command. One alone is too much only because of its pattern.
    pub(super) fn effort_of(&self, args: &Args<'_>) -> u64 {
        match args.text(0) {
            "keys" => matching(args.text(1), self.tables.keys.iter().map(|(name, _)| &**name)),
            "scan" => self.scanning(args),
            "dbsize" => matching("*", self.tables.keys.iter().map(|(name, _)| &**name)),
            "lrem" => self.walking(args, u64::MAX),
            "zcount" => self.walking(args, u64::MAX),
            "zrange" | "zrevrange" | "zrangebyscore" | "zrevrangebyscore" => {
                let limit = (4..args.len()).rfind(|at| args.is(*at, "limit")).map(|at| at + 1);
                let start = limit.or((!args.text(0).ends_with("byscore")).then_some(2));
                self.walking(args, start.map_or(0, |at| args.integer(at).map_or(0, |it| it as u64)))
            }
            "lrange" | "lindex" => self.walking(args, args.integer(2).map_or(0, i64::unsigned_abs)),
            _ => 0,
        }
    }

    fn walking(&self, args: &Args<'_>, elements_max: u64) -> u64 {
        let len = self.lookup(args.text(1), args.now()).map_or(0, |(_, row)| row.len);
        (len.min(elements_max) * VISIT).min(EFFORT_MAX)
    }

    fn scanning(&self, args: &Args<'_>) -> u64 {
        let option =
            |name| (2..args.len()).step_by(2).rfind(|at| args.is(*at, name)).map(|at| args.text(at + 1));
        let count =
            option("count").and_then(|count| count.parse::<u32>().ok().or(Some(u32::MAX))).unwrap_or(10);
        let rows = self.tables.names.iter_from(Serial(args.text(1).parse().unwrap_or(0)));
        matching(option("match").unwrap_or("*"), rows.take(count as usize).map(|(_, name)| &**name))
    }
}

/// The effort of matching names. What follows a star may be compared at each byte of a name.
fn matching<'n>(pattern: &str, names: impl Iterator<Item = &'n str>) -> u64 {
    let longest = pattern.split('*').skip(1).map(str::len).max().unwrap_or(0) as u64;
    let each_byte = 4 + (longest * longest / 32).min(2 * longest);
    let effort = names.map(|name| VISIT + name.len() as u64 * each_byte).fold(0, u64::saturating_add);
    if longest <= SHORT { effort.min(EFFORT_MAX) } else { effort }
}
