//! `topic.why`: what a group waits for, which members hold what, and what happens next.

use super::*;

/// How many messages are described one by one.
const DESCRIBED_MAX: usize = 3;

impl Topics {
    pub(super) fn why(&self, view: &View<'_>, why: &Why<'_>) -> Result<Because, Refusal> {
        let group = self.group(why.group)?;
        let mut because: Vec<Box<str>> = Vec::new();
        let mut say = |sentence: String| because.push(sentence.into());
        let (counts, lag) = (self.counts(group), self.lag(group, view.moment.time, usize::MAX));
        let missed = self.missed(group);
        match lag {
            0 => say("all messages are done".to_owned()),
            _ => say(format!(
                "messages not done: {lag}, of which {} are leased, delayed or blocked",
                counts.held
            )),
        }
        match (counts.members, self.line(group).count()) {
            (0, _) => say(format!(
                "the group has no members; fetch messages with `synod topic fetch {}`",
                why.group
            )),
            (members, 0) => say(format!("members: {members}; none waits for messages")),
            (members, waiting) => say(format!("members: {members}; waiting for messages: {waiting}")),
        }
        if let Some(full) = self.why_full(group, view.settings) {
            say(format!("no further messages are delivered: {full}"));
        }
        self.tables.breakers.sentences(group, view.moment.time, view.settings).into_iter().for_each(&mut say);
        let next = self.why_held(view, group, &mut say);
        if counts.dead > 0 {
            say(format!(
                "dead letters: {}; list them with `synod topic dead {}`, and retry them with `synod topic retry`",
                counts.dead, why.group
            ));
        }
        if missed > 0 {
            say(format!("retention deleted {missed} messages before they were acknowledged"));
        }
        Ok(Because { because, next })
    }

    /// Describes the oldest unfinished messages; returns the next deadline of all.
    fn why_held(&self, view: &View<'_>, group: Serial, say: &mut impl FnMut(String)) -> Millis {
        for (_, held) in self.rows_of(group, None).take(DESCRIBED_MAX) {
            let what = format!("message {} of `{}`", held.offset, self.topic_name(held.topic));
            let since = view.clock(held.since);
            say(match held.state {
                State::Leased => format!(
                    "{what} has been leased to `{}` since {since}, attempt {}; unless extended, the lease ends at {}",
                    self.agent_name(held.agent),
                    held.attempts,
                    view.clock(held.until)
                ),
                State::Delayed => {
                    format!(
                        "{what} was returned at {since} and is delivered again at {}",
                        view.clock(held.until)
                    )
                }
                State::Blocked => {
                    format!("{what} has been waiting for an earlier message of its key since {since}")
                }
                State::Ready | State::Dead => format!("{what} has been ready for delivery since {since}"),
            });
        }
        let timed = self
            .rows_of(group, None)
            .filter(|(_, held)| matches!(held.state, State::Leased | State::Delayed));
        timed.map(|(_, held)| held.until).min().unwrap_or_default()
    }
}
