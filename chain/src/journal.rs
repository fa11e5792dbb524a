//! What the sender of one account must know after a crash **[format]**: `DATA/chain/CHAIN-ACCOUNT.json`.
//!
//! A signed transaction is in this file before it is sent. So the sender knows every transaction that may still reach a block.

use crate::rpc::Receipt;
use crate::{Error, Result, keys, now};
use alloy::primitives::{Address, B256, Bytes, U256};
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::path::{Path, PathBuf};

const DAY: u64 = 86_400;
/// How many finished jobs are remembered.
const FINISHED_MAX: usize = 100;

/// A call to send.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Job {
    /// Names it: a job that has succeeded is not sent again.
    pub id: String,
    /// The contract; `None` to deploy one.
    pub to: Option<Address>,
    /// The call, or the code.
    pub data: Bytes,
    /// After this time of the chain, it is cancelled.
    pub until: Option<u64>,
}

/// A signed transaction.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[allow(missing_docs)]
pub struct Attempt {
    pub hash: B256,
    pub bytes: Bytes,
    pub nonce: u64,
    pub gas: u64,
    /// The highest fee per gas, and the part of it for the builder of the block.
    pub fees: (U256, U256),
    /// The newest block when it was signed.
    pub block: u64,
    /// It is an empty transfer that only uses up the nonce.
    pub cancels: bool,
}

impl Attempt {
    /// The most that it can cost, in wei.
    pub fn cost(&self) -> U256 {
        U256::from(self.gas) * self.fees.0
    }
}

/// The content of the file.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct State {
    /// The job that is not final yet, and its transactions, newest last.
    pub open: Option<(Job, Vec<Attempt>)>,
    /// The jobs that have succeeded, newest last.
    pub finished: Vec<(String, Receipt)>,
    /// Times and amounts of the fees of the last day.
    pub spent: Vec<(u64, U256)>,
}

/// The file, locked for this process.
#[derive(Debug)]
pub struct Journal {
    /// Where it is.
    pub path: PathBuf,
    /// Its content.
    pub state: State,
    _lock: Option<File>,
}

impl Journal {
    /// Reads the journal of an account. Unless it is only for looking, no other process can open it until this one ends.
    pub fn open(data: &Path, chain: u64, account: Address, only_looks: bool) -> Result<Journal> {
        let path = data.join("chain").join(format!("{chain}-{account:x}.json"));
        let failed = |error: std::io::Error| Error::Usage(format!("cannot open {}: {error}", path.display()));
        let lock = (!only_looks).then(|| {
            fs::create_dir_all(data.join("chain")).and_then(|()| File::create(path.with_extension("lock")))
        });
        let lock = lock.transpose().map_err(failed)?;
        if lock.as_ref().is_some_and(|lock| lock.try_lock().is_err()) {
            return Err(Error::NotNow(format!(
                "another process sends for {account}; stop it, or use another account with --as"
            )));
        }
        let state = match fs::read(&path) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => State::default(),
            read => serde_json::from_slice(&read.map_err(failed)?).map_err(|_| {
                Error::Usage(format!(
                    "{} is damaged; remove it when the account has no pending transaction",
                    path.display()
                ))
            })?,
        };
        Ok(Journal { path, state, _lock: lock })
    }

    /// The receipt of a job that has succeeded.
    pub fn finished(&self, id: &str) -> Option<&Receipt> {
        self.state.finished.iter().rfind(|(finished, _)| finished == id).map(|(_, receipt)| receipt)
    }

    /// The fees of the last 24 hours, without the open job.
    pub fn spent(&self) -> U256 {
        self.state.spent.iter().filter(|(at, _)| at + DAY > now()).map(|(_, wei)| *wei).sum()
    }

    /// Adds a transaction of the open job, durably.
    pub fn add(&mut self, job: &Job, attempt: Attempt) -> Result {
        self.state.open.get_or_insert_with(|| (job.clone(), Vec::new())).1.push(attempt);
        // What is not on the disk must not be sent.
        self.save().inspect_err(|_| {
            self.state.open.take_if(|(_, attempts)| attempts.pop().is_some() && attempts.is_empty());
        })
    }

    /// Ends the open job, which has cost this much.
    pub fn close(&mut self, cost: U256, success: Option<Receipt>) -> Result {
        let State { open, finished, spent } = &mut self.state;
        finished.extend(open.take().map(|(job, _)| job.id).zip(success));
        finished.drain(..finished.len().saturating_sub(FINISHED_MAX));
        spent.retain(|(at, _)| at + DAY > now());
        spent.push((now(), cost));
        self.save()
    }

    fn save(&self) -> Result {
        keys::write(&self.path, &serde_json::to_string(&self.state).unwrap_or_default(), |fresh, path| {
            fs::rename(fresh, path)
        })
    }
}
