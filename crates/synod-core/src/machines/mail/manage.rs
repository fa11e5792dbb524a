//! The commands `cancel` and `retry`, and notices that the node writes.

use super::*;
use crate::entry::{JSON, Payload};
use crate::erasable::NO_ORDINAL;
use crate::machines::clock;
use crate::reaction::Notice;
use crate::refusal;

/// A sender with this many unread messages gets no two notices about expired mail in a row, so that they cannot fill the space.
const UNREAD_MAX: u64 = 1_000;

impl Mail {
    pub(super) fn cancel(&mut self, cx: &Context<'_>, cancel: &Cancel, out: &mut Out) -> Verdict {
        let message = cancel.message;
        let row = self.visible(cx, message)?;
        if *self.name(row.from) != *cx.caller.name {
            return Err(refusal::denied(format!(
                "message {message} was sent by `{}` and you are `{}`; only its sender can cancel it",
                self.name(row.from),
                cx.caller.name
            )));
        }
        match row.state {
            State::Waiting => {
                out.event(&MailCancelled { message });
                self.end(message, State::Cancelled, cx.now(), cx.settings);
                self.end_reply_wait(message);
                out.reply(&Moved { state: State::Cancelled })
            }
            State::Leased => {
                let holder = self.name(row.to);
                Err(refusal::held(format!(
                    "`{holder}` received message {message} at {}, so it cannot be cancelled; send another message instead",
                    clock(row.at)
                ))
                .held_by(holder))
            }
            State::Read | State::Dead | State::Cancelled => Err(refusal::conflict(format!(
                "message {message} cannot be cancelled: its state has been `{}` since {}; send a correction if one is needed",
                row.state,
                clock(row.at)
            ))),
        }
    }

    pub(super) fn retry(&mut self, cx: &Context<'_>, retry: &Retry, out: &mut Out) -> Verdict {
        let mut reply = Retried { messages: Vec::new(), kept: Vec::new() };
        for &message in &retry.messages {
            let row = *self.tables.mails.get(message).ok_or_else(|| self.no_message(message))?;
            if row.state != State::Dead {
                reply.kept.push(message);
                continue;
            }
            self.check_quotas(cx.settings, 0)?;
            if let Some(row) = self.tables.mails.edit(message) {
                row.attempts = 0;
                row.expires = cx.now().plus(row.expires_ms);
            }
            self.set_state(message, State::Waiting, cx.now());
            out.event(&MailRetried { message });
            reply.messages.push(message);
        }
        out.reply(&reply)
    }

    /// Sends a notice to the holder of a task that has reported no progress. If a quota is used up, no notice is sent; the event is still written.
    ///
    /// Texts and subjects of notices are stored in state: do not change them.
    #[allow(clippy::too_many_arguments)]
    pub(super) fn notify_stuck(
        &mut self,
        holder: &str,
        queue: &str,
        task: Serial,
        heard: Millis,
        moment: Timestamp,
        settings: &Settings,
        out: &mut Out,
    ) {
        let minutes = moment.time.since(heard) / 60_000;
        let text = format!(
            "task {task} of `{queue}`: no word for {minutes} min; say how far you are with queue.progress, finish it, or release it"
        );
        // A string always converts to JSON.
        let text = serde_json::to_string(&text).unwrap_or_default();
        let Ok(to) = self.box_named(holder, settings) else { return };
        let route = Route { from: 0, to, expires_ms: settings.mail_expire_ms };
        self.notify(route, format!("task {task} is stuck"), &text, moment, settings, out);
    }

    /// Tells an agent what has become of its request.
    pub(super) fn tell(&mut self, notice: &Notice, moment: Timestamp, settings: &Settings, out: &mut Out) {
        let Ok(to) = self.box_named(&notice.to, settings) else { return };
        let route = Route { from: 0, to, expires_ms: settings.mail_expire_ms };
        self.notify(route, notice.subject.to_string(), &notice.body, moment, settings, out);
    }

    /// Whether the node wrote a message, also in the name of an agent.
    pub(super) fn is_notice(&self, message: Serial) -> bool {
        self.tables.mails.get(message).is_some_and(|row| row.from == 0)
            || self.tables.bodies.get(message).is_some_and(|body| body.view().ordinal == NO_ORDINAL)
    }

    /// Tells the senders of the messages that have expired unread.
    pub(super) fn report_expired(&mut self, moment: Timestamp, settings: &Settings, out: &mut Out) {
        let expired: Vec<_> = self.tables.expired.iter().map(|(key, names)| (key, names.clone())).collect();
        for (message, (from, to)) in expired {
            self.tables.expired.del(message);
            if !self.ignores_notices(&from) {
                let subject = format!("message {message} to `{to}` has expired unread").into();
                let to = serde_json::to_string(&to).unwrap_or_default();
                let body = format!("{{\"expired\":{message},\"to\":{to}}}").into();
                self.tell(&Notice { to: from, subject, body }, moment, settings, out);
            }
        }
    }

    fn ignores_notices(&self, name: &str) -> bool {
        let Some(&of) = self.tables.names.get(name) else { return false };
        self.tables.tallies.get(Serial(of.into())).is_some_and(|tally| tally.unread() >= UNREAD_MAX)
            && self.tables.waiting.under(of).next_back().is_some_and(|(_, newest)| self.is_notice(newest))
    }

    /// Tells an agent that a person has to answer a question.
    #[allow(clippy::too_many_arguments)]
    pub(super) fn alert(
        &mut self,
        name: &str,
        queue: &str,
        (task, id): (Serial, Option<u32>),
        question: &str,
        moment: Timestamp,
        settings: &Settings,
        out: &mut Out,
    ) {
        let text = |text: &str| serde_json::to_string(text).unwrap_or_default();
        let (flag, id) =
            id.map(|id| (format!(" --question {id}"), format!(",\"question_id\":{id}"))).unwrap_or_default();
        let body = format!(
            "{{\"task\":{task},\"queue\":{},\"question\":{},\"answer_with\":\"synod answer {task}{flag}\"{id}}}",
            text(queue),
            text(question)
        );
        let Ok(to) = self.box_named(name, settings) else { return };
        let route = Route { from: 0, to, expires_ms: settings.mail_expire_ms };
        self.notify(route, format!("task {task} needs a person"), &body, moment, settings, out);
    }

    /// Invites agents to bid, in the name of the auction's owner. Agents that cannot get mail are skipped; the auction is not affected.
    pub(super) fn invite(
        &mut self,
        invitation: &Invitation<'_>,
        invited: &[Box<str>],
        moment: Timestamp,
        settings: &Settings,
        out: &mut Out,
    ) {
        let Invitation { by, auction, market, round, reply_by } = *invitation;
        // Formatted by hand to fix the order of the members.
        let text = |name: &str| serde_json::to_string(name).unwrap_or_default();
        let body = format!(
            "{{\"auction\":{auction},\"market\":{},\"round\":{round},\"by\":{},\"reply_by\":{reply_by}}}",
            text(market),
            text(by)
        );
        let Ok(from) = self.box_named(by, settings) else { return };
        for name in invited.iter().filter(|name| !name.contains('@') && ***name != *SYSTEM) {
            let Ok(to) = self.box_named(name, settings) else { continue };
            if self.count_rate(moment.time, settings, from, to).is_ok() {
                let route = Route { from, to, expires_ms: reply_by.since(moment.time) };
                let subject = format!("bids are called for: auction {auction} in `{market}`");
                self.notify(route, subject, &body, moment, settings, out);
            }
        }
    }

    /// Adds a notice to a mailbox. Does nothing if a quota is used up.
    fn notify(
        &mut self,
        route: Route,
        subject: String,
        json: &str,
        moment: Timestamp,
        settings: &Settings,
        out: &mut Out,
    ) {
        let Route { from, to, expires_ms } = route;
        let body = Payload {
            ordinal: NO_ORDINAL,
            media: JSON,
            blobs: &[],
            len: json.len() as u32,
            hash: &[0; 32],
            bytes: Some(json.as_bytes()),
            origin: None,
        };
        if self.check_quotas(settings, json.len() as u64).is_err() {
            return;
        }
        let row = MailRow {
            from,
            to,
            state: State::Waiting,
            attempts: 0,
            depth: 0,
            sent: moment.time,
            at: moment.time,
            expires: moment.time.plus(expires_ms),
            expires_ms,
        };
        let extra = Extra { subject: Some(subject.into()), ..Extra::default() };
        let message = out.serial();
        self.insert(message, row, extra, Body::new(moment.index, &body), out);
    }
}

/// Sender, recipient and lifetime of a notice.
#[derive(Clone, Copy)]
struct Route {
    from: u32,
    to: u32,
    expires_ms: u64,
}

/// The content of an invitation to bid.
#[derive(Clone, Copy)]
pub(super) struct Invitation<'c> {
    pub by: &'c str,
    pub auction: Serial,
    pub market: &'c str,
    pub round: u32,
    pub reply_by: Millis,
}
