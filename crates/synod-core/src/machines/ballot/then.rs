//! Commands that follow a decision. They are given when the ballot opens, and run once, in the entry that decides.
//!
//! They run because the ballot ends, and a ballot ends only once. So they run once, whatever process is killed.
//! While a pause stops their author, they wait for the resume.
//! If they are refused otherwise, the decision stays, the refusal is stored with it, and a person decides whether they are tried again.

use super::open::digest_of;
use super::*;
use crate::deferred::Deferred;
use crate::entry::Digest;
use crate::ids::Index;
use crate::record;
use crate::refusal::invalid;

/// Maximum length of a stored refusal, in bytes.
const REFUSED_MAX: usize = 1000;

record! {
    /// The commands that follow one option.
    pub(crate) struct Following {
        /// Names of the commands.
        names: Vec<Box<str>>,
        /// The commands, until they have run or can no longer run.
        deferred: Option<Deferred>,
        /// Where they ran or were refused.
        at: Option<Index>,
        /// Why they were refused.
        refused: Option<Box<str>>,
        /// Whether they wait for the end of a pause.
        is_postponed: bool,
    }
}

impl Following {
    /// Whether the commands were refused, and wait for a person's answer.
    pub(super) fn is_asked(&self) -> bool {
        self.refused.is_some() && self.deferred.is_some()
    }
}

impl Ballots {
    /// Stores the commands that follow each option. Returns a digest of all of them, if there are any.
    pub(super) fn keep_following(
        &mut self,
        cx: &Context<'_>,
        ballot: Serial,
        options: &[Box<str>],
        then: &[Then<'_>],
        out: &mut Out,
    ) -> Result<Option<Digest>, Refusal> {
        for given in then {
            let option = options.iter().position(|option| **option == *given.choice);
            let Some(option) = option.map(|option| option as u64) else {
                return Err(invalid(format!(
                    "`then` names `{}`, which is not an option; choose {}",
                    given.choice,
                    options.join(", ")
                )));
            };
            if self.tables.following.get(&(ballot, option)).is_some() {
                return Err(invalid(format!(
                    "`then` names `{}` twice; put all its commands into one entry",
                    given.choice
                )));
            }
            let deferred = Deferred::keep(cx, &given.commands, &mut self.tables.bodies, out)
                .map_err(|refusal| refusal.within(&format!("`then` for `{}`", given.choice)))?;
            let following = Following {
                names: deferred.names(out.known),
                deferred: Some(deferred),
                at: None,
                refused: None,
                is_postponed: false,
            };
            self.tables.following.put((ballot, option), following);
        }
        let given = then.iter().map(|given| (given.choice, given.commands.bytes()));
        Ok((!then.is_empty()).then(|| digest_of(given)))
    }

    /// Hands the commands of the winning option to the fold, which runs them at the end of this request.
    pub(super) fn follow(&mut self, ballot: Serial, won: u64, out: &mut Out) {
        let following = self.tables.following.get(&(ballot, won));
        if let Some(deferred) = following.and_then(|following| following.deferred.as_ref()) {
            let told = Box::new(deferred.told(&self.tables.bodies));
            out.react(Reaction::Deferred { machine: Self::TAG, key: ballot, told });
        }
    }

    pub(super) fn postpone(&mut self, ballot: Serial) {
        let won = self.tables.counts.get(ballot).and_then(|count| count.choice);
        if let Some(following) = won.and_then(|won| self.tables.following.edit(&(ballot, won))) {
            following.is_postponed = true;
        }
    }

    /// Whether the commands of a decided ballot wait for a resume or an answer.
    pub(super) fn has_pending_commands(&self, ballot: Serial) -> bool {
        self.tables.following.under(ballot).any(|(_, it)| it.is_postponed || it.is_asked())
    }

    /// Tries all postponed commands again. The fold postpones those whose pause goes on.
    pub(super) fn follow_postponed(&mut self, out: &mut Out) {
        let postponed = self.tables.following.iter().filter(|(_, following)| following.is_postponed);
        for (ballot, won) in postponed.map(|(key, _)| *key).collect::<Vec<_>>() {
            if let Some(following) = self.tables.following.edit(&(ballot, won)) {
                following.is_postponed = false;
            }
            self.follow(ballot, won, out);
        }
    }

    /// For a voter whose key or principal the ballot does not name: the principal that has opened it, and the one whose commands a vote can run.
    pub(crate) fn of_open_seat(&self, ballot: Serial, voter: &str) -> Option<(&str, Option<&str>)> {
        self.tables
            .voters
            .get(&(ballot, voter.into()))
            .filter(|row| row.key.is_none() && row.principal.is_none())?;
        let mut stored = self.tables.following.under(ballot).filter_map(|(_, it)| it.deferred.as_ref());
        Some((&self.tables.asked.get(ballot)?.principal, stored.next().map(|it| &*it.principal)))
    }

    /// Stores the result of the commands.
    pub(super) fn followed(
        &mut self,
        ballot: Serial,
        result: Result<(), &Refusal>,
        at: Index,
        settings: &Settings,
        out: &mut Out,
    ) {
        let Ok((asked, count)) = self.find(ballot) else { return };
        let Some(won) = count.choice else { return };
        let refused = result.err().map(|refusal| shortened(&refusal.to_string()));
        if let Some(choice) = asked.options.get(won as usize) {
            let refused = refused.as_deref().unwrap_or_default();
            out.event(&DecisionFollowed { ballot, name: &asked.name, choice, refused });
        }
        let Some(following) = self.tables.following.edit(&(ballot, won)) else { return };
        (following.at, following.refused) = (Some(at), refused);
        match result {
            Err(Refusal { code, .. }) if settings.rules().asks_about_refused_ballots() => {
                let text = format!(
                    "ballot {ballot} is decided, but its commands were refused as {code}; `synod ballot why {ballot}` has the cause; shall they be tried again?"
                );
                out.questions.push(Question::of(Matter::Ballot, ballot.to_string(), text));
            }
            _ => self.forget_following(ballot, None),
        }
    }

    /// Follows a person's answer about refused commands.
    pub(super) fn answered(&mut self, subject: &str, yes: bool, out: &mut Out) {
        let ballot = Serial(subject.parse().unwrap_or(0));
        let Some(won) = self.asked_about(ballot) else { return };
        if !yes {
            return self.forget_following(ballot, None);
        }
        if let Some(following) = self.tables.following.edit(&(ballot, won)) {
            (following.at, following.refused) = (None, None);
        }
        self.follow(ballot, won, out);
    }

    /// The option whose commands wait for a person's answer.
    pub(super) fn asked_about(&self, ballot: Serial) -> Option<u64> {
        self.tables.following.under(ballot).find(|(_, it)| it.is_asked()).map(|((_, won), _)| *won)
    }

    /// Deletes commands that can no longer run: all, or all but those of one option.
    pub(super) fn forget_following(&mut self, ballot: Serial, but: Option<u64>) {
        let rows = self.tables.following.under(ballot);
        let gone = |option: &u64| Some(*option) != but;
        let options: Vec<u64> = rows.map(|((_, option), _)| *option).filter(gone).collect();
        for option in options {
            let Some(following) = self.tables.following.edit(&(ballot, option)) else { continue };
            if let Some(deferred) = following.deferred.take() {
                deferred.forget(&mut self.tables.bodies);
            }
        }
    }

    /// The commands of each option, for `show`.
    pub(super) fn following_shown(&self, ballot: Serial, asked: &Asked) -> Vec<ThenShown> {
        let rows = self.tables.following.under(ballot);
        let shown = |((_, option), following): (&(Serial, u64), &Following)| {
            Some(ThenShown {
                choice: asked.options.get(*option as usize)?.clone(),
                commands: following.names.clone(),
                at: following.at,
                refused: following.refused.clone(),
            })
        };
        rows.filter_map(shown).collect()
    }

    /// Why the commands that followed were refused.
    pub(super) fn refused(&self, ballot: Serial, count: &Count) -> Option<Box<str>> {
        self.tables.following.get(&(ballot, count.choice?))?.refused.clone()
    }

    pub(super) fn check_following(&self) {
        let tables = &self.tables;
        let mut bodies = 0;
        for ((ballot, option), following) in tables.following.iter() {
            let asked = tables.asked.get(*ballot).expect("commands belong to a ballot");
            let count = tables.counts.get(*ballot).expect("each ballot has a state");
            assert!((*option as usize) < asked.options.len(), "commands follow an option");
            assert!(asked.then.is_some(), "the terms include the commands");
            let waits = following.is_postponed || following.is_asked();
            let over = matches!(count.state, State::Decided | State::Cancelled) && !waits;
            assert_eq!(over, following.deferred.is_none(), "commands are kept while they can run");
            let carried = count.choice == Some(*option) && !following.is_postponed;
            assert_eq!(carried, following.at.is_some(), "the commands of the winning option ran");
            bodies += following.deferred.as_ref().map_or(0, |deferred| deferred.bodies.len());
        }
        assert_eq!(bodies, tables.bodies.len(), "only commands that can run have payloads");
    }
}

fn shortened(text: &str) -> Box<str> {
    let end = (0..=REFUSED_MAX.min(text.len())).rev().find(|at| text.is_char_boundary(*at)).unwrap_or(0);
    text[..end].into()
}
