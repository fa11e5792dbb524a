//! The commands of voters. None of them sends a transaction to the chain.

use super::{Place, Proposed, Seats};
use alloy::primitives::{Address, U256};
use serde_json::{Value, json};
use synod_chain::contracts::Roster;
use synod_chain::kept::Kept;
use synod_chain::proposal::{Ballot, Proposal};
use synod_chain::{Error, Result, ether, keys, votes};
use synod_client::{Key, Space};

pub fn key(place: &Place, import: bool) -> Result {
    let secret = import.then(|| std::io::read_to_string(std::io::stdin()).unwrap_or_default());
    let account = keys::create(&place.data(), place.agent()?, secret.as_deref())?.address().to_string();
    super::print(if place.json { json!({"account": account}).to_string() } else { account });
    Ok(())
}

pub async fn register(place: &Place) -> Result {
    let (data, name) = (place.data(), place.agent()?);
    let account = keys::create(&data, name, None)?;
    votes::register(&place.space()?, name, &account, &Key::of(&data, name)?).await?;
    place.say(&[(name, account.address().to_string().into())])
}

/// The seats that the arguments name.
pub async fn roster(space: &Space, Seats { voters, rule, k }: &Seats) -> Result<Roster> {
    let roster = Roster { version: 0, seats: votes::seats(space, voters).await?, rule: *rule, k: *k };
    roster.needed().map(|_| roster)
}

/// The fields that show seats and their rule.
pub fn shown(roster: &Roster) -> Result<[(&'static str, Value); 2]> {
    let seats =
        roster.seats.iter().map(|seat| format!("{} weight {} {}", seat.account, seat.weight, seat.voter));
    let total: u64 = roster.seats.iter().map(|seat| seat.weight).sum();
    Ok([
        ("seats", seats.collect()),
        ("rule", format!("{}: {} of {total}", roster.rule, roster.needed()?).into()),
    ])
}

pub async fn seats(place: &Place) -> Result {
    let rpc = place.rpc()?;
    let contract = place.contract(&rpc).await?;
    let (roster, balance) = (Roster::read(&rpc, contract).await?, ether(rpc.balance(contract).await?));
    place.say(
        &[
            &[
                ("contract", contract.to_string().into()),
                ("balance", balance.into()),
                ("queue", votes::queue(rpc.chain().await?, contract).into()),
            ],
            &shown(&roster)?[..],
        ]
        .concat(),
    )
}

pub async fn propose(place: &Place, proposed: Proposed) -> Result {
    let (space, rpc) = (place.space()?, place.rpc()?);
    let contract = place.contract(&rpc).await?;
    let (to, wei, call, terms) = match proposed {
        Proposed::Pay { to, amount, terms } => (to, amount, Vec::new(), terms),
        Proposed::Call { to, call, value, terms } => (to, value, call, terms),
        Proposed::Seats { seats, terms } => {
            let next = roster(&space, &seats).await?;
            let seats: Vec<_> = next
                .seats
                .iter()
                .map(|it| format!("({},{},\"{}\")", it.account, it.weight, it.voter))
                .collect();
            let (function, (rule, k)) = ("seat((address,uint64,string)[],uint8,uint64)", next.numbers());
            (
                contract,
                U256::ZERO,
                vec![function.to_owned(), format!("[{}]", seats.join(",")), rule.to_string(), k.to_string()],
                terms,
            )
        }
    };
    if to == Address::ZERO {
        return Err(Error::Usage(format!("{to} is the zero address, so a payment would be lost; check it")));
    }
    let roster = Roster::read(&rpc, contract).await?;
    // A chain without traffic may have an old newest block.
    let until = rpc.block("latest").await?.timestamp.to::<u64>().max(synod_chain::now()) + terms.within;
    let proposal = Proposal {
        chain: rpc.chain().await?,
        contract,
        seats: roster.version,
        until,
        to,
        wei: wei.to_string(),
        call,
    };
    let described = proposal.describe()?;
    if !proposal.data()?.is_empty() && rpc.call::<String>("eth_getCode", json!([to, "latest"])).await? == "0x"
    {
        return Err(Error::Usage(format!(
            "{to} is not a contract, so the call would do nothing; check the address"
        )));
    }
    let space = place.agent().map_or(space.clone(), |name| (*space.agent(name)).clone());
    let question = format!("{described}? {}", terms.question.unwrap_or_default());
    let question: String = question.trim_end().chars().take(900).collect();
    let ballot = votes::propose(&space, &roster, &proposal, &question).await?;
    place.say(&[("ballot", ballot.into()), ("call", described.into())])
}

/// The fields that show what a ballot would do.
pub fn about(Ballot { proposal, terms, .. }: &Ballot) -> Result<Vec<(&'static str, Value)>> {
    let left =
        synod_values::span::about(proposal.until.saturating_sub(synod_chain::now()).saturating_mul(1_000));
    Ok(vec![
        ("ballot", terms.ballot.into()),
        ("call", proposal.describe()?.into()),
        ("from", format!("{} on chain {}", proposal.contract, proposal.chain).into()),
        ("within", left.into()),
    ])
}

pub async fn show(place: &Place, number: u64) -> Result {
    let (space, rpc) = (place.space()?, place.rpc()?);
    let ballot = Ballot::read(&space, &rpc, number).await?;
    let done = synod_chain::worker::done(&ballot);
    let more = match rpc.read(ballot.proposal.contract, &done, "latest").await? {
        true => vec![("state", "executed".into())],
        false => {
            let roster = ballot.roster(&rpc).await?;
            let signed = votes::signatures(&space, &ballot, &roster)
                .await?
                .into_iter()
                .map(|(seat, _)| &*seat.voter)
                .collect();
            vec![
                ("state", space.ballot().decision(number, 0).await?.state.into()),
                ("signed", signed),
                ("needed", roster.needed()?.into()),
            ]
        }
    };
    place.say(&[about(&ballot)?, more].concat())?;
    Kept::of(&place.data(), &place.space, number).show(&ballot)
}

pub async fn vote(place: &Place, number: u64, is_yes: bool) -> Result {
    let (space, rpc, data, name) = (place.space()?, place.rpc()?, place.data(), place.agent()?);
    let (ballot, account) = (Ballot::read(&space, &rpc, number).await?, keys::load(&data, name)?);
    ballot.proposal.check_contract(place.contract(&rpc).await?)?;
    let (roster, kept) = (ballot.roster(&rpc).await?, Kept::of(&data, &place.space, number));
    is_yes.then(|| kept.check_shown(&ballot)).transpose()?;
    let keep = |signature| kept.vote(name, &ballot, signature);
    let state =
        votes::vote(&space, &ballot, &roster, (name, &account, &Key::of(&data, name)?), is_yes, keep).await?;
    place.say(&[
        ("call", ballot.proposal.describe()?.into()),
        ("vote", if is_yes { "yes" } else { "no" }.into()),
        ("state", state.into()),
        ("kept_in", is_yes.then(|| kept.vote_file(name).display().to_string()).into()),
    ])
}
