//! Answers the query `why`: what is missing, who has not voted, and what happens next.

use super::*;
use crate::owner::quoted;

/// Maximum number of voters in `missing`.
const MISSING_MAX: usize = 100;
/// Maximum number of names in a sentence.
const SENTENCE_MAX: usize = 10;

impl Ballots {
    pub(super) fn why(&self, view: &View<'_>, &Why { ballot }: &Why) -> Result<Because, Refusal> {
        let (asked, count) = self.find(ballot)?;
        let voted = |voter: &str| self.tables.votes.get(&(ballot, voter.into())).is_some();
        let mut missing: Vec<Box<str>> = self
            .voters_of(ballot)
            .map(|(voter, _)| voter)
            .filter(|voter| !voted(voter))
            .map(Into::into)
            .collect();
        let absent = missing.len();
        missing.truncate(MISSING_MAX);
        let mut because = vec![format!(
            "`{}` asked {}; ballot {ballot} {}",
            asked.author,
            quoted(&asked.question),
            Self::ending(asked, count, view.moment.time)
        )];
        because.push(self.tally(asked, count));
        if count.state == State::Open {
            because.push(self.next_step(view, ballot, asked, count));
            because.push(match absent {
                0 => "all voters have voted".to_owned(),
                _ => format!(
                    "{} not voted yet{}",
                    named(&missing[..absent.min(SENTENCE_MAX)], absent),
                    self.hint(ballot, asked)
                ),
            });
        } else if let Some(followed) = self.follow_up_text(ballot, count) {
            because.push(followed);
        }
        if count.contradictions > 0 {
            because.push(format!(
                "{} signed contradicting votes; `synod ballot evidence {ballot}` shows them",
                voters(count.contradictions)
            ));
        }
        let next = self.tables.timers.get(ballot).filter(|_| count.state == State::Open).unwrap_or_default();
        let because = because.into_iter().map(Into::into).collect();
        Ok(Because { state: count.state, because, missing, next })
    }

    fn tally(&self, asked: &Asked, count: &Count) -> String {
        let each = asked.options.iter().zip(&count.tallies).take(SENTENCE_MAX);
        let each: Vec<String> = each.map(|(option, tally)| format!("`{option}` {}", tally.weight)).collect();
        let more = if asked.options.len() > SENTENCE_MAX { ", and others" } else { "" };
        format!(
            "by the rule {}, an option needs {} of {}; the votes are {}{more}",
            asked.rule,
            asked.needed,
            asked.total,
            each.join(", ")
        )
    }

    /// What would decide the ballot.
    fn next_step(&self, view: &View<'_>, ballot: Serial, asked: &Asked, count: &Count) -> String {
        if count.deadline <= view.moment.time {
            return format!(
                "the deadline of ballot {ballot} has passed; it ends with the next entry of the log"
            );
        }
        if asked.changes {
            return format!(
                "votes can be changed, and are counted at {} or when `{}` closes the ballot",
                view.clock(count.deadline),
                asked.author
            );
        }
        let best = count.tallies.iter().map(|tally| tally.weight).max().unwrap_or(0);
        let left = asked.total - count.weight();
        format!(
            "the leading option needs {} more; a weight of {left} has not voted yet",
            asked.needed.saturating_sub(best)
        )
    }

    fn hint(&self, ballot: Serial, asked: &Asked) -> String {
        let sign = if asked.signed { " --sign" } else { "" };
        let first = asked.options.first().map_or("", |option| option);
        format!("; to vote, use `synod ballot cast {ballot} {first}{sign}`")
    }

    fn follow_up_text(&self, ballot: Serial, count: &Count) -> Option<String> {
        let following = self.tables.following.get(&(ballot, count.choice?))?;
        let commands = following.names.join(", ");
        Some(match (&following.refused, following.at) {
            (Some(refused), _) if following.is_asked() => format!(
                "the commands that follow ({commands}) were refused: {refused}; a person can try them again in `synod inbox`"
            ),
            (Some(refused), _) => format!("the commands that follow ({commands}) were refused: {refused}"),
            (None, Some(at)) => format!("the commands that follow ({commands}) ran at index {at}"),
            (None, None) if following.is_postponed => {
                format!("the commands that follow ({commands}) wait for the end of a pause")
            }
            (None, None) => format!("the commands that follow ({commands}) are about to run"),
        })
    }
}

fn voters(count: u64) -> String {
    if count == 1 { "1 voter".to_owned() } else { format!("{count} voters") }
}

fn named(some: &[Box<str>], all: usize) -> String {
    let names: Vec<String> = some.iter().map(|name| format!("`{name}`")).collect();
    let has = if all == 1 { "has" } else { "have" };
    match all - some.len() {
        0 => format!("{} {has}", names.join(", ")),
        more => format!("{} and {more} more {has}", names.join(", ")),
    }
}
