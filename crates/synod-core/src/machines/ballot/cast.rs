//! Votes: checks, counting, and evidence of contradicting signed votes.

use super::*;
use crate::refusal::{conflict, expired, invalid, unsupported};
use crate::vote;

impl Ballots {
    pub(super) fn cast(&mut self, cx: &Context<'_>, cast: &Cast<'_>, out: &mut Out) -> Verdict {
        let ballot = cast.ballot;
        let (asked, count) = self.find(ballot)?;
        let voter: Box<str> = cx.caller.name.clone();
        let place = (ballot, voter);
        let row = self.tables.voters.get(&place).ok_or_else(|| not_a_voter(&place.1, ballot, asked))?;
        if let Some(principal) = row.principal.as_ref().filter(|only| **only != cx.caller.principal) {
            return Err(denied(format!(
                "only the principal `{principal}` may vote for `{}` in ballot {ballot}, and you are `{}`; use its token",
                place.1, cx.caller.principal
            )));
        }
        let choice = asked.options.iter().position(|option| **option == *cast.choice);
        let choice = choice.ok_or_else(|| unknown_option(cast.choice, ballot, asked))? as u64;
        self.check_signature(cx, cast, asked, count, row)?;
        let before = self.tables.votes.get(&place);
        if let Some(before) = before.filter(|before| before.choice != choice && asked.signed) {
            let before = before.clone();
            return self.keep_contradiction(cx, place, &before, choice, cast, out);
        }
        if before.is_some_and(|before| before.choice == choice) {
            let (state, choice) = (count.state, Self::choice(asked, count));
            return out.reply(&Counted { counted: true, again: true, state, choice });
        }
        if count.state == State::Lapsed || (count.state == State::Open && count.deadline <= cx.now()) {
            return Err(expired(format!(
                "voting in ballot {ballot} ended at {}; ask `{}` to repeat the ballot",
                dated(count.deadline, cx.now()),
                asked.author
            )));
        }
        if count.state != State::Open {
            return Err(conflict(format!(
                "ballot {ballot} {} and accepts no votes; see `synod ballot show {ballot}`",
                Self::ending(asked, count, cx.now())
            )));
        }
        let weight = row.weight;
        if let Some(before) = before.filter(|_| !asked.changes) {
            let voted = asked.options.get(before.choice as usize).map_or("", |voted| voted);
            return Err(conflict(format!(
                "`{}` already voted `{voted}` at {}, and votes in ballot {ballot} are final; keep that vote",
                place.1,
                dated(before.time, cx.now())
            )));
        }
        self.register_caster(cx, &place, asked.shared_principals)?;
        let before = self.tables.votes.get(&place).map(|before| before.choice);
        if let Some(asked) = self.tables.asked.get(ballot) {
            let (name, changed) = (&asked.name, before.is_some());
            out.event(&VoteCast { ballot, name, voter: &place.1, choice: cast.choice, changed });
        }
        let vote = Vote {
            choice,
            time: cx.now(),
            index: cx.moment.index,
            principal: cx.caller.principal.clone(),
            signature: cast.signature,
        };
        self.tables.votes.put(place, vote);
        if let Some(count) = self.tables.counts.edit(ballot) {
            if let Some(tally) = before.and_then(|before| count.tallies.get_mut(before as usize)) {
                tally.votes -= 1;
                tally.weight -= weight;
            }
            if let Some(tally) = count.tallies.get_mut(choice as usize) {
                tally.votes += 1;
                tally.weight += weight;
            }
        }
        self.decide(ballot, cx.moment, cx.settings, out);
        let (asked, count) = self.find(ballot)?;
        let counted =
            Counted { counted: true, again: false, state: count.state, choice: Self::choice(asked, count) };
        out.reply(&counted)
    }

    /// Lets one principal vote for one voter only, unless the ballot allows more.
    fn register_caster(
        &mut self,
        cx: &Context<'_>,
        place: &(Serial, Box<str>),
        shared: bool,
    ) -> Result<(), Refusal> {
        if shared {
            return Ok(());
        }
        let (ballot, voter) = place;
        let caster = (*ballot, cx.caller.principal.clone());
        if let Some(other) = self.tables.casters.get(&caster).filter(|other| *other != voter) {
            return Err(conflict(format!(
                "`{}` already voted in ballot {ballot} as `{other}`, and one principal has one vote; give each voter a token of its own with `synod agent token`, or open the ballot with `shared_principals`",
                caster.1
            )));
        }
        if let Some(before) = self.tables.votes.get(place) {
            let before = (*ballot, before.principal.clone());
            self.tables.casters.del(&before);
        }
        self.tables.casters.put(caster, voter.clone());
        Ok(())
    }

    /// Checks key, round and terms of a signed vote. The node has already verified the signature over the request.
    fn check_signature(
        &self,
        cx: &Context<'_>,
        cast: &Cast<'_>,
        asked: &Asked,
        count: &Count,
        row: &Voter,
    ) -> Result<(), Refusal> {
        let ballot = cast.ballot;
        let signature_fields = (cast.round, cast.terms, cast.key, cast.signature);
        let (round, terms, key) = match signature_fields {
            (None, None, None, None) if !asked.signed => return Ok(()),
            (Some(round), Some(terms), Some(key), Some(_)) if asked.signed => (round, terms, key),
            _ if asked.signed => {
                return Err(invalid(format!(
                    "votes in ballot {ballot} have to be signed, with `round`, `terms`, `key` and `signature`; use `synod ballot cast {ballot} {} --sign`",
                    cast.choice
                )));
            }
            _ => {
                return Err(invalid(format!(
                    "votes in ballot {ballot} are not signed; leave out `round`, `terms`, `key` and `signature`"
                )));
            }
        };
        if !cx.verified {
            return Err(unsupported(
                "a signed vote cannot run later as part of stored commands, because the node verifies its signature when it arrives; cast it directly",
            ));
        }
        if vote::public_key(key) != row.key {
            return Err(denied(format!(
                "`{}` has to sign votes in ballot {ballot} with {}, not with {key}; sign with that key",
                cx.caller.name,
                row.key.map_or_else(|| "no key".to_owned(), |key| vote::did_key(&key))
            )));
        }
        if round != count.round || terms != count.terms {
            return Err(conflict(format!(
                "the vote was signed for round {round} or for other terms than ballot {ballot} has in round {}; read `synod ballot show {ballot}`, and sign again",
                count.round
            )));
        }
        Ok(())
    }

    /// Handles a second signed vote for another option: the first one counts, and both are kept as evidence.
    fn keep_contradiction(
        &mut self,
        cx: &Context<'_>,
        place: (Serial, Box<str>),
        before: &Vote,
        second: u64,
        cast: &Cast<'_>,
        out: &mut Out,
    ) -> Verdict {
        let (ballot, voter) = place;
        let (asked, count) = self.find(ballot)?;
        let (round, terms, state) = (count.round, count.terms, count.state);
        let known = (ballot, voter, round);
        let again = self.tables.contradicting.get(&known).is_some();
        let choice = Self::choice(asked, count);
        if let (Some(first_signature), Some(second_signature), false) =
            (before.signature, cast.signature, again)
        {
            let first = asked.options.get(before.choice as usize).map_or("", |first| first);
            out.event(&VoterContradicted {
                ballot,
                name: &asked.name,
                voter: &known.1,
                first,
                second: cast.choice,
            });
            let pair = Pair {
                terms,
                first: before.choice,
                first_at: before.index,
                first_signature,
                second,
                second_at: cx.moment.index,
                second_signature,
            };
            self.tables.contradicting.put(known, pair);
            if let Some(count) = self.tables.counts.edit(ballot) {
                count.contradictions += 1;
            }
        }
        out.reply(&Counted { counted: false, again, state, choice })
    }
}

fn not_a_voter(voter: &str, ballot: Serial, asked: &Asked) -> Refusal {
    denied(format!(
        "`{voter}` is not a voter in ballot {ballot}, and `{}` fixed the voters when opening it; `synod ballot votes {ballot}` lists them",
        asked.author
    ))
}

fn unknown_option(choice: &str, ballot: Serial, asked: &Asked) -> Refusal {
    let options: Vec<&str> = asked.options.iter().map(|option| &**option).collect();
    invalid(format!("`{choice}` is not an option of ballot {ballot}; choose {}", options.join(", ")))
}
