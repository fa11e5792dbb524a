//! Follows the tasks of a run or a label through the history, and tells their payloads.
//!
//! The catalogue says which task a payload belongs to: that in the field `task` around it, or else that in the reply.
//! Outside of queues, it belongs to the task whose program has sent it.
//! Messages and conversations are erased with that task. Values and other events are state, which others may need, so they are only listed.

use super::which::{Which, replies};
use crate::cli::data::log::request::LoggedRequest;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use synod_core::entry::{Digest, task_of_key};
use synod_core::fold::Fold;
use synod_core::history::{Declared, Recorded};
use synod_core::ids::Serial;
use synod_core::machines::{Command, journal, kv, queue};

/// The categories of journals in which the SDKs keep conversations.
const CONVERSATIONS: [&str; 2] = ["conversation-", "langgraph-"];

/// The selected tasks, and all that they have led to.
#[derive(Default)]
pub struct Runs {
    label: Option<String>,
    pub tasks: BTreeSet<u64>,
    /// The tasks that they have led to directly, and that give the label another value.
    pub relabelled: BTreeSet<u64>,
    /// The keys and journals that they have written, each with the indexes and ordinals of those payloads.
    pub state: BTreeMap<String, Vec<(u64, u32)>>,
    /// The blobs that the payloads of others mention.
    pub foreign: BTreeSet<Digest>,
    /// The requests in which an earlier release has stored their questions, reasons or warnings.
    pub plain: BTreeSet<u64>,
    /// Tasks from this number on have not been looked at.
    next: u64,
}

/// The task of a payload, given the reply to its command.
fn task_of<'r>(declared: &Declared<'_>, reply: impl FnOnce() -> Option<&'r Value>) -> Option<u64> {
    (declared.spec.machine == "queue").then_some(())?;
    declared.task.map(|task| task.0).or_else(|| {
        let reply = (!declared.is_deferred).then(reply)??;
        declared.item.map_or(reply, |(list, nth)| &reply[list][nth])["task"].as_u64()
    })
}

impl Runs {
    /// `None` for other selections.
    pub fn of(which: &Which) -> Option<Runs> {
        match which {
            Which::Task(task) => Some(Runs { tasks: [*task].into(), ..Runs::default() }),
            Which::Label(label) => Some(Runs { label: Some(label.clone()), ..Runs::default() }),
            _ => None,
        }
    }

    /// Adds the new tasks of a state that belong to them.
    pub fn follow(&mut self, fold: &Fold) {
        let (queues, first) = (&fold.machines.queue, Serial(self.next));
        if let Some(label) = &self.label {
            for task in queues.labelled(label, first..=Serial(u64::MAX)) {
                self.tasks.insert(task.0);
                self.next = task.0 + 1;
            }
        }
        for (task, [root, parent]) in queues.descendants_from(first) {
            let has = |task: Serial| self.tasks.contains(&task.0);
            match self.label {
                None if has(root) || has(parent) => _ = self.tasks.insert(task.0),
                Some(_) if has(parent) && !has(task) => _ = self.relabelled.insert(task.0),
                _ => {}
            }
            self.next = self.next.max(task.0 + 1);
        }
    }

    /// Whether a push or a cancel asks for one of them. It may have been refused, or lie before the oldest checkpoint.
    fn is_asked_for(&self, recorded: &Recorded<'_>, declared: &Declared<'_>) -> bool {
        let (parent, account, labels) = match (recorded.commands().get(declared.command), declared.item) {
            (Some(Command::Queue(queue::Command::Push(it))), _) => (it.parent, it.account, &it.labels),
            (Some(Command::Queue(queue::Command::PushAll(all))), Some((_, nth))) => {
                (all.tasks[nth].parent, all.tasks[nth].account, &all.tasks[nth].labels)
            }
            (Some(Command::Queue(queue::Command::Cancel(it))), _) => {
                return it.tasks.iter().any(|task| self.tasks.contains(&task.0));
            }
            _ => return false,
        };
        let has = |label: &str| {
            labels.contains(&label) || account.is_some() && label.strip_prefix("account=") == account
        };
        let label = self.label.as_deref();
        let inherits = !label.is_some_and(|label| queue::is_replaced(label, labels));
        inherits && parent.is_some_and(|parent| self.tasks.contains(&parent.0)) || label.is_some_and(has)
    }

    /// The ordinals of their payloads in a request.
    pub fn ordinals(&mut self, recorded: &Recorded<'_>, request: &LoggedRequest) -> Vec<u32> {
        let replies = std::cell::LazyCell::new(|| replies(request));
        let is_sent = sender(recorded).is_some_and(|task| self.tasks.contains(&task.0));
        let mut ordinals = Vec::new();
        for it in recorded.declared() {
            let command = recorded.commands().get(it.command).filter(|_| is_sent && !it.is_deferred);
            let (is_said, state) = match command {
                Some(Command::Mail(_) | Command::Topic(_)) => (true, None),
                Some(Command::Journal(journal::Command::Append(journal::Append { journal, .. }))) => {
                    let is_said = CONVERSATIONS.iter().any(|category| journal.starts_with(category));
                    (is_said, Some(format!("the journal `{journal}`")))
                }
                Some(Command::Kv(kv::Command::Put(put))) => (false, Some(format!("the key `{}`", put.key))),
                _ => (false, None),
            };
            if is_said
                || task_of(&it, || replies.get(it.command)).is_some_and(|task| self.tasks.contains(&task))
                || self.is_asked_for(recorded, &it)
            {
                ordinals.push(it.payload.ordinal);
                continue;
            }
            self.foreign.extend(it.payload.blobs);
            if let Some(name) = state.filter(|_| it.payload.bytes.is_some()) {
                self.state.entry(name).or_default().push((request.index, it.payload.ordinal));
            }
        }
        ordinals
    }

    /// Notes a request of an earlier release if it has their questions, reasons or warnings.
    pub fn note_plain(&mut self, recorded: &Recorded<'_>, index: u64) {
        use queue::Command::{Annotate, Cancel, Fail, Park, Suspend, Throttle};
        let has = |task: &Serial| self.tasks.contains(&task.0);
        let is_ours = |command: &Command<'_>| match command {
            Command::Queue(Cancel(it)) => it.tasks.iter().any(has),
            Command::Queue(
                Annotate(queue::Annotate { task, .. })
                | Fail(queue::Fail { task, .. })
                | Park(queue::Park { task, .. })
                | Suspend(queue::Suspend { task, .. })
                | Throttle(queue::Throttle { task, .. }),
            ) => has(task),
            _ => false,
        };
        if recorded.all_commands().any(is_ours) && recorded.has_plain_text() {
            self.plain.insert(index);
        }
    }
}

/// The task whose program has sent a request: it names the task, has one of its keys, or is carried out under its fence.
fn sender(recorded: &Recorded<'_>) -> Option<Serial> {
    let fenced = recorded.commands().iter().find_map(|command| match command {
        Command::Queue(queue::Command::Extend(it)) => Some(it.task),
        Command::Queue(queue::Command::Finish(it)) => Some(it.task),
        _ => None,
    });
    recorded.envelope.parent.or_else(|| task_of_key(recorded.envelope.key?)).or(fenced)
}

#[cfg(test)]
mod tests {
    use synod_core::record::{Field, Kind};

    /// The payloads of a record for which neither it nor the reply names a task.
    fn orphans(fields: &[Field], reply: &[Field]) -> Vec<&'static str> {
        let inner = |field: &Field| match field.kind {
            Kind::Record(fields) | Kind::List(&Kind::Record(fields)) => fields,
            _ => &[],
        };
        if fields
            .iter()
            .chain(reply)
            .any(|it| it.name == "task" && matches!(it.kind, Kind::Number) && !it.optional)
        {
            return Vec::new();
        }
        let of = |field: &Field| match field.kind {
            Kind::Payload | Kind::Piece | Kind::Value => vec![field.name],
            _ => orphans(inner(field), reply.iter().find(|it| it.name == field.name).map_or(&[], inner)),
        };
        fields.iter().flat_map(of).collect()
    }

    #[test]
    fn every_payload_of_a_queue_has_its_task() {
        for spec in synod_core::catalogue::commands().filter(|spec| spec.machine == "queue") {
            assert_eq!(
                orphans(spec.fields, spec.reply),
                [""; 0],
                "`redact --task` would miss these of {}",
                spec.name()
            );
        }
        let put = synod_core::catalogue::find("kv", "put").unwrap();
        assert_eq!(orphans(put.fields, put.reply), ["value"]);
    }
}
