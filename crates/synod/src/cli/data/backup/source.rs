//! Where a backup gets its files.

use crate::cli::common::exit::Failure;
use crate::cli::common::place::Place;
use std::time::Duration;
use synod_client::{Error, Fault, Synod};
use synod_node::node::copy::{List, Listed, Source, Stopped};
use tokio::runtime::Runtime;

/// How long the node delays new redactions while a backup ends, unless it is asked again.
const HOLD_MS: u64 = 3_000;
/// The size of one request, in bytes.
const PIECE: u64 = 4 << 20;

/// A data directory without a running node.
pub struct Local(pub Stopped);

impl Source for Local {
    type Error = Failure;

    fn list(&mut self, last: bool) -> Result<List, Failure> {
        Ok(self.0.list(last)?)
    }

    fn read(&mut self, file: &Listed, from: u64) -> Result<Option<Vec<u8>>, Failure> {
        Ok(self.0.read(file, from)?)
    }
}

/// A node, read over HTTP.
pub struct Remote {
    synod: Synod,
    runtime: Runtime,
}

impl Remote {
    /// Connects; `waits` says whether to wait for a node that does not answer.
    pub fn new(place: &Place, waits: bool) -> Result<Remote, Failure> {
        let mut options = place.options.clone();
        if !waits {
            options.patience = Duration::ZERO;
        }
        Ok(Remote { synod: Synod::connect(options)?, runtime: crate::cli::common::runtime::runtime()? })
    }

    pub fn address(&self) -> String {
        self.synod.target().base.clone()
    }

    /// Lists the files, or those of the spaces that have changed since a list with this cursor.
    pub fn changes(&self, cursor: &str) -> Result<List, Failure> {
        self.get(&format!("/copy?since={cursor}"))
    }

    fn get(&self, path: &str) -> Result<List, Failure> {
        let text = self.runtime.block_on(self.synod.get(path))?;
        Ok(List::read(&text)
            .map_err(|error| Fault::Answer(format!("cannot read the list of files ({error})")))?)
    }

    /// Tells the node the time of its last complete backup. That holds whether it hears it or not.
    pub fn note(&self, taken: u64) {
        let _ = self.runtime.block_on(self.synod.get(&format!("/copy?complete={taken}")));
    }
}

impl Source for Remote {
    type Error = Failure;

    fn list(&mut self, last: bool) -> Result<List, Failure> {
        self.get(&if last { format!("/copy?hold={HOLD_MS}") } else { "/copy".to_owned() })
    }

    fn end(&mut self) -> Result<(), Failure> {
        // An error does not matter: delayed redactions continue by themselves.
        let _ = self.runtime.block_on(self.synod.get("/copy?hold=0"));
        Ok(())
    }

    fn read(&mut self, file: &Listed, from: u64) -> Result<Option<Vec<u8>>, Failure> {
        let (at, max) = (from.to_string(), PIECE.min(file.data - from).to_string());
        let query = [("path", &*file.path), ("file", &*file.file), ("from", &*at), ("max", &*max)];
        match self.runtime.block_on(self.synod.bytes("/copy", &query)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(Error::Refused(refusal)) if refusal.code == "gone" => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}
