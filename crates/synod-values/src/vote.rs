//! Terms, signed statements and decision rules of ballots: the part that nodes, clients and verifiers share.
//!
//! ```text
//!   terms ──canonical JSON──▶ blake3 ──┐
//!   question, options, electorate,     ▼
//!   rule, deadline, round      statement {ballot, choice, domain, round, space, terms, voter}
//!                                      │ canonical JSON
//!                                      ▼
//!                              Ed25519 by the key of the voter
//! ```
//!
//! The ballot machine, the node that verifies signatures, the agent that signs, and anyone who checks a certificate years later must compute the same bytes.
//! So this code exists once: pure, without a node, and without cryptography except one hash.
//!
//! A signature covers all terms: the question, the voters and the rule.
//! It also covers space, ballot and round, so it is valid nowhere else, and only once.
//!
//! Modules: `did` (names of keys), [`certificate`] (proof of a decision, and how to check it).

pub mod certificate;
mod did;

pub use crate::hex::{hex, unhex};
pub use did::{did_key, public_key};

use crate::choice;
use crate::entry::Digest;
use crate::ids::NUMBER_MAX;
use serde_json::{Map, Value, json};

/// Domain of a ballot's terms, so that their digest fits nothing else.
pub const TERMS_DOMAIN: &str = "synod/ballot/terms/1";
/// Domain of a signed vote, so that its signature fits nothing else.
pub const VOTE_DOMAIN: &str = "synod/ballot/vote/1";

choice! {
    /// What an option needs to win.
    pub enum Rule {
        /// More than half of the total weight.
        Majority = "majority",
        /// At least two thirds of the total weight.
        TwoThirds = "two-thirds",
        /// The total weight: all voters agree.
        Unanimous = "unanimous",
        /// The weight `k`.
        Count = "k-of-n",
        /// A Byzantine quorum: correct even if voters with less than a third of the weight cheat by voting twice (2f + 1 of n = 3f + 1).
        Byzantine = "byzantine",
    }
}

impl Rule {
    /// The weight that an option needs if all voters together have `total`. An error says what would be valid.
    ///
    /// `k` is required for [`Rule::Count`], and not allowed for the others.
    pub fn needed(self, total: u64, k: Option<u64>) -> Result<u64, String> {
        if total == 0 || total > NUMBER_MAX {
            return Err(format!("the total weight of all voters is {total}; keep it between 1 and 2^53 − 1"));
        }
        match (self, k) {
            (Rule::Count, None) => {
                return Err("the rule k-of-n needs `k`; send the weight that an option needs".into());
            }
            (Rule::Count, Some(_)) => {}
            (rule, Some(_)) => {
                return Err(format!("the rule {rule} takes no `k`; leave it out, or use k-of-n"));
            }
            (_, None) => {}
        }
        Ok(match self {
            Rule::Majority => total / 2 + 1,
            Rule::TwoThirds => (2 * total).div_ceil(3),
            Rule::Unanimous => total,
            Rule::Count => match k.unwrap_or_default() {
                k if (1..=total).contains(&k) => k,
                k => return Err(format!("`k` is {k}, but the total weight is {total}; send 1 to {total}")),
            },
            Rule::Byzantine if total < 4 => {
                return Err(format!(
                    "the rule byzantine needs a total weight of at least 4, not {total}; add voters, or use another rule"
                ));
            }
            Rule::Byzantine => (total + liars(total)) / 2 + 1,
        })
    }

    /// The rule with this name.
    pub fn named(word: &str) -> Option<Rule> {
        Rule::ALL.iter().copied().find(|rule| rule.word() == word)
    }
}

/// Weight of the voters that may cheat without harm under [`Rule::Byzantine`]: the largest f with 3f + 1 ≤ n.
pub fn liars(total: u64) -> u64 {
    total.saturating_sub(1) / 3
}

/// A voter, as part of the terms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Voter {
    /// The agent that votes.
    pub voter: Box<str>,
    /// Weight of its vote.
    pub weight: u64,
    /// The public key that signs its votes.
    pub key: Option<[u8; 32]>,
    /// The only principal that may vote for it.
    pub principal: Option<Box<str>>,
}

/// The terms of a ballot: everything that a signed vote covers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Terms {
    /// Number of the ballot.
    pub ballot: u64,
    /// Name of the ballot.
    pub name: Box<str>,
    /// The question.
    pub question: Box<str>,
    /// The options.
    pub options: Vec<Box<str>>,
    /// The text that the question is about.
    pub value: Option<Box<str>>,
    /// The voters, by name.
    pub electorate: Vec<Voter>,
    /// What an option needs to win.
    pub rule: Rule,
    /// For k-of-n: the weight that an option needs.
    pub k: Option<u64>,
    /// Weight that an option needs to win.
    pub needed: u64,
    /// When it lapses, in milliseconds since 1970.
    pub deadline: u64,
    /// Number of the round.
    pub round: u64,
    /// Whether votes can be changed.
    pub changes: bool,
    /// Whether votes have to be signed.
    pub signed: bool,
    /// Whether one principal may vote for several voters.
    pub shared_principals: bool,
    /// blake3 over the commands that follow each option, as stored in the log; none if there are none.
    pub then: Option<Digest>,
}

impl Terms {
    /// The terms as JSON.
    pub fn json(&self) -> Value {
        let voter_json = |voter: &Voter| {
            let mut shown = Map::new();
            shown.insert("voter".into(), json!(voter.voter));
            shown.insert("weight".into(), json!(voter.weight));
            shown.extend(voter.key.map(|key| ("key".into(), json!(did_key(&key)))));
            shown.extend(voter.principal.as_ref().map(|principal| ("principal".into(), json!(principal))));
            Value::Object(shown)
        };
        let mut shown = json!({
            "domain": TERMS_DOMAIN,
            "ballot": self.ballot,
            "name": self.name,
            "question": self.question,
            "options": self.options,
            "electorate": self.electorate.iter().map(voter_json).collect::<Vec<_>>(),
            "rule": self.rule.word(),
            "needed": self.needed,
            "deadline": self.deadline,
            "round": self.round,
            "changes": self.changes,
            "signed": self.signed,
            "shared_principals": self.shared_principals,
        });
        if let Value::Object(shown) = &mut shown {
            shown.extend(self.value.as_ref().map(|value| ("value".into(), json!(value))));
            shown.extend(self.k.map(|k| ("k".into(), json!(k))));
            shown.extend(self.then.map(|then| ("then".into(), json!(hex(&then)))));
        }
        shown
    }

    /// The digest that signed statements refer to.
    pub fn digest(&self) -> Digest {
        digest(&self.json())
    }
}

/// The canonical text of a JSON value; none if it contains a number that is not whole.
fn canonical(value: &Value) -> Option<String> {
    crate::canonical::canonical(&value.to_string()).ok()
}

/// blake3 over the canonical text of a JSON value.
pub fn digest(value: &Value) -> Digest {
    *blake3::hash(canonical(value).unwrap_or_default().as_bytes()).as_bytes()
}

/// The statement that a signed vote signs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Statement<'a> {
    /// Identity of the space. Its name is not enough, because other spaces can have the same.
    pub space: &'a str,
    /// Number of the ballot.
    pub ballot: u64,
    /// Number of the round.
    pub round: u64,
    /// Digest of the terms: [`Terms::digest`].
    pub terms: Digest,
    /// The option.
    pub choice: &'a str,
    /// The agent that votes.
    pub voter: &'a str,
}

impl Statement<'_> {
    /// The signed bytes: canonical JSON.
    pub fn bytes(&self) -> Vec<u8> {
        let signed = json!({
            "domain": VOTE_DOMAIN,
            "space": self.space,
            "ballot": self.ballot,
            "round": self.round,
            "terms": hex(&self.terms),
            "choice": self.choice,
            "voter": self.voter,
        });
        canonical(&signed).unwrap_or_default().into_bytes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_ask_for_what_they_say() {
        for (rule, total, k, needed) in [
            (Rule::Majority, 4, None, 3),
            (Rule::Majority, 5, None, 3),
            (Rule::TwoThirds, 3, None, 2),
            (Rule::TwoThirds, 4, None, 3),
            (Rule::TwoThirds, 9, None, 6),
            (Rule::Unanimous, 7, None, 7),
            (Rule::Count, 5, Some(2), 2),
            (Rule::Byzantine, 4, None, 3),
            (Rule::Byzantine, 5, None, 4),
            (Rule::Byzantine, 6, None, 4),
            (Rule::Byzantine, 7, None, 5),
            (Rule::Byzantine, 10, None, 7),
        ] {
            assert_eq!(rule.needed(total, k), Ok(needed), "{rule} of {total}");
        }
        for (rule, total, k) in [
            (Rule::Majority, 0, None),
            (Rule::Majority, 3, Some(2)),
            (Rule::Count, 3, None),
            (Rule::Count, 3, Some(4)),
            (Rule::Count, 3, Some(0)),
            (Rule::Byzantine, 3, None),
        ] {
            assert!(rule.needed(total, k).is_err(), "{rule} of {total}");
        }
    }

    #[test]
    fn liars_never_make_two_byzantine_quorums() {
        for total in 4..2_000 {
            let (needed, f) = (Rule::Byzantine.needed(total, None).unwrap(), liars(total));
            assert!(3 * f < total, "f is at most a third");
            assert!(needed > 2 * f, "more honest voters than cheaters chose it");
            assert!(2 * needed > total + f, "two quorums share an honest voter");
            assert!(needed <= total - f, "the honest voters alone are enough");
        }
    }

    #[test]
    fn what_is_signed_is_canonical() {
        let statement = Statement {
            space: "s-1",
            ballot: 17,
            round: 1,
            terms: [0xab; 32],
            choice: "yes",
            voter: "h\u{e9}ron",
        };
        let text = String::from_utf8(statement.bytes()).unwrap();
        let terms = "ab".repeat(32);
        assert_eq!(
            text,
            format!(
                "{{\"ballot\":17,\"choice\":\"yes\",\"domain\":\"synod/ballot/vote/1\",\"round\":1,\"space\":\"s-1\",\"terms\":\"{terms}\",\"voter\":\"h\u{e9}ron\"}}"
            )
        );
        assert_eq!(unhex::<[u8; 32]>(&terms), Some([0xab; 32]));
        assert_eq!(unhex::<[u8; 32]>("ab"), None);
        assert_eq!(unhex::<[u8; 1]>("AB"), None, "only lower case is valid");
    }
}
