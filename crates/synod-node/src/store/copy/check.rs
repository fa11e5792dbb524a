//! Reads a file from the source of a copy, and compares it with the checksums in it.

use super::{List, Listed, Source};
use crate::store::history::retained;
use crate::store::{checkpoints, event_log};
use std::path::Path;
use synod_log::logs::disk::Copied;

/// Why a file cannot be copied.
pub(super) enum Flaw<E> {
    /// It was replaced since it was listed.
    Replaced,
    /// Its bytes are wrong; the offset is that of the first damage, if it is known.
    Damaged(Option<u64>),
    Failed(E),
}

/// The bytes of a file from an offset up to another.
pub(super) fn read<S: Source + ?Sized>(
    source: &mut S,
    listed: &Listed,
    from: u64,
    data: u64,
) -> Result<Vec<u8>, Flaw<S::Error>> {
    let (listed, len) = (Listed { data, ..listed.clone() }, (data - from) as usize);
    let mut bytes = Vec::with_capacity(len);
    while bytes.len() < len {
        let more = source.read(&listed, from + bytes.len() as u64).map_err(Flaw::Failed)?;
        bytes.extend(more.ok_or(Flaw::Replaced)?);
    }
    bytes.truncate(len);
    Ok(bytes)
}

/// Checks the bytes of a file from an offset on, which is zero or where an earlier copy ends.
pub(super) fn check<S: Source + ?Sized>(
    source: &mut S,
    list: &List,
    listed: &Listed,
    bytes: &[u8],
    from: u64,
) -> Result<(), Flaw<S::Error>> {
    let is_whole = match listed.kind() {
        "segment" => return segment(source, list, listed, bytes, from),
        "checkpoint" => checkpoints::is_whole(bytes),
        "retained" => retained::is_whole(bytes),
        _ => true,
    };
    if is_whole { Ok(()) } else { Err(Flaw::Damaged(None)) }
}

/// Where the content of an event log is damaged. A node starts with such a file, so it may be copied.
pub(super) fn damage_of_trail(listed: &Listed, bytes: &[u8]) -> Option<u64> {
    (listed.kind() == "trail").then(|| event_log::valid_len(bytes)).filter(|len| *len < listed.data)
}

fn head<S: Source + ?Sized>(source: &mut S, listed: &Listed) -> Result<Copied, Flaw<S::Error>> {
    let page = read(source, listed, 0, Copied::HEAD.min(listed.data))?;
    Copied::new(&page, listed.bytes, Path::new(&listed.path)).map_err(|_| Flaw::Damaged(Some(0)))
}

fn segment<S: Source + ?Sized>(
    source: &mut S,
    list: &List,
    listed: &Listed,
    bytes: &[u8],
    from: u64,
) -> Result<(), Flaw<S::Error>> {
    let own = head(source, listed)?;
    let mut run = own.walk(bytes, from);
    if run.end == listed.data || run.is_closed {
        return Ok(());
    }
    // After a crash a segment may lack the record that closes it. Then the next one says where it ends.
    let mut later = list.files.iter().skip_while(|other| other.path != listed.path).skip(1);
    let Some(next) = later.next().filter(|next| next.kind() == "segment") else {
        return Err(Flaw::Damaged(Some(run.end)));
    };
    if run.next.is_none() {
        run = own.walk(&read(source, listed, 0, listed.data)?, 0);
    }
    match run.next == Some(head(source, next)?.first()) {
        true => Ok(()),
        false => Err(Flaw::Damaged(Some(run.end))),
    }
}
