//! Queries about messages and mailboxes.

use super::*;
use crate::machine::Machine as _;
use crate::machines::space::PENDING_MAX;
use crate::machines::{Pager, behind, named};
use crate::record::BodyOf;

impl Mail {
    pub(super) fn show(&self, view: &View<'_>, &Show { message }: &Show) -> Result<Message, Refusal> {
        self.shown(view.moment.time, message).ok_or_else(|| self.no_message(message))
    }

    fn shown(&self, now: Millis, message: Serial) -> Option<Message> {
        let row = self.tables.mails.get(message)?;
        let lease = self.tables.leases.get(message);
        let extra = self.tables.extras.get(message).map(|extra| (**extra).clone()).unwrap_or_default();
        let at = match lease {
            Some(lease) => lease.until.shown(),
            None if row.state == State::Waiting && row.at <= now => Millis(0),
            None => row.at,
        };
        Some(Message {
            message,
            from: self.name(row.from).into(),
            to: self.name(row.to).into(),
            state: row.state,
            subject: extra.subject,
            body: Some(BodyOf(message)),
            sent: row.sent,
            at,
            expires: row.expires,
            reply_to: extra.reply_to,
            correlation: extra.correlation,
            depth: row.depth,
            attempts: row.attempts,
            fence: lease.map(|lease| lease.fence),
            session: lease
                .map(|lease| lease.reader)
                .filter(|session| session.0 > 0 && *session != WEBHOOK_SENDER),
            held_since: lease.map(|lease| lease.since),
            history: self.attempts(message).map(|(_, tried)| attempt(tried)).collect(),
            stage: self.stage(message, row),
        })
    }

    /// The first reply of the recipient to the sender.
    pub(super) fn answer_to(&self, message: Serial, row: &MailRow) -> Option<Serial> {
        let is_answer = |reply: &MailRow| (reply.from, reply.to) == (row.to, row.from);
        let mut replies = self.tables.replies.under(message).map(|(_, reply)| reply);
        replies.find(|reply| self.tables.mails.get(*reply).is_some_and(is_answer))
    }

    fn stage(&self, message: Serial, row: &MailRow) -> Option<Stage> {
        match row.state {
            _ if self.answer_to(message, row).is_some() => Some(Stage::Answered),
            State::Read => Some(Stage::Read),
            // A push that is under way may not arrive.
            State::Leased if !self.tables.pushing.has(message) => Some(Stage::Delivered),
            State::Leased | State::Waiting => Some(Stage::Stored),
            State::Dead | State::Cancelled => None,
        }
    }

    /// The newest waiting messages of an agent, if a new reader would get mail now.
    pub(crate) fn receivable(&self, agent: &str, now: Millis) -> Vec<Serial> {
        let Some(&of) = self.tables.names.get(agent) else { return Vec::new() };
        let head = self.head(of).and_then(|head| self.tables.mails.get(head));
        if self.reader_of(of).is_some() || head.is_none_or(|head| head.at > now) {
            return Vec::new();
        }
        self.tables.waiting.under(of).rev().take(PENDING_MAX).map(|(_, message)| message).collect()
    }

    pub(super) fn inbox(&self, view: &View<'_>, inbox: &Inbox<'_>) -> Result<Listed, Refusal> {
        let most = inbox.limit.unwrap_or(100) as usize + 1;
        let mut unread = Vec::new();
        if let Some(&of) = self.tables.names.get(inbox.agent) {
            // Both lists are sorted, but a returned message can be older than a leased one.
            let all = (of, behind(inbox.after))..=(of, Serial(u64::MAX));
            let waiting = self.tables.waiting.range(all.clone()).take(most);
            unread.extend(self.tables.leased.range(all).take(most).chain(waiting).map(|(_, id)| id));
            unread.sort_unstable();
        }
        Ok(self.page(view, inbox.limit, unread.into_iter(), |_| true))
    }

    pub(super) fn history(&self, view: &View<'_>, history: &History<'_>) -> Result<Listed, Refusal> {
        let before = history.before.map_or(Serial(u64::MAX), |before| before);
        let of = self.tables.names.get(history.agent).copied().unwrap_or(u32::MAX);
        let letters = self.tables.letters.range((of, Serial(0))..(of, before)).rev();
        let with = |row: &MailRow| {
            let other = self.name(if row.from == of { row.to } else { row.from });
            history.with.is_none_or(|name| name == other)
        };
        Ok(self.page(view, history.limit, letters.map(|(_, message)| message), with))
    }

    pub(super) fn dead(&self, view: &View<'_>, dead: &Dead<'_>) -> Result<Listed, Refusal> {
        let of = |row: &MailRow| {
            let to = self.name(row.to);
            dead.agent.is_none_or(|agent| agent == to) && view.rights.reaches(Self::NAME, to)
        };
        Ok(self.page(view, dead.limit, self.tables.dead.range(behind(dead.after)..), of))
    }

    /// One page of the messages that match a filter.
    fn page(
        &self,
        view: &View<'_>,
        limit: Option<u64>,
        messages: impl Iterator<Item = Serial>,
        fits: impl Fn(&MailRow) -> bool,
    ) -> Listed {
        let page = Pager::new(limit).scanning(view.scan).weigh(messages, |message| {
            self.tables.mails.get(message).filter(|row| fits(row))?;
            let reasons = self.attempts(message).map(|(_, tried)| tried.reason.len() as u64).sum::<u64>();
            Some((self.weight(message) + reasons, self.shown(view.moment.time, message)?))
        });
        Listed { next: page.next(|message| message), messages: page.rows }
    }

    pub(super) fn boxes(&self, view: &View<'_>, list: &Boxes<'_>) -> Result<BoxesShown, Refusal> {
        let rows = named(view, Some(Self::NAME), &self.tables.names, list.prefix, list.after);
        let page = Pager::new(list.limit).show(rows, |(name, of)| Some(self.box_shown(name, *of)));
        Ok(BoxesShown { next: page.next_name(), boxes: page.rows })
    }

    fn box_shown(&self, name: &str, of: u32) -> BoxShown {
        let tally = self.tables.tallies.get(Serial(of as u64)).copied().unwrap_or_default();
        let count = |state: State| tally.counts[state as usize];
        BoxShown {
            agent: name.into(),
            unread: count(State::Waiting),
            leased: count(State::Leased),
            read: count(State::Read),
            dead: count(State::Dead),
            cancelled: count(State::Cancelled),
            sent: tally.sent,
            readers: self.tables.queue.under(of).count() as u64,
            last_read: Some(tally.last_read).filter(|at| at.0 > 0),
        }
    }
}

fn attempt(tried: &Tried) -> Attempt {
    Attempt {
        attempt: tried.attempt,
        session: Some(tried.reader).filter(|session| session.0 > 0),
        at: tried.at,
        reason: tried.reason.clone(),
    }
}
