//! `synod doctor`: checks the data directory, its spaces and the node, and says how to fix what is wrong.
//!
//! Each check prints one line: ok, warn or fail, the finding, and what to do.
//! It reads the whole data directory and queries the node. It writes only a probe file, which it removes.
//! Run by a coding agent, it also reports what the agent's sandbox blocks, and the setting that allows it ([`sandbox`]).

mod sandbox;

use super::reports::{self, Cluster, Ready};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::json::typed;
use crate::cli::common::place::Place;
use crate::cli::common::runtime::quick;
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::{Progress, time};
use clap::Command;
use serde_json::json;
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;
use std::time::{Duration, Instant};
use synod_client::verbs::Stamped;
use synod_client::{Error, Fault, Synod};
use synod_node::node::copy::Restored;
use synod_node::node::parts::Store;
use synod_node::node::salvage;

/// Below this much free space the node will soon refuse work.
const ROOM_LEAST: u64 = 256 << 20;
/// Slower flushes than this make every command slow.
const SYNC_SLOW: Duration = Duration::from_millis(20);
/// How many flushes are measured.
const SYNCS: usize = 32;
/// A clock difference below this is not reported.
const CLOCK_FAR_MS: u64 = 2_000;

/// A certificate that expires sooner should have been renewed: 14 days, in milliseconds.
const RENEW_MS: u64 = 14 * 86_400_000;

/// A nightly backup of this age has failed at least once: two days, in milliseconds.
const BACKUP_OLD_MS: u64 = 2 * 86_400_000;

/// Defines the command.
pub fn command() -> Command {
    Command::new("doctor")
        .about("Check the data directory, disk, clock, token, spaces and node, and suggest fixes")
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Mark {
    Ok,
    Warn,
    Fail,
}

struct Line {
    mark: Mark,
    about: &'static str,
    text: String,
}

fn ok(about: &'static str, text: impl Into<String>) -> Line {
    Line { mark: Mark::Ok, about, text: text.into() }
}
fn warn(about: &'static str, text: impl Into<String>) -> Line {
    Line { mark: Mark::Warn, ..ok(about, text) }
}
fn fail(about: &'static str, text: impl Into<String>) -> Line {
    Line { mark: Mark::Fail, ..ok(about, text) }
}

/// Runs the checks and prints them. The exit code is 5 if one fails.
pub fn run(place: &Place) -> Result<Exit, Failure> {
    let dir = place.options.data_dir();
    let mut lines = vec![version()];
    if place.options.url.is_none() {
        // The owner's token is no concern of a caller that has another one.
        let is_shown = |line: &Line| line.about != "token" || place.options.token.is_none();
        lines.extend(directory(&dir).into_iter().filter(is_shown));
        lines.extend(
            place
                .spaces()
                .iter()
                .flat_map(|(name, path)| space(name, path).into_iter().chain(parts(name, path))),
        );
        let elsewhere: Vec<String> = synod_node::cluster::Layout::elsewhere(&dir).into_keys().collect();
        lines.extend((!elsewhere.is_empty()).then(|| {
            ok(
                "elsewhere",
                format!(
                    "not checked: the files of {}; run `synod doctor` on the other members too",
                    synod_node::cluster::named(&elsewhere)
                ),
            )
        }));
    }
    lines.extend(quick(async { Ok(node(place).await) })?);
    lines.extend(sandbox::lines(&lines, &dir));
    let worst = lines.iter().map(|line| line.mark).max().unwrap_or(Mark::Ok);
    let word = |mark| ["ok", "warn", "fail"][mark as usize];
    let check = |line: &Line| json!({"check": line.about, "result": word(line.mark), "detail": line.text});
    let checks: Vec<_> = lines.iter().map(check).collect();
    let paint = Paint::stdout();
    let shown = |line: &Line| {
        let colour = [Paint::green, Paint::yellow, Paint::red][line.mark as usize];
        let mark = colour(paint, &format!("{:<4}", word(line.mark)));
        format!("{mark}  {:<10} {}\n", line.about, line.text)
    };
    place
        .say(json!({"result": word(worst), "checks": checks}), lines.iter().map(shown).collect::<String>())?;
    Ok(if worst == Mark::Fail { Exit::Wrong } else { Exit::Done })
}

fn version() -> Line {
    ok(
        "version",
        format!("synod {} on {} {}", crate::cli::VERSION, std::env::consts::OS, std::env::consts::ARCH),
    )
}

fn directory(dir: &Path) -> Vec<Line> {
    let meta = match fs::metadata(dir) {
        Ok(meta) if meta.is_dir() => meta,
        Ok(_) => {
            return vec![fail(
                "directory",
                format!("{} is not a directory; choose another with --data", dir.display()),
            )];
        }
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            return vec![warn(
                "directory",
                format!("{} does not exist yet; `synod serve` creates it", dir.display()),
            )];
        }
        Err(error) => return vec![fail("directory", format!("cannot read {}: {error}", dir.display()))],
    };
    vec![permissions(dir, &meta), token(dir), room(dir), flush(dir)]
}

/// Checks whether the files of a space are complete, undamaged and belong together. This reads its log.
fn space(name: &str, path: &Path) -> Vec<Line> {
    match salvage::faults(path) {
        Ok(faults) if faults.is_empty() => {
            vec![ok("space", format!("`{name}`: its files are complete and consistent"))]
        }
        Ok(faults) => faults.iter().map(|what| fail("space", format!("`{name}`: {what}"))).collect(),
        Err(error) => vec![warn("space", format!("cannot read `{name}`: {error}"))],
    }
}

/// Compares the parts of artefacts in the files of a space with their hashes.
fn parts(name: &str, path: &Path) -> Option<Line> {
    let store = Store::new(path);
    let all = match store.list() {
        Ok(all) if all.is_empty() => return None,
        Ok(all) => all,
        Err(error) => return Some(warn("parts", format!("cannot read those of `{name}`: {error}"))),
    };
    let mut progress = Progress::default();
    let damaged = all.iter().enumerate().filter(|(nth, part)| {
        progress.tell(|| format!("checked {nth} of {} parts of artefacts", all.len()));
        // A running node may remove a file while it is read.
        !fs::read(store.path(part)).is_ok_and(|bytes| part.matches(&bytes)) && store.has(part)
    });
    let damaged: Vec<String> = damaged.map(|(_, part)| store.path(part).display().to_string()).collect();
    Some(match damaged.len() {
        0 => ok("parts", format!("`{name}`: {} parts of artefacts match their hashes", all.len())),
        _ => fail(
            "parts",
            format!(
                "`{name}`: damaged: {}; delete these files, and a member of a cluster fetches them again",
                show::some(&damaged, 5, ", ")
            ),
        ),
    })
}

fn permissions(dir: &Path, meta: &fs::Metadata) -> Line {
    let mode = meta.permissions().mode() & 0o777;
    if meta.uid() != rustix::process::geteuid().as_raw() {
        return warn(
            "directory",
            format!(
                "{} belongs to user {}, and this is user {}; run the node as the owner",
                dir.display(),
                meta.uid(),
                rustix::process::geteuid().as_raw()
            ),
        );
    }
    match mode & 0o022 {
        0 => ok("directory", format!("{} (mode {mode:03o})", dir.display())),
        _ => fail(
            "directory",
            format!(
                "other users can write to {0} (mode {mode:03o}); fix it with: chmod go-w {0}",
                dir.display()
            ),
        ),
    }
}

fn token(dir: &Path) -> Line {
    let path = dir.join("token");
    match fs::metadata(&path) {
        Ok(meta) if meta.permissions().mode() & 0o077 != 0 => {
            fail("token", format!("other users can read {0}; fix it with: chmod 600 {0}", path.display()))
        }
        Ok(_) => match fs::File::open(&path) {
            Ok(_) => ok("token", format!("{} (mode 600)", path.display())),
            Err(error) => fail("token", format!("cannot read {}: {error}", path.display())),
        },
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => match dir.join("spaces").is_dir() {
            true => fail(
                "token",
                "the token file is missing; restore it, or create a new token with: synod repair token",
            ),
            false => warn("token", "no token yet; the first `synod serve` creates it, or set SYNOD_TOKEN"),
        },
        Err(error) => fail("token", format!("cannot read {}: {error}", path.display())),
    }
}

fn room(dir: &Path) -> Line {
    match rustix::fs::statvfs(dir) {
        Ok(stat) => {
            let free = stat.f_bavail.saturating_mul(stat.f_frsize);
            match free < ROOM_LEAST {
                true => fail(
                    "disk",
                    format!(
                        "{} free, less than {}; free some space, or the node will soon refuse work",
                        time::bytes(free),
                        time::bytes(ROOM_LEAST)
                    ),
                ),
                false => ok("disk", format!("{} free", time::bytes(free))),
            }
        }
        Err(error) => warn("disk", format!("cannot read the free space: {error}")),
    }
}

/// The duration of a durable overwrite, which is the lower bound for every command.
fn flush(dir: &Path) -> Line {
    let path = dir.join(format!("doctor-{}", std::process::id()));
    let measured = measure(&path);
    let _ = fs::remove_file(&path);
    match measured {
        Ok(median) if median > SYNC_SLOW => warn(
            "flush",
            format!("median {}; every command waits for a flush: use a faster disk", micros(median)),
        ),
        Ok(median) => ok("flush", format!("median {}", micros(median))),
        Err(error) => fail("flush", format!("cannot write in {}: {error}", dir.display())),
    }
}

fn measure(path: &Path) -> std::io::Result<Duration> {
    use std::os::unix::fs::FileExt;
    let file = fs::OpenOptions::new().read(true).write(true).create_new(true).open(path)?;
    file.write_all_at(&[0; 64 << 10], 0)?;
    file.sync_all()?;
    let mut took = Vec::with_capacity(SYNCS);
    for n in 0..SYNCS {
        let since = Instant::now();
        file.write_all_at(&[n as u8; 512], (n * 512) as u64)?;
        file.sync_data()?;
        took.push(since.elapsed());
    }
    took.sort();
    Ok(took[SYNCS / 2])
}

fn micros(span: Duration) -> String {
    format!("{} µs", span.as_micros())
}

async fn node(place: &Place) -> Vec<Line> {
    let synod = match Synod::connect(place.options.clone()) {
        Ok(synod) => synod,
        // An unreadable address or token file is not the same as no node.
        Err(error) if matches!(error, Error::Fault(Fault::Setup(_))) => {
            return vec![fail("node", error.to_string())];
        }
        Err(error) => return vec![warn("node", error.to_string())],
    };
    let base = synod.target().base.clone();
    match synod.get("/healthz").await {
        Ok(_) => {}
        // With an untrusted certificate the node may well be running; the message says what to do.
        Err(error @ Error::Fault(Fault::Setup(_))) => return vec![fail("node", error.to_string())],
        Err(error) => {
            return vec![fail("node", format!("{error}; if it is not running, start it with: synod serve"))];
        }
    }
    let mut lines = vec![ok("node", format!("answers at {base}"))];
    let mut until = None;
    lines.push(match synod.get("/readyz").await {
        Ok(text) => {
            let Ready { mut degraded, warnings, certified_until } =
                serde_json::from_str(&text).unwrap_or_default();
            until = certified_until;
            degraded.extend(warnings);
            if degraded.is_empty() {
                ok("ready", "accepts requests")
            } else {
                warn("ready", degraded.join("; "))
            }
        }
        Err(error) => fail("ready", error.to_string()),
    });
    lines.extend(until.map(|until| certificate(until, time::now())));
    lines.extend(
        crate::cli::operate::doctor::last_restore(&synod, &place.space).await.map(|told| ok("backup", told)),
    );
    lines.push(backup(last_backup(&synod).await, time::now()));
    let cluster = super::copies::cluster(&synod).await.unwrap_or_default();
    lines.extend(super::cluster::status::summary(&cluster).map(|summary| match summary {
        (text, true) => ok("cluster", text),
        (text, false) => warn("cluster", format!("{text}; see `synod cluster status`")),
    }));
    let machines = reports::read(&cluster).ok().and_then(|cluster: Cluster| cluster.artefacts);
    lines.extend(machines.as_ref().map(|members| match super::copies::summary(members) {
        (text, true) => ok("artefacts", text),
        (text, _) if members.iter().any(|member| member.lost > 0) => {
            fail("artefacts", format!("{text}; restore a backup, or delete their blobs and store them again"))
        }
        (text, false) => warn("artefacts", format!("{text}; see `synod cluster status`")),
    }));
    match synod.space(&place.space).call("space", "show", &json!({})).await {
        Ok(about) => {
            lines.push(ok("access", format!("the token gives access to `{}`", place.space)));
            // Without the fields of the reply, so that a node of any version can be checked.
            lines.push(clock(
                typed::<Stamped>(about).ok().and_then(|about| about.time).unwrap_or(0),
                time::now(),
            ));
        }
        // A proxy says what its council needs.
        Err(error)
            if error.is("unauthenticated") && crate::cli::common::place::is_in(&place.options.data_dir()) =>
        {
            lines.push(fail("access", error.to_string()));
        }
        Err(error) if error.is("unauthenticated") => {
            let is_owners =
                place.options.token.is_none() && crate::cli::common::start::is_possible(&place.options);
            let why = match is_owners {
                true => {
                    "the node does not know the token of its data directory; create a new one with: synod repair token"
                }
                false => "the token has ended or is unknown to this node; ask a person for a new one",
            };
            lines.push(fail("access", why));
        }
        Err(error) => lines.push(warn("access", error.to_string())),
    }
    lines
}

/// Reports when the certificate expires.
fn certificate(until: u64, now: u64) -> Line {
    let Some(left) = until.checked_sub(now) else {
        return fail(
            "tls",
            format!(
                "the certificate expired {}; renew it, and the node reloads it automatically",
                time::rfc3339(until)
            ),
        );
    };
    let about = format!("the certificate is valid for {}, until {}", time::span(left), time::rfc3339(until));
    match left < RENEW_MS {
        true => warn("tls", format!("{about}; renew it, and the node reloads it automatically")),
        false => ok("tls", about),
    }
}

/// Replicated time stands still without requests, so only a time ahead of this clock is a problem.
fn clock(node: u64, here: u64) -> Line {
    match node.checked_sub(here) {
        Some(ahead) if ahead > CLOCK_FAR_MS => warn(
            "clock",
            format!(
                "the space is {} ahead of this machine's clock; correct the clock, or accept it with: synod space accept-clock",
                time::span(ahead)
            ),
        ),
        _ => ok("clock", format!("the space's time is {}", time::rfc3339(node))),
    }
}

/// When the last complete backup of a running node was taken.
pub async fn last_backup(synod: &Synod) -> Option<u64> {
    serde_json::from_str::<serde_json::Value>(&synod.get("/copy?last").await.ok()?).ok()?["taken"].as_u64()
}

fn backup(taken: Option<u64>, now: u64) -> Line {
    let Some(age) = taken.map(|taken| now.saturating_sub(taken)) else {
        return ok("backup", "this node knows of none; make one with: synod backup DIR");
    };
    let text = format!("the last complete one is {} old", time::span(age));
    if age < BACKUP_OLD_MS {
        ok("backup", text)
    } else {
        warn("backup", format!("{text}; check the job that makes it"))
    }
}

/// When and from what a space of a running node was last restored; `None` if it never was.
pub async fn last_restore(synod: &Synod, space: &str) -> Option<String> {
    let all: BTreeMap<String, Restored> =
        serde_json::from_str(&synod.get("/copy?restored").await.ok()?).ok()?;
    let Restored { at, from, taken, index } = all.get(space)?;
    Some(format!(
        "restored {} from {}, a backup of {} up to index {index}",
        time::rfc3339(*at),
        show::harmless(from),
        time::rfc3339(*taken),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_readable_token_is_found() {
        let dir = std::env::temp_dir().join(format!("synod-doctor-{}", std::process::id()));
        let _ = fs::remove_dir_all(&dir);
        assert_eq!(directory(&dir)[0].mark, Mark::Warn);
        fs::create_dir_all(&dir).unwrap();
        fs::set_permissions(&dir, fs::Permissions::from_mode(0o700)).unwrap();
        fs::write(dir.join("token"), "x").unwrap();
        fs::set_permissions(dir.join("token"), fs::Permissions::from_mode(0o644)).unwrap();
        let lines = directory(&dir);
        let mark = |about: &str| lines.iter().find(|line| line.about == about).unwrap().mark;
        assert_eq!((mark("directory"), mark("token")), (Mark::Ok, Mark::Fail));
        assert_ne!(mark("flush"), Mark::Fail);
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 1, "the probe file is removed");
        fs::remove_dir_all(dir).unwrap();
        let days = |n: u64| n * 86_400_000;
        assert_eq!(certificate(days(20_000), days(20_001)).mark, Mark::Fail);
        assert_eq!(certificate(days(20_013), days(20_000)).mark, Mark::Warn);
        assert_eq!(certificate(days(20_015), days(20_000)).mark, Mark::Ok);
        assert_eq!([1, 3].map(|age| backup(Some(0), days(age)).mark), [Mark::Ok, Mark::Warn]);
        assert_eq!(clock(10_000, 1_000).mark, Mark::Warn);
        assert_eq!(clock(1_000, 10_000).mark, Mark::Ok);
    }
}
