//! Ballots, keys that sign votes, and certificates of results.
//!
//! ```no_run
//! # async fn example(heron: synod_client::Agent) -> Result<(), synod_client::Error> {
//! use synod_client::{Ask, Key};
//! let key = Key::of(&synod_client::data_dir(), "heron")?;
//! let ask = Ask::new("release", "ship 1.4?").voters(["heron", "wren", "robin"]).rule("two-thirds");
//! let ballot = heron.ballot().open(&ask).await?;
//! heron.ballot().cast(ballot, "yes").await?;
//! let ended = heron.ballot().decision(ballot, 60_000).await?;
//! println!("{}: {:?}", ended.state, ended.choice);
//! # let _ = key; Ok(())
//! # }
//! ```
//!
//! Votes are signed on the client, over the terms of the ballot.
//! [`Ballots::cast_signed`] computes the digest of the terms itself, and refuses to sign when the node's digest differs.

mod certificate;
mod key;

pub use certificate::{Certified, certify, check_certificate};
pub use key::{Key, key_file};

use crate::error::{Error, Fault};
use crate::verbs::handles::Ballots;
use crate::verbs::{self, Verb as _, ballot, some, space};
use serde_json::{Value, json};
use synod_values::vote::{Rule, Statement, Terms, Voter, hex, public_key, unhex};

pub use ballot::{AwaitReply as Decision, CastReply as Cast};

/// A question to a set of voters.
#[derive(Clone, Debug)]
pub struct Ask {
    fields: Value,
}

impl Ask {
    /// A question in a ballot with this name. By default the options are yes and no, the majority wins, and voting ends after one hour.
    pub fn new(name: &str, question: &str) -> Self {
        Ask { fields: json!({"name": name, "question": question}) }
    }

    fn with(mut self, name: &str, value: Value) -> Self {
        self.fields[name] = value;
        self
    }

    /// The options, instead of yes and no.
    pub fn options<'o>(self, options: impl IntoIterator<Item = &'o str>) -> Self {
        let options = options.into_iter().collect::<Vec<_>>();
        self.with("options", json!(options))
    }

    /// The voters, by agent name, each with weight 1.
    pub fn voters<'v>(self, voters: impl IntoIterator<Item = &'v str>) -> Self {
        let voters = voters.into_iter().collect::<Vec<_>>();
        self.with("voters", json!(voters))
    }

    /// The voters as `ballot.open` takes them: `{voter, weight, key, principal}`.
    pub fn seats(self, seats: impl IntoIterator<Item = Value>) -> Self {
        let seats = seats.into_iter().collect::<Vec<_>>();
        self.with("seats", json!(seats))
    }

    /// A text that the ballot is about.
    pub fn value(self, value: &str) -> Self {
        self.with("value", value.into())
    }

    /// The rule: `majority`, `two-thirds`, `unanimous` or `byzantine`.
    pub fn rule(self, rule: &str) -> Self {
        self.with("rule", rule.into())
    }

    /// An option wins when it has this weight.
    pub fn enough(self, k: u64) -> Self {
        self.with("rule", "k-of-n".into()).with("k", k.into())
    }

    /// How long votes are accepted, in milliseconds.
    pub fn deadline_ms(self, ms: u64) -> Self {
        self.with("deadline_ms", ms.into())
    }

    /// Voters may change their votes; they are counted at the end.
    pub fn changes(self) -> Self {
        self.with("changes", true.into())
    }

    /// Votes must be signed.
    pub fn signed(self) -> Self {
        self.with("signed", true.into())
    }

    /// One principal may vote for several voters.
    pub fn shared_principals(self) -> Self {
        self.with("shared_principals", true.into())
    }

    /// Commands that are carried out once when this option wins, such as `{"queue.push": {…}}`.
    pub fn then(mut self, choice: &str, commands: impl IntoIterator<Item = Value>) -> Self {
        let commands: Vec<Value> = commands.into_iter().collect();
        let said = json!({"choice": choice, "commands": commands});
        match self.fields["then"].as_array_mut() {
            Some(then) => then.push(said),
            None => self.fields["then"] = json!([said]),
        }
        self
    }
}

impl Ballots<'_> {
    /// Opens a ballot and returns its number.
    pub async fn open(&self, ask: &Ask) -> Result<u64, Error> {
        verbs::read(self.space.call("ballot", "open", &ask.fields).await?)
            .map(|ballot::OpenReply { ballot, .. }| ballot)
    }

    /// Casts a vote that is signed over the current terms. `voter` is the agent's name in the electorate.
    pub async fn cast_signed(
        &self,
        ballot: u64,
        choice: &str,
        voter: &str,
        key: &Key,
    ) -> Result<Cast, Error> {
        self.space.send(&self.sign(ballot, choice, voter, key).await?).await
    }

    /// Returns the fields of a signed vote, to be sent with `ballot.cast`.
    pub async fn signed(&self, ballot: u64, choice: &str, voter: &str, key: &Key) -> Result<Value, Error> {
        Ok(self.sign(ballot, choice, voter, key).await?.json())
    }

    async fn sign(&self, ballot: u64, choice: &str, voter: &str, key: &Key) -> Result<ballot::Cast, Error> {
        let terms = self.terms(ballot).await?;
        let seat = terms.electorate.iter().find(|seat| *seat.voter == *voter);
        if seat.is_some_and(|seat| seat.key.is_some_and(|of| of != key.public())) {
            return Err(setup(format!(
                "`{voter}` has another key than {} in ballot {ballot}; sign with the key that the ballot names",
                key.did()
            )));
        }
        let space = self.space_id().await?;
        let digest = terms.digest();
        let statement = Statement { space: &space, ballot, round: terms.round, terms: digest, choice, voter };
        let signature = hex(&key.sign(&statement.bytes()));
        Ok(ballot::Cast {
            ballot,
            choice: choice.into(),
            round: Some(terms.round),
            terms: Some(hex(&digest)),
            key: Some(key.did()),
            signature: Some(signature),
        })
    }

    /// Returns everything that is voted on. Fails when the digest that the node shows is not that of these terms.
    pub async fn terms(&self, ballot: u64) -> Result<Terms, Error> {
        let shown = self.space.ask(&ballot::Show { ballot }).await?;
        terms(&shown, &self.votes(ballot).await?)
    }

    /// Returns every voter, with the vote if there is one.
    pub async fn votes(&self, ballot: u64) -> Result<Vec<Value>, Error> {
        self.space.pages("ballot", "votes", json!({"ballot": ballot, "limit": 1_000})).await
    }

    /// Returns every contradiction: two signed votes of one voter in one round.
    pub async fn evidence(&self, ballot: u64) -> Result<Vec<Value>, Error> {
        self.space.pages("ballot", "evidence", json!({"ballot": ballot, "limit": 1_000})).await
    }

    /// Returns the state of the ballot; waits up to `wait_ms` for its end.
    pub async fn decision(&self, ballot: u64, wait_ms: u64) -> Result<Decision, Error> {
        self.space.send(&ballot::Await { ballot, wait_ms: some(wait_ms) }).await
    }

    /// Returns the id of the space. Unlike its name, it is unique.
    pub async fn space_id(&self) -> Result<String, Error> {
        Ok(self.space.send(&space::Show::default()).await?.id)
    }
}

/// Builds the terms from a ballot and its voters. Fails when their digest is not the one that the node shows.
fn terms(shown: &Value, seats: &[Value]) -> Result<Terms, Error> {
    let shown: ballot::ShowReply = verbs::read(shown.clone())?;
    let seat = |seat: &Value| {
        let ballot::VotesVote { voter, weight, key, principal, .. } = verbs::read(seat.clone())?;
        let key = key.as_deref().and_then(public_key);
        Ok(Voter { voter: voter.into(), weight, key, principal: principal.map(Into::into) })
    };
    let (ballot, rule) = (shown.ballot, Rule::named(&shown.rule));
    let terms = Terms {
        ballot,
        name: shown.name.into(),
        question: shown.question.into(),
        options: shown.options.into_iter().map(|option| option.choice.into()).collect(),
        value: shown.value.map(Into::into),
        electorate: seats.iter().map(seat).collect::<Result<_, Error>>()?,
        rule: rule.ok_or_else(|| setup("this client does not know the ballot's rule; upgrade it".into()))?,
        k: shown.k,
        needed: shown.needed,
        deadline: shown.deadline,
        round: shown.round,
        changes: shown.changes,
        signed: shown.signed,
        shared_principals: shown.shared_principals,
        then: shown.then_digest.as_deref().and_then(unhex),
    };
    if shown.terms == hex(&terms.digest()) {
        return Ok(terms);
    }
    Err(setup(format!(
        "the node's digest of ballot {ballot} does not match the terms that it shows; try again, and do not sign if this persists"
    )))
}

pub(crate) fn setup(text: String) -> Error {
    Error::Fault(Fault::Setup(text))
}
