//! Makes a data directory a member: of a cluster with another orderer, or of one that forms by itself.

use crate::cluster::identity::{Addresses, Identity};
use crate::cluster::joining::bootstrap::{AGAIN, Bootstrap};
use crate::cluster::joining::copying::Remote;
use crate::cluster::joining::join::{FOLDER, candidate, is_joining, join, move_in};
use crate::cluster::net::peers::Peers;
use crate::cluster::orderer::Orderer;
use crate::common::fault::refused;
use crate::node::config::Config;
use crate::operate::offline;
use crate::operate::offline::{init, relocate};
use crate::store::copy::hold;
use crate::store::seal::Seal;
use std::fs;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;
use synod_raft::Member;

/// How long a new node waits for a member to copy from. Nodes that start together need some of it.
const PATIENCE: Duration = Duration::from_secs(30);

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

impl Bootstrap {
    /// Makes a data directory a member, unless it is one. Waits for the other machines; `say` gets the reasons, `progress` the bytes copied.
    ///
    /// Without an `announced` address, this machine is the one in the list whose IP address it has.
    pub fn enter(
        &self,
        data: &Path,
        (announced, listen): (Option<&str>, Option<&str>),
        keeper: bool,
        say: &dyn Fn(&str),
        mut progress: impl FnMut(u64, u64),
    ) -> io::Result<()> {
        let mut said = String::new();
        let mut wait = |why: String| {
            if why != said {
                say(&format!("waiting: {why}"));
            }
            said = why;
            std::thread::sleep(AGAIN);
        };
        let known = Identity::read(data)?;
        let announced = loop {
            let kept = known
                .as_ref()
                .map(|known| &*known.address)
                .filter(|it| self.peers.iter().any(|peer| peer == it));
            match announced.or(kept).map_or_else(|| self.own_address(), |given| Ok(Some(given)))? {
                Some(address) => break address.to_owned(),
                None => wait(
                    "no name in --peers resolves to this machine yet; or name it with --address".to_owned(),
                ),
            }
        };
        let addresses = Addresses { announced, listen: listen.map(str::to_owned) };
        if known.is_some() {
            if is_joining(data) {
                let _held = hold(data).map_err(io::Error::other)?;
                move_in(&data.join(FOLDER), data)?;
            }
            return relocate(data, &addresses);
        }
        addresses.check()?;
        let has_data = data.join("spaces").read_dir().is_ok_and(|mut spaces| spaces.next().is_some());
        let dir = data.join(FOLDER);
        crate::support::files::create_private_dir(&dir)?;
        loop {
            let identity = candidate(&dir, &addresses, keeper)?;
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            let invitation = runtime.block_on(self.meet(&identity, has_data, say));
            drop(runtime);
            let invitation = match invitation {
                Ok(Some(invitation)) if !has_data => invitation,
                other => {
                    std::fs::remove_dir_all(&dir)?;
                    return match other? {
                        None => init(data, &addresses).map(|_| say("this machine begins the cluster")),
                        Some(_) => Err(refused(
                            "the others have a cluster already, and this directory has spaces of its own; start with an empty --data",
                        )),
                    };
                }
            };
            match join(data, &invitation, &addresses, keeper, &mut progress) {
                Ok(_) => break,
                Err(error) => wait(format!("cannot join yet: {error}")),
            }
        }
        say("joined the cluster");
        Ok(())
    }
}
