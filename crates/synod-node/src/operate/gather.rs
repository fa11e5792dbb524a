//! Fetches all parts of artefacts before a node leaves its cluster.

use crate::node::Node;
use std::io;
use std::sync::Arc;

/// Fetches every part that a member lacks, so that it can run alone. Blocks.
///
/// `progress` gets the bytes fetched so far and the total. Returns the error for each part that is still missing.
pub fn gather(node: &Node, mut progress: impl FnMut(u64, u64)) -> io::Result<Vec<io::Error>> {
    let Some(cluster) = node.cluster() else { return Ok(Vec::new()) };
    let mut lacking = Vec::new();
    for handle in node.handles() {
        let needed = handle.channel.with_state(|_, fold| Ok(fold.machines.blob.needed()));
        let (mut needed, stored) =
            (needed.map_err(|_| io::ErrorKind::Interrupted)?, handle.shared.files.parts.list()?);
        needed.retain(|part| !stored.contains(&part.id));
        crate::store::parts::dedup(&mut needed);
        lacking.extend(needed.into_iter().map(|part| (handle.clone(), part)));
    }
    let total = lacking.iter().map(|(_, part)| u64::from(part.len)).sum();
    let (token, mut done, mut errors) = (Arc::<str>::from(node.token()), 0, Vec::new());
    for (handle, part) in lacking {
        let (token, redactions) = (token.clone(), handle.shared.files.parts.redactions());
        errors.extend(cluster.wait(async move { handle.fetch(part, &token, redactions).await })?.err());
        done += u64::from(part.len);
        progress(done, total);
    }
    Ok(errors)
}
