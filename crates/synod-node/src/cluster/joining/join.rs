//! Joins a cluster: copies all spaces from a member, and asks it to add this node.
//!
//! ```text
//!   DATA/joining/cluster.json    who the new member is, also if joining is tried again
//!   DATA/joining/copy            the copy in progress
//!   DATA/joining/data            the whole copy ─▶ moved to DATA, `spaces` last
//! ```
//!
//! The node gets the entries since the copy when it starts.

use super::copying::Remote;
use crate::cluster::identity;
use crate::cluster::identity::{Addresses, Identity};
use crate::cluster::joining::invitation::Invitation;
use crate::cluster::net::peers::Peers;
use crate::store::copy::hold;
use crate::support::files::sync_dir;
use serde_json::{Value, json};
use std::fs;
use std::io;
use std::path::Path;
use std::sync::Arc;

/// The folder of an unfinished join, below the data directory.
pub(crate) const FOLDER: &str = "joining";

/// Whether joining this data directory was interrupted, so that it can go on.
pub fn is_joining(data: &Path) -> bool {
    data.join(FOLDER).exists()
}

/// Makes the empty directory `data` a member at this address, which never votes if it is a `keeper`. `progress` gets the bytes copied so far and the total.
///
/// If it fails, call it again: it continues.
pub fn join(
    data: &Path,
    invitation: &Invitation,
    addresses: &Addresses,
    keeper: bool,
    progress: impl FnMut(u64, u64),
) -> io::Result<Identity> {
    let dir = data.join(FOLDER);
    fs::create_dir_all(data)?;
    let _held = hold(data).map_err(io::Error::other)?;
    addresses.check()?;
    fs::create_dir_all(&dir)?;
    if let Some(identity) = Identity::read(data)? {
        move_in(&dir, data)?;
        return Ok(identity);
    }
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    let (identity, mut member, joins) = loop {
        let identity = candidate(&dir, addresses, keeper)?;
        let member = Remote {
            runtime: runtime.handle().clone(),
            peers: Arc::new(Peers::new(&identity)?),
            member: invitation.member().ok_or(io::ErrorKind::InvalidInput)?,
            secret: Some(invitation.secret.clone()),
            only: None,
        };
        let joins = json!({"id": identity.id, "address": addresses.announced}).to_string();
        // Before the copy, which may take long.
        let answer = member.request("/peer/vacant", Some(joins.clone().into()))?;
        if serde_json::from_slice::<Value>(&answer).unwrap_or_default()["removed"] != true {
            break (identity, member, joins);
        }
        // An earlier attempt was registered and then removed, and a number is never used again.
        fs::remove_file(dir.join(identity::FILE))?;
    };
    let copied = member.copy(&dir, progress)?;
    member.request("/peer/join", Some(joins.into()))?;
    copied.unpack(&dir)?;
    identity.write(data)?;
    move_in(&dir, data)?;
    Ok(identity)
}

/// The identity of a node that joins: the same at each attempt with this address.
pub(crate) fn candidate(dir: &Path, addresses: &Addresses, keeper: bool) -> io::Result<Identity> {
    let mut identity = match Identity::read(dir)?.filter(|identity| identity.address == addresses.announced) {
        Some(identity) => identity,
        None => Identity::create(addresses)?,
    };
    (identity.keeper, identity.listen) = (keeper, addresses.listen.clone());
    identity.write(dir)?;
    Ok(identity)
}

/// Moves the copy to its place. Until that has ended, the node refuses the directory.
pub(crate) fn move_in(dir: &Path, data: &Path) -> io::Result<()> {
    let spaces = dir.join("data/spaces");
    if spaces.exists() {
        for entry in fs::read_dir(dir.join("data"))? {
            let entry = entry?;
            if entry.file_name() != "lock" && entry.file_name() != "spaces" {
                fs::rename(entry.path(), data.join(entry.file_name()))?;
            }
        }
        fs::rename(spaces, data.join("spaces"))?;
    }
    sync_dir(data)?;
    fs::remove_dir_all(dir)
}
