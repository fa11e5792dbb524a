//! Certificates: signed proof of a ballot's decision that can be checked without a node.
//!
//! ```text
//!   terms ─▶ digest ─┐
//!   votes ───────────┴▶ statement of each ─▶ signature by the voter's key ─▶ weight ─▶ enough for the rule?
//!   contradictions ────▶ both statements signed by one key, and different
//! ```
//!
//! A certificate is one JSON object in canonical form. Any added, missing or moved character changes its text, and its digest shows that.
//! Anyone can compute a new digest after a change, but only the voters can sign.
//! So the signatures prove the decision, the voters, the terms and the space. Index and time in the log are only claimed by the node, and the report says so.
//!
//! Evidence of contradicting votes has the same form, without a decision.

use super::{Rule, Statement, Terms, Voter, canonical, digest, hex, liars, public_key, unhex};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// Domain of a certificate.
pub const CERTIFICATE_DOMAIN: &str = "synod/ballot/certificate/1";
/// Maximum length of a certificate, in bytes.
pub const CERTIFICATE_MAX: usize = 16 << 20;

/// Verifies a signature: arguments are key, signed bytes and signature. Implemented by a cryptography library.
pub type Verify<'v> = dyn Fn(&[u8; 32], &[u8], &[u8; 64]) -> bool + 'v;

/// The checked content of a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verified {
    /// Identity of the space.
    pub space: String,
    /// Number of the ballot.
    pub ballot: u64,
    /// The winning option; none if there is only evidence.
    pub choice: Option<String>,
    /// Sentences that say what was checked, and who vouches for it.
    pub said: Vec<String>,
}

/// Creates a certificate: its canonical text.
///
/// `terms` comes from [`Terms::json`]; `votes` is a list of `{voter, choice, signature}`; `evidence` is a list of `{voter, round, terms, first, first_signature, second, second_signature}`; `outcome` is `{choice, weight}`, or none if there is only evidence; `noted` holds what only the node knows, such as index, time and chain.
pub fn compose(
    space: &str,
    terms: &Value,
    outcome: Option<&Value>,
    votes: &Value,
    evidence: &Value,
    noted: &Value,
) -> Option<String> {
    let mut whole = json!({
        "domain": CERTIFICATE_DOMAIN,
        "space": space,
        "terms": terms,
        "votes": votes,
        "evidence": evidence,
        "noted": noted,
    });
    if let Some(outcome) = outcome {
        whole["outcome"] = outcome.clone();
    }
    let own = hex(&digest(&whole));
    whole["digest"] = own.into();
    canonical(&whole)
}

/// Checks a certificate. `space` is the expected identity of the space, if there is one.
///
/// Returns the first error as a sentence.
pub fn check(text: &str, space: Option<&str>, verify: &Verify<'_>) -> Result<Verified, String> {
    if text.len() > CERTIFICATE_MAX {
        return Err(format!(
            "the text has {} bytes, and a certificate has at most {CERTIFICATE_MAX}",
            text.len()
        ));
    }
    let text = text.trim_end_matches('\n');
    let mut whole: Map<String, Value> =
        serde_json::from_str(text).map_err(|error| format!("not a JSON object: {error}"))?;
    if whole.get("domain") != Some(&CERTIFICATE_DOMAIN.into()) {
        return Err(format!("not a certificate: its domain is not {CERTIFICATE_DOMAIN}"));
    }
    // Rejects duplicate members, and numbers that other readers would round.
    if crate::canonical::canonical(text).as_deref() != Ok(text) {
        return Err("the certificate is not in canonical form: its text was changed".into());
    }
    let own = whole.remove("digest").unwrap_or_default();
    if own != hex(&digest(&Value::Object(whole.clone()))) {
        return Err("the digest does not match: the certificate was changed".into());
    }
    let of = text_of(&whole, "space")?;
    if let Some(space) = space.filter(|space| *space != of) {
        return Err(format!("the certificate is for the space {of}, not for {space}"));
    }
    let known = ["domain", "space", "terms", "outcome", "votes", "evidence", "noted"];
    if let Some(odd) = whole.keys().find(|name| !known.contains(&name.as_str())) {
        return Err(format!("the certificate has an unknown member `{odd}`"));
    }
    let terms = terms(whole.get("terms").unwrap_or(&Value::Null))?;
    let checked = Checked { space: &of, digest: terms.digest(), terms: &terms, verify };
    let mut said = vec![format!(
        "terms checked: ballot {} in round {}, {} voters, the rule {} needs {} of {}",
        terms.ballot,
        terms.round,
        terms.electorate.len(),
        terms.rule,
        terms.needed,
        checked.total()
    )];
    let choice = match whole.get("outcome") {
        Some(outcome) => {
            let choice = checked.decision(outcome, list(&whole, "votes")?, &mut said)?;
            Some(choice)
        }
        None if list(&whole, "votes")?.is_empty() => None,
        None => return Err("the certificate has votes but no outcome".into()),
    };
    let evidence = list(&whole, "evidence")?;
    if choice.is_none() && evidence.is_empty() {
        return Err("the certificate proves nothing: it has no outcome and no evidence".into());
    }
    let mut seen: Vec<(&str, u64)> = Vec::new();
    for pair in evidence {
        let (voter, round) = checked.contradiction(pair, &mut said)?;
        if seen.contains(&(voter, round)) {
            return Err(format!("the contradiction of `{voter}` in round {round} is listed twice"));
        }
        seen.push((voter, round));
    }
    said.push(match space {
        Some(_) => format!("the space is {of}, as expected"),
        None => format!("the space has the identity {of}; use --space to require one"),
    });
    said.push(
        "index, time and chain are claimed by the node that wrote the certificate; no voter signed them"
            .into(),
    );
    said.push(
        "the certificate protects against cheating voters, not against a node that leaves out votes".into(),
    );
    Ok(Verified { space: of, ballot: terms.ballot, choice, said })
}

/// What votes and evidence are checked against.
struct Checked<'c> {
    space: &'c str,
    terms: &'c Terms,
    digest: [u8; 32],
    verify: &'c Verify<'c>,
}

impl Checked<'_> {
    fn total(&self) -> u64 {
        self.terms.electorate.iter().map(|member| member.weight).sum()
    }

    fn member(&self, voter: &str) -> Result<(&Voter, [u8; 32]), String> {
        let member = self.terms.electorate.iter().find(|member| *member.voter == *voter);
        let member = member.ok_or_else(|| format!("`{voter}` has a vote but is not a voter"))?;
        let key = member.key.ok_or_else(|| format!("voter `{voter}` has no key"))?;
        Ok((member, key))
    }

    fn signed(
        &self,
        voter: &str,
        round: u64,
        terms: [u8; 32],
        choice: &str,
        signature: &str,
    ) -> Result<(), String> {
        let (_, key) = self.member(voter)?;
        let statement =
            Statement { space: self.space, ballot: self.terms.ballot, round, terms, choice, voter };
        let good = unhex::<[u8; 64]>(signature)
            .is_some_and(|signature| (self.verify)(&key, &statement.bytes(), &signature));
        if good {
            return Ok(());
        }
        Err(format!(
            "the signature of `{voter}` for `{choice}` is invalid: it is not by the voter's key, or not for these terms, this ballot and this space"
        ))
    }

    /// Verifies every vote, and returns the option that they decide for.
    fn decision(&self, outcome: &Value, votes: &[Value], said: &mut Vec<String>) -> Result<String, String> {
        let outcome = members(outcome, "the outcome", &["choice", "weight"])?;
        let won = text_of(outcome, "choice")?;
        let mut weights: BTreeMap<&str, u64> = BTreeMap::new();
        let mut voters: Vec<&str> = Vec::new();
        for vote in votes {
            let vote = members(vote, "a vote", &["voter", "choice", "signature"])?;
            let word = |name: &str| {
                vote.get(name).and_then(Value::as_str).ok_or_else(|| format!("a vote has no `{name}`"))
            };
            let (voter, choice) = (word("voter")?, word("choice")?);
            if voters.contains(&voter) {
                return Err(format!("`{voter}` has two votes"));
            }
            if !self.terms.options.iter().any(|option| **option == *choice) {
                return Err(format!("`{voter}` votes for `{choice}`, which is not an option"));
            }
            self.signed(voter, self.terms.round, self.digest, choice, word("signature")?)?;
            voters.push(voter);
            *weights.entry(choice).or_default() += self.member(voter)?.0.weight;
        }
        let weight = weights.get(won.as_str()).copied().unwrap_or(0);
        let (needed, total) = (self.terms.needed, self.total());
        if weight < needed {
            return Err(format!(
                "signatures are missing: `{won}` has a weight of {weight} and needs {needed} of {total}"
            ));
        }
        if let Some((other, _)) =
            weights.iter().find(|(choice, weight)| **choice != won && **weight >= needed)
        {
            return Err(format!("`{other}` also has enough signatures"));
        }
        if outcome.get("weight").and_then(Value::as_u64) != Some(weight) {
            return Err(format!("the stated weight of `{won}` is wrong: its signatures have {weight}"));
        }
        said.push(format!(
            "`{won}` won with {weight} of {total}, and needed {needed}: {} valid signatures over these terms, this ballot, this round and this space",
            voters.len()
        ));
        said.push(match 2 * needed > total {
            true if self.terms.rule == Rule::Byzantine => format!(
                "no other outcome can be certified as long as voters with a weight of at most {} sign twice",
                liars(total)
            ),
            true => "no other outcome can be certified unless a voter signs twice".to_owned(),
            false => "the certificate proves approval; it does not rule out that another option is certified as well".to_owned(),
        });
        Ok(won)
    }

    /// Verifies two statements of one voter in one round, for different options.
    fn contradiction<'v>(&self, pair: &'v Value, said: &mut Vec<String>) -> Result<(&'v str, u64), String> {
        let known = ["voter", "round", "terms", "first", "first_signature", "second", "second_signature"];
        let pair = members(pair, "a contradiction", &known)?;
        let word = |name: &str| {
            pair.get(name).and_then(Value::as_str).ok_or_else(|| format!("a contradiction has no `{name}`"))
        };
        let round = pair.get("round").and_then(Value::as_u64).ok_or("a contradiction has no `round`")?;
        let terms = unhex::<[u8; 32]>(word("terms")?).ok_or("the terms of a contradiction are no digest")?;
        let (voter, first, second) = (word("voter")?, word("first")?, word("second")?);
        if first == second {
            return Err(format!(
                "both votes of `{voter}` are for the same option, which is not a contradiction"
            ));
        }
        self.signed(voter, round, terms, first, word("first_signature")?)?;
        self.signed(voter, round, terms, second, word("second_signature")?)?;
        said.push(format!(
            "`{voter}` cheated: its key signed both `{first}` and `{second}` in round {round}"
        ));
        Ok((voter, round))
    }
}

/// Reads the terms, and checks the values derived from others.
fn terms(value: &Value) -> Result<Terms, String> {
    let shown = value.as_object().ok_or("the certificate has no terms")?;
    let number = |name: &str| {
        shown.get(name).and_then(Value::as_u64).ok_or_else(|| format!("the terms have no `{name}`"))
    };
    let flag = |name: &str| {
        shown.get(name).and_then(Value::as_bool).ok_or_else(|| format!("the terms have no `{name}`"))
    };
    let word = |name: &str| text_of(shown, name).map(String::into_boxed_str);
    let optional = |name: &str| shown.get(name).and_then(Value::as_str);
    let mut electorate: Vec<Voter> = Vec::new();
    for member in list(shown, "electorate")? {
        let member = members(member, "a voter", &["voter", "weight", "key", "principal"])?;
        let name = text_of(member, "voter")?;
        let weight = member.get("weight").and_then(Value::as_u64).filter(|weight| *weight > 0);
        let key = member.get("key").and_then(Value::as_str);
        let key = key.and_then(public_key).ok_or_else(|| format!("voter `{name}` has no key"))?;
        let shared = flag("shared_principals")?;
        let taken = |other: &Voter| *other.voter == *name || (other.key == Some(key) && !shared);
        if electorate.iter().any(taken) {
            return Err(format!("`{name}` or its key is listed twice among the voters"));
        }
        electorate.push(Voter {
            weight: weight.ok_or_else(|| format!("voter `{name}` has no weight"))?,
            key: Some(key),
            principal: member.get("principal").and_then(Value::as_str).map(Into::into),
            voter: name.into(),
        });
    }
    let mut options: Vec<Box<str>> = Vec::new();
    for option in list(shown, "options")? {
        options.push(option.as_str().ok_or("an option is not a string")?.into());
    }
    let rule = Rule::named(&word("rule")?).ok_or("the terms have an unknown rule")?;
    let read = Terms {
        ballot: number("ballot")?,
        name: word("name")?,
        question: word("question")?,
        options,
        value: optional("value").map(Into::into),
        rule,
        k: shown.get("k").and_then(Value::as_u64),
        needed: number("needed")?,
        deadline: number("deadline")?,
        round: number("round")?,
        changes: flag("changes")?,
        signed: flag("signed")?,
        shared_principals: flag("shared_principals")?,
        then: optional("then").map(|then| unhex(then).ok_or("`then` is not a digest")).transpose()?,
        electorate,
    };
    // Rejects members that are not listed above: no signature would cover them.
    if read.json() != *value {
        return Err("the terms have an unknown member or value".into());
    }
    let weights = read.electorate.iter().map(|member| member.weight);
    let total = weights.fold(0, u64::saturating_add);
    if !read.signed || read.changes {
        return Err("the ballot has no final signed votes, so nothing can be certified".into());
    }
    match read.rule.needed(total, read.k) {
        Ok(needed) if needed == read.needed => Ok(read),
        _ => {
            Err(format!("the rule {} of a total weight of {total} does not need {}", read.rule, read.needed))
        }
    }
}

fn members<'v>(value: &'v Value, what: &str, known: &[&str]) -> Result<&'v Map<String, Value>, String> {
    let object = value.as_object().ok_or_else(|| format!("{what} is not an object"))?;
    match object.keys().find(|name| !known.contains(&name.as_str())) {
        Some(odd) => Err(format!("{what} has an unknown member `{odd}`, which no voter signed")),
        None => Ok(object),
    }
}

fn text_of(object: &Map<String, Value>, name: &str) -> Result<String, String> {
    object
        .get(name)
        .and_then(Value::as_str)
        .map(str::to_owned)
        .ok_or_else(|| format!("the certificate has no `{name}`"))
}

fn list<'v>(object: &'v Map<String, Value>, name: &str) -> Result<&'v [Value], String> {
    object
        .get(name)
        .and_then(Value::as_array)
        .map(Vec::as_slice)
        .ok_or_else(|| format!("the certificate has no list `{name}`"))
}
