//! The source of a [copy](crate::store::copy) in a running node.

use crate::cluster::facts::Facts;
use crate::common::fault::Fault;
use crate::common::status::Count;
use crate::handle::Handle;
use crate::node::Node;
use crate::parts;
use crate::space::shared::Shared;
use crate::space::shared::numbers::Numbers;
use crate::store::copy::{
    LIFE, Left, List, SPACE, SpaceAt, files, mark_of, notes, now, restored, restores_of,
};
use crate::store::home::DIRECTORY;
use crate::support::mutex::locked;
use crate::support::task::blocking;
use serde_json::Map;
use serde_json::Value;
use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use synod_core::codec::{put_bytes, put_varint};
use synod_core::rights::{Principal, Role};
use synod_log::{Position, Read};

/// Bytes of entries in one answer.
const PIECE: usize = 1 << 20;

impl Handle {
    /// Entries of the log for another member: the first position, then each with its length. Empty if they are trimmed. Blocks.
    pub fn entries_for_member(&self, first: u64, last: u64) -> io::Result<Vec<u8>> {
        let mut piece = Vec::new();
        if let Read::Entries(entries) =
            self.shared.files.history.read(Position(first), PIECE).map_err(io::Error::other)?
        {
            put_varint(&mut piece, first);
            entries
                .iter()
                .take_while(|it| it.position.0 <= last)
                .for_each(|it| put_bytes(&mut piece, &it.entry));
        }
        Ok(piece)
    }
}

/// The last restore of each restored space, by name.
pub fn restores(node: &Node) -> Map<String, Value> {
    let last = |handle: Handle| {
        let last = restored(&handle.shared.files.dir).pop()?;
        Some((handle.space().to_owned(), serde_json::to_value(last).ok()?))
    };
    node.handles().into_iter().filter_map(last).collect()
}

/// Lists the data directory of a running node, or only one of its spaces. Blocks for one turn of each loop.
///
/// With `is_backup`, it lists the parts of artefacts as files, on whichever node they are, and a space that cannot be listed is no error.
/// With the cursor of an earlier list, it may leave out the spaces that have not changed.
pub fn list(node: &Node, only: Option<&str>, is_backup: bool, since: Option<&str>) -> Result<List, Fault> {
    let mut list = List { life: LIFE.clone(), taken: now(), ..List::default() };
    let lacking = node.cluster().into_iter().flat_map(|cluster| cluster.lacking());
    let not_served: Vec<String> =
        node.not_served().into_iter().map(|(name, _)| name).chain(lacking).collect();
    let has_failed = |name: &str| node.not_served().iter().any(|(own, _)| own == name);
    let wanted = |name: &String| only.is_none_or(|only| only == name);
    let seen = (only.is_none() && !node.is_member()).then(|| begin(node, &mut list, since)).flatten();
    let names: Vec<String> = match only {
        Some(only) if node.is_placed() => vec![only.to_owned()],
        // A new member gets its other spaces later, and a backup asks for each space by name.
        None if node.is_placed() => Vec::from_iter((!is_backup).then(|| DIRECTORY.to_owned())),
        _ if list.is_partial => {
            not_served.into_iter().chain(node.spaces_that(|it| changed(it) > seen)).collect()
        }
        _ => not_served.into_iter().chain(node.spaces()).filter(wanted).collect(),
    };
    for name in names {
        match list_space(node, &name, is_backup, &mut list) {
            Ok(()) => {}
            Err(_) if only.is_none() && matches!(node.handle(&name), Err(Fault::NoSpace(_))) => {}
            // With placement, the space may have moved, and the next list names another holder.
            Err(Some(why)) if is_backup && (!node.is_placed() || has_failed(&name)) => {
                list.failed.push(Left { space: name, why: why.to_string() })
            }
            Err(why) => return Err(why.unwrap_or_else(Shared::stopped)),
        }
    }
    if only.is_none() {
        let unreadable = |error| unreadable("the data directory", &error);
        list.deleted =
            if list.is_partial { BTreeSet::new() } else { deleted(node.data()).map_err(unreadable)? };
        list.restored_at = notes::restored_at(node.data());
        list.files.extend(files::of_node(node.data()).map_err(unreadable)?);
    }
    Ok(list)
}

/// Counts the changes that lists have noticed.
static CHANGES: AtomicU64 = AtomicU64::new(0);

/// Gives a list its cursor. Returns the count in an earlier one, if the node still has the same spaces.
fn begin(node: &Node, list: &mut List, since: Option<&str>) -> Option<u64> {
    let spaces = format!("{}-{}-", list.life, *node.spaces_changed().borrow());
    list.cursor = format!("{spaces}{}", CHANGES.load(SeqCst));
    let seen = since?.strip_prefix(&spaces)?.parse().ok()?;
    list.is_partial = true;
    Some(seen)
}

/// The count at which a list has last found other numbers of this space. Each change of its files moves one of them.
fn changed(handle: &Handle) -> Option<u64> {
    let (numbers, mut noticed) = (&handle.shared.numbers, locked(&handle.shared.numbers.noticed));
    let Numbers { index, log_bytes, trail_bytes, checkpoints_made, rewritten, given_back, erasures, .. } =
        numbers;
    let now =
        [index, log_bytes, trail_bytes, checkpoints_made, rewritten, given_back, erasures].map(Count::get);
    if noticed.0 != now {
        *noticed = (now, CHANGES.fetch_add(1, SeqCst) + 1);
    }
    Some(noticed.1)
}

/// Adds a space to a list. The error is empty if the space is being closed.
fn list_space(node: &Node, name: &str, with_parts: bool, list: &mut List) -> Result<(), Option<Fault>> {
    let handle = node.handle(name)?;
    changed(&handle);
    let (shared, data) = (handle.shared.clone(), node.data().to_owned());
    let looked = handle.channel.with_state(move |log, fold| {
        // In a cluster, the log is flushed later than answers leave.
        log.sync()?;
        let numbers = &shared.numbers;
        let at = SpaceAt {
            space: shared.name.clone(),
            id: shared.id.get().map(|id| id.to_string()).unwrap_or_default(),
            index: numbers.index.get(),
            position: log.durable().0,
            time: numbers.time.get(),
            ..SpaceAt::default()
        };
        let redactions = (numbers.erasures.get(), shared.news.announced[SPACE as usize].get());
        let needed = if with_parts && shared.has_parts() { fold.machines.blob.needed() } else { Vec::new() };
        Ok((files::of_space(&data, &shared.files.dir, log.bytes()), needed, at, redactions))
    });
    let (files, needed, at, (redacting, redacted)) = looked.map_err(|_| None)?;
    list.files.extend(files.map_err(|error| unreadable(&format!("space `{name}`"), &error))?);
    let (parts, lost) = handle.shared.copyable(needed);
    list.files.extend(parts.iter().map(|part| files::of_part(name, part)));
    list.lost.extend(lost.iter().map(|part| files::of_part(name, part)));
    list.spaces.push(SpaceAt { restores: restores_of(&handle.shared.files.dir), ..at });
    list.redacting += redacting;
    list.redacted += redacted;
    Ok(())
}

/// The spaces that this node or its cluster has deleted.
pub(crate) fn deleted(data: &Path) -> io::Result<BTreeSet<String>> {
    let of_cluster = Facts::read(data)?.generations.into_keys().map(|name| mark_of(&name));
    Ok(notes::deleted(data)?.into_iter().chain(of_cluster).collect())
}

/// Reads a listed file from an offset on; `None` if the file was replaced.
pub async fn read(
    node: Arc<Node>,
    path: String,
    file: String,
    from: u64,
    max: u64,
) -> io::Result<Option<Vec<u8>>> {
    let Some((space, part)) = files::as_part(&path, &file) else {
        let read = blocking(move || files::read(node.data(), &path, &file, from, max)).await;
        return read.ok_or(io::ErrorKind::Other)?;
    };
    match node.handle(space).map_err(io::Error::other)?.read_part(part).await {
        Ok(mut bytes) => {
            bytes.truncate(from.saturating_add(max) as usize);
            bytes.drain(..bytes.len().min(from as usize));
            Ok(Some(bytes))
        }
        Err(parts::Missing::Lost) => Ok(None),
        Err(unreachable) => Err(io::Error::new(io::ErrorKind::HostUnreachable, unreachable)),
    }
}

fn unreadable(what: &str, error: &std::io::Error) -> Fault {
    Fault::Unavailable(format!("could not list the files of {what}: {error}"))
}

/// Whether the token with this hash may make a copy. That requires an admin of all spaces, because a copy contains every space and the owner's token.
pub fn allows(node: &Node, token: &[u8; 32]) -> bool {
    // No member knows the admins of all spaces.
    if node.is_placed() {
        return *token == node.owner();
    }
    let (now, is_admin) = (now(), |who: &Principal| who.role == Role::Admin && who.prefixes.is_empty());
    node.spaces_that(|handle| !handle.shared.rights().of_token(token, now).is_some_and(is_admin)).is_empty()
}
