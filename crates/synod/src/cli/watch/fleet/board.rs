//! The rows as a table, with the most important columns on the left, because a narrow terminal cuts the right ones.

use super::rows::{Row, subject};
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use crate::cli::show::{counted, time};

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
pub fn board(rows: &[Row<'_>], now: u64, width: usize, paint: Paint) -> Board {
    let (wanted, gone): (Vec<&Row<'_>>, Vec<&Row<'_>>) = rows.iter().partition(|row| {
        !matches!(row.state, "gone" | "left")
            || row.holds() > 0
            || row.last().unwrap_or(now) + GONE_SHOWN_MS > now
    });
    // The width that the short columns leave is shared among the long ones.
    let spends = wanted.iter().any(|row| !row.today.is_empty());
    let free = width.clamp(60, 200) - if spends { 52 } else { 40 };
    let (name, say, doing, locks) = (free / 4 + 2, free * 2 / 3, free * 2 / 3, free / 2);
    let names_shown = short_names(&wanted, name);
    let heads = ["agent", "state", "doing", "locks", "lease", "last call"];
    let mut table = Table::new(heads.into_iter().chain(spends.then_some("spent today")));
    for (row, calling) in wanted.iter().zip(names_shown) {
        let lease = match row.lease_left_ms {
            Some(ms) if ms < 5_000 => paint.yellow(&time::short(ms)),
            Some(ms) => time::short(ms),
            None if row.with_session() => "session".to_owned(),
            None => String::new(),
        };
        let last =
            row.last().map_or(String::new(), |last| format!("{} ago", time::short(now.saturating_sub(last))));
        let cells = [
            calling,
            paint.state_of(row.state, &show::brief_text(&row.say, say)),
            show::cut(&tasks(row), doing),
            show::cut(&names(row), locks),
            lease,
            paint.dim(&last),
        ];
        table.row(cells.into_iter().chain(spends.then(|| row.today.clone())));
    }
    let text = table.text(paint);
    let mut lines = text.lines().map(str::to_owned);
    let head = lines.next().unwrap_or_default();
    let agents = wanted.iter().map(|row| row.name.to_owned()).collect();
    Board { agents, head, lines: lines.collect(), gone: gone.len() }
}

/// The names in at most `max` characters; uncut where two cut names would be equal.
fn short_names(rows: &[&Row<'_>], max: usize) -> Vec<String> {
    let whole: Vec<String> = rows.iter().map(|row| show::harmless(row.name)).collect();
    let cut: Vec<String> = whole.iter().map(|name| show::cut_middle(name, max)).collect();
    let is_one = |name: &String| cut.iter().filter(|other| *other == name).count() == 1;
    cut.iter().zip(&whole).map(|(cut, whole)| if is_one(cut) { cut } else { whole }.clone()).collect()
}

/// `#7 +2 mend the login, steps 4`; without a task, why the agent sleeps or was started.
fn tasks(row: &Row<'_>) -> String {
    let Some((first, rest)) = row.tasks.split_first() else {
        return row.kept().map_or(String::new(), |kept| show::harmless(&kept.why));
    };
    let subject = subject(&first.body);
    let what = if subject.is_empty() { &first.queue } else { &subject };
    let more = if rest.is_empty() { String::new() } else { format!(" +{}", rest.len()) };
    let run = [("steps", first.steps), ("children", first.children)];
    let run: String =
        run.iter().filter_map(|(name, count)| Some(format!(", {name} {}", (*count)?))).collect();
    show::harmless(&format!("#{}{more} {what}{run}", first.task))
}

/// `src/auth/** docs/** +1`.
fn names(row: &Row<'_>) -> String {
    let names = row.locks.iter().flat_map(|lock| {
        let shared = if lock.shared { " (shared)" } else { "" };
        lock.names.iter().map(move |name| format!("{}{shared}", show::brief_text(name, 60)))
    });
    let names: Vec<String> = names.collect();
    match names.as_slice() {
        [] => String::new(),
        [one] => one.clone(),
        [first, rest @ ..] => format!("{first} +{}", rest.len()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use synod_client::verbs::{Field, Payload, agent, lock, queue};

    #[test]
    fn a_board_fits_eighty_columns_and_counts_who_went_long_ago() {
        let long = "x".repeat(90);
        let now = 10_000_000;
        let body = Payload::read(long.as_str().into()).unwrap();
        let task = queue::ShowReply { task: 7, body, ..Default::default() };
        let lock = lock::ShowHeld { names: vec![long.clone(), "b".into()], ..Default::default() };
        let [active, old] = [now - 3_000, now - 2 * GONE_SHOWN_MS]
            .map(|last| agent::ShowReply { last, ..Default::default() });
        let row = |name, state| Row {
            name,
            state,
            agent: Some(&active),
            say: format!("waiting for {long}"),
            tasks: vec![&task],
            locks: vec![&lock],
            lease_left_ms: Some(2_000),
            ..Row::default()
        };
        let rows =
            [row(&long, "waiting"), Row { name: "owl", state: "gone", agent: Some(&old), ..Row::default() }];
        let drawn = board(&rows, now, 80, Paint::off());
        assert_eq!((drawn.lines.len(), drawn.gone), (1, 1));
        assert!(drawn.lines[0].contains("#7"), "{}", drawn.lines[0]);
        let twins = [
            "a-worker-of-the-east-1",
            "a-worker-of-the-east-2",
            "a-worker-1-of-the-east",
            "a-worker-2-of-the-east",
        ];
        let drawn = board(&twins.map(|name| row(name, "idle")), now, 80, Paint::off());
        let mut shown: Vec<&str> = drawn.lines.iter().filter_map(|line| line.split(' ').next()).collect();
        assert_eq!(shown[2..], twins[2..], "these differ where the others are cut");
        shown.dedup();
        assert_eq!(shown.len(), 4, "{shown:?}");
        assert!(board(&[], now, 80, Paint::off()).text().contains("synod queue push"));
    }
}
