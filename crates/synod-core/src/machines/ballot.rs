//! `ballot`: a fixed list of voters decides a question, by a rule and before a deadline.
//!
//! ```text
//!                        an option reaches the weight it needs
//!   open ──▶ accepts votes ───────────────────────────────────▶ decided ──▶ `then`, in the same entry
//!             ▲  │
//!             │  ├── no option can win any more, or closed without a winner ──▶ failed ──┐
//!             │  ├── the deadline passed ─────────────────────────────────────▶ lapsed ──┤
//!             │  └── cancel ──▶ cancelled                                                │
//!             └────────────────────────── again: a new round without votes ──────────────┘
//! ```
//!
//! The voters are set when the ballot opens, and never change. Each is an agent's name with a weight and, for signed votes, a key.
//! The voter is the agent that the credential proves, never a field of the request. One principal votes for one voter only, unless the ballot allows more; so an agent cannot win by creating more agents.
//!
//! **When is it decided?** Votes are final. A ballot is decided in the entry in which an option reaches the needed weight, and fails in the entry after which no option can reach it.
//! With `changes`, votes can be changed until the end, so they are counted only then: at the deadline, or when the author closes the ballot. Of the options with enough weight the heaviest wins; a tie fails.
//! Under k-of-n with k at half the total weight or less, two options can reach it. With final votes, the first one wins.
//!
//! **Signed votes** are verified by the node before they are written. The fold relies on the node's mark, and compares key, round and terms. Signed votes are always final.
//! Two different signed votes of one voter in one round prove that the voter cheated. The first one counts, and both are kept, even if the second arrives after the end.
//!
//! Invariants: the tallies match the listed votes; no principal votes twice unless the ballot allows it; in an open ballot no option has enough weight, unless votes can be changed; every ballot has a timer: its deadline, and after its end the time at which it is deleted.
//! A ballot whose deadline has passed accepts no votes, even before `wake` has processed it.
//!
//! Not part of this module: secret votes (every reader of the ballot sees all votes), abstaining (a voter need not vote), and voters chosen by capability (that set changes; the voters must not).
//! The deadline is part of the signed terms, so it does not move if the node was down when it passed. Use `again`.
//!
//! Modules, in the order of a ballot: `vocabulary`, `rows`, `open`, `cast`, `end` (deciding, closing, lapsing, deleting), `then` (commands that follow a decision), `ask`, `why`; and `signed`: what a node verifies before it writes.

mod ask;
mod cast;
mod end;
mod open;
mod rows;
mod signed;
mod then;
mod vocabulary;
mod why;

pub(crate) use open::check_hope;
pub use signed::{SignedVote, mark_verified, signed};
pub use vocabulary::*;

use crate::calendar::dated;
use crate::ids::{Millis, Serial, Timestamp};
use crate::machine::{Context, Hooks, Machine, Out, Verdict, View};
use crate::machines::space::Commands;
use crate::machines::{Matter, Question, passed};
use crate::pauses::Gap;
use crate::reaction::Reaction;
use crate::refusal::{Refusal, denied, not_found};
use crate::settings::Settings;
use crate::tables::{Bodies, Body, Map, Table, Timers};
use crate::{machine, tables};
use rows::{Asked, Count, Pair, Vote, Voter};
use then::Following;

tables! {
    /// The state of all ballots.
    pub(crate) struct Tables {
        /// Terms of each ballot.
        asked: Table<Asked>,
        /// State and tallies of each ballot.
        counts: Table<Count>,
        /// When each ballot lapses or is deleted.
        timers: Timers,
        /// (principal, ballot): the ballots that each principal opened.
        authors: Map<(Box<str>, Serial), ()>,
        /// (ballot, voter): the voters.
        voters: Map<(Serial, Box<str>), Voter>,
        /// (ballot, voter): the votes of the current round.
        votes: Map<(Serial, Box<str>), Vote>,
        /// (ballot, principal): the voter that a principal voted for, where it may vote only for one.
        casters: Map<(Serial, Box<str>), Box<str>>,
        /// (ballot, voter, round): contradicting signed votes.
        contradicting: Map<(Serial, Box<str>, u64), Pair>,
        /// (ballot, option): the commands that follow.
        following: Map<(Serial, u64), Following>,
        /// Payloads of those commands.
        bodies: Bodies,
    }
}

machine!(Ballots = 12 "ballot");

impl Hooks for Ballots {
    fn wake(&mut self, moment: Timestamp, settings: &Settings, budget: &mut u64, out: &mut Out) {
        while let Some(ballot) = passed(&self.tables.timers, moment.time, *budget) {
            *budget -= 1;
            match self.tables.counts.get(ballot).map(|count| count.state) {
                Some(State::Open) => self.lapse(ballot, moment, settings, out),
                _ if self.has_pending_commands(ballot) => self
                    .tables
                    .timers
                    .set(ballot, moment.time.plus(settings.ballot_keep_ms.max(crate::settings::DAY))),
                _ => drop(self.let_go(ballot, out)),
            }
        }
    }

    fn retime(&mut self, before: &Settings, settings: &Settings, _: Millis) {
        let Tables { timers, counts, .. } = &mut self.tables;
        let has_ended = |ballot| counts.get(ballot).is_some_and(|count| count.state != State::Open);
        timers.respan(before.ballot_keep_ms, settings.ballot_keep_ms, has_ended);
    }

    fn due(&self) -> Option<Millis> {
        self.tables.timers.due()
    }

    // An open ballot keeps its deadline, which voters have signed. An ended ballot is kept for as long as without the pause.
    fn revive(&mut self, gap: &Gap, _: &Settings) {
        let Tables { timers, counts, .. } = &mut self.tables;
        let ended = |ballot| counts.get(ballot).is_some_and(|count| count.state != State::Open);
        let ended: Vec<(Millis, Serial)> =
            timers.before(Millis(u64::MAX)).filter(|(_, ballot)| ended(*ballot)).collect();
        ended.into_iter().for_each(|(at, ballot)| timers.set(ballot, at.plus(gap.away)));
    }

    fn react(&mut self, reaction: &Reaction, _: Timestamp, _: &Settings, out: &mut Out) {
        match reaction {
            Reaction::Postponed { ballot } => self.postpone(*ballot),
            // It follows every resume, unless the space stays paused.
            Reaction::SpacePaused(false) => self.follow_postponed(out),
            Reaction::Decided { matter: Matter::Ballot, subject, yes, .. } => {
                self.answered(subject, *yes, out)
            }
            Reaction::Unasked { matter: Matter::Ballot, subject } => self.answered(subject, false, out),
            _ => {}
        }
    }

    fn carried_out(
        &mut self,
        key: Serial,
        result: Result<(), &Refusal>,
        moment: Timestamp,
        settings: &Settings,
        out: &mut Out,
    ) {
        self.followed(key, result, moment.index, settings, out);
    }

    fn carries<'c, 'a>(command: &'c Self::Command<'a>) -> Vec<&'c Commands<'a>> {
        match command {
            Command::Open(open) => open.then.iter().map(|then| &then.commands).collect(),
            _ => Vec::new(),
        }
    }

    fn body(&self, key: Serial) -> Option<&Body> {
        self.tables.bodies.get(key)
    }

    #[cfg(debug_assertions)]
    fn check(&self) {
        let tables = &self.tables;
        let ballots = tables.asked.len();
        assert_eq!(ballots, tables.counts.len(), "each ballot has a state");
        assert_eq!(ballots, tables.authors.len(), "each ballot is listed once under its author");
        assert_eq!(ballots, tables.timers.len(), "each ballot has a timer");
        let (mut voters, mut votes, mut casters, mut contradicting) = (0, 0, 0, 0);
        for (ballot, asked) in tables.asked.iter() {
            let count = tables.counts.get(ballot).expect("each ballot has a state");
            assert!(
                tables.authors.get(&(asked.principal.clone(), ballot)).is_some(),
                "a ballot is listed under its author"
            );
            let total: u64 = self.voters_of(ballot).map(|(_, row)| row.weight).sum();
            let own = self.voters_of(ballot).count();
            assert_eq!(
                (total, own as u64),
                (asked.total, asked.seats),
                "voters and their weights are counted"
            );
            voters += own;
            let mut tallies = vec![rows::Tally::default(); asked.options.len()];
            for (voter, vote) in self.votes_of(ballot) {
                let row = tables.voters.get(&(ballot, voter.into())).expect("only voters vote");
                tallies[vote.choice as usize].votes += 1;
                tallies[vote.choice as usize].weight += row.weight;
                assert_eq!(vote.signature.is_some(), asked.signed, "votes are signed exactly if required");
                let caster = tables.casters.get(&(ballot, vote.principal.clone()));
                assert_eq!(
                    caster.map(|caster| &**caster),
                    Some(voter).filter(|_| !asked.shared_principals),
                    "one principal votes for one voter, unless the ballot allows more"
                );
                casters += usize::from(caster.is_some());
                votes += 1;
            }
            assert_eq!(tallies, count.tallies, "the tallies match the votes");
            let enough = tallies.iter().any(|tally| tally.weight >= asked.needed);
            match count.state {
                State::Open => assert!(asked.changes || !enough, "an option with enough weight has won"),
                State::Decided => assert!(enough, "the winner has enough weight"),
                _ => {}
            }
            assert_eq!(
                count.state == State::Decided,
                count.choice.is_some(),
                "a decided ballot has a choice"
            );
            let own = tables
                .contradicting
                .range((ballot, "".into(), 0)..)
                .take_while(|((of, ..), _)| *of == ballot);
            let own = own.count();
            assert_eq!(own as u64, count.contradictions, "contradictions are counted");
            contradicting += own;
        }
        assert_eq!(voters, tables.voters.len(), "no voter without a ballot");
        assert_eq!(votes, tables.votes.len(), "no vote without a ballot");
        assert_eq!(casters, tables.casters.len(), "no caster without a vote");
        assert_eq!(contradicting, tables.contradicting.len(), "no contradiction without a ballot");
        self.check_following();
    }
}

impl Ballots {
    /// Name of a ballot; empty if the ballot does not exist.
    fn name(&self, ballot: Serial) -> &str {
        self.tables.asked.get(ballot).map_or("", |asked| &asked.name)
    }

    /// Finds a ballot.
    fn find(&self, ballot: Serial) -> Result<(&Asked, &Count), Refusal> {
        let tables = &self.tables;
        tables.asked.get(ballot).zip(tables.counts.get(ballot)).ok_or_else(|| {
            not_found(format!("no ballot {ballot}, or it was deleted; see `synod ballot list`"))
        })
    }

    /// Finds a ballot that the caller opened, or may end as an admin.
    fn own(&self, cx: &Context<'_>, ballot: Serial) -> Result<(&Asked, &Count), Refusal> {
        let (asked, count) = self.find(ballot)?;
        if asked.agent == cx.caller.agent || cx.admin {
            return Ok((asked, count));
        }
        Err(denied(format!(
            "ballot {ballot} was opened by `{}`; ask that agent or an admin to do this",
            asked.author
        ))
        .held_by(&asked.author))
    }

    fn voters_of(&self, ballot: Serial) -> impl Iterator<Item = (&str, &Voter)> {
        let from = self.tables.voters.range((ballot, "".into())..);
        from.take_while(move |((of, _), _)| *of == ballot).map(|((_, voter), row)| (&**voter, row))
    }

    fn votes_of(&self, ballot: Serial) -> impl Iterator<Item = (&str, &Vote)> {
        let from = self.tables.votes.range((ballot, "".into())..);
        from.take_while(move |((of, _), _)| *of == ballot).map(|((_, voter), vote)| (&**voter, vote))
    }

    /// How a ballot ended, in words.
    fn ending(asked: &Asked, count: &Count, now: Millis) -> String {
        let choice = count.choice.and_then(|choice| asked.options.get(choice as usize));
        let at = dated(count.ended, now);
        match (count.state, choice, &count.why) {
            (State::Open, ..) => format!("is open until {}", dated(count.deadline, now)),
            (State::Decided, Some(choice), _) => format!("was decided for `{choice}` at {at}"),
            (state, _, Some(why)) => format!("{} at {at} ({why})", past(state)),
            (state, ..) => format!("{} at {at}", past(state)),
        }
    }

    fn choice(asked: &Asked, count: &Count) -> Option<Box<str>> {
        asked.options.get(count.choice? as usize).cloned()
    }
}

fn past(state: State) -> &'static str {
    match state {
        State::Open => "is open",
        State::Decided => "was decided",
        State::Failed => "failed",
        State::Lapsed => "lapsed",
        State::Cancelled => "was cancelled",
    }
}
