//! Explains an agent: whether it is active, what it holds, what it waits for, and what others expect from it.

use super::{Subject, brief, many, names};
use crate::ids::{Fence, Millis, Serial};
use crate::machines::agent::{self, Presence, Shown};
use crate::machines::auction::{self, AuctionState, BidState};
use crate::machines::{ballot, election, lock, mail, pipeline, queue, space, topic};
use crate::registry::Query;

/// Maximum number of rows of each list.
const PAGE: Option<u64> = Some(1_000);
/// Maximum number of auctions and groups that are read one by one.
const READ_MAX: Option<u64> = Some(50);

/// The process that asks, if it belongs to the agent itself.
#[derive(Clone, Copy)]
struct Reader {
    session: Serial,
    /// Whether no other process uses this name.
    alone: bool,
}

/// The handle of something that the agent holds: its holder needs the fence as well.
fn handle(number: Serial, fence: Option<Fence>, is_readers: bool) -> String {
    match fence.filter(|_| is_readers) {
        Some(fence) => format!("{number}@{fence}"),
        None => number.to_string(),
    }
}

pub(super) fn agent(subject: &mut Subject<'_>) -> Option<()> {
    let shown: Shown = subject.ask(Query::Agent(agent::Query::Show(agent::Show { agent: subject.name })))?;
    presence(subject, &shown);
    let name = &*shown.agent;
    let own = subject.asker.session.filter(|own| shown.sessions.iter().any(|row| row.session == *own));
    // The session of `synod keep` holds nothing.
    let alone = shown.sessions.len() == 1 + usize::from(shown.kept.is_some());
    let reader = own.map(|session| Reader { session, alone });
    let holds = [tasks(subject, name, reader), locks(subject, name, reader)];
    if holds == [0, 0] {
        subject.say("it holds no task and no lock");
    }
    lines(subject, name);
    waits(subject, name);
    mail(subject, name);
    work(subject, name, reader.is_some());
    decisions(subject, name);
    auctions(subject, name, reader.is_some());
    groups(subject, name);
    Some(())
}

fn presence(subject: &mut Subject<'_>, shown: &Shown) {
    let last = subject.seen(shown.last);
    subject.say(match shown.state {
        Presence::Here => format!("it is active; its last request was {last}"),
        Presence::Away => {
            format!("it has never joined, so it has no session; its last request was {last}")
        }
        Presence::Gone => format!("its session expired; its last request was {last}"),
        Presence::Left => format!("it has left; its last request was {last}"),
    });
    if let Some(kept) = &shown.kept {
        let what = if kept.asleep { "fell asleep" } else { "was started" };
        subject.say(format!("it {what} {}: {}", subject.seen(kept.since), brief(&kept.why, 500)));
    }
    if let Some(parent) = &shown.parent {
        subject.say(format!("its parent is `{parent}`"));
    }
    for session in &shown.sessions {
        let instance = if session.instance.is_empty() { "unnamed" } else { &session.instance };
        let number = session.session;
        let mut waits = subject.asker.fold.space.parked.iter().map(|(_, wait)| wait);
        let lasts = match waits.any(|wait| wait.attached && wait.session == Some(number)) {
            true => "lasts as long as its connection".to_owned(),
            false => {
                let end = subject.seen(session.last.plus(session.ttl_ms));
                format!("expires {end} unless it sends another request")
            }
        };
        subject.say(format!("session {number} of process `{instance}` {lasts}"));
    }
}

/// When a lease ends; one without a deadline ends with its session.
fn ends(subject: &Subject<'_>, at: Millis) -> String {
    if at.0 == 0 { "with its session".to_owned() } else { subject.seen(at) }
}

fn list_of(state: queue::State, holder: Option<&str>) -> queue::List<'_> {
    let state = Some(state);
    queue::List {
        queue: None,
        state,
        holder,
        after: None,
        limit: PAGE,
        newest: false,
        runs: false,
        text: None,
        label: None,
        since: None,
        until: None,
        exclusive: None,
        cost_min: None,
        failed: false,
        brief: false,
        compensations: false,
    }
}

fn tasks(subject: &mut Subject<'_>, name: &str, reader: Option<Reader>) -> usize {
    let list = list_of(queue::State::Leased, Some(name));
    let listed = subject.ask::<queue::Listed>(Query::Queue(queue::Query::List(list)));
    let tasks = listed.map(|listed| listed.tasks).unwrap_or_default();
    for queue::Task { task, queue, at, stuck, fence, .. } in &tasks {
        // A task does not record which of several processes claimed it.
        let task = handle(*task, *fence, reader.is_some_and(|reader| reader.alone));
        let ends = ends(subject, *at);
        let stuck =
            if *stuck { "; it has reported no progress for a long time and counts as stuck" } else { "" };
        subject.say(format!("it holds task {task} of `{queue}`; the lease expires {ends}{stuck}"));
    }
    tasks.len()
}

fn locks(subject: &mut Subject<'_>, name: &str, reader: Option<Reader>) -> usize {
    let list = lock::List { agent: Some(name), touching: None, after: None, limit: PAGE };
    let listed = subject.ask::<lock::Listed>(Query::Lock(lock::Query::List(list)));
    let locks = listed.map(|listed| listed.locks).unwrap_or_default();
    for held in &locks {
        let note = held.note.as_ref().map(|note| format!(", note: {}", brief(note, 200))).unwrap_or_default();
        let (on, ends) = (names(&held.names), ends(subject, held.until));
        let is_own = reader.is_some_and(|reader| held.session == Some(reader.session));
        let who = if reader.is_some() && !is_own { "another process of yours holds" } else { "it holds" };
        let lock = handle(held.lock, Some(held.fence), is_own);
        subject.say(format!("{who} lock {lock} on {on}{note}; the lock expires {ends}"));
    }
    locks.len()
}

/// Locks that it waits for, and who is ahead.
fn lines(subject: &mut Subject<'_>, name: &str) {
    let waits = lock::Waits { agent: Some(name), after: None, limit: PAGE };
    let waiting = subject.ask::<lock::Waiting>(Query::Lock(lock::Query::Waits(waits)));
    for wait in waiting.into_iter().flat_map(|waiting| waiting.waits) {
        let behind = wait.behind.iter().map(|other| match other.lock {
            Some(lock) => format!("`{}`, which holds {} (lock {lock})", other.agent, names(&other.names)),
            None => format!("`{}`, which waits for {}", other.agent, names(&other.names)),
        });
        let behind = behind.collect::<Vec<_>>().join(" and ");
        let since = subject.seen(wait.since);
        subject.say(format!("it started waiting for {} {since}, behind {behind}", names(&wait.names)));
    }
}

fn waits(subject: &mut Subject<'_>, name: &str) {
    let waits = space::ListWaits { agent: Some(name), after: None, limit: PAGE };
    let shown = subject.ask::<space::WaitsShown>(Query::Space(space::Query::Waits(waits)));
    let waits = shown.into_iter().flat_map(|shown| shown.waits);
    for wait in waits.filter(|wait| &*wait.machine != "lock") {
        let what = match &*wait.machine {
            "queue" => "a task",
            "mail" => "mail",
            _ => "an answer",
        };
        subject.say(format!(
            "{}{what}; the wait ends at the latest {}",
            super::WAITS,
            subject.seen(wait.until)
        ));
    }
}

fn mail(subject: &mut Subject<'_>, name: &str) {
    // The first name with this prefix is the name itself, if it has a mailbox.
    let boxes = mail::Boxes { prefix: Some(name), after: None, limit: Some(1) };
    let shown = subject.ask::<mail::BoxesShown>(Query::Mail(mail::Query::Boxes(boxes)));
    let own = shown.into_iter().flat_map(|shown| shown.boxes).find(|own| &*own.agent == name);
    let Some(own) = own else { return };
    let read = match own.last_read {
        Some(read) => format!("it last read its mail {}", subject.seen(read)),
        None => "it has never read its mail".to_owned(),
    };
    match own.unread {
        0 => {}
        1 => subject.say(format!("1 unread message in its mailbox; {read}")),
        unread => subject.say(format!("{unread} unread messages in its mailbox; {read}")),
    }
}

/// Pipeline jobs that it holds, and its questions without an answer.
fn work(subject: &mut Subject<'_>, name: &str, is_reader: bool) {
    let jobs = pipeline::Jobs {
        pipeline: None,
        stage: None,
        state: None,
        holder: Some(name),
        after: None,
        limit: PAGE,
    };
    let listed = subject.ask::<pipeline::JobsListed>(Query::Pipeline(pipeline::Query::Jobs(jobs)));
    for job in listed.into_iter().flat_map(|listed| listed.jobs) {
        let number = handle(job.job, job.fence, is_reader);
        subject.say(format!("it works on job {number} of item {}, stage `{}`", job.item, job.stage));
    }
    let list = list_of(queue::State::Parked, None);
    let listed = subject.look::<queue::Listed>(Query::Queue(queue::Query::List(list)));
    let tasks = listed.into_iter().flat_map(|listed| listed.tasks);
    for task in tasks.filter(|task| task.asked_by.as_deref() == Some(name) && task.asked_of.is_none()) {
        subject.say(format!("its question about task {} waits for an answer from a person", task.task));
    }
}

/// Ballots that need its vote, and elections that it leads.
fn decisions(subject: &mut Subject<'_>, name: &str) {
    let list = ballot::List {
        prefix: None,
        state: Some(ballot::State::Open),
        voter: Some(name),
        unvoted: true,
        after: None,
        limit: PAGE,
    };
    let open = subject.look::<ballot::Listed>(Query::Ballot(ballot::Query::List(list)));
    for ballot in open.into_iter().flat_map(|open| open.ballots) {
        subject.say(format!("ballot {} (`{}`) needs its vote", ballot.ballot, ballot.name));
    }
    let list = election::List { prefix: None, agent: Some(name), after: None, limit: PAGE };
    let leads = subject.look::<election::Listed>(Query::Election(election::Query::List(list)));
    for lead in leads.into_iter().flat_map(|leads| leads.elections) {
        subject.say(format!("it leads `{}` under term {}", lead.election, lead.term));
    }
}

/// Auctions in progress that it has won, started or bid in.
fn auctions(subject: &mut Subject<'_>, name: &str, is_reader: bool) {
    for state in [AuctionState::Open, AuctionState::Closed, AuctionState::Awarded] {
        let list = auction::List { market: None, state: Some(state), by: None, after: None, limit: READ_MAX };
        let listed = subject.look::<auction::Listed>(Query::Auction(auction::Query::List(list)));
        for row in listed.into_iter().flat_map(|listed| listed.auctions) {
            let number = row.auction;
            if row.workers.iter().any(|worker| &**worker == name) {
                let number = handle(number, won(subject, number, name), is_reader);
                subject.say(format!("it won auction {number} and has not delivered yet"));
            } else if &*row.by == name {
                subject.say(format!("its auction {number} is {state}"));
            } else if row.standing > 0 && bids(subject, number, name) {
                subject.say(format!("it has a bid in auction {number}, which is {state}"));
            }
        }
    }
}

/// The fence of its award.
fn won(subject: &Subject<'_>, auction: Serial, name: &str) -> Option<Fence> {
    let show = auction::Show { auction, after: None, wait_ms: None };
    let shown = subject.look::<auction::Auction>(Query::Auction(auction::Query::Show(show)))?;
    let mut awards = shown.awards.iter();
    awards.find(|award| &*award.agent == name && award.state == BidState::Accepted).map(|award| award.fence)
}

fn bids(subject: &Subject<'_>, auction: Serial, name: &str) -> bool {
    let bids = auction::Bids { auction, after: None, limit: READ_MAX };
    let listed = subject.look::<auction::BidsListed>(Query::Auction(auction::Query::Bids(bids)));
    let mut bids = listed.into_iter().flat_map(|listed| listed.bids);
    bids.any(|bid| &*bid.agent == name && bid.state == BidState::Standing)
}

fn groups(subject: &mut Subject<'_>, name: &str) {
    let groups = topic::Groups { topic: None, after: None, limit: READ_MAX };
    let shown = subject.look::<topic::GroupsShown>(Query::Topic(topic::Query::Groups(groups)));
    for brief in shown.into_iter().flat_map(|shown| shown.groups).filter(|group| group.members > 0) {
        let group = topic::Group { group: &brief.group };
        let shown = subject.look::<topic::GroupShown>(Query::Topic(topic::Query::Group(group)));
        if shown.is_some_and(|shown| shown.members.iter().any(|member| &*member.agent == name)) {
            let lag = many(brief.lag, "message");
            subject.say(format!(
                "it is a member of the group `{}`, which has {lag} left to handle",
                brief.group
            ));
        }
    }
}
