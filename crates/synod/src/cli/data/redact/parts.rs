//! Finds parts of artefacts to erase. In a cluster their bytes are not in the log, so the node is asked for them.

use super::{Found, which};
use crate::cli::common::exit::Failure;
use crate::cli::common::place::Place;
use crate::cli::show::{Progress, counted};
use synod_client::verbs::blob::Parts;
use synod_node::node::copy::{Listed, of_part};

/// The requests that carried the parts of a blob.
pub async fn of_blob(place: &Place, blob: &str) -> Result<Vec<Found>, Failure> {
    let (space, mut found, mut next) = (place.space()?, Vec::new(), Some(0));
    while next.is_some() {
        let page = space.send(&Parts { blob: blob.into(), offset: next, limit: None }).await?;
        for part in page.parts.iter().filter(|part| !part.redacted) {
            found.push(Found { index: part.index, ordinals: vec![part.ordinal as u32], ..Found::default() });
        }
        next = page.next;
    }
    let line = format!("{blob}: {}", counted(found.len(), "part"));
    if let Some(first) = found.first_mut() {
        first.lines.push(line);
    }
    Ok(found)
}

/// Leaves out the parts in files that do not contain a text.
pub async fn containing(place: &Place, mut found: Vec<Found>, text: &[u8]) -> Result<Vec<Found>, Failure> {
    let (total, mut done) =
        (found.iter().flat_map(|one| &one.outside).map(|part| u64::from(part.len)).sum(), 0);
    let (synod, mut progress) = (place.synod()?, Progress::bytes("searched artefacts:"));
    for one in &mut found {
        for part in &one.outside.clone() {
            let Listed { path, file, bytes, .. } = of_part(&place.space, part);
            let query = [("path", &*path), ("file", &*file), ("from", "0"), ("max", &*bytes.to_string())];
            let matches = match synod.bytes("/copy", &query).await {
                Err(error) if error.is("gone") => false,
                read => which::contains(&read?, text),
            };
            if !matches {
                one.leave_out(part);
            }
            done += bytes;
            progress(done, total);
        }
    }
    found.retain(|one| !one.ordinals.is_empty());
    Ok(found)
}
