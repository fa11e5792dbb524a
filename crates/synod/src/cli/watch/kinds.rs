//! The overview lists of `status` and `top`: elections, ballots, auctions, pipelines, schedules, docs, texts, topics, journals, uploads.
//!
//! ```text
//!   an entry of DECISIONS or STREAMS for each kind ──list──▶ Lists ──▶ tables (`status`) · lines (`top`) · JSON
//! ```
//!
//! A machine with something to show adds an entry: its list query, the columns of its table, and a one-line summary.
//! Empty lists are not shown.

use crate::cli::common::exit::Failure;
use crate::cli::common::json::{items, object_of};
use crate::cli::common::pages::list;
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use crate::cli::show::{counted, time};
use serde_json::{Map, Value, json};
use synod_client::Space;

/// Rows shown of one table; the list query returns the others.
const ROWS: usize = 20;

/// One list.
#[derive(Debug)]
pub struct Kind {
    /// The member with the rows, in the JSON output and in the query's reply.
    name: &'static str,
    machine: &'static str,
    /// The query that lists them.
    verb: &'static str,
    /// Only rows in these states; all if empty.
    states: &'static [&'static str],
    columns: &'static [(&'static str, Cell)],
    /// The summary of one row; `None` if it is not worth a line.
    line: fn(&Value, u64) -> Option<String>,
}

/// The content of a column, by the field of the row.
#[derive(Debug)]
enum Cell {
    /// Text, cut after this many characters.
    Text(&'static str, usize),
    Count(&'static str),
    /// A count that should be zero.
    Wrong(&'static str),
    Bytes(&'static str),
    /// Time since.
    Ago(&'static str),
    /// Time until.
    In(&'static str),
    Names(&'static str),
    Own(fn(&Value, u64, Paint) -> String),
}

use Cell::{Ago, Bytes, Count, In, Names, Own, Text, Wrong};

/// Elections, ballots, auctions, pipelines, schedules, docs and texts.
pub const DECISIONS: &[Kind] = &[
    Kind {
        name: "elections",
        machine: "election",
        verb: "list",
        states: &[],
        columns: &[
            ("election", Text("election", 40)),
            ("leader", Text("agent", 40)),
            ("term", Count("term")),
            ("since", Ago("since")),
            (
                "ends",
                Own(|row, now, _| {
                    if count(row, "until") == 0 {
                        "with its session".to_owned()
                    } else {
                        until(row, "until", now)
                    }
                }),
            ),
            ("waiting", Count("candidates")),
        ],
        line: |row, now| {
            let line = match count(row, "candidates") {
                0 => String::new(),
                n => format!(", {n} waiting"),
            };
            let [agent, election] = ["agent", "election"].map(|name| show::brief(&row[name], 40));
            let since = time::short(now.saturating_sub(count(row, "since")));
            Some(format!("election {election}: led by {agent} for {since}, term {}{line}", row["term"]))
        },
    },
    Kind {
        name: "ballots",
        machine: "ballot",
        verb: "list",
        states: &["open"],
        columns: &[
            ("ballot", Count("ballot")),
            ("name", Text("name", 30)),
            ("question", Text("question", 40)),
            ("votes", Count("votes")),
            ("voters", Count("seats")),
            ("ends", In("deadline")),
        ],
        line: |row, now| {
            let (name, ends) = (show::brief(&row["name"], 40), until(row, "deadline", now));
            let (votes, seats) = (count(row, "votes"), count(row, "seats"));
            Some(format!("ballot {} on {name}: {votes} of {seats} votes, ends {ends}", row["ballot"]))
        },
    },
    Kind {
        name: "auctions",
        machine: "auction",
        verb: "list",
        states: &["open", "closed", "awarded"],
        columns: &[
            ("auction", Count("auction")),
            ("market", Text("market", 30)),
            ("asked by", Text("by", 30)),
            ("state", Text("state", 10)),
            ("bids", Count("standing")),
            ("closes", In("reply_by")),
            ("no reply from", Names("silent")),
            ("workers", Names("workers")),
        ],
        line: |row, now| {
            let (silent, closes) = (names(&row["silent"]), until(row, "reply_by", now));
            let state = match row["state"].as_str() {
                Some("awarded") => format!("awarded to {}", names(&row["workers"])),
                Some("open") if silent.is_empty() => format!("closes {closes}"),
                Some("open") => format!("closes {closes}, no reply from {silent}"),
                _ => "closed, needs a manual award".to_owned(),
            };
            let (market, bids) = (show::brief(&row["market"], 40), count(row, "standing") as usize);
            Some(format!("auction {} in {market}: {}, {state}", row["auction"], counted(bids, "bid")))
        },
    },
    Kind {
        name: "pipelines",
        machine: "pipeline",
        verb: "pipelines",
        states: &[],
        columns: &[
            ("pipeline", Text("pipeline", 40)),
            ("version", Count("version")),
            ("running", Count("items.running")),
            ("stalled", Wrong("items.stalled")),
            ("done", Count("items.done")),
            ("failed", Count("items.failed")),
            (
                "",
                Own(
                    |row, _, paint| {
                        if row["paused"] == true { paint.yellow("paused") } else { String::new() }
                    },
                ),
            ),
        ],
        line: |row, _| {
            let (running, stalled) = (count(row, "items.running"), count(row, "items.stalled"));
            let waits = match stalled {
                0 => String::new(),
                n => format!(", {n} stalled by dead jobs"),
            };
            let name = show::brief(&row["pipeline"], 40);
            (running + stalled > 0).then(|| format!("pipeline {name}: {running} running{waits}"))
        },
    },
    Kind {
        name: "schedules",
        machine: "schedule",
        verb: "list",
        states: &[],
        columns: &[
            ("schedule", Text("schedule", 40)),
            ("when", Own(|row, _, _| ticks(row))),
            ("state", Text("state", 10)),
            (
                "next",
                Own(|row, now, _| match count(row, "next") {
                    0 => "never".to_owned(),
                    _ => format!("{} ({})", until(row, "next", now), show::brief(&row["next_local"], 40)),
                }),
            ),
            ("runs", Count("fired")),
            (
                "refused",
                Own(|row, _, paint| match row["last"]["refused"].is_null() {
                    true => count(row, "refused").to_string(),
                    false => paint.red(&count(row, "refused").to_string()),
                }),
            ),
            ("set by", Text("agent", 30)),
        ],
        // A schedule without a problem needs no line.
        line: |row, _| {
            let (name, code) = (show::brief(&row["schedule"], 40), row["last"]["refused"].as_str()?);
            Some(format!("schedule {name}: the last run was refused: {code}"))
        },
    },
    Kind {
        name: "docs",
        machine: "doc",
        verb: "list",
        states: &[],
        columns: &[
            ("doc", Text("doc", 40)),
            ("keys", Count("keys")),
            ("entries", Count("entries")),
            ("copies", Count("actors")),
            ("changed", Ago("at")),
            ("by", Text("agent", 30)),
        ],
        line: |_, _| None,
    },
    Kind {
        name: "texts",
        machine: "text",
        verb: "list",
        states: &[],
        columns: &[
            ("text", Text("text", 60)),
            ("version", Count("version")),
            ("length", Count("length")),
            ("changed", Ago("at")),
            ("by", Text("agent", 30)),
        ],
        line: |_, _| None,
    },
];

/// Topics, consumer groups, journals and unfinished uploads.
pub const STREAMS: &[Kind] = &[
    Kind {
        name: "topics",
        machine: "topic",
        verb: "list",
        states: &[],
        columns: &[
            ("topic", Text("topic", 40)),
            ("kept", Own(|row, _, _| count(row, "next").saturating_sub(count(row, "first")).to_string())),
            ("next", Count("next")),
            ("bytes", Bytes("bytes")),
            ("groups", Count("groups")),
            ("newest", Ago("newest")),
        ],
        line: |_, _| None,
    },
    Kind {
        name: "groups",
        machine: "topic",
        verb: "groups",
        states: &[],
        columns: &[
            ("group", Text("group", 40)),
            ("topic", Text("topic", 40)),
            ("members", Own(|row, _, paint| unread(row, "members", paint))),
            ("lag", Own(|row, _, paint| unread(row, "lag", paint))),
            ("pending", Count("pending")),
            ("dead", Wrong("dead")),
        ],
        line: |_, _| None,
    },
    Kind {
        name: "categories",
        machine: "journal",
        verb: "categories",
        states: &[],
        columns: &[
            ("category", Text("category", 40)),
            ("journals", Count("journals")),
            ("events", Count("events")),
            ("removed", Count("removed")),
        ],
        line: |_, _| None,
    },
    Kind {
        name: "uploads",
        machine: "blob",
        verb: "uploads",
        states: &[],
        columns: &[
            ("upload", Count("upload")),
            ("received", Bytes("offset")),
            ("size", Own(|row, _, _| row["size"].as_u64().map_or("?".to_owned(), time::bytes))),
            ("by", Text("agent", 40)),
            ("expires", In("until")),
        ],
        line: |_, _| None,
    },
];

impl Cell {
    fn text(&self, row: &Value, now: u64, paint: Paint) -> String {
        match self {
            Text(name, max) => show::brief(&row[*name], *max),
            Count(name) => count(row, name).to_string(),
            Wrong(name) => match count(row, name) {
                0 => paint.dim("·"),
                n => paint.red(&n.to_string()),
            },
            Bytes(name) => time::bytes(count(row, name)),
            Ago(name) if row[*name].is_null() => String::new(),
            Ago(name) => format!("{} ago", time::short(now.saturating_sub(count(row, name)))),
            In(name) => until(row, name, now),
            Names(name) => names(&row[*name]),
            Own(cell) => cell(row, now, paint),
        }
    }
}

/// A number in a row, or in a nested record: `items.running`.
fn count(row: &Value, name: &str) -> u64 {
    name.split('.').fold(row, |row, name| &row[name]).as_u64().unwrap_or(0)
}

/// The time left until a timestamp.
fn until(row: &Value, name: &str, now: u64) -> String {
    match count(row, name).saturating_sub(now) {
        0 => "now".to_owned(),
        ms => format!("in {}", time::short(ms)),
    }
}

/// The first five names.
fn names(list: &Value) -> String {
    let names = items(list).iter().take(5).map(|name| show::brief(name, 20));
    names.collect::<Vec<_>>().join(", ")
}

/// A number of a group, highlighted if the group has a backlog and no members.
fn unread(row: &Value, name: &str, paint: Paint) -> String {
    let text = count(row, name).to_string();
    if count(row, "members") == 0 && count(row, "lag") > 0 { paint.yellow(&text) } else { text }
}

/// When a schedule runs, as it was defined.
fn ticks(row: &Value) -> String {
    match (row["cron"].as_str(), row["every_ms"].as_u64()) {
        (Some(_), _) => format!("{} {}", show::brief(&row["cron"], 40), show::brief(&row["zone"], 30)),
        (None, Some(ms)) => format!("every {}", time::span(ms)),
        (None, None) => "once".to_owned(),
    }
}

/// The rows of every kind, as the node returned them.
#[derive(Clone, Debug, Default)]
pub struct Lists(Vec<(&'static Kind, Vec<Value>)>);

impl Lists {
    /// Queries every list, now or as of a past index or time.
    pub async fn look(kinds: &'static [Kind], space: &Space, at: Option<&str>) -> Result<Lists, Failure> {
        let mut lists = Vec::with_capacity(kinds.len());
        for kind in kinds {
            let ask = async |fields| list(space, kind.machine, kind.verb, kind.name, fields, at).await;
            let mut rows = if kind.states.is_empty() { ask(json!({})).await? } else { Vec::new() };
            for state in kind.states {
                rows.extend(ask(json!({ "state": state })).await?);
            }
            lists.push((kind, rows));
        }
        Ok(Lists(lists))
    }

    /// For programs.
    pub fn json(&self) -> Map<String, Value> {
        object_of(self.0.iter().map(|(kind, rows)| (kind.name.to_owned(), rows.clone().into())))
    }

    /// For people: a table for each kind that has rows, with an empty line before each.
    pub fn text(&self, now: u64, paint: Paint) -> String {
        let mut out = String::new();
        for (kind, rows) in self.0.iter().filter(|(_, rows)| !rows.is_empty()) {
            let mut table = Table::new(kind.columns.iter().map(|(head, _)| *head));
            for row in rows.iter().take(ROWS) {
                table.row(kind.columns.iter().map(|(_, cell)| cell.text(row, now, paint)));
            }
            out.push_str(&format!("\n{}", table.text(paint)));
            if let Some(more) = rows.len().checked_sub(ROWS).filter(|more| *more > 0) {
                let more = format!("and {more} more: synod {} {}\n", kind.machine, kind.verb);
                out.push_str(&paint.dim(&more));
            }
        }
        out
    }

    /// At most `most` summary lines; the last one counts the rest.
    pub fn lines(&self, now: u64, most: usize) -> Vec<String> {
        let all =
            self.0.iter().flat_map(|(kind, rows)| rows.iter().filter_map(move |row| (kind.line)(row, now)));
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

    fn elections(n: usize) -> Lists {
        let election = |n| json!({"election": format!("job-{n}"), "agent": "heron", "term": 7, "since": 1_000, "until": 9_000, "candidates": n});
        Lists(vec![(&DECISIONS[0], (0..n).map(election).collect())])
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
        let rows = [
            vec![
                json!({"topic": "orders", "first": 5, "next": 12, "bytes": 2048, "groups": 1, "newest": 4_000}),
            ],
            groups.collect(),
            vec![json!({"category": "order", "journals": 2, "events": 9, "removed": 1})],
            vec![json!({"upload": 12, "offset": 1024, "size": 4096, "agent": "heron", "until": 9_000})],
        ];
        let text = Lists(STREAMS.iter().zip(rows).collect()).text(9_000, Paint::off())
            + &elections(1).text(5_000, Paint::off());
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
