//! Opening a ballot and starting further rounds.

use super::rows::Tally;
use super::*;
use crate::entry::Digest;
use crate::machines::{check_name, check_new};
use crate::refusal::{Reason, conflict, exhausted, invalid};
use crate::vote::{self, Terms};
use std::collections::BTreeMap;

/// Default of `deadline_ms`.
const DEADLINE_MS: u64 = 3_600_000;
/// Maximum number of voters of one ballot.
const VOTERS_MAX: usize = 4096;

impl Ballots {
    pub(super) fn open(&mut self, cx: &Context<'_>, open: &Open<'_>, out: &mut Out) -> Verdict {
        check_new(cx.settings.rules(), "ballot", open.name)?;
        check_text("question", open.question)?;
        if open.signed && open.changes {
            return Err(invalid(
                "signed votes are final, because a voter that changes one could show either; leave out `signed` or `changes`",
            ));
        }
        let options = options(open)?;
        let electorate = electorate(open)?;
        let total: u64 = electorate.values().map(|row| row.weight).sum();
        let rule = open.rule.unwrap_or(Rule::Majority);
        let needed = rule.needed(total, open.k).map_err(invalid)?;
        if open.signed && options.len() > 1 && 2 * needed <= total {
            return Err(invalid(format!(
                "{needed} of {total} is enough for two options, and both could be certified; raise `k` above half, or give only one option"
            )));
        }
        self.check_room(cx, electorate.len())?;
        let deadline_ms = open.deadline_ms.unwrap_or(DEADLINE_MS);
        let ballot = out.serial();
        let then = self.keep_following(cx, ballot, &options, &open.then, out)?;
        let asked = Asked {
            name: open.name.into(),
            question: open.question.into(),
            options,
            value: open.value.map(Into::into),
            rule,
            k: open.k,
            needed,
            total,
            seats: electorate.len() as u64,
            changes: open.changes,
            signed: open.signed,
            shared_principals: open.shared_principals,
            agent: cx.caller.agent,
            author: cx.caller.name.clone(),
            principal: cx.caller.principal.clone(),
            opened: cx.now(),
            deadline_ms,
            then,
        };
        self.tables.authors.put((asked.principal.clone(), ballot), ());
        electorate.into_iter().for_each(|(voter, row)| self.tables.voters.put((ballot, voter), row));
        self.tables.asked.put(ballot, asked);
        let opened = self.begin(cx, ballot, 1, deadline_ms, 0, out);
        out.reply(&opened)
    }

    /// Starts another round of a ballot that ended without a decision.
    pub(super) fn again(&mut self, cx: &Context<'_>, again: &Again, out: &mut Out) -> Verdict {
        let ballot = again.ballot;
        let (asked, count) = self.own(cx, ballot)?;
        if !matches!(count.state, State::Failed | State::Lapsed) {
            return Err(conflict(format!(
                "ballot {ballot} {}, and only one that failed or lapsed can be repeated; open a new one with `synod ballot open`",
                Self::ending(asked, count, cx.now())
            )));
        }
        let deadline_ms = again.deadline_ms.unwrap_or(asked.deadline_ms);
        let (round, contradictions) = (count.round + 1, count.contradictions);
        self.clear_votes(ballot);
        let opened = self.begin(cx, ballot, round, deadline_ms, contradictions, out);
        out.reply(&opened)
    }

    /// Starts a round.
    fn begin(
        &mut self,
        cx: &Context<'_>,
        ballot: Serial,
        round: u64,
        deadline_ms: u64,
        contradictions: u64,
        out: &mut Out,
    ) -> Opened {
        let deadline = cx.now().plus(deadline_ms);
        let terms = self.terms(ballot, round, deadline).map_or([0; 32], |terms| terms.digest());
        let asked = self.tables.asked.get(ballot);
        let (needed, total) = asked.map_or((0, 0), |asked| (asked.needed, asked.total));
        if let Some(Asked { name, question, .. }) = asked {
            let by = &cx.caller.name;
            out.event(&BallotOpened { ballot, name, question, by, round, deadline });
        }
        let tallies = vec![Tally::default(); asked.map_or(0, |asked| asked.options.len())];
        let count = Count {
            state: State::Open,
            round,
            deadline,
            terms,
            tallies,
            choice: None,
            why: None,
            ended: Millis(0),
            ended_at: crate::ids::Index(0),
            contradictions,
        };
        self.tables.counts.put(ballot, count);
        self.tables.timers.set(ballot, deadline);
        Opened { ballot, needed, total, deadline, round, terms }
    }

    /// The terms, as signed statements refer to them.
    pub(super) fn terms(&self, ballot: Serial, round: u64, deadline: Millis) -> Option<Terms> {
        let asked = self.tables.asked.get(ballot)?;
        let row = |(voter, row): (&str, &Voter)| vote::Voter {
            voter: voter.into(),
            weight: row.weight,
            key: row.key,
            principal: row.principal.clone(),
        };
        Some(Terms {
            ballot: ballot.0,
            name: asked.name.clone(),
            question: asked.question.clone(),
            options: asked.options.clone(),
            value: asked.value.clone(),
            electorate: self.voters_of(ballot).map(row).collect(),
            rule: asked.rule,
            k: asked.k,
            needed: asked.needed,
            deadline: deadline.0,
            round,
            changes: asked.changes,
            signed: asked.signed,
            shared_principals: asked.shared_principals,
            then: asked.then,
        })
    }

    /// Checks the quotas of the space and of the caller.
    fn check_room(&self, cx: &Context<'_>, voters: usize) -> Result<(), Refusal> {
        let (tables, settings) = (&self.tables, cx.settings);
        if tables.asked.len() as u64 >= settings.ballots_max {
            return Err(exhausted(format!(
                "the space has {} ballots, the maximum; delete some that have ended, or raise the limit with `synod space set ballots_max`",
                settings.ballots_max
            )));
        }
        if (tables.voters.len() + voters) as u64 > settings.ballot_seats_max {
            return Err(exhausted(format!(
                "all ballots together have {} voters, and the maximum is {}; delete some ballots that have ended, or raise the limit with `synod space set ballot_seats_max`",
                tables.voters.len(),
                settings.ballot_seats_max
            )));
        }
        let principal = &cx.caller.principal;
        let most = settings.ballots_each_max as usize;
        let own = tables.authors.range((principal.clone(), Serial(0))..);
        let own = own.take_while(|((of, _), ())| of == principal).take(most).count();
        if own == most && !cx.admin {
            return Err(exhausted(format!(
                "`{principal}` has {most} ballots, the maximum; delete some that have ended, or ask an admin to raise `ballots_each_max`"
            )));
        }
        Ok(())
    }
}

/// Refuses a ballot that cannot be decided, because a principal has only one vote, whatever the number of its agents among the voters.
///
/// `principal_of` returns the principal of an agent. An unknown agent can still get a credential of its own.
pub(crate) fn check_hope<'p>(
    open: &Open<'_>,
    principal_of: impl Fn(&str) -> Option<&'p str>,
) -> Result<(), Refusal> {
    // Other mistakes are reported when the ballot is opened.
    let (Ok(electorate), false) = (electorate(open), open.shared_principals) else { return Ok(()) };
    let total: u64 = electorate.values().map(|row| row.weight).sum();
    let Ok(needed) = open.rule.unwrap_or(Rule::Majority).needed(total, open.k) else { return Ok(()) };
    let mut best: BTreeMap<&str, (u64, u64)> = BTreeMap::new();
    for (voter, row) in &electorate {
        let principal = row.principal.as_deref().or_else(|| principal_of(voter)).unwrap_or(voter);
        let (weight, voters) = best.entry(principal).or_default();
        (*weight, *voters) = ((*weight).max(row.weight), *voters + 1);
    }
    let countable: u64 = best.values().map(|(weight, _)| weight).sum();
    let most = best.iter().max_by_key(|(_, (_, voters))| *voters);
    match most {
        Some((principal, (_, voters))) if countable < needed => Err(invalid(format!(
            "an option needs {needed} of {total}, and only {countable} can be counted: {voters} of the voters use the credential of `{principal}`, which has one vote; give each a token of its own with `synod agent token`, or open the ballot with `shared_principals`"
        )).because(Reason::SharedCredential)),
        _ => Ok(()),
    }
}

fn options(open: &Open<'_>) -> Result<Vec<Box<str>>, Refusal> {
    if open.options.is_empty() {
        return Ok(vec!["yes".into(), "no".into()]);
    }
    for (n, option) in open.options.iter().enumerate() {
        check_name("option", option)?;
        if open.options[..n].contains(option) {
            return Err(invalid(format!("option `{option}` is listed twice; list it once")));
        }
    }
    Ok(open.options.iter().map(|option| (*option).into()).collect())
}

/// The voters by name. Refuses duplicates.
fn electorate(open: &Open<'_>) -> Result<BTreeMap<Box<str>, Voter>, Refusal> {
    let plain = open.voters.iter().map(|voter| NewVoter { voter, weight: None, key: None, principal: None });
    let mut electorate = BTreeMap::new();
    for listed in plain.chain(open.seats.iter().cloned()) {
        check_name("voter", listed.voter)?;
        if listed.voter.contains('@') {
            return Err(invalid(format!(
                "`{}` is a session, and voters are agents; remove the `@` and everything after it",
                listed.voter
            )));
        }
        let key = listed.key.map(|name| key(listed.voter, name)).transpose()?;
        if open.signed && key.is_none() {
            return Err(invalid(format!(
                "voter `{}` has no key, and votes have to be signed; send `key`, which `synod agent key` shows",
                listed.voter
            )));
        }
        let weight = listed.weight.unwrap_or(1);
        if weight == 0 {
            return Err(invalid(format!("voter `{}` has weight 0; leave it out", listed.voter)));
        }
        let row = Voter { weight, key, principal: listed.principal.map(Into::into) };
        if let Some(key) = key
            && electorate.values().any(|other: &Voter| other.key == Some(key))
            && !open.shared_principals
        {
            return Err(invalid(format!(
                "voter `{}` has the key of another voter; give each voter its own key",
                listed.voter
            )));
        }
        if electorate.insert(listed.voter.into(), row).is_some() {
            return Err(invalid(format!("voter `{}` is listed twice; list each voter once", listed.voter)));
        }
    }
    match electorate.len() {
        0 => Err(invalid("the ballot has no voters; send `voters` or `seats`")),
        1..=VOTERS_MAX => Ok(electorate),
        count => Err(invalid(format!("{count} voters are too many; list at most {VOTERS_MAX}"))),
    }
}

fn key(voter: &str, name: &str) -> Result<[u8; 32], Refusal> {
    vote::public_key(name).ok_or_else(|| {
        invalid(format!(
            "the key of `{voter}` is not an Ed25519 key such as did:key:z6Mk…; take it from `synod agent key`"
        ))
    })
}

/// Refuses texts that a terminal cannot show to voters.
fn check_text(what: &str, text: &str) -> Result<(), Refusal> {
    if text.trim().is_empty() {
        return Err(invalid(format!("the {what} is empty; write one")));
    }
    if text.chars().any(|c| c.is_control() && c != '\n' && c != '\t') {
        return Err(invalid(format!("the {what} contains a control character; remove it")));
    }
    Ok(())
}

/// Ties the terms to the commands that follow: a digest of options and commands, as stored in the log.
pub(super) fn digest_of<'a>(then: impl Iterator<Item = (&'a str, &'a [u8])>) -> Digest {
    let mut hasher = blake3::Hasher::new();
    for (choice, commands) in then {
        for part in [choice.as_bytes(), commands] {
            hasher.update(&(part.len() as u64).to_le_bytes()).update(part);
        }
    }
    *hasher.finalize().as_bytes()
}
