//! The rows as a table, with the most important columns on the left, because a narrow terminal cuts the right ones.

use super::counted;
use crate::cli::common::json::items;
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use crate::cli::show::time;
use serde_json::Value;

/// Agents that left longer ago and hold nothing are only counted.
const GONE_SHOWN_MS: u64 = 3_600_000;

/// The table of agents.
pub struct Board {
    /// The agent of each line.
    pub agents: Vec<String>,
    /// The heading.
    pub head: String,
    /// One line for each agent.
    pub lines: Vec<String>,
    /// The number of agents that left long ago.
    pub gone: usize,
}

impl Board {
    /// The whole table as text.
    pub fn text(&self) -> String {
        if self.lines.is_empty() && self.gone == 0 {
            return "no agents yet; start with: synod queue push QUEUE BODY\n".to_owned();
        }
        let mut text = format!("{}\n", self.head);
        self.lines.iter().for_each(|line| text.push_str(&format!("{line}\n")));
        if self.gone > 0 {
            text.push_str(&format!(
                "{} gone for more than an hour; list them with: synod agent list\n",
                counted(self.gone, "agent")
            ));
        }
        text
    }
}

/// Draws the rows for a screen of this width.
pub fn board(rows: &[Value], now: u64, width: usize, paint: Paint) -> Board {
    let (wanted, gone): (Vec<&Value>, Vec<&Value>) = rows.iter().partition(|row| {
        let last = row["last"].as_u64().unwrap_or(now);
        !matches!(row["state"].as_str(), Some("gone" | "left"))
            || row["holds"] != 0
            || last + GONE_SHOWN_MS > now
    });
    // The width that the short columns leave is shared among the long ones.
    let spends = wanted.iter().any(|row| row["today"].is_string());
    let free = width.clamp(60, 200) - if spends { 52 } else { 40 };
    let (name, say, doing, locks) = (free / 4 + 2, free * 2 / 3, free * 2 / 3, free / 2);
    let names_shown = short_names(&wanted, name);
    let heads = ["agent", "state", "doing", "locks", "lease", "last call"];
    let mut table = Table::new(heads.into_iter().chain(spends.then_some("spent today")));
    for (row, calling) in wanted.iter().zip(names_shown) {
        let left = row["lease_left_ms"].as_u64();
        let lease = match left {
            Some(ms) if ms < 5_000 => paint.yellow(&time::short(ms)),
            Some(ms) => time::short(ms),
            None if row["with_session"] == true => "session".to_owned(),
            None => String::new(),
        };
        let last = row["last"]
            .as_u64()
            .map_or(String::new(), |last| format!("{} ago", time::short(now.saturating_sub(last))));
        let cells = [
            calling,
            paint.state_of(row["state"].as_str().unwrap_or_default(), &show::brief(&row["say"], say)),
            show::cut(&tasks(row), doing),
            show::cut(&names(row), locks),
            lease,
            paint.dim(&last),
        ];
        let today = row["today"].as_str().unwrap_or_default().to_owned();
        table.row(cells.into_iter().chain(spends.then_some(today)));
    }
    let text = table.text(paint);
    let mut lines = text.lines().map(str::to_owned);
    let head = lines.next().unwrap_or_default();
    let agents = wanted.iter().map(|row| row["agent"].as_str().unwrap_or_default().to_owned()).collect();
    Board { agents, head, lines: lines.collect(), gone: gone.len() }
}

/// The names in at most `max` characters; uncut where two cut names would be equal.
fn short_names(rows: &[&Value], max: usize) -> Vec<String> {
    let whole: Vec<String> =
        rows.iter().map(|row| show::harmless(row["agent"].as_str().unwrap_or_default())).collect();
    let cut: Vec<String> = whole.iter().map(|name| show::cut_middle(name, max)).collect();
    let is_one = |name: &String| cut.iter().filter(|other| *other == name).count() == 1;
    cut.iter().zip(&whole).map(|(cut, whole)| if is_one(cut) { cut } else { whole }.clone()).collect()
}

/// `#7 mend the login +2`; without a task, why the agent sleeps or was started.
fn tasks(row: &Value) -> String {
    let doing = row["doing"].as_array().map_or(&[][..], Vec::as_slice);
    let Some(first) = doing.first() else {
        return show::harmless(row["kept"]["why"].as_str().unwrap_or_default());
    };
    let subject = first["subject"].as_str().unwrap_or_default();
    let what = if subject.is_empty() { first["queue"].as_str().unwrap_or_default() } else { subject };
    let more = if doing.len() > 1 { format!(" +{}", doing.len() - 1) } else { String::new() };
    show::harmless(&format!("#{}{more} {what}", first["task"]))
}

/// `src/auth/** docs/** +1`.
fn names(row: &Value) -> String {
    let locks = items(&row["locks"]).iter();
    let names: Vec<String> = locks
        .flat_map(|lock| {
            let shared = if lock["shared"] == true { " (shared)" } else { "" };
            items(&lock["names"]).iter().map(move |name| format!("{}{shared}", show::brief(name, 60)))
        })
        .collect();
    match names.as_slice() {
        [] => String::new(),
        [one] => one.clone(),
        [first, rest @ ..] => format!("{first} +{}", rest.len()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_board_fits_eighty_columns_and_counts_who_went_long_ago() {
        let long = "x".repeat(90);
        let row = |name: &str, state: &str, last: u64| {
            json!({"agent": name, "state": state, "say": format!("waiting for {long}"), "holds": 0, "last": last,
                "doing": [{"task": 7, "subject": long}], "locks": [{"names": [long, "b"]}], "lease_left_ms": 2_000})
        };
        let now = 10_000_000;
        let rows = [row(&long, "waiting", now - 3_000), row("owl", "gone", now - 2 * GONE_SHOWN_MS)];
        let drawn = board(&rows, now, 80, Paint::off());
        assert_eq!((drawn.lines.len(), drawn.gone), (1, 1));
        assert!(drawn.lines[0].contains("#7"), "{}", drawn.lines[0]);
        let twins = [
            "a-worker-of-the-east-1",
            "a-worker-of-the-east-2",
            "a-worker-1-of-the-east",
            "a-worker-2-of-the-east",
        ];
        let drawn = board(&twins.map(|name| row(name, "idle", now)), now, 80, Paint::off());
        let mut shown: Vec<&str> = drawn.lines.iter().filter_map(|line| line.split(' ').next()).collect();
        assert_eq!(shown[2..], twins[2..], "these differ where the others are cut");
        shown.dedup();
        assert_eq!(shown.len(), 4, "{shown:?}");
        assert!(board(&[], now, 80, Paint::off()).text().contains("synod queue push"));
    }
}
