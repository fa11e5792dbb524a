//! Commands of a recipient about leased messages. Each command needs the current fence.

use super::*;
use crate::machines::clock;
use crate::machines::{Mismatch, mismatch};
use crate::refusal;

impl Mail {
    pub(super) fn ack(&mut self, cx: &Context<'_>, ack: &Ack, out: &mut Out) -> Verdict {
        self.check_own(cx, ack.message, ack.fence, "acknowledge")?;
        self.acknowledge(cx, ack.message, out);
        out.reply(&Moved { state: State::Read })
    }

    pub(super) fn ack_all(&mut self, cx: &Context<'_>, ack: &AckAll, out: &mut Out) -> Verdict {
        let mut kept = Kept { messages: Vec::new(), stale: Vec::new() };
        for lease in &ack.messages {
            if self.check_own(cx, lease.message, lease.fence, "acknowledge").is_ok() {
                self.acknowledge(cx, lease.message, out);
                kept.messages.push(lease.message);
            } else {
                kept.stale.push(lease.message);
            }
        }
        out.reply(&kept)
    }

    /// Marks a message of the caller's mailbox as read.
    pub(super) fn acknowledge(&mut self, cx: &Context<'_>, message: Serial, out: &mut Out) {
        if let Some(row) = self.tables.mails.get(message).copied() {
            self.tally(row.to, |tally| tally.last_read = cx.now());
        }
        out.event(&MailRead { message });
        self.end(message, State::Read, cx.now(), cx.settings);
    }

    pub(super) fn nack(&mut self, cx: &Context<'_>, nack: &Nack<'_>, out: &mut Out) -> Verdict {
        self.check_own(cx, nack.message, nack.fence, "return")?;
        // This text is stored in state: do not change it.
        let reason = nack.reason.unwrap_or("put back without a reason");
        self.note_attempt(nack.message, reason, cx.now());
        if let Some(row) = self.tables.mails.edit(nack.message).filter(|_| nack.uncounted) {
            row.attempts = row.attempts.saturating_sub(1);
        }
        let attempts = self.tables.mails.get(nack.message).map_or(1, |row| row.attempts);
        let doubled = cx.settings.backoff_ms.saturating_mul(1 << (attempts.max(1) - 1).min(40));
        let pause = nack.retry_ms.unwrap_or(doubled.min(cx.settings.backoff_max_ms));
        let outcome = match nack.fatal {
            true => super::life::Return::Exhausted,
            false => self.decide_return(nack.message, pause, cx.now(), cx.settings),
        };
        out.event(&MailNacked { message: nack.message, state: outcome.state(), reason });
        let state = self.return_message(nack.message, outcome, cx.now(), cx.settings, out);
        let at = match self.tables.mails.get(nack.message) {
            Some(row) if state == State::Waiting && row.at > cx.now() => row.at,
            _ => Millis(0),
        };
        out.reply(&Nacked { state, at })
    }

    pub(super) fn extend(&mut self, cx: &Context<'_>, extend: &Extend, out: &mut Out) -> Verdict {
        self.check_own(cx, extend.message, extend.fence, "extend")?;
        let mut until = Millis(0);
        if let Some(lease) = self.tables.leases.edit(extend.message).filter(|lease| !lease.bound) {
            lease.until = lease.until.max(cx.now().plus(extend.lease_ms.unwrap_or(lease.lease_ms)));
            until = lease.until;
            self.tables.timers.set(extend.message, until);
        }
        out.reply(&Extended { until })
    }

    /// Refuses unless the caller holds the message under this fence. The refusal says who holds it and what to do.
    pub(super) fn check_own(
        &self,
        cx: &Context<'_>,
        message: Serial,
        fence: Fence,
        verb: &str,
    ) -> Result<(), Refusal> {
        let Some(row) = self.tables.mails.get(message).filter(|row| self.may_see(cx, row)) else {
            return Err(self.unknown_message(cx.caller.agent, message));
        };
        let Some(lease) = self.tables.leases.get(message) else {
            let since = clock(row.at.min(cx.now()));
            return Err(refusal::stale(format!(
                "you cannot {verb} message {message}: its state has been `{}` since {since}; {}",
                row.state,
                if row.state == State::Waiting { "receive it again" } else { "there is nothing to do" }
            )));
        };
        let holder = self.name(row.to);
        if lease.reader == WEBHOOK_SENDER {
            return Err(refusal::stale(format!(
                "you cannot {verb} message {message}: the node has been pushing it to the endpoint of `{holder}` since {}; respond with status 200 to acknowledge it",
                clock(lease.since)
            ))
            .held_by(holder));
        }
        let text = match mismatch(cx, (lease.agent, lease.fence), message.0, fence) {
            None => return Ok(()),
            Some(Mismatch::Agent | Mismatch::Taken) => format!(
                "you cannot {verb} message {message}: it is in the mailbox of `{holder}` and you are `{}`; only `{holder}` can do that",
                cx.caller.name
            ),
            Some(Mismatch::Number) => format!(
                "{fence} is the number of the message, not its fence; send the `fence` that `receive` returned"
            ),
            Some(Mismatch::Fence) if row.attempts <= 1 => format!(
                "fence {fence} is not the current fence of message {message}; send the one that `receive` returned"
            ),
            Some(Mismatch::Fence) => format!(
                "you cannot {verb} message {message} under fence {fence}: it was delivered again at {}; stop processing it",
                clock(lease.since)
            ),
        };
        Err(refusal::stale(text).held_by(holder))
    }

    /// A message that the caller may see: one that it sent or was sent, or one in a mailbox that its rights cover.
    pub(super) fn visible(&self, cx: &Context<'_>, message: Serial) -> Result<MailRow, Refusal> {
        let row = self.tables.mails.get(message).filter(|row| self.may_see(cx, row));
        row.copied().ok_or_else(|| self.no_message(message))
    }

    fn may_see(&self, cx: &Context<'_>, row: &MailRow) -> bool {
        let own = |of: u32| *self.name(of) == *cx.caller.name;
        own(row.from) || own(row.to) || cx.reaches("mail", self.name(row.to))
    }

    /// The refusal for an unknown message.
    pub(super) fn no_message(&self, message: Serial) -> Refusal {
        refusal::not_found(format!(
            "no message {message}; read messages are deleted after `mail_keep_ms`; `synod mail history AGENT` lists the others"
        ))
    }

    /// The same, or a hint if the caller sent a fence instead of a message number.
    fn unknown_message(&self, agent: Serial, message: Serial) -> Refusal {
        let mine = self
            .held_by(agent)
            .into_iter()
            .find(|held| self.tables.leases.get(*held).is_some_and(|lease| lease.fence.0 == message.0));
        match mine {
            Some(held) => refusal::not_found(format!(
                "{message} is the fence of message {held}, not a message; send message {held} and fence {message}"
            )),
            None => self.no_message(message),
        }
    }
}
