//! Explains work and decisions: tasks, messages, pipelines, schedules, elections, auctions, ballots.
//!
//! Most of these machines explain themselves; this module only sends the right query.

use super::state::body_of;
use super::{Subject, many};
use crate::calendar::dated;
use crate::codec::Wire;
use crate::ids::Serial;
use crate::machine::Machine;
use crate::machines::pipeline::{self, ItemShown, StageShown};
use crate::machines::{Of, auction, ballot, election, fleet, mail, queue, schedule};
use crate::registry::Query;

pub(super) fn task(subject: &mut Subject<'_>) -> Option<()> {
    let task = subject.number()?;
    subject.explain::<queue::Because>(Query::Queue(queue::Query::Why(queue::Why { task })))?;
    let show = Query::Queue(queue::Query::Show(queue::Show { task }));
    let (spec, mut record) = (show.spec(), Vec::new());
    // The payloads may be long, and can be queried separately.
    let mut shown: queue::Task = subject.look(show)?;
    if let Some(result) =
        shown.result.take().and_then(|result| body_of(subject, queue::Queues::TAG, result.0))
    {
        subject.say(format!("{}{result}", super::RESULT));
    }
    if shown.state == queue::State::Ready {
        mention_pause(subject);
    }
    let (body, progress, answer) = (None, None, None);
    queue::Task { body, progress, answer, ..shown }.put(&mut record);
    subject.keep(spec, &record);
    Some(())
}

fn mention_pause(subject: &mut Subject<'_>) {
    if subject.asker.fold.machines.fleet.is_space_paused() {
        subject.say("the space is paused: no task can be claimed; resume it with `synod resume`");
    }
}

pub(super) fn message(subject: &mut Subject<'_>) -> Option<()> {
    let message = subject.number()?;
    subject.explain::<mail::Because>(Query::Mail(mail::Query::Why(mail::Why { message })))
}

pub(super) fn auction(subject: &mut Subject<'_>) -> Option<()> {
    let auction = subject.number()?;
    subject.explain::<auction::Because>(Query::Auction(auction::Query::Why(auction::Why { auction })))
}

pub(super) fn ballot(subject: &mut Subject<'_>) -> Option<()> {
    let ballot = subject.number()?;
    subject.explain::<ballot::Because>(Query::Ballot(ballot::Query::Why(ballot::Why { ballot })))
}

pub(super) fn item(subject: &mut Subject<'_>) -> Option<()> {
    let id = subject.number()?;
    is_item(subject, id).then(|| part_of_pipeline(subject, id))?
}

pub(super) fn job(subject: &mut Subject<'_>) -> Option<()> {
    let id = subject.number()?;
    (!is_item(subject, id)).then(|| part_of_pipeline(subject, id))?
}

/// The machine explains items and jobs with one query; only an item can be shown.
fn part_of_pipeline(subject: &mut Subject<'_>, id: Serial) -> Option<()> {
    subject.explain::<pipeline::Because>(Query::Pipeline(pipeline::Query::Why(pipeline::Why { id })))
}

fn is_item(subject: &Subject<'_>, item: Serial) -> bool {
    let show = pipeline::Show { item, wait_ms: None, after: None, limit: Some(1) };
    subject.look::<ItemShown>(Query::Pipeline(pipeline::Query::Show(show))).is_some()
}

/// The machine answers for every name, even one without an election.
pub(super) fn election(subject: &mut Subject<'_>) -> Option<()> {
    let why = election::Why { election: subject.name };
    let why = subject.ask::<election::Because>(Query::Election(election::Query::Why(why)))?;
    (subject.is_kind_given || !why.leader.is_empty()).then(|| {
        subject.because.extend(why.because);
        subject.happens(why.next);
    })
}

/// The same holds for schedules.
pub(super) fn schedule(subject: &mut Subject<'_>) -> Option<()> {
    let why = schedule::Why { schedule: subject.name };
    let why = subject.ask::<schedule::Because>(Query::Schedule(schedule::Query::Why(why)))?;
    (subject.is_kind_given || why.state.is_some()).then(|| {
        subject.state = why.state.map(|state| state.word().into());
        subject.because.extend(why.because);
        subject.happens(why.next);
    })
}

pub(super) fn queue(subject: &mut Subject<'_>) -> Option<()> {
    let stats = queue::Stats { queue: subject.name };
    let counts = subject.ask::<queue::Counts>(Query::Queue(queue::Query::Stats(stats)))?;
    let states = [
        (counts.ready, "ready"),
        (counts.leased, "leased"),
        (counts.waiting, "waiting"),
        (counts.parked, "parked"),
        (counts.dead, "dead"),
        (counts.done, "done"),
    ];
    subject.say(format!("it has {}", some_of(&states)));
    mention_pause(subject);
    let limits = subject.ask::<fleet::Shown>(Query::Fleet(fleet::Query::Show(fleet::Show {})))?;
    let pause = limits
        .paused
        .iter()
        .find(|pause| pause.of == Of::Queue && pause.name.as_deref() == Some(subject.name));
    if counts.paused {
        let by = pause.map_or(String::new(), |pause| {
            let reason = pause.reason.as_ref().map_or(String::new(), |reason| format!(" ({reason})"));
            format!(" by `{}` since {}{reason}", pause.by, dated(pause.since, subject.asker.now))
        });
        subject.say(format!("it is paused{by}: no task can be claimed"));
    }
    let account =
        fleet::ListSpent { of: Some(Of::Queue), name: Some(subject.name), after: None, limit: None };
    let spent = subject.ask::<fleet::SpentListed>(Query::Fleet(fleet::Query::Spent(account)))?;
    if spent.accounts.iter().any(|account| account.used_up) {
        subject.say("its budget is used up: nothing is handed out until a person allows more");
    }
    let limited = subject.asker.fold.machines.queue.closed_limits(subject.name, 5, subject.asker.now);
    let fold = subject.asker.fold;
    let failing = fold.machines.queue.failing_workers(subject.name, subject.asker.now, fold.settings());
    limited.into_iter().chain(failing).for_each(|sentence| subject.say(sentence));
    if counts.claimers > 0 {
        subject.say(format!("{} for a task from it", waiting(counts.claimers)));
    } else if counts.ready > 0 && counts.leased == 0 {
        subject.say("no agent waits for a task from it; workers may have been started for another space");
    }
    Some(())
}

/// Several requests may be those of one agent.
fn waiting(n: u64) -> String {
    if n == 1 { "1 agent waits".to_owned() } else { format!("{n} requests wait") }
}

/// The counts that are not zero.
fn some_of(counts: &[(u64, &str)]) -> String {
    let some = counts.iter().filter(|(n, _)| *n > 0).map(|(n, state)| format!("{n} {state}"));
    let some = some.collect::<Vec<_>>().join(", ");
    if some.is_empty() { "no work".to_owned() } else { some }
}

/// The number of items in each state, and the state of each stage.
pub(super) fn pipeline(subject: &mut Subject<'_>) -> Option<()> {
    let stages = pipeline::Stages { pipeline: subject.name };
    let shown = subject.ask::<pipeline::StagesShown>(Query::Pipeline(pipeline::Query::Stages(stages)))?;
    let items = &shown.items;
    subject.say(format!(
        "it is at version {}; {} started: {} running, {} stalled, {} done, {} failed, {} cancelled",
        shown.version,
        many(items.started, "item"),
        items.running,
        items.stalled,
        items.done,
        items.failed,
        items.cancelled,
    ));
    if shown.paused {
        subject.say("it is paused: no job can be claimed");
    }
    shown.stages.iter().for_each(|stage| say_stage(subject, stage, shown.takers));
    Some(())
}

/// The work of a stage, and whether any worker waits for it; `takers` wait for work of any stage.
fn say_stage(subject: &mut Subject<'_>, stage: &StageShown, takers: u64) {
    let counts = &stage.counts;
    let states = [
        (counts.gathering, "gathering"),
        (counts.waiting, "waiting"),
        (counts.ready, "ready"),
        (counts.leased, "leased"),
        (counts.dead, "dead"),
    ];
    let paused = if stage.paused { ", and it is paused" } else { "" };
    subject.say(format!("stage `{}` has {}{paused}", stage.stage, some_of(&states)));
    if counts.ready > 0 && stage.takers + takers == 0 {
        let needs = stage.capability.as_ref().map(|name| format!(" with the capability `{name}`"));
        subject.say(format!("no worker{} waits for it", needs.unwrap_or_default()));
    }
}
