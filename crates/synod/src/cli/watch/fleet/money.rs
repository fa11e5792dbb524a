//! What was spent, and what is paused or has no budget left.

use super::Fleet;
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::time;
use synod_client::verbs::fleet::ShowBudgetTotal as Spent;
use synod_core::machines::amount;

/// `$1.20 · 900 tokens`; empty if nothing was spent.
pub fn usage(spent: &Spent) -> String {
    let Spent { cost, tokens, seconds, calls } = *spent;
    let counters = [("cost", cost), ("tokens", tokens), ("seconds", seconds), ("calls", calls)];
    let parts = counters.into_iter().filter_map(|(name, n)| Some(amount(name, n?)));
    parts.collect::<Vec<_>>().join(" · ")
}

impl Fleet {
    /// What an account has spent today.
    pub fn today(&self, of: &str, name: &str) -> String {
        let own = self
            .accounts
            .iter()
            .find(|account| account.of == of && account.name.as_deref().unwrap_or_default() == name);
        own.map_or(String::new(), |account| usage(&account.today))
    }

    /// Whether an agent is paused by its name.
    pub fn is_paused(&self, agent: &str) -> bool {
        self.limits.paused.iter().any(|pause| pause.of == "agent" && pause.name.as_deref() == Some(agent))
    }

    /// Pauses, budgets that are used up, and what the space has spent; empty if there is none of it.
    pub fn limits_text(&self, paint: Paint) -> String {
        let mut lines = Vec::new();
        for pause in &self.limits.paused {
            let name = pause.name.as_deref().map_or("the space".to_owned(), show::harmless);
            let since = time::short(self.now.saturating_sub(pause.since));
            let reason =
                pause.reason.as_deref().map_or(String::new(), |why| format!(": {}", show::harmless(why)));
            let by = show::brief_text(&pause.by, 40);
            lines.push(format!("{} {name}, by {by} {since} ago{reason}", paint.yellow("paused")));
        }
        for account in self.accounts.iter().filter(|account| account.used_up) {
            let name =
                account.name.as_deref().map_or(String::new(), |name| format!(" {}", show::harmless(name)));
            let of = &account.of;
            let spent = usage(&account.total);
            lines.push(format!("{} of {of}{name}, after {spent}", paint.yellow("budget used up")));
        }
        let today = self.today("space", "");
        if !today.is_empty() {
            lines.push(format!("{} {today}", paint.bold("spent today")));
        }
        if lines.is_empty() { String::new() } else { format!("\n{}\n", lines.join("\n")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::common::pages::Whole;
    use serde_json::json;

    #[test]
    fn spending_and_pauses_take_a_line_each() {
        let mut fleet = Fleet { now: 5_000, ..Fleet::default() };
        assert_eq!(fleet.limits_text(Paint::off()), "");
        let pause = json!({"of": "agent", "name": "heron", "by": "ada", "since": 2_000, "reason": "loops"});
        fleet.limits = Whole::read(json!({ "paused": [pause] })).unwrap();
        let accounts = [
            json!({"of": "space", "total": {}, "today": {"tokens": 900, "cost": 120_000}, "used_up": false}),
            json!({"of": "queue", "name": "q", "total": {"calls": 3}, "today": {}, "used_up": true}),
        ];
        fleet.accounts = accounts.map(|account| Whole::read(account).unwrap()).into();
        let lines = [
            "paused heron, by ada 3 s ago: loops",
            "budget used up of queue q, after 3 calls",
            "spent today $1.20 · 900 tokens",
        ];
        assert_eq!(fleet.limits_text(Paint::off()), format!("\n{}\n", lines.join("\n")));
    }
}
