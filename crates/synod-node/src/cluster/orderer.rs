//! A cluster whose order another system decides, such as NATS (`synod-nats`).
//!
//! Everything else is as with Raft: members forward requests, copy spaces and store artefacts.
//! The other system keeps the list of members, so a node that may write there needs no invitation.

use super::joining::copying::Remote;
use super::joining::join::{FOLDER, candidate, move_in};
use super::{Addresses, Identity, Peers, offline};
use crate::node::{Config, Seal};
use crate::store::copy::hold;
use std::fs;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_raft::{Group, Member, Options};

/// How long a new node waits for a member to copy from. Nodes that start together need some of it.
const PATIENCE: Duration = Duration::from_secs(30);

/// A system that decides the order of entries. Its methods block.
pub trait Orderer: Send + Sync {
    /// How to reach it; the data directory remembers that.
    fn settings(&self) -> serde_json::Value;

    /// Whether a node is a member.
    fn has(&self, id: u64) -> bool;

    /// The names of all spaces, also of those that were created while this node was away.
    fn spaces(&self) -> io::Result<Vec<String>>;

    /// Adds a member, unless it is one, and returns the others. If `only_first`, it is added only to an empty list.
    ///
    /// `None` means that it is the first, which keeps its own data.
    fn register(&self, id: u64, member: Member, only_first: bool) -> io::Result<Option<Vec<Member>>>;

    /// Removes what the system keeps of a space that all members have deleted.
    fn delete(&self, space: &str) -> io::Result<()>;

    /// Starts this member of a space, without waiting for the system.
    fn start(&self, start: Start<'_>) -> io::Result<Arc<dyn Group>>;
}

/// What an [`Orderer`] needs to start a group.
pub struct Start<'a> {
    /// The name of the space.
    pub space: &'a str,
    /// A folder for what the group has to remember.
    pub journal: PathBuf,
    /// Where the log of the space ended when the group began; the same on all members.
    pub base: u64,
    /// The result of [`Group::seed`], if the space was just copied.
    pub given: Option<Vec<u8>>,
    /// The same as for Raft.
    pub options: Options,
    /// Ends the node with a reason.
    pub on_fatal: Arc<dyn Fn(&str) + Send + Sync>,
}

/// Makes a data directory a member, unless it is one: the first keeps its data, and later ones copy from a member.
///
/// A new member needs the `addresses` at which the others reach it. `progress` gets the bytes copied so far and the total.
/// If it fails, call it again: it continues.
pub fn enter(
    config: &Config,
    orderer: &dyn Orderer,
    addresses: Option<&Addresses>,
    mut progress: impl FnMut(u64, u64),
) -> io::Result<()> {
    let (data, dir) = (&*config.data, config.data.join(FOLDER));
    let refused = |why: &str| Err(io::Error::new(io::ErrorKind::InvalidInput, why));
    fs::create_dir_all(data)?;
    let moves = |identity: Identity| addresses.filter(|_| identity.log.is_some());
    match Identity::read(data)? {
        Some(identity) => moves(identity).map_or(Ok(()), |addresses| offline::relocate(data, addresses))?,
        None if dir.exists() => {}
        None => offline::prepare(data)?,
    }
    let _held = hold(data).map_err(io::Error::other)?;
    if let Some(mut identity) = Identity::read(data)? {
        if identity.log.is_none() {
            return refused("this node is in a cluster with Raft; run `synod cluster leave` first");
        }
        if !orderer.has(identity.id) {
            return refused(
                "NATS does not list this node as a member: it was removed, --log names another cluster, or NATS has lost its data; to run alone with this data, run `synod cluster leave --removed`",
            );
        }
        if identity.log.replace(orderer.settings()) != identity.log {
            identity.write(data)?;
        }
        return if dir.exists() { move_in(&dir, data) } else { Ok(()) };
    }
    let Some(addresses) = addresses else {
        return refused(
            "a new member needs an address at which the others reach it; add --address HOST:7172",
        );
    };
    // A member with a wrong address could not be reached, and only a member can remove it.
    addresses.check()?;
    let has_data = data.join("spaces").read_dir().is_ok_and(|mut spaces| spaces.next().is_some());
    fs::create_dir_all(&dir)?;
    let mut identity = candidate(&dir, addresses, config.keeper)?;
    identity.log = Some(orderer.settings());
    let member = Member { is_keeper: config.keeper, ..identity.member() };
    match orderer.register(identity.id, member, has_data)? {
        // Members that join copy the key, so that each of them can open the secrets in the log.
        None => drop(Seal::new(data).key().map_err(io::Error::other)?),
        Some(_) if has_data => {
            fs::remove_dir_all(&dir)?;
            return refused(
                "NATS has a cluster already, and this directory has spaces of its own; join with an empty --data, or begin another cluster with --log URL/NAME",
            );
        }
        Some(others) => copy(&identity, &others, &dir, &mut progress)?,
    }
    identity.write(data)?;
    move_in(&dir, data)
}

/// Copies all spaces from any of these members.
fn copy(
    identity: &Identity,
    others: &[Member],
    dir: &std::path::Path,
    progress: &mut impl FnMut(u64, u64),
) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    let (peers, begun) = (Arc::new(Peers::new(identity)?), Instant::now());
    let mut failed = "there is none".to_owned();
    for member in others.iter().cycle().take_while(|_| begun.elapsed() < PATIENCE) {
        let (runtime, peers) = (runtime.handle().clone(), peers.clone());
        let mut remote = Remote { runtime, peers, member: member.clone(), secret: None, only: None };
        match remote.copy(dir, &mut *progress) {
            Ok(copied) => return copied.unpack(dir),
            Err(error) => failed = format!("{}: {error}", member.address),
        }
        // Members learn of a new one within a second.
        std::thread::sleep(Duration::from_millis(200));
    }
    Err(io::Error::other(format!(
        "cannot copy the spaces from a member ({failed}); start one, or begin another cluster with --log URL/NAME"
    )))
}
