//! Synod's types as the Tendermint library sees them.
//!
//! A member is its index in the list, an entry is its id, and a signature is empty: the pool has checked it.

use std::convert::Infallible;
use std::fmt;

use arc_malachitebft_core_types as tm;
use tm::{NilOrVal, Round, SignedExtension, VoteType};

use crate::{Id, pool};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Context;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Height(pub u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Member(pub usize);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Members(pub Vec<Member>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Value(pub Id);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Proposal {
    pub height: Height,
    pub round: Round,
    pub value: Value,
    pub polka: Round,
    pub member: Member,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Vote {
    pub kind: VoteType,
    pub height: Height,
    pub round: Round,
    pub value: NilOrVal<Value>,
    pub member: Member,
}

/// Stands for the features of the library that the engine does not use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Unused;

impl tm::Context for Context {
    type Address = Member;
    type Height = Height;
    type ProposalPart = Unused;
    type Proposal = Proposal;
    type Validator = Member;
    type ValidatorSet = Members;
    type Timeouts = tm::LinearTimeouts;
    type Value = Value;
    type Vote = Vote;
    type Extension = ();
    type SigningScheme = Unused;

    fn select_proposer<'a>(&self, members: &'a Members, height: Height, round: Round) -> &'a Member {
        &members.0[pool::proposer(height.0, round.as_u32().unwrap_or(0), members.0.len())]
    }

    fn new_proposal(
        &self,
        height: Height,
        round: Round,
        value: Value,
        polka: Round,
        member: Member,
    ) -> Proposal {
        Proposal { height, round, value, polka, member }
    }

    fn new_prevote(&self, height: Height, round: Round, value: NilOrVal<Value>, member: Member) -> Vote {
        Vote { kind: VoteType::Prevote, height, round, value, member }
    }

    fn new_precommit(&self, height: Height, round: Round, value: NilOrVal<Value>, member: Member) -> Vote {
        Vote { kind: VoteType::Precommit, height, round, value, member }
    }
}

impl tm::Height for Height {
    const ZERO: Height = Height(0);
    const INITIAL: Height = Height(1);

    fn increment_by(&self, n: u64) -> Height {
        Height(self.0.saturating_add(n))
    }
    fn decrement_by(&self, n: u64) -> Option<Height> {
        self.0.checked_sub(n).map(Height)
    }
    fn as_u64(&self) -> u64 {
        self.0
    }
}

impl tm::Address for Member {}

impl tm::Validator<Context> for Member {
    fn address(&self) -> &Member {
        self
    }
    fn public_key(&self) -> &() {
        &()
    }
    fn voting_power(&self) -> u64 {
        1
    }
}

impl tm::ValidatorSet<Context> for Members {
    fn count(&self) -> usize {
        self.0.len()
    }
    fn total_voting_power(&self) -> u64 {
        self.0.len() as u64
    }
    fn get_by_address(&self, member: &Member) -> Option<&Member> {
        self.0.get(member.0)
    }
    fn get_by_index(&self, index: usize) -> Option<&Member> {
        self.0.get(index)
    }
}

impl tm::Value for Value {
    type Id = Value;

    fn id(&self) -> Value {
        *self
    }
}

impl tm::Proposal<Context> for Proposal {
    fn height(&self) -> Height {
        self.height
    }
    fn round(&self) -> Round {
        self.round
    }
    fn value(&self) -> &Value {
        &self.value
    }
    fn take_value(self) -> Value {
        self.value
    }
    fn pol_round(&self) -> Round {
        self.polka
    }
    fn validator_address(&self) -> &Member {
        &self.member
    }
}

impl tm::Vote<Context> for Vote {
    fn height(&self) -> Height {
        self.height
    }
    fn round(&self) -> Round {
        self.round
    }
    fn value(&self) -> &NilOrVal<Value> {
        &self.value
    }
    fn take_value(self) -> NilOrVal<Value> {
        self.value
    }
    fn vote_type(&self) -> VoteType {
        self.kind
    }
    fn validator_address(&self) -> &Member {
        &self.member
    }
    fn extension(&self) -> Option<&SignedExtension<Context>> {
        None
    }
    fn take_extension(&mut self) -> Option<SignedExtension<Context>> {
        None
    }
    fn extend(self, _: SignedExtension<Context>) -> Vote {
        self
    }
}

impl tm::ProposalPart<Context> for Unused {
    fn is_first(&self) -> bool {
        true
    }
    fn is_last(&self) -> bool {
        true
    }
}

impl tm::SigningScheme for Unused {
    type DecodingError = Infallible;
    type Signature = ();
    type PublicKey = ();
    type PrivateKey = ();

    fn decode_signature(_: &[u8]) -> Result<(), Infallible> {
        Ok(())
    }
    fn encode_signature(_: &()) -> Vec<u8> {
        Vec::new()
    }
    fn decode_public_key(_: &[u8]) -> Result<(), Infallible> {
        Ok(())
    }
    fn encode_public_key(_: &()) -> Vec<u8> {
        Vec::new()
    }
}

impl fmt::Display for Height {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:02x?}", &self.0[..4])
    }
}
