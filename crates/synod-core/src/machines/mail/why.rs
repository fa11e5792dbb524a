//! The query `why`: explains a message's state and what happens next.

use super::*;
use crate::reasons;

/// Maximum number of earlier messages that are counted.
const AHEAD_MAX: usize = 1_000;

/// One day in milliseconds. Times further in the future are given in days.
const DAY: u64 = 86_400_000;

impl Mail {
    pub(super) fn why(&self, view: &View<'_>, &Why { message }: &Why) -> Result<Because, Refusal> {
        let row = self.tables.mails.get(message).ok_or_else(|| self.no_message(message))?;
        let mut because: Vec<Box<str>> = Vec::new();
        let mut add = |sentence: String| because.push(sentence.into());
        let to = self.name(row.to);
        let mut next = Millis(0);
        match row.state {
            State::Waiting => next = self.why_waiting(message, row, view, &mut add),
            State::Leased => next = self.why_leased(view, message, to, &mut add),
            State::Read => match self.tables.extras.get(message).and_then(|extra| extra.answered) {
                Some(ticket) => add(format!(
                    "it was returned at {} to the request at index {ticket}, which waited for it",
                    view.clock(row.at)
                )),
                None => add(format!("`{to}` acknowledged it at {}", view.clock(row.at))),
            },
            State::Dead => {
                add(format!("it was given up at {} after {} attempts", view.clock(row.at), row.attempts));
                add(format!("after fixing the cause, deliver it again with `synod mail retry {message}`"));
            }
            State::Cancelled => {
                add(format!("`{}` cancelled it at {}", self.name(row.from), view.clock(row.at)))
            }
        }
        if let Some(reply) = self.answer_to(message, row) {
            add(format!("`{to}` answered it with message {reply}"));
        }
        for (_, tried) in self.attempts(message) {
            match tried.attempt {
                0 => add(format!(
                    "it was never delivered; at {}: {}",
                    view.clock(tried.at),
                    reasons::shown(&tried.reason)
                )),
                n => add(format!(
                    "attempt {n} ended at {}: {}",
                    view.clock(tried.at),
                    reasons::shown(&tried.reason)
                )),
            }
        }
        Ok(Because { state: row.state, because, next })
    }

    fn why_waiting(
        &self,
        message: Serial,
        row: &MailRow,
        view: &View<'_>,
        add: &mut impl FnMut(String),
    ) -> Millis {
        let (to, now) = (self.name(row.to), view.moment.time);
        let ahead = self.tables.waiting.range((row.to, Serial(0))..(row.to, message)).take(AHEAD_MAX).count();
        if ahead > 0 {
            let are = if ahead == 1 { "message is" } else { "messages are" };
            add(format!("{ahead} {are} before it in the mailbox of `{to}`"));
        }
        let head = self.head(row.to).and_then(|head| Some((head, self.tables.mails.get(head)?)));
        let put_off = head.filter(|(_, row)| row.at > now);
        if let Some((head, first)) = put_off {
            let which = if head == message { "it".to_owned() } else { format!("message {head}") };
            add(format!(
                "{which} was returned and will be delivered again at {}; later messages wait for it",
                view.clock(first.at)
            ));
        }
        let tally = self.tables.tallies.get(Serial(row.to as u64)).copied().unwrap_or_default();
        let push = self.why_not_pushed(view, row.to, add);
        match (self.leased_from(row.to).next(), tally.last_read) {
            (Some(held), _) if self.tables.pushing.has(held) => {
                add(format!("message {held} is being pushed now; later messages wait for it"))
            }
            (Some(held), _) => add(format!(
                "message {held} is leased to `{to}`{}; until it is acknowledged or its lease ends, no other reader gets messages",
                self.tables.leases.get(held).map_or(String::new(), |lease| session(lease.reader))
            )),
            (None, _) if push.is_some() => {}
            (None, Millis(0)) => add(format!("`{to}` has never asked for its mail")),
            (None, _) if self.tables.queue.first_under(row.to).is_some() => {
                add(format!("`{to}` is waiting for mail now"))
            }
            (None, at) => add(format!("`{to}` last asked for its mail at {}", view.clock(at))),
        }
        match row.expires.since(now) / DAY {
            0 => add(format!("if it is still unread at {}, it is given up", view.clock(row.expires))),
            days => add(format!("if it is still unread in {days} days, it is given up")),
        }
        let soonest = push.or(put_off.map(|(_, first)| first.at));
        soonest.map_or(row.expires, |at| at.min(row.expires))
    }

    fn why_leased(&self, view: &View<'_>, message: Serial, to: &str, add: &mut impl FnMut(String)) -> Millis {
        let Some(lease) = self.tables.leases.get(message) else { return Millis(0) };
        if lease.reader == WEBHOOK_SENDER {
            add(format!(
                "the node has been pushing it to the endpoint of `{to}` since {}",
                view.clock(lease.since)
            ));
            add(format!("if there is no result by {}, the message is pushed again", view.clock(lease.until)));
            return lease.until;
        }
        add(format!(
            "it has been leased to `{to}`{} since {} under fence {}",
            session(lease.reader),
            view.clock(lease.since),
            lease.fence
        ));
        if lease.bound {
            add("the lease lasts until that session ends".to_owned());
            return Millis(0);
        }
        add(format!("unless the lease is extended, it is delivered again at {}", view.clock(lease.until)));
        lease.until
    }
}

/// The session, to be inserted into a sentence.
fn session(reader: Serial) -> String {
    if reader.0 == 0 { String::new() } else { format!(" in session {reader}") }
}
