//! The overview lists of `status` and `top`: elections, ballots, auctions, pipelines, schedules, docs, texts, topics, journals, uploads.
//!
//! ```text
//!   a list query for each kind ──▶ Lists ──▶ tables (`status`) · lines (`top`) · JSON
//! ```
//!
//! A machine with something to show adds its query to [`Lists`], and implements [`Row`] for the rows of the reply.
//! Empty lists are not shown.

use crate::cli::common::exit::Failure;

use crate::cli::common::pages::{Listing, Whole, json_of, rows};
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use crate::cli::show::{brief_text, counted, time};
use serde_json::{Map, Value};
use std::fmt::Debug;
use synod_client::Space;
use synod_client::verbs::{auction, ballot, blob, doc, election, journal, pipeline, schedule, text, topic};

/// Rows shown of one table; the list query returns the others.
const ROWS: usize = 20;

/// The cells of a row, each with the heading of its column.
type Cells = Vec<(&'static str, String)>;

/// A row of a list, for people.
trait Row: Debug {
    fn cells(&self, now: u64, paint: Paint) -> Cells;

    /// The summary; `None` if the row is not worth a line.
    fn line(&self, _now: u64) -> Option<String> {
        None
    }
}

impl Row for election::ListElection {
    fn cells(&self, now: u64, _: Paint) -> Cells {
        vec![
            ("election", brief_text(&self.election, 40)),
            ("leader", brief_text(&self.agent, 40)),
            ("term", self.term.to_string()),
            ("since", ago(self.since, now)),
            ("ends", if self.until == 0 { "with its session".to_owned() } else { until(self.until, now) }),
            ("waiting", self.candidates.to_string()),
        ]
    }

    fn line(&self, now: u64) -> Option<String> {
        let line = match self.candidates {
            0 => String::new(),
            n => format!(", {n} waiting"),
        };
        let (agent, election) = (brief_text(&self.agent, 40), brief_text(&self.election, 40));
        let since = time::short(now.saturating_sub(self.since));
        Some(format!("election {election}: led by {agent} for {since}, term {}{line}", self.term))
    }
}

impl Row for ballot::ListBallot {
    fn cells(&self, now: u64, _: Paint) -> Cells {
        vec![
            ("ballot", self.ballot.to_string()),
            ("name", brief_text(&self.name, 30)),
            ("question", brief_text(&self.question, 40)),
            ("votes", self.votes.to_string()),
            ("voters", self.seats.to_string()),
            ("ends", until(self.deadline, now)),
        ]
    }

    fn line(&self, now: u64) -> Option<String> {
        let (name, ends) = (brief_text(&self.name, 40), until(self.deadline, now));
        let Self { ballot, votes, seats, .. } = self;
        Some(format!("ballot {ballot} on {name}: {votes} of {seats} votes, ends {ends}"))
    }
}

impl Row for auction::ListAuction {
    fn cells(&self, now: u64, _: Paint) -> Cells {
        vec![
            ("auction", self.auction.to_string()),
            ("market", brief_text(&self.market, 30)),
            ("asked by", brief_text(&self.by, 30)),
            ("state", brief_text(&self.state, 10)),
            ("bids", self.standing.to_string()),
            ("closes", until(self.reply_by, now)),
            ("no reply from", names(&self.silent)),
            ("workers", names(&self.workers)),
        ]
    }

    fn line(&self, now: u64) -> Option<String> {
        let (silent, closes) = (names(&self.silent), until(self.reply_by, now));
        let state = match self.state.as_str() {
            "awarded" => format!("awarded to {}", names(&self.workers)),
            "open" if silent.is_empty() => format!("closes {closes}"),
            "open" => format!("closes {closes}, no reply from {silent}"),
            _ => "closed, needs a manual award".to_owned(),
        };
        let (market, bids) = (brief_text(&self.market, 40), counted(self.standing as usize, "bid"));
        Some(format!("auction {} in {market}: {bids}, {state}", self.auction))
    }
}

impl Row for pipeline::PipelinesPipeline {
    fn cells(&self, _: u64, paint: Paint) -> Cells {
        vec![
            ("pipeline", brief_text(&self.pipeline, 40)),
            ("version", self.version.to_string()),
            ("running", self.items.running.to_string()),
            ("stalled", wrong(self.items.stalled, paint)),
            ("done", self.items.done.to_string()),
            ("failed", self.items.failed.to_string()),
            ("", if self.paused { paint.yellow("paused") } else { String::new() }),
        ]
    }

    fn line(&self, _: u64) -> Option<String> {
        let (running, stalled) = (self.items.running, self.items.stalled);
        let waits = match stalled {
            0 => String::new(),
            n => format!(", {n} stalled by dead jobs"),
        };
        let name = brief_text(&self.pipeline, 40);
        (running + stalled > 0).then(|| format!("pipeline {name}: {running} running{waits}"))
    }
}

impl Row for schedule::ListSchedule {
    fn cells(&self, now: u64, paint: Paint) -> Cells {
        let when = match (&self.cron, self.every_ms) {
            (Some(cron), _) => format!("{} {}", brief_text(cron, 40), brief_text(&self.zone, 30)),
            (None, Some(ms)) => format!("every {}", time::span(ms)),
            (None, None) => "once".to_owned(),
        };
        let local = brief_text(self.next_local.as_deref().unwrap_or_default(), 40);
        let next = match self.next {
            None | Some(0) => "never".to_owned(),
            Some(next) => format!("{} ({local})", until(next, now)),
        };
        let refused = self.refused.to_string();
        let was_refused = self.last.as_ref().is_some_and(|last| last.refused.is_some());
        vec![
            ("schedule", brief_text(&self.schedule, 40)),
            ("when", when),
            ("state", brief_text(&self.state, 10)),
            ("next", next),
            ("runs", self.fired.to_string()),
            ("refused", if was_refused { paint.red(&refused) } else { refused }),
            ("set by", brief_text(&self.agent, 30)),
        ]
    }

    fn line(&self, _: u64) -> Option<String> {
        // A schedule without a problem needs no line.
        let (name, code) = (brief_text(&self.schedule, 40), self.last.as_ref()?.refused.as_ref()?);
        Some(format!("schedule {name}: the last run was refused: {code}"))
    }
}

impl Row for doc::ListDoc {
    fn cells(&self, now: u64, _: Paint) -> Cells {
        vec![
            ("doc", brief_text(&self.doc, 40)),
            ("keys", self.keys.to_string()),
            ("entries", self.entries.to_string()),
            ("copies", self.actors.to_string()),
            ("changed", ago(self.at, now)),
            ("by", brief_text(&self.agent, 30)),
        ]
    }
}

impl Row for text::ListText {
    fn cells(&self, now: u64, _: Paint) -> Cells {
        vec![
            ("text", brief_text(&self.text, 60)),
            ("version", self.version.to_string()),
            ("length", self.length.to_string()),
            ("changed", ago(self.at, now)),
            ("by", brief_text(&self.agent, 30)),
        ]
    }
}

impl Row for topic::ListTopic {
    fn cells(&self, now: u64, _: Paint) -> Cells {
        vec![
            ("topic", brief_text(&self.topic, 40)),
            ("kept", self.next.saturating_sub(self.first).to_string()),
            ("next", self.next.to_string()),
            ("bytes", time::bytes(self.bytes)),
            ("groups", self.groups.to_string()),
            ("newest", self.newest.map_or(String::new(), |newest| ago(newest, now))),
        ]
    }
}

impl Row for topic::GroupsGroup {
    fn cells(&self, _: u64, paint: Paint) -> Cells {
        let is_unread = self.members == 0 && self.lag > 0;
        let marked = |n: u64| if is_unread { paint.yellow(&n.to_string()) } else { n.to_string() };
        vec![
            ("group", brief_text(&self.group, 40)),
            ("topic", brief_text(&self.topic, 40)),
            ("members", marked(self.members)),
            ("lag", marked(self.lag)),
            ("pending", self.pending.to_string()),
            ("dead", wrong(self.dead, paint)),
        ]
    }
}

impl Row for journal::CategoriesCategory {
    fn cells(&self, _: u64, _: Paint) -> Cells {
        vec![
            ("category", brief_text(&self.category, 40)),
            ("journals", self.journals.to_string()),
            ("events", self.events.to_string()),
            ("removed", self.removed.to_string()),
        ]
    }
}

impl Row for blob::UploadReply {
    fn cells(&self, now: u64, _: Paint) -> Cells {
        vec![
            ("upload", self.upload.to_string()),
            ("received", time::bytes(self.offset)),
            ("size", self.size.map_or("?".to_owned(), time::bytes)),
            ("by", brief_text(&self.agent, 40)),
            ("expires", until(self.until, now)),
        ]
    }
}

/// A count that should be zero.
fn wrong(count: u64, paint: Paint) -> String {
    if count == 0 { paint.dim("·") } else { paint.red(&count.to_string()) }
}

/// The time since a timestamp.
fn ago(at: u64, now: u64) -> String {
    format!("{} ago", time::short(now.saturating_sub(at)))
}

/// The time left until a timestamp.
fn until(at: u64, now: u64) -> String {
    match at.saturating_sub(now) {
        0 => "now".to_owned(),
        ms => format!("in {}", time::short(ms)),
    }
}

/// The first five names.
fn names(names: &[String]) -> String {
    names.iter().take(5).map(|name| brief_text(name, 20)).collect::<Vec<_>>().join(", ")
}

/// The rows of one kind.
#[derive(Debug)]
struct List {
    /// The member with the rows, in the JSON output and in the query's reply.
    name: &'static str,
    /// The query that lists them, as on the command line.
    query: String,
    rows: Vec<Box<dyn Row>>,
    json: Value,
}

impl List {
    fn new<V: Listing<Row: Row + 'static>>(found: Vec<Whole<V::Row>>) -> List {
        let json = json_of(&found);
        let rows = found.into_iter().map(|row| Box::new(row.fields) as Box<dyn Row>).collect();
        List { name: V::OF, query: format!("{} {}", V::MACHINE, V::VERB), rows, json }
    }

    /// The rows of these queries, one after the other.
    async fn of<V: Listing<Row: Row + 'static>>(
        space: &Space,
        queries: impl IntoIterator<Item = V>,
        at: Option<&str>,
    ) -> Result<List, Failure> {
        let mut found = Vec::new();
        for query in queries {
            found.extend(rows(space, query, at).await?);
        }
        Ok(List::new::<V>(found))
    }
}

/// The rows of every kind, as the node returned them.
#[derive(Debug, Default)]
pub struct Lists(Vec<List>);

impl Lists {
    /// Queries elections, ballots, auctions, pipelines, schedules, docs and texts, now or as of a past index or time.
    pub async fn decisions(space: &Space, at: Option<&str>) -> Result<Lists, Failure> {
        let ballots = ballot::List { state: Some("open".into()), ..Default::default() };
        let auctions = |state: &str| auction::List { state: Some(state.into()), ..Default::default() };
        Ok(Lists(vec![
            List::of(space, [election::List::default()], at).await?,
            List::of(space, [ballots], at).await?,
            List::of(space, ["open", "closed", "awarded"].map(auctions), at).await?,
            List::of(space, [pipeline::Pipelines::default()], at).await?,
            List::of(space, [schedule::List::default()], at).await?,
            List::of(space, [doc::List::default()], at).await?,
            List::of(space, [text::List::default()], at).await?,
        ]))
    }

    /// Queries topics, consumer groups, journals and unfinished uploads.
    pub async fn streams(space: &Space, at: Option<&str>) -> Result<Lists, Failure> {
        Ok(Lists(vec![
            List::of(space, [topic::List::default()], at).await?,
            List::of(space, [topic::Groups::default()], at).await?,
            List::of(space, [journal::Categories::default()], at).await?,
            List::of(space, [blob::Uploads::default()], at).await?,
        ]))
    }

    /// For programs.
    pub fn json(&self) -> Map<String, Value> {
        Map::from_iter(self.0.iter().map(|list| (list.name.to_owned(), list.json.clone())))
    }

    /// For people: a table for each kind that has rows, with an empty line before each.
    pub fn text(&self, now: u64, paint: Paint) -> String {
        let mut out = String::new();
        for List { query, rows, .. } in &self.0 {
            let Some(first) = rows.first() else { continue };
            let mut table = Table::new(first.cells(now, paint).into_iter().map(|(head, _)| head));
            for row in rows.iter().take(ROWS) {
                table.row(row.cells(now, paint).into_iter().map(|(_, cell)| cell));
            }
            out.push_str(&format!("\n{}", table.text(paint)));
            if rows.len() > ROWS {
                out.push_str(&paint.dim(&format!("and {} more: synod {query}\n", rows.len() - ROWS)));
            }
        }
        out
    }

    /// At most `most` summary lines; the last one counts the rest.
    pub fn lines(&self, now: u64, most: usize) -> Vec<String> {
        let all = self.0.iter().flat_map(|list| &list.rows).filter_map(|row| row.line(now));
        let mut lines: Vec<String> = all.collect();
        if lines.len() > most {
            let more = lines.len() + 1 - most;
            lines.truncate(most.saturating_sub(1));
            lines.push(format!("and {}: synod status", counted(more, "decision")));
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn list<V: Listing<Row: Row + 'static>>(rows: impl IntoIterator<Item = Value>) -> List {
        List::new::<V>(rows.into_iter().map(|row| Whole::read(row).unwrap()).collect())
    }

    fn elections(n: usize) -> Lists {
        let election = |n| json!({"election": format!("job-{n}"), "agent": "heron", "term": 7, "since": 1_000, "until": 9_000, "candidates": n});
        Lists(vec![list::<election::List>((0..n).map(election))])
    }

    #[test]
    fn empty_lists_are_not_shown() {
        assert_eq!(elections(0).text(0, Paint::off()), "");
        assert!(elections(0).lines(0, 5).is_empty());
    }

    #[test]
    fn the_summary_is_limited() {
        let lines = elections(9).lines(5_000, 4);
        assert_eq!(lines[0], "election job-0: led by heron for 4 s, term 7");
        assert_eq!(lines[1], "election job-1: led by heron for 4 s, term 7, 1 waiting");
        assert_eq!(lines[3], "and 6 decisions: synod status");
        assert_eq!(elections(4).lines(5_000, 4).len(), 4);
    }

    #[test]
    fn each_kind_has_its_table() {
        let groups = (0..25).map(|n| json!({"group": format!("g{n:02}"), "topic": "t", "members": 0, "lag": 3, "pending": 1, "dead": n}));
        let topic =
            json!({"topic": "orders", "first": 5, "next": 12, "bytes": 2048, "groups": 1, "newest": 4_000});
        let upload = json!({"upload": 12, "offset": 1024, "size": 4096, "part_bytes": 1024, "since": 0, "agent": "heron", "until": 9_000});
        let lists = vec![
            list::<topic::List>([topic]),
            list::<topic::Groups>(groups),
            list::<journal::Categories>([
                json!({"category": "order", "journals": 2, "events": 9, "removed": 1}),
            ]),
            list::<blob::Uploads>([upload]),
        ];
        let text = Lists(lists).text(9_000, Paint::off()) + &elections(1).text(5_000, Paint::off());
        let lines: Vec<Vec<&str>> = text.lines().map(|line| line.split_whitespace().collect()).collect();
        assert_eq!(lines[1], ["topic", "kept", "next", "bytes", "groups", "newest"]);
        assert_eq!(&lines[2][..3], ["orders", "7", "12"]);
        assert_eq!(lines[5], ["g00", "t", "0", "3", "1", "·"]);
        assert!(text.contains("and 5 more: synod topic groups"), "{text}");
        assert!(lines.contains(&vec!["order", "2", "9", "1"]), "{text}");
        assert!(lines.iter().any(|line| line.first() == Some(&"12") && line.contains(&"heron")), "{text}");
        assert_eq!(lines.last().unwrap(), &["job-0", "heron", "7", "4", "s", "ago", "in", "4", "s", "0"]);
    }
}
