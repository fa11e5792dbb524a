//! Commands that need a person's yes.
//!
//! ```text
//!   kv.put prod/db ─▶ protected? ─▶ refused; the command is kept, with a question ─▶ yes: carried out with its author's rights
//!                                                                               └─▶ no: deleted
//! ```
//!
//! A task that is pushed to a protected queue is accepted, and parked with the question: so its pusher gets its number.

use super::*;
use crate::codec::{Malformed, Reader, Wire};
use crate::machines::space::Commands;
use crate::machines::{Matter, Question};
use crate::reaction::Notice;
use crate::refusal::{self, Reason};

/// How many commands of an agent may wait for a yes. Equal ones are not recognised, because payloads may be erased.
const HELD_EACH: usize = 20;

/// How many request keys of commands that people have decided about are remembered, so that none is carried out twice.
const DECIDED_KEPT: usize = 1_000;

/// A request that a person has decided about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Ended {
    hash: u64,
    /// Whether it was carried out.
    is_done: bool,
}

/// Old checkpoints have only the hash, which stands for a request that was carried out. A zero announces the flag.
impl<'a> Wire<'a> for Ended {
    fn put(&self, out: &mut Vec<u8>) {
        if !self.is_done || self.hash == 0 {
            (0u64, u64::from(self.is_done)).put(out);
        }
        self.hash.put(out);
    }

    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        match from.varint()? {
            0 => Ok(Ended { is_done: from.varint()? == 1, hash: from.varint()? }),
            hash => Ok(Ended { hash, is_done: true }),
        }
    }
}

impl Fleet {
    pub(super) fn protect(&mut self, cx: &Context<'_>, protect: &Protect<'_>, out: &mut Out) -> Verdict {
        let Protect { command, prefix } = *protect;
        let known = out.known.named(command);
        let one = known.filter(|spec| spec.machine != command && cx.settings.rules().derives_guards());
        // The parts of a blob cannot wait for a yes.
        let loses_blob =
            cx.settings.rules().guards_blobs() && matches!(command, "blob.delete" | "blob.unpin");
        if known
            .is_none_or(|spec| matches!(spec.machine, "space" | "fleet" | "agent" | "blob") && !loses_blob)
            || one.is_some_and(|spec| !spec.is_public())
        {
            return Err(refusal::not_found(format!(
                "there is no command `{command}` that could be protected; give one such as `queue.push`, or a machine such as `kv` or `redis`"
            )));
        }
        if prefix.is_some() && one.is_some_and(|spec| !spec.is_named) {
            return Err(refusal::invalid(format!(
                "{command} is about no name, so a prefix would protect nothing; leave it out"
            )));
        }
        self.tables.protected.put((command.into(), prefix.unwrap_or_default().into()), ());
        out.reply(&Noted {})
    }

    pub(super) fn unprotect(&mut self, _: &Context<'_>, protect: &Unprotect<'_>, out: &mut Out) -> Verdict {
        let key = (Box::from(protect.command), Box::from(protect.prefix.unwrap_or_default()));
        if self.tables.protected.get(&key).is_none() {
            return Err(refusal::not_found(format!(
                "`{}` is not protected like this; list protections with `synod fleet show`",
                protect.command
            )));
        }
        self.tables.protected.del(&key);
        out.reply(&Noted {})
    }

    /// The protections in a machine: the verb, unless it is the whole machine, and the prefix.
    pub(crate) fn protections(&self, machine: &str) -> impl Iterator<Item = (Option<&str>, &str)> {
        self.tables.protected.iter().filter_map(move |((command, prefix), ())| {
            let (of, verb) =
                command.split_once('.').map_or((&**command, None), |(of, verb)| (of, Some(verb)));
            (of == machine).then_some((verb, &**prefix))
        })
    }

    /// Refuses a request that waits for a yes, or that a person has decided about: it must not act twice, even if it needs no yes any more.
    pub(crate) fn check_repeated(&self, (key, hash): ([u8; 16], u64)) -> Result<(), Refusal> {
        if self.tables.held.is_empty() && self.tables.decided.is_empty() {
            return Ok(());
        }
        let held = self.tables.held.iter().find(|(_, held)| held.key.is_some_and(|(own, _)| own == key));
        let (own, text) = match (held, self.tables.decided.get(&key)) {
            (Some((_, held)), _) => (
                held.key.map(|(_, hash)| hash),
                "this request waits for a person's yes already; its reply will be sent as a message",
            ),
            (_, Some(Ended { hash: own, is_done: true })) => (
                Some(*own),
                "a person has agreed to this request, and it was carried out; its reply is in your messages",
            ),
            (_, Some(Ended { hash: own, is_done: false })) => {
                (Some(*own), "this request was declined, or refused after a yes; see your messages")
            }
            _ => return Ok(()),
        };
        Err(match own == Some(hash) {
            // Each attempt of a task gets the code that the first one got, so that it takes the same path.
            true if held.is_some_and(|(_, held)| held.task.is_some()) => {
                refusal::denied(text).because(Reason::AwaitsApproval)
            }
            true if held.is_some() => refusal::conflict(text).because(Reason::AwaitsApproval),
            true => refusal::conflict(text),
            false => refusal::conflict(
                "this request key was used for another command; use a new key for a new command",
            )
            .because(Reason::KeyReused),
        })
    }

    /// Keeps a command until a person has decided about it. Returns the question.
    pub(crate) fn hold(
        &mut self,
        cx: &Context<'_>,
        command: &Commands<'_>,
        name: &str,
        (task, compensates): (Option<Serial>, bool),
        out: &mut Out,
    ) -> Result<Question, Refusal> {
        let open = self.tables.held.iter().filter(|(_, held)| held.commands.agent == cx.caller.name).count();
        if open >= HELD_EACH {
            return Err(refusal::exhausted(format!(
                "{open} commands of `{}` wait for a person's yes, the maximum; wait for the answers",
                cx.caller.name
            ))
            .because(Reason::NeedsApproval));
        }
        let commands = Deferred::keep(cx, command, &mut self.tables.bodies, out)?;
        // The text is stored, so it must not depend on payloads, which may be erased.
        let text = format!(
            "`{}` wants to send {} about `{name}`; may it?",
            cx.caller.name,
            commands.names(out.known).join(", ")
        );
        let key = out.serial();
        let held = Withheld {
            commands,
            about: name.into(),
            trace: cx.trace.map(Into::into),
            key: cx.key,
            task,
            compensates,
        };
        self.tables.held.put(key, held);
        Ok(Question::of(Matter::Command, key.to_string(), text))
    }

    /// A command that waits for a yes.
    pub(crate) fn withheld(&self, key: Serial) -> Option<&Withheld> {
        self.tables.held.get(key)
    }

    /// A person has decided about a command.
    pub(super) fn agreed(&mut self, key: Serial, yes: bool, out: &mut Out) {
        let Some(held) = self.tables.held.get(key) else { return };
        match yes {
            true => {
                let told = Box::new(held.commands.told(&self.tables.bodies));
                out.react(Reaction::Deferred { machine: <Self as crate::machine::Machine>::TAG, key, told });
            }
            false => self.finish(key, "declined", out),
        }
    }

    /// The outcome of a command that a person has allowed.
    pub(super) fn release(&mut self, key: Serial, outcome: Result<(), &Refusal>, out: &mut Out) {
        let outcome = outcome.map_or_else(|refusal| refusal.code.word(), |()| "done");
        self.finish(key, outcome, out);
    }

    pub(super) fn finish(&mut self, key: Serial, outcome: &str, out: &mut Out) {
        let Some(Withheld { commands, about, trace, key: request, .. }) = self.tables.held.get(key).cloned()
        else {
            return;
        };
        let (command, agent) = (commands.names(out.known).join(", "), &commands.agent);
        out.event(&Released { command: &command, agent, outcome, trace: trace.as_deref() });
        // The fold sends the reply of a command that was carried out.
        if outcome != "done" {
            out.react(Reaction::Notice(Notice::of(agent, &command, &about, outcome, "null")));
        }
        commands.forget(&mut self.tables.bodies);
        self.tables.held.del(key);
        if let Some(request) = request {
            self.tables.decided.put(request.0, Ended { hash: request.1, is_done: outcome == "done" });
            self.tables.decided_keys.put(key, request.0);
            let oldest = self.tables.decided_keys.iter().next().map(|(key, request)| (key, *request));
            if let Some((key, request)) = oldest.filter(|_| self.tables.decided_keys.len() > DECIDED_KEPT) {
                self.tables.decided_keys.del(key);
                self.tables.decided.del(&request);
            }
        }
    }

    pub(super) fn alert(&mut self, _: &Context<'_>, alert: &Alert<'_>, out: &mut Out) -> Verdict {
        match alert.off {
            true => drop(self.tables.alerted.del(alert.agent)),
            false => self.tables.alerted.put(alert.agent.into(), ()),
        }
        out.reply(&Noted {})
    }

    /// The agents that get a message for each question.
    pub(crate) fn alerted(&self) -> Vec<Box<str>> {
        self.tables.alerted.iter().map(|(name, ())| name.clone()).collect()
    }
}
