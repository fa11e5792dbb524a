//! The state of a council, from what its members say about themselves. A number counts when f + 1 of them reach it.

use crate::call::{STRANGER, Status};
use crate::client::Client;
use crate::member::evidence;
use crate::versions::RELEASED;
use crate::{Member, liars, now, quorum};
use synod_core::span;

/// A clock that differs from this machine's by more is reported.
const SKEW_MS: u64 = 4_000;
/// A member that lacks more entries than this is behind.
const BEHIND: u64 = 50;

/// See the [module](self).
#[derive(Clone, Debug, Default)]
pub struct Health {
    /// The members.
    pub rows: Vec<Row>,
}

/// One member.
#[derive(Clone, Debug)]
pub struct Row {
    /// The member.
    pub member: Member,
    /// What it says, if it answers.
    pub status: Option<Status>,
    /// Why the council cannot count on its votes.
    pub fault: Option<String>,
    /// What its owner should look into, although it votes.
    pub warning: Option<String>,
    /// What evidence proves against it.
    pub lie: Option<String>,
}

impl Row {
    /// The newest fold version that it has, if it answers.
    pub fn newest(&self) -> Option<u16> {
        self.status.as_ref().map(|status| status.release.1)
    }
}

impl Health {
    /// Asks all members of a client.
    pub async fn of(client: &Client) -> Health {
        let (began, reports) = (now().0, client.status().await);
        let all: Vec<&Status> = reports.iter().filter_map(|(_, status)| status.as_ref().ok()).collect();
        let found = all.iter().flat_map(|status| status.evidence.iter().take(64));
        let found: Vec<_> = found.filter_map(|text| evidence::check(&client.space, text)).collect();
        let row = |(member, status): &(Member, Result<Status, String>)| Row {
            member: member.clone(),
            status: status.clone().ok(),
            fault: match status {
                Ok(own) => fault(own, &all, liars(reports.len())).map(str::to_owned),
                Err(why) => Some(format!("unreachable: {why}")),
            },
            warning: status.as_ref().ok().and_then(|own| warning(own, began)),
            lie: (found.iter().find(|it| it.key == member.key))
                .map(|it| format!("LIED: signed two {}s for entry {}", it.kind, it.height)),
        };
        Health { rows: reports.iter().map(row).collect() }
    }

    /// The highest value that an honest member has reported or exceeded.
    pub fn reached(&self, value: impl Fn(&Status) -> u64) -> u64 {
        let mut all: Vec<u64> = self.rows.iter().filter_map(|row| row.status.as_ref()).map(value).collect();
        all.sort_unstable_by(|a, b| b.cmp(a));
        all.get(liars(self.rows.len())).copied().unwrap_or(0)
    }

    /// The fold version of the council; that of release 0.3 if too few members report a newer one.
    pub fn version(&self) -> u16 {
        RELEASED.max(self.reached(|status| status.fold_version.into()) as u16)
    }

    /// How many members answer.
    pub fn answering(&self) -> usize {
        self.rows.iter().filter(|row| row.status.is_some()).count()
    }

    /// Whether an honest member has refused this machine's key, so that their silence says nothing about the council.
    pub fn is_stranger(&self) -> bool {
        let refuses = |row: &&Row| row.fault.as_deref().is_some_and(|why| why.ends_with(STRANGER));
        self.rows.iter().filter(refuses).count() > liars(self.rows.len())
    }

    /// A line for each member with a problem.
    pub fn warnings(&self) -> Vec<String> {
        let of = |Row { member, fault, warning, lie, .. }: &Row| {
            let problems: Vec<&str> =
                [lie, fault, warning].into_iter().flatten().map(String::as_str).collect();
            let line = format!(
                "member {}: {}; see `synod council status`",
                member.name,
                problems.join(", ").escape_debug()
            );
            (!problems.is_empty()).then_some(line)
        };
        self.rows.iter().filter_map(of).collect()
    }

    /// The metrics: name, help and value.
    pub fn gauges(&self) -> Vec<(&'static str, &'static str, u64)> {
        let count = |which: fn(&&Row) -> bool| self.rows.iter().filter(which).count() as u64;
        let spare = count(|row| row.fault.is_none()).saturating_sub(quorum(self.rows.len()) as u64);
        let last = self.rows.iter().filter_map(|row| Some(row.status.as_ref()?.entries)).min().unwrap_or(0);
        let lag = self.reached(|status| status.entries).saturating_sub(last);
        vec![
            ("council_members", "Members of the council.", self.rows.len() as u64),
            ("council_members_answering", "Members that answer this node.", self.answering() as u64),
            ("council_spare_members", "Further members that may fail.", spare),
            ("council_lag_entries", "Entries that the slowest answering member lacks.", lag),
            (
                "council_members_with_evidence",
                "Members that have provably lied.",
                count(|row| row.lie.is_some()),
            ),
        ]
    }
}

/// Compares what a member says with what the others say.
fn fault(own: &Status, all: &[&Status], liars: usize) -> Option<&'static str> {
    let enough = |which: &dyn Fn(&Status) -> bool| all.iter().filter(|it| which(it)).count() > liars;
    match () {
        () if own.entries == 0 => Some("waits for the first entry"),
        () if enough(&|it| it.entries == own.entries && it.outcomes != own.outcomes) => {
            Some("its state differs from that of the others")
        }
        () => enough(&|it| it.entries > own.entries.saturating_add(BEHIND)).then_some("behind"),
    }
}

fn warning(own: &Status, asked: u64) -> Option<String> {
    match asked.saturating_sub(own.clock).max(own.clock.saturating_sub(now().0)) {
        skew @ SKEW_MS.. => Some(format!("its clock differs from this one by {}", span::about(skew))),
        _ => own.forgot.map(|entry| {
            format!("it was started from an old copy of its files, which lacks its vote for entry {entry}")
        }),
    }
}
