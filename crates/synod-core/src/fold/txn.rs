//! Transactions: several commands, all or nothing.
//!
//! Each command is authorised and carried out at the same index, in order, and sees the effects of the commands before it; the first refusal undoes them all.
//! A command that would have to wait is refused, because the transaction would have to hold its earlier effects until then.

use super::Fold;
use crate::causes::Origin;
use crate::codec::put_bytes;
use crate::effort::{EFFORT_MAX, Effort};
use crate::ids::Index;
use crate::machine::{Done, Verdict};
use crate::machines::queue;
use crate::machines::{schedule, space as verbs};
use crate::refusal::{self, Refusal};
use crate::registry::Command;

/// The effort of a stored command that a request runs, and of each of its bytes.
const STORED_COMMAND: u64 = 10_000;
const STORED_BYTE: u64 = 200;

impl Fold {
    pub(super) fn txn(&mut self, parts: &[Command<'_>], ticket: Index) -> Verdict {
        let most = self.settings().commands_max;
        if parts.is_empty() {
            return Err(refusal::invalid("a transaction needs at least one command"));
        }
        if parts.len() as u64 > most {
            return Err(refusal::invalid(format!(
                "a transaction takes at most {most} commands, not {}; send fewer, or raise the limit with `synod space set commands_max`",
                parts.len()
            )));
        }
        let mut replies = Vec::with_capacity(parts.len() * 16);
        self.all(parts, ticket, &mut replies)?;
        self.out.reply(&verbs::Done { replies: verbs::Replies(&replies) })
    }

    /// Carries out each command for the caller and appends the replies; a refusal names the command that caused it.
    pub(super) fn all(
        &mut self,
        parts: &[Command<'_>],
        ticket: Index,
        replies: &mut Vec<u8>,
    ) -> Result<(), Refusal> {
        self.check_effort(parts)?;
        let ended = self.ended_by(parts);
        self.causes.has_follow_ups |= !parts.iter().all(|command| {
            use queue::Command::{Claim, Finish, FinishAll, Progress, Restart};
            matches!(command, Command::Queue(Finish(_) | FinishAll(_) | Restart(_) | Progress(_) | Claim(_)))
        });
        for (n, command) in parts.iter().enumerate() {
            // The task that was ended last, or else the first that will be.
            let nearest = ended.iter().rfind(|(at, _)| *at <= n).or(ended.first());
            if let Some((_, origins)) = nearest {
                self.causes.usual = origins.first().copied().filter(|_| origins.len() == 1);
            }
            let spec = command.spec();
            let place = || format!("command {} ({})", n + 1, spec.name());
            if matches!(command, Command::Space(_) | Command::Redis(_)) {
                let why =
                    format!("commands of the machine `{}` cannot be used in a transaction", spec.machine);
                return Err(refusal::unsupported(why).within(&place()));
            }
            self.authorise(command).map_err(|refusal| refusal.within(&place()))?;
            self.machines.refer_before(command, self.time);
            match self.carry_out(command, ticket, false, None) {
                Ok(Done::Replied) => {
                    replies.extend_from_slice(&[spec.machine_tag, spec.tag]);
                    put_bytes(replies, &self.out.reply);
                }
                Ok(Done::Parked(_)) => {
                    return Err(
                        refusal::unsupported("waiting is not possible inside a transaction").within(&place())
                    );
                }
                Err(refusal) => return Err(refusal.within(&place())),
            }
        }
        Ok(())
    }

    /// Notes the tasks of the caller that these commands end, and returns them with the position of their command.
    fn ended_by(&mut self, parts: &[Command<'_>]) -> Vec<(usize, Vec<Origin>)> {
        if !self.settings().rules().ended_tasks_are_parents() {
            return Vec::new();
        }
        let ended = parts.iter().enumerate().filter_map(|(n, command)| {
            let Command::Queue(command) = command else { return None };
            let origins = self.machines.queue.ended_by(command, self.memo.caller.agent);
            (!origins.is_empty()).then_some((n, origins))
        });
        let ended: Vec<(usize, Vec<Origin>)> = ended.collect();
        self.causes.ended.extend(ended.iter().flat_map(|(_, origins)| origins));
        let finishes = |n: usize| {
            matches!(parts[n], Command::Queue(queue::Command::Finish(_) | queue::Command::FinishAll(_)))
        };
        let finished = ended.iter().filter(|(n, _)| finishes(*n)).flat_map(|(_, origins)| origins);
        let cancelled: Vec<_> = finished
            .map(|origin| origin.parent)
            .filter(|task| self.machines.queue.misses_cancel(*task))
            .collect();
        self.causes.cancelled.extend(cancelled);
        ended
    }

    /// Refuses commands before the first is carried out, if their effort is too much in the present state.
    fn check_effort(&self, parts: &[Command<'_>]) -> Result<(), Refusal> {
        let mut effort = Effort::default();
        parts.iter().try_for_each(|command| effort.spend(self.effort_of(command)))
    }

    /// The effort of a command, with the stored commands that it runs.
    pub(super) fn effort_of(&self, command: &Command<'_>) -> u64 {
        let settings = self.settings();
        if !settings.rules().limits_effort() {
            return 0;
        }
        let Command::Schedule(schedule::Command::Fire(fire)) = command else {
            return self.machines.effort(command, settings);
        };
        let Some(told) = self.machines.schedule.told(fire.schedule) else { return 0 };
        let each = |part: &Command<'_>| STORED_COMMAND + self.machines.effort(part, settings);
        let own = told.read(|commands| commands.parts().unwrap_or_default().iter().map(each).sum::<u64>());
        (own + told.commands.len() as u64 * STORED_BYTE).min(EFFORT_MAX)
    }
}
