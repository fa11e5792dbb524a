//! The source of a [copy](crate::store::copy) in a running node.

use crate::common::fault::Fault;
use crate::handle::Handle;
use crate::node::Node;
use crate::parts;
use crate::space::shared::Shared;
use crate::store::copy::{LIFE, List, SPACE, SpaceAt, files, now, restored};
use crate::store::home::DIRECTORY;
use crate::support::task::blocking;
use serde_json::Map;
use serde_json::Value;
use std::io;
use std::sync::Arc;
use synod_core::codec::{put_bytes, put_varint};
use synod_core::rights::Role;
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
/// A backup needs `with_parts`: it then lists the parts of artefacts as files, on whichever node they are.
pub fn list(node: &Node, only: Option<&str>, with_parts: bool) -> Result<List, Fault> {
    let mut list = List { life: LIFE.clone(), taken: now(), ..List::default() };
    // A copy without a space that is not served could replace one that contains it, so this is an error.
    let lacking = node.cluster().into_iter().flat_map(|cluster| cluster.lacking());
    let not_served: Vec<String> =
        node.not_served().into_iter().map(|(name, _)| name).chain(lacking).collect();
    let wanted = |name: &String| only.is_none_or(|only| only == name);
    let names: Vec<String> = match only {
        Some(only) if node.is_placed() => vec![only.to_owned()],
        // A new member gets its other spaces later, and a backup asks for each space by name.
        None if node.is_placed() => Vec::from_iter((!with_parts).then(|| DIRECTORY.to_owned())),
        _ => not_served.into_iter().chain(node.spaces()).filter(wanted).collect(),
    };
    for name in names {
        let is_deleted = || only.is_none() && matches!(node.handle(&name), Err(Fault::NoSpace(_)));
        if is_deleted() {
            continue;
        }
        let handle = node.handle(&name)?;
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
            };
            let redactions = (numbers.erasures.get(), shared.news.announced[SPACE as usize].get());
            let needed =
                if with_parts && shared.has_parts() { fold.machines.blob.needed() } else { Vec::new() };
            Ok((files::of_space(&data, &shared.files.dir, log.bytes()), needed, at, redactions))
        });
        if is_deleted() {
            continue;
        }
        let (files, needed, at, (redacting, redacted)) = looked.map_err(|_| Shared::stopped())?;
        list.files.extend(files.map_err(|error| unreadable(&format!("space `{name}`"), &error))?);
        let (parts, lost) = handle.shared.copyable(needed);
        list.files.extend(parts.iter().map(|part| files::of_part(&name, part)));
        list.lost.extend(lost.iter().map(|part| files::of_part(&name, part)));
        list.spaces.push(at);
        list.redacting += redacting;
        list.redacted += redacted;
    }
    if only.is_none() {
        let files = files::of_node(node.data());
        list.files.extend(files.map_err(|error| unreadable("the data directory", &error))?);
    }
    Ok(list)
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
    node.handles().iter().all(|handle| {
        let rights = handle.shared.rights();
        rights.of_token(token, now()).is_some_and(|who| who.role == Role::Admin && who.prefixes.is_empty())
    })
}
