//! Voters: their registration, their ballots, and their signatures for the chain.
//!
//! Synod signs with Ed25519 and the chain checks secp256k1, so each voter has two keys and sends both signatures at once.
//! Every agent can write the keys `chain/…` of the space. They only carry signatures; what counts is the contract's list of seats.

use crate::contracts::{Roster, Seat};
use crate::proposal::{Ballot, Proposal};
use crate::{Error, Result, now};
use alloy::primitives::{Address, B256, Bytes, Signature};
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use synod_client::{Ask, Key, Space};

/// The queue of the decided ballots of a contract.
pub fn queue(chain: u64, contract: Address) -> String {
    format!("chain-{chain}-{}", &format!("{contract:x}")[..12])
}

/// The public keys of a voter.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Voter {
    /// Its account on the chain.
    pub account: Address,
    /// The key that signs its votes.
    pub key: String,
    /// Shows that it has the key of the account, so that no seat goes to a mistyped one.
    proof: Bytes,
}

fn registration(space: &str, name: &str, key: &str) -> String {
    format!("Synod voter {name} with {key} in space {space}")
}

fn signed(signature: alloy::signers::Result<Signature>) -> Result<Bytes> {
    signature.map(|it| it.as_bytes().into()).map_err(|_| Error::NotNow("cannot sign".to_owned()))
}

/// Publishes the public keys of a voter.
pub async fn register(space: &Space, name: &str, account: &PrivateKeySigner, key: &Key) -> Result {
    let statement = registration(&space.ballot().space_id().await?, name, &key.did());
    let voter = Voter {
        account: account.address(),
        key: key.did(),
        proof: signed(account.sign_message_sync(statement.as_bytes()))?,
    };
    space
        .agent(name)
        .call("kv", "put", &json!({"key": format!("chain/voters/{name}"), "value": voter}))
        .await?;
    Ok(())
}

/// The kept values of a key, newest first, each with the agent that wrote it.
async fn versions(space: &Space, key: &str) -> Result<Vec<Value>> {
    match space.call("kv", "history", &json!({"key": key})).await {
        Ok(mut history) => Ok(serde_json::from_value(history["versions"].take()).unwrap_or_default()),
        Err(error) if error.is("not_found") => Ok(Vec::new()),
        Err(error) => Err(error.into()),
    }
}

/// The newest keys that a voter has registered itself; with `account`, only for that one.
pub async fn registered(space: &Space, name: &str, account: Option<Address>) -> Result<Voter> {
    let id = space.ballot().space_id().await?;
    let is_proven = |voter: &Voter| {
        let signer = Signature::from_raw(&voter.proof)
            .and_then(|it| it.recover_address_from_msg(registration(&id, name, &voter.key)));
        signer.is_ok_and(|signer| signer == voter.account)
            && account.is_none_or(|account| account == voter.account)
    };
    let own = versions(space, &format!("chain/voters/{name}"))
        .await?
        .into_iter()
        .filter(|version| version["agent"] == name);
    let voter =
        own.filter_map(|mut version| serde_json::from_value(version["value"].take()).ok()).find(is_proven);
    voter.ok_or_else(|| {
        Error::Refused(format!("`{name}` has not registered; it runs `synod-chain register --as {name}`"))
    })
}

/// Seats for `NAME` or `NAME=WEIGHT`, with the registered accounts.
pub async fn seats(space: &Space, given: &[String]) -> Result<Vec<Seat>> {
    let mut seats: Vec<Seat> = Vec::new();
    for word in given {
        let (name, weight) = word.split_once('=').unwrap_or((word, "1"));
        let weight = weight.parse().ok().filter(|weight| (1..=1_000_000_000).contains(weight));
        let weight = weight.ok_or_else(|| {
            Error::Usage(format!("invalid seat `{word}`; give NAME or NAME=WEIGHT, with 1 to 1000000000"))
        })?;
        let account = registered(space, name, None).await?.account;
        if seats.iter().any(|seat| seat.voter == name || seat.account == account) {
            return Err(Error::Usage(format!(
                "`{name}` or its account has two seats; give it a weight instead"
            )));
        }
        seats.push(Seat { account, weight, voter: name.to_owned() });
    }
    Ok(seats)
}

/// Opens a ballot of the contract's seats. If it is decided for the call, it pushes a task for the sender.
pub async fn propose(space: &Space, roster: &Roster, proposal: &Proposal, question: &str) -> Result<u64> {
    let mut seats = Vec::new();
    for Seat { account, weight, voter } in &roster.seats {
        let key = match registered(space, voter, Some(*account)).await {
            // A missing voter must not block the others. The secret of this key is dropped.
            Err(Error::Refused(why)) => {
                eprintln!("warning: {why}; it cannot vote in this ballot");
                Key::generate()?.did()
            }
            found => found?.key,
        };
        seats.push(json!({"voter": voter, "weight": weight, "key": key}));
    }
    // The number of a ballot is not known before it is open, so its task finds it by a name that no other has.
    let name = format!("chain-{}", &PrivateKeySigner::random().address().to_string().to_lowercase()[2..14]);
    let task = json!({"queue.push": {"queue": queue(proposal.chain, proposal.contract), "body": {"ballot": name}, "attempts_max": 10_000, "backoff_ms": 0}});
    let deadline_ms = proposal.until.saturating_sub(now()).clamp(1, 7_776_000) * 1_000;
    let ask = Ask::new(&name, question)
        .value(&json!(proposal).to_string())
        .seats(seats)
        .signed()
        .shared_principals();
    let ask = match roster.k {
        Some(k) => ask.enough(k),
        None => ask.rule(roster.rule.word()),
    };
    Ok(space.ballot().open(&ask.deadline_ms(deadline_ms).then("yes", [task])).await?)
}

/// The first ballot of this name.
pub async fn named(space: &Space, name: &str) -> Result<u64> {
    let mut asked = json!({"prefix": name});
    loop {
        let page = space.call("ballot", "list", &asked).await?;
        let mut ballots = page["ballots"].as_array().into_iter().flatten();
        match (ballots.find(|it| it["name"] == name).and_then(|it| it["ballot"].as_u64()), &page["next"]) {
            (Some(ballot), _) => return Ok(ballot),
            (None, Value::Null) => {
                return Err(Error::Refused("the ballot of this task is no longer kept".to_owned()));
            }
            (None, next) => asked["after"] = next.clone(),
        }
    }
}

/// Votes, and returns the state of the ballot. A yes comes with the signature for the chain, which `keep` gets first.
///
/// After the ballot was decided for the call, a yes only adds that signature.
pub async fn vote(
    space: &Space,
    ballot: &Ballot,
    roster: &Roster,
    (name, account, key): (&str, &PrivateKeySigner, &Key),
    is_yes: bool,
    keep: impl FnOnce(Bytes) -> Result,
) -> Result<String> {
    let (number, agent) = (ballot.terms.ballot, space.agent(name));
    if !roster.seats.iter().any(|seat| seat.voter == name && seat.account == account.address()) {
        return Err(Error::Refused(format!(
            "`{name}` has no seat with the account {}; see `synod-chain seats`",
            account.address()
        )));
    }
    let signature = signed(account.sign_hash_sync(&ballot.digest()))?;
    let put = json!({"key": format!("chain/{number}/{name}"), "value": signature});
    let cast = agent.ballot().signed(number, if is_yes { "yes" } else { "no" }, name, key).await?;
    if cast["terms"] != synod_values::vote::hex(&ballot.terms.digest()) {
        return Err(Error::NotNow(format!("ballot {number} has just begun another round; look at it again")));
    }
    // A signature is valid on the chain even if its transaction is refused. So it is sent only if the vote will count.
    let state = agent.ballot().decision(number, 0).await?;
    let votes = agent.ballot().votes(number).await?;
    let has_refused = votes.iter().any(|it| it["voter"] == name && it["choice"] == "no");
    let transaction = match (&*state.state, state.choice.as_deref(), is_yes) {
        (_, _, true) if has_refused => {
            return Err(Error::Refused(format!("`{name}` has voted no, and votes are final")));
        }
        ("open", _, true) => agent.txn().add("ballot.cast", cast).add("kv.put", put),
        ("open", _, false) => agent.txn().add("ballot.cast", cast),
        ("decided", Some("yes"), true) => agent.txn().add("kv.put", put),
        (state, ..) => {
            return Err(Error::Refused(format!("ballot {number} is {state}, and takes no more votes")));
        }
    };
    is_yes.then(|| keep(signature)).transpose()?;
    transaction.send().await?;
    Ok(agent.ballot().decision(number, 0).await?.state)
}

/// The seats that have a valid signature in the space.
pub async fn signatures<'r>(
    space: &Space,
    ballot: &Ballot,
    roster: &'r Roster,
) -> Result<Vec<(&'r Seat, Signature)>> {
    let (digest, mut found): (B256, Vec<_>) = (ballot.digest(), Vec::new());
    for seat in &roster.seats {
        // Older values too: another agent may have written over a signature.
        let values = versions(space, &format!("chain/{}/{}", ballot.terms.ballot, seat.voter)).await?;
        let all: Vec<Signature> = values.iter().filter_map(|it| it["value"].as_str()?.parse().ok()).collect();
        found.extend(signature_of(seat, digest, &all).map(|it| (seat, it)));
    }
    Ok(found)
}

/// The one of these signatures that a seat has made of a digest.
pub fn signature_of(seat: &Seat, digest: B256, signatures: &[Signature]) -> Option<Signature> {
    let mut all = signatures.iter().map(|it| it.normalized_s());
    all.find(|it| it.recover_address_from_prehash(&digest).is_ok_and(|by| by == seat.account))
}

/// The heaviest of these signatures that have the needed weight, in the order that the contract wants; `None` if all are too few.
pub fn enough(mut signatures: Vec<(&Seat, Signature)>, needed: u64) -> Option<(Vec<&Seat>, Bytes)> {
    signatures.sort_by_key(|(seat, _)| std::cmp::Reverse(seat.weight));
    let mut weights = signatures.iter().scan(0, |sum, (seat, _)| {
        *sum += seat.weight;
        Some(*sum)
    });
    let mut chosen = signatures[..=weights.position(|sum| sum >= needed)?].to_vec();
    chosen.sort_by_key(|(seat, _)| seat.account);
    let bytes: Vec<u8> = chosen.iter().flat_map(|(_, signature)| signature.as_bytes()).collect();
    Some((chosen.into_iter().map(|(seat, _)| seat).collect(), bytes.into()))
}
