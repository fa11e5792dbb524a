//! The rules of Tendermint for one height: what to propose, how to vote, when to lock.
//!
//! This is the only module that uses the library (Malachite). It gets only checked notes of the current round,
//! and polkas that the pool has seen. Signatures, storage, resending and the decision are handled outside.

mod context;

use std::collections::VecDeque;
use std::convert::Infallible;

use arc_malachitebft_core_consensus::{
    Effect, Error, Input, LocallyProposedValue, Params, ProposedValue, Resume, State, process,
};
use arc_malachitebft_core_driver::Input as DriverInput;
use arc_malachitebft_core_types::{
    NilOrVal, PolkaCertificate, Round, SignedMessage, Timeout, TimeoutKind, Validity, ValueOrigin,
    ValuePayload, VoteType,
};

use self::context::{Context, Height, Member, Members, Proposal, Value, Vote};
use crate::Id;
use crate::note::{Claim, Kind};

/// What the rules ask the node to do.
pub(crate) enum Action {
    /// This round has begun. Start the timeout for its proposal.
    Enter(u32),
    /// Make an entry and call [`Rules::propose`].
    Compose,
    /// Start the timeout of a voting step.
    Wait(Kind),
    /// Sign this and send it.
    Sign(Claim),
}

pub(crate) struct Rules {
    state: State<Context>,
    actions: VecDeque<Action>,
}

impl Rules {
    /// Starts a height for member `me`, and continues after the claims that it has signed there, given in order.
    pub fn start(height: u64, members: usize, me: usize, signed: &[Claim]) -> Rules {
        let members = Members((0..members).map(Member).collect());
        let params = Params {
            address: Member(me),
            threshold_params: Default::default(),
            value_payload: ValuePayload::ProposalAndParts,
            // A disabled library goes through the steps but signs nothing.
            enabled: signed.is_empty(),
        };
        let state = State::new(Context, Height(height), members.clone(), params, 1, 1);
        let mut rules = Rules { state, actions: VecDeque::new() };
        rules.input(Input::StartHeight(Height(height), members, false, None, Default::default()));
        rules.restore(signed);
        rules.state.params.enabled = true;
        rules
    }

    /// Repeats the steps that led to the last lock and to the last signature.
    fn restore(&mut self, signed: &[Claim]) {
        let lock = signed.iter().rfind(|claim| claim.kind == Kind::Precommit && claim.id.is_some());
        if let Some(&Claim { round, id: Some(id), .. }) = lock {
            self.skip_to(round);
            self.polka(round, id);
            self.proposal(id, None, true);
        }
        let Some(last) = signed.last() else { return };
        self.skip_to(last.round);
        for step in [Kind::Proposal, Kind::Prevote].into_iter().filter(|step| *step < last.kind) {
            self.timeout(step);
        }
        self.actions = [Action::Enter(last.round)].into();
    }

    pub fn next_action(&mut self) -> Option<Action> {
        self.actions.pop_front()
    }

    /// The entries that the node is locked on or would propose again.
    pub fn held(&self) -> impl Iterator<Item = Id> {
        let state = self.state.driver.round_state();
        state.locked.iter().chain(&state.valid).map(|held| held.value.0)
    }

    /// Moves to a round, if it is a later one.
    pub fn skip_to(&mut self, round: u32) {
        if Round::new(round) > self.state.round() {
            // The library skips only to a round with f + 1 votes. So end the round before it, without acting there.
            let (height, before) = (self.state.height(), Round::new(round - 1));
            let proposer = *self.state.get_proposer(height, before);
            let result = self.state.driver.process(DriverInput::NewRound(height, before, proposer));
            debug_assert!(result.is_ok_and(|outputs| outputs.is_empty()));
            self.timeout(Kind::Precommit);
        }
    }

    /// Proposes a new entry in this round.
    pub fn propose(&mut self, id: Id) {
        self.input(Input::Propose(LocallyProposedValue::new(
            self.state.height(),
            self.state.round(),
            Value(id),
        )));
    }

    /// Reports a proposal of this round with the host's verdict.
    pub fn proposal(&mut self, id: Id, polka: Option<u32>, is_valid: bool) {
        let (height, round, value, polka) =
            (self.state.height(), self.state.round(), Value(id), polka.into());
        let (proposer, validity) = (*self.state.get_proposer(height, round), Validity::from_bool(is_valid));
        let judged = ProposedValue { height, round, valid_round: polka, proposer, value, validity };
        self.input(Input::ProposedValue(judged, ValueOrigin::Consensus));
        let proposal = Proposal { height, round, value, polka, member: proposer };
        self.input(Input::Proposal(SignedMessage::new(proposal, ())));
    }

    /// Reports a vote of this round.
    pub fn vote(&mut self, member: usize, claim: &Claim) {
        let vote = Vote {
            kind: if claim.kind == Kind::Prevote { VoteType::Prevote } else { VoteType::Precommit },
            height: self.state.height(),
            round: Round::new(claim.round),
            value: claim.id.map_or(NilOrVal::Nil, |id| NilOrVal::Val(Value(id))),
            member: Member(member),
        };
        self.input(Input::Vote(SignedMessage::new(vote, ())));
    }

    /// Reports a polka of this round or an earlier one. The library alone would miss it if it includes a liar's second vote.
    pub fn polka(&mut self, round: u32, id: Id) {
        let (height, round, value_id) = (self.state.height(), Round::new(round), Value(id));
        if self.state.polka_certificate(round, &value_id).is_none() {
            let polka = PolkaCertificate { height, round, value_id, polka_signatures: Vec::new() };
            self.input(Input::PolkaCertificate(polka));
        }
    }

    /// Reports that a step of this round has timed out.
    pub fn timeout(&mut self, step: Kind) {
        let kind = match step {
            Kind::Proposal => TimeoutKind::Propose,
            Kind::Prevote => TimeoutKind::Prevote,
            Kind::Precommit => TimeoutKind::Precommit,
        };
        self.input(Input::TimeoutElapsed(Timeout::new(self.state.round(), kind)));
    }

    fn input(&mut self, input: Input<Context>) {
        let Rules { state, actions } = self;
        let result: Result<(), Error<Context>> = process!(
            input: input,
            state: state,
            metrics: &(),
            with: effect => Ok::<_, Infallible>(perform(effect, actions))
        );
        // An error here is a bug that costs a vote or a proposal. The timeouts then move the height on.
        debug_assert!(result.is_ok(), "{result:?}");
    }
}

fn perform(effect: Effect<Context>, actions: &mut VecDeque<Action>) -> Resume<Context> {
    let number = |round: Round| round.as_u32().unwrap_or(0);
    match effect {
        Effect::StartRound(_, round, ..) => actions.push_back(Action::Enter(number(round))),
        Effect::GetValue(..) => actions.push_back(Action::Compose),
        Effect::ScheduleTimeout(timeout, _) => match timeout.kind {
            TimeoutKind::Prevote => actions.push_back(Action::Wait(Kind::Prevote)),
            TimeoutKind::Precommit => actions.push_back(Action::Wait(Kind::Precommit)),
            _ => {}
        },
        Effect::SignProposal(proposal, _) => {
            let (round, id, polka) =
                (number(proposal.round), Some(proposal.value.0), proposal.polka.as_u32());
            actions.push_back(Action::Sign(Claim { round, kind: Kind::Proposal, id, polka }));
            return Resume::SignedProposal(SignedMessage::new(proposal, ()));
        }
        Effect::SignVote(vote, _) => {
            let kind = if vote.kind == VoteType::Prevote { Kind::Prevote } else { Kind::Precommit };
            let id = if let NilOrVal::Val(value) = vote.value { Some(value.0) } else { None };
            actions.push_back(Action::Sign(Claim::vote(number(vote.round), kind, id)));
            return Resume::SignedVote(SignedMessage::new(vote, ()));
        }
        Effect::VerifySignature(..) => return Resume::SignatureValidity(true),
        Effect::VerifyPolkaCertificate(..) | Effect::VerifyCommitCertificate(..) => {
            return Resume::CertificateValidity(Ok(()));
        }
        _ => {}
    }
    Resume::Continue
}
