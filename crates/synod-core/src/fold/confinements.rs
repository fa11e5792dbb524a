//! The prefixes that a name keeps unless a grant gives others: rights never widen in silence.

use super::Fold;
use crate::rights::{Principal, common};

/// How the names of the shards of hash tables begin.
const SHARDS: &str = "dht.";

impl Fold {
    /// The prefixes of a principal after a grant that names these.
    pub(super) fn confinement(&self, principal: &str, named: &[Box<str>]) -> Vec<Box<str>> {
        if !self.settings().rules().keeps_confinements() {
            return named.to_vec();
        }
        let prefixes = match self.space.principals.get(principal) {
            _ if named.iter().any(|prefix| prefix.is_empty()) => &[],
            _ if !named.is_empty() => named,
            Some(row) => &row.prefixes,
            None => self.machines.agent.confinement(principal),
        };
        self.within_space(principal, prefixes)
    }

    /// A shard is a space, but only its owner reaches more of it than the keys of its table.
    fn within_space(&self, principal: &str, prefixes: &[Box<str>]) -> Vec<Box<str>> {
        match self.about.as_ref().is_some_and(|it| is_shard(&it.name) && *it.owner != *principal) {
            true => common(prefixes, &["kv:".into()]),
            false => prefixes.to_vec(),
        }
    }

    /// Keeps the prefixes of a principal that is being revoked, for the next one of its name.
    pub(super) fn remember_confinement(&mut self, principal: &str) {
        let row =
            self.space.principals.get(principal).filter(|_| self.settings().rules().keeps_confinements());
        if let Some(prefixes) = row.map(|row| row.prefixes.clone()) {
            self.machines.agent.confine(principal, prefixes);
        }
    }

    /// After an upgrade: limits the tokens of a table to it, and those of callers to the exposed queues that they name.
    pub(super) fn confine_tokens(&mut self) {
        let exact = |prefix: &str| match prefix.strip_prefix("queue:") {
            Some(queue) if self.machines.queue.is_exposed(queue) => format!("={prefix}").into(),
            _ => Box::from(prefix),
        };
        let confined = self.space.principals.iter().filter_map(|(name, row)| {
            let prefixes = match row.is_outsider() {
                true => row.prefixes.iter().map(|prefix| exact(prefix)).collect(),
                false => self.within_space(name, &row.prefixes),
            };
            (prefixes != row.prefixes).then(|| (name.clone(), Principal { prefixes, ..row.clone() }))
        });
        for (name, row) in confined.collect::<Vec<_>>() {
            self.out.event(&crate::machines::space::Granted { principal: &name, role: row.role });
            self.space.principals.put(name, row);
            self.memo.valid = false;
        }
    }
}

/// Whether a space is named `dht.TABLE.SHARDS.NUMBER`.
fn is_shard(space: &str) -> bool {
    let parts: Vec<&str> = space.strip_prefix(SHARDS).into_iter().flat_map(|rest| rest.split('.')).collect();
    matches!(parts[..], [_, shards, number] if shards.parse::<u32>().is_ok() && number.parse::<u32>().is_ok())
}
