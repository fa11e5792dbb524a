//! Keeps the Rust structs of earlier releases as they are: a new field would break each program that names all fields.
//!
//! Such a struct is generated twice: without its later members, and with them in the module `full` of its machine.

use super::specs::{Holds, Machine, Member};

/// Machine, struct, and the members that it has got since it was released.
const ADDED: &[(&str, &str, &str)] = &[
    ("space", "MeReply", "space_id"),
    (
        "queue",
        "Push",
        "exclusive unique_for_ms deadline_ms signal_name signal_body inside seen input budget account unattended labels",
    ),
    ("queue", "Finish", "restart_unread"),
    ("queue", "Fail", "causes strict outage discard reject"),
    ("queue", "Claim", "process"),
    ("queue", "Park", "details schema"),
    ("queue", "CallsCall", "question_id details schema rejection exchanges"),
    ("queue", "OutputRecord", "stall inside"),
    ("queue", "Answer", "question_id message_id"),
    ("queue", "Notify", "add"),
    ("queue", "Expose", "input_modes output_modes"),
    ("queue", "ExposeReply", "input_modes output_modes"),
    ("queue", "Cancel", "force selected_by"),
    ("queue", "Retry", "inside force children again keep selected_by"),
    ("queue", "RetryReply", "skipped left"),
    ("queue", "Throttle", "causes"),
    (
        "queue",
        "Step",
        "inside seen input form failed causes retry_ms last strict release settled discard in_doubt keyed",
    ),
    ("queue", "Suspend", "ordered stay"),
    ("queue", "Steps", "all inside since news wait_ms transcript"),
    ("queue", "PushReply", "order"),
    ("queue", "PushAllTask", "exclusive unique_for_ms deadline_ms budget account unattended labels"),
    ("queue", "ExtendAllReply", "unread"),
    ("queue", "FinishReply", "unread"),
    ("queue", "CancelReply", "compensating"),
    ("queue", "StepReply", "order reopened cancelling"),
    ("queue", "SuspendWait", "question options to hold cancel inside seen input details schema"),
    ("queue", "SuspendReply", "news left_ms cancelling"),
    ("queue", "EmitChunk", "inside"),
    ("queue", "ShowReply", "question_id details schema exclusive account labels asked"),
    ("queue", "List", "label since until exclusive cost_min failed brief compensations"),
    ("space", "Redact", "more"),
    ("agent", "Report", "blocked"),
    ("agent", "ReportReply", "blocked"),
    (
        "queue",
        "StepsStep",
        "number order input inside form tries reopened hold_fence title bookkeeping restarts place keyed",
    ),
    ("queue", "StepsReply", "warnings cancel_grace_ms waiting transcript"),
    ("queue", "TreeTask", "gathers warnings"),
    ("queue", "TreeTaskCostliest", "title inside"),
    ("queue", "Limit", "requests tokens"),
    ("queue", "LimitsLimit", "requests tokens"),
    ("space", "PendingReply", "own_cost shared_cost kept"),
    ("auction", "Bid", "exact_cost"),
    ("auction", "ShowAward", "exact_price"),
    ("auction", "ReviewBid", "exact_cost"),
    ("fleet", "Budget", "monthly unattended"),
    ("fleet", "ShowBudget", "monthly unattended"),
    ("fleet", "SpentAccount", "month held estimated unpriced budget"),
];

/// The members with which a struct was released.
pub fn members(machine: &str, name: &str, all: &[Member]) -> Vec<Member> {
    let mut rows = ADDED.iter().filter(|row| (row.0, row.1) == (machine, name));
    let added = rows.next().map_or("", |row| row.2);
    assert!(rows.next().is_none(), "`{name}` of `{machine}` has two rows in ADDED; join them");
    all.iter().filter(|member| !added.split(' ').any(|name| name == member.name)).cloned().collect()
}

/// Whether a struct, or one inside of it, has got members.
pub fn has_grown(machine: &Machine, name: &str, all: &[Member]) -> bool {
    members(machine.name, name, all).len() < all.len()
        || all.iter().any(|member| holds_grown(machine, &member.holds))
}

pub fn holds_grown(machine: &Machine, holds: &Holds) -> bool {
    match holds {
        Holds::List(of) => holds_grown(machine, of),
        Holds::Record(name) => {
            machine.records.iter().any(|it| it.name == *name && has_grown(machine, name, &it.members))
        }
        _ => false,
    }
}
