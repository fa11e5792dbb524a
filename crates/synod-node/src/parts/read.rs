//! Reads a part from wherever it is: this node's files, the other nodes, or the log.

use super::placement::{Holder, Placement};
use crate::handle::Handle;
use crate::support::mutex::locked;
use crate::support::task::blocking;
use std::io;
use synod_core::parts::Part;

/// Why a part could not be read.
#[derive(Debug, thiserror::Error)]
pub enum Missing {
    /// Every node has answered that it has no copy.
    #[error("a part of an artefact is on no node")]
    Lost,
    /// A node that may have it has failed.
    #[error(
        "a part of an artefact is only on nodes that do not answer, or on none; start them, or see `synod cluster status`"
    )]
    Unreachable,
    /// The log of this node has failed.
    #[error("{0}")]
    Log(crate::common::fault::Fault),
}

impl Handle {
    /// The bytes of a part.
    pub async fn read_part(&self, part: Part) -> Result<Vec<u8>, Missing> {
        self.read_part_with(part, "").await
    }

    async fn read_part_with(&self, part: Part, token: &str) -> Result<Vec<u8>, Missing> {
        let mut nodes = Placement::of(&self.shared).to_ask(&part.id);
        nodes.retain(|node| !node.is_here);
        nodes.insert(0, Holder { is_here: true, ..Holder::default() });
        let answering = nodes.iter().take_while(|node| !node.is_silent).count();
        if let Ok(bytes) = self.first_copy(&nodes[..answering], part, token).await {
            return Ok(bytes);
        }
        if let Some(bytes) = self.logged(part).await? {
            return Ok(bytes);
        }
        // All nodes again: the part may have moved to one that was asked before.
        let found = self.first_copy(&nodes, part, token).await;
        if let Err(Missing::Lost) = found {
            locked(&self.shared.files.repair).lost.insert((part.id, part.index));
        }
        found
    }

    async fn first_copy(&self, nodes: &[Holder], part: Part, token: &str) -> Result<Vec<u8>, Missing> {
        let mut missing = Missing::Lost;
        for node in nodes {
            match self.shared.get_at(node, part.id, token).await {
                Ok(Some(bytes)) => return Ok(bytes),
                Ok(None) => {}
                Err(_) => missing = Missing::Unreachable,
            }
        }
        Err(missing)
    }

    /// The bytes of a part in the log of this node.
    async fn logged(&self, part: Part) -> Result<Option<Vec<u8>>, Missing> {
        let handle = self.clone();
        let read = move || {
            handle.recorded(part.index, |recorded| Some(recorded.payload(part.ordinal)?.bytes?.to_vec()))
        };
        Ok(blocking(read).await.unwrap_or(Ok(None)).map_err(Missing::Log)?.flatten())
    }

    /// Gives this node a copy of a part. `redactions` is their number when the part was found to be needed.
    pub(crate) async fn fetch(&self, part: Part, token: &str, redactions: u64) -> io::Result<()> {
        let bytes = self.read_part_with(part, token).await.map_err(io::Error::other)?;
        self.shared.with_store(move |store| store.restore(&part.id, &bytes, redactions)).await
    }
}
