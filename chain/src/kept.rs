//! What a voter keeps on its own machine, so that it does not depend on the node.
//!
//! ```text
//!   DATA/chain/shown/SPACE-BALLOT          the digest of the call that it was last shown; a yes signs only that
//!   DATA/chain/votes/SPACE-BALLOT-VOTER    the call with its signature; enough of these execute it
//! ```

use crate::contracts::{self, Decisions, Roster};
use crate::journal::Job;
use crate::proposal::{Ballot, Proposal};
use crate::rpc::Rpc;
use crate::{Error, Result, keys, votes, worker};
use alloy::primitives::{B256, Bytes, Signature};
use alloy::sol_types::SolCall;
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::{Path, PathBuf};

/// A signed call **[format]**.
#[derive(Serialize, Deserialize)]
pub struct Vote {
    /// The call.
    pub proposal: Proposal,
    space: B256,
    ballot: u64,
    terms: B256,
    signature: Bytes,
}

/// The files about one ballot.
pub struct Kept {
    dir: PathBuf,
    name: String,
}

impl Kept {
    /// By the name of the space and the number that the voter gave; nothing that the node says.
    pub fn of(data: &Path, space: &str, ballot: u64) -> Kept {
        Kept { dir: data.join("chain"), name: format!("{space}-{ballot}") }
    }

    /// Notes what was shown.
    pub fn show(&self, ballot: &Ballot) -> Result {
        let path = self.dir.join("shown").join(&self.name);
        keys::write(&path, &ballot.digest().to_string(), |fresh, path| fs::rename(fresh, path))
    }

    /// Fails unless exactly this was shown.
    pub fn check_shown(&self, ballot: &Ballot) -> Result {
        let why = match fs::read_to_string(self.dir.join("shown").join(&self.name)) {
            Ok(shown) if shown.trim() == ballot.digest().to_string() => return Ok(()),
            Ok(_) => "is not what you were shown",
            Err(_) => "was not shown on this machine",
        };
        let number = ballot.terms.ballot;
        Err(Error::Refused(format!("ballot {number} {why}; first read it with `synod-chain show {number}`")))
    }

    /// The file of a voter's yes.
    pub fn vote_file(&self, voter: &str) -> PathBuf {
        self.dir.join("votes").join(format!("{}-{}", self.name, voter.replace('/', "+")))
    }

    /// Writes that file.
    pub fn vote(&self, voter: &str, Ballot { proposal, decision, .. }: &Ballot, signature: Bytes) -> Result {
        let (space, ballot, terms) = (decision.space, decision.ballot, decision.terms);
        let vote = serde_json::json!(Vote { proposal: proposal.clone(), space, ballot, terms, signature });
        keys::write(&self.vote_file(voter), &vote.to_string(), |fresh, path| fs::rename(fresh, path))
    }
}

/// The transaction for the call in the first of these files, with the proposal and the signers.
pub async fn job(rpc: &Rpc, files: &[PathBuf]) -> Result<(Job, Proposal, Vec<String>)> {
    let read = |file: &PathBuf| {
        let text = fs::read(file).map_err(|error| error.to_string());
        let vote =
            text.and_then(|text| serde_json::from_slice(&text).map_err(|_| "it is not a vote".to_owned()));
        vote.map_err(|why| Error::Usage(format!("cannot read {}: {why}", file.display())))
    };
    let all = files.iter().map(read).collect::<Result<Vec<Vote>>>()?;
    let Vote { proposal, space, ballot, terms, .. } =
        all.first().ok_or(Error::Usage("name a file".to_owned()))?;
    let (decision, roster) =
        (proposal.decision(*space, *ballot, *terms)?, Roster::read(rpc, proposal.contract).await?);
    let digest = contracts::digest(rpc.chain().await?, proposal.contract, &decision);
    let signatures: Vec<_> =
        all.iter().filter_map(|vote| Signature::from_raw(&vote.signature).ok()).collect();
    let signed =
        roster.seats.iter().filter_map(|seat| Some((seat, votes::signature_of(seat, digest, &signatures)?)));
    let (found, needed): (Vec<_>, _) = (signed.collect(), roster.needed()?);
    let weight: u64 = found.iter().map(|(seat, _)| seat.weight).sum();
    let (signers, signatures) = votes::enough(found, needed).ok_or_else(|| {
        Error::Refused(format!(
            "these votes for ballot {ballot} have the weight {weight}, and {needed} is needed; add more files"
        ))
    })?;
    let data = Decisions::executeCall { decision, signatures }.abi_encode().into();
    let job = Job {
        id: worker::id(*ballot, digest),
        to: Some(proposal.contract),
        data,
        until: Some(proposal.until),
    };
    Ok((job, proposal.clone(), signers.into_iter().map(|seat| seat.voter.clone()).collect()))
}
