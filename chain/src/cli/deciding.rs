//! The commands of voters. None of them sends a transaction to the chain.

use super::Place;
use super::proposing::listed;
use alloy::primitives::Address;
use serde_json::{Value, json};
use std::io::Read;
use synod_chain::kept::Kept;
use synod_chain::proposal::Ballot;
use synod_chain::rpc::Rpc;
use synod_chain::safe::nonces;
use synod_chain::voters::{self, Account, Voter};
use synod_chain::{Error, Result, keys, votes};
use synod_client::{Key, Space};

pub fn key(place: &Place, import: bool) -> Result {
    let secret = import.then(input).transpose()?;
    let account = keys::create(&place.data(), place.agent()?, secret.as_deref())?.address().to_string();
    super::print(if place.json { json!({"account": account}).to_string() } else { account });
    Ok(())
}

/// The text on standard input.
fn input() -> Result<String> {
    let mut bytes = Vec::new();
    let read = std::io::stdin().read_to_end(&mut bytes);
    read.map_err(|error| Error::Usage(format!("cannot read standard input: {error}")))?;
    let text = synod_values::text::decode(&bytes).map(String::from);
    text.map_err(|why| Error::Usage(format!("standard input {why}; save it as UTF-8")))
}

pub async fn register(place: &Place, external: Option<Address>) -> Result {
    let (data, name) = (place.data(), place.agent()?);
    let account = match external {
        Some(address) => Account::External(address),
        None => Account::Local(keys::create(&data, name, None)?),
    };
    let (address, hash) = voters::register(&place.space()?, name, &account, &Key::of(&data, name)?).await?;
    let mut fields = vec![(name, address.to_string().into())];
    if external.is_some() {
        let note = "for a seat in a Safe, the account calls the Safe's approveHash(bytes32) with this hash";
        fields.extend([("hash", json!(hash)), ("note", note.into())]);
    }
    place.say(&fields)
}

/// The fields that show what a ballot would do.
pub fn about(Ballot { proposal, terms, .. }: &Ballot) -> Result<Vec<(&'static str, Value)>> {
    let left =
        synod_values::span::about(proposal.until.saturating_sub(synod_chain::now()).saturating_mul(1_000));
    let mut fields = vec![
        ("ballot", terms.ballot.into()),
        ("call", proposal.describe()?.into()),
        ("from", format!("{} on chain {}", proposal.contract, proposal.chain).into()),
        ("within", left.into()),
    ];
    fields.extend(proposal.nonce().map(|nonce| ("nonce", nonce.into())));
    Ok(fields)
}

/// The fields that show how far a ballot is whose decision is not used up.
async fn progress(space: &Space, rpc: &Rpc, ballot: &Ballot) -> Result<Vec<(&'static str, Value)>> {
    let (number, roster) = (ballot.terms.ballot, ballot.roster(rpc).await?);
    let signed =
        votes::signers(rpc, ballot.execution(), &roster, &votes::stored(space, number, &roster).await?)
            .await?;
    let mut unregistered = Vec::new();
    for seat in &roster.seats {
        let in_ballot = ballot.terms.electorate.iter().find(|it| *it.voter == seat.voter);
        if !in_ballot
            .zip(voters::of_seat(space, seat).await?)
            .is_some_and(|(it, own)| votes::has_key(it, &own.key))
        {
            unregistered.push(&*seat.voter);
        }
    }
    let mut fields = vec![
        ("state", space.ballot().decision(number, 0).await?.state.into()),
        ("signed", signed.iter().map(|(seat, _)| &*seat.voter).collect()),
        ("needed", roster.needed()?.into()),
        ("hash", json!(ballot.digest())),
    ];
    fields.extend(listed("unregistered", unregistered));
    fields.extend(listed("same_nonce", nonces::rivals(space, &ballot.proposal, number).await?));
    Ok(fields)
}

pub async fn show(place: &Place, number: u64) -> Result {
    let (space, rpc) = (place.space()?, place.rpc()?);
    let ballot = Ballot::read(&space, &rpc, number).await?;
    let more = match ballot.execution().is_used(&rpc, "latest").await? {
        true => {
            let outcome = ballot.execution().outcome(&rpc).await?;
            let warning = outcome.check().err().map(|why| ("warning", why.to_string().into()));
            [("state", outcome.word().into())].into_iter().chain(warning).collect()
        }
        false => progress(&space, &rpc, &ballot).await?,
    };
    place.say(&[about(&ballot)?, more].concat())?;
    Kept::of(&place.data(), &place.space, number).show(&ballot)
}

pub async fn vote(place: &Place, number: u64, is_yes: bool) -> Result {
    let (space, rpc, data, name) = (place.space()?, place.rpc()?, place.data(), place.agent()?);
    let ballot = Ballot::read(&space, &rpc, number).await?;
    ballot.proposal.check_contract(place.contract(&rpc).await?)?;
    let (roster, kept) = (ballot.roster(&rpc).await?, Kept::of(&data, &place.space, number));
    is_yes.then(|| kept.check_shown(&ballot)).transpose()?;
    if is_yes && ballot.proposal.safe.is_some() {
        ballot.execution().check_outcome(&rpc).await?;
    }
    let registered = match roster.seats.iter().find(|seat| seat.voter == name) {
        Some(seat) => voters::of_seat(&space, seat).await?,
        None => {
            return Err(Error::Refused(format!(
                "`{name}` has no seat in ballot {number}; see `synod-chain seats`"
            )));
        }
    };
    let account = match registered.filter(Voter::is_external) {
        Some(voter) => Account::External(voter.account),
        None => Account::Local(keys::load(&data, name)?),
    };
    let keep = |signature| kept.vote(name, &ballot, signature);
    let state =
        votes::vote(&space, &rpc, &ballot, &roster, (name, &account, &Key::of(&data, name)?), is_yes, keep)
            .await?;
    place.say(&[
        ("call", ballot.proposal.describe()?.into()),
        ("vote", if is_yes { "yes" } else { "no" }.into()),
        ("state", state.into()),
        ("kept_in", is_yes.then(|| kept.vote_file(name).display().to_string()).into()),
    ])
}
