//! What was spent, and what is paused or has no budget left.

use super::Fleet;
use crate::cli::common::json::items;
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::time;
use serde_json::Value;
use synod_core::machines::{COUNTERS, amount};

/// `$1.20 · 900 tokens`; empty if nothing was spent.
pub fn usage(spent: &Value) -> String {
    // Money first.
    let mut counters = COUNTERS;
    counters.sort_by_key(|name| *name != "cost");
    let parts = counters.iter().filter_map(|name| Some(amount(name, spent[*name].as_u64()?)));
    parts.collect::<Vec<_>>().join(" · ")
}

impl Fleet {
    /// What an account has spent today.
    pub fn today(&self, of: &str, name: &str) -> String {
        let own =
            |account: &&Value| account["of"] == of && account["name"].as_str().unwrap_or_default() == name;
        self.accounts.iter().find(own).map_or(String::new(), |account| usage(&account["today"]))
    }

    /// Whether an agent is paused by its name.
    pub fn is_paused(&self, agent: &str) -> bool {
        items(&self.limits["paused"]).iter().any(|pause| pause["of"] == "agent" && pause["name"] == agent)
    }

    /// Pauses, budgets that are used up, and what the space has spent; empty if there is none of it.
    pub fn limits_text(&self, paint: Paint) -> String {
        let mut lines = Vec::new();
        for pause in items(&self.limits["paused"]) {
            let name = pause["name"].as_str().map_or("the space".to_owned(), show::harmless);
            let since = time::short(self.now.saturating_sub(pause["since"].as_u64().unwrap_or(self.now)));
            let reason =
                pause["reason"].as_str().map_or(String::new(), |why| format!(": {}", show::harmless(why)));
            let by = show::brief(&pause["by"], 40);
            lines.push(format!("{} {name}, by {by} {since} ago{reason}", paint.yellow("paused")));
        }
        for account in self.accounts.iter().filter(|account| account["used_up"] == true) {
            let name =
                account["name"].as_str().map_or(String::new(), |name| format!(" {}", show::harmless(name)));
            let of = account["of"].as_str().unwrap_or_default();
            let spent = usage(&account["total"]);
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
    use serde_json::json;

    #[test]
    fn spending_and_pauses_take_a_line_each() {
        let mut fleet = Fleet { now: 5_000, ..Fleet::default() };
        assert_eq!(fleet.limits_text(Paint::off()), "");
        fleet.limits = json!({"paused": [{"of": "agent", "name": "heron", "by": "ada", "since": 2_000, "reason": "loops"}]});
        fleet.accounts = vec![
            json!({"of": "space", "today": {"tokens": 900, "cost": 120_000}, "used_up": false}),
            json!({"of": "queue", "name": "q", "total": {"calls": 3}, "today": {}, "used_up": true}),
        ];
        let lines = [
            "paused heron, by ada 3 s ago: loops",
            "budget used up of queue q, after 3 calls",
            "spent today $1.20 · 900 tokens",
        ];
        assert_eq!(fleet.limits_text(Paint::off()), format!("\n{}\n", lines.join("\n")));
    }
}
