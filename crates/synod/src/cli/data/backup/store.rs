//! Where a backup is kept.

use crate::cli::common::exit::Failure;
use crate::cli::show::Progress;
use std::io;
use synod_node::node::copy::{Bucket, Folder, List, Manifest, Source};

/// A folder, or a prefix in object storage.
pub enum Store {
    Folder(Folder),
    Bucket(Bucket),
}

/// An outage is a fault, after which `--follow` goes on. A refusal of the server ends it.
pub fn of_bucket(error: &io::Error) -> Failure {
    match error.kind() {
        io::ErrorKind::TimedOut => Failure::fault(error.to_string()),
        _ => Failure::refused(error.to_string()),
    }
}

impl Store {
    pub fn manifest(&self) -> Option<&Manifest> {
        match self {
            Store::Folder(folder) => folder.manifest.as_ref(),
            Store::Bucket(bucket) => bucket.manifest.as_ref(),
        }
    }

    /// Copies what is new, and returns its size; `None` if files have changed in the meantime.
    pub fn fetch(
        &mut self,
        source: &mut dyn Source<Error = Failure>,
        list: &List,
        from: &str,
    ) -> Result<Option<u64>, Failure> {
        match self {
            Store::Folder(folder) => folder.fetch(source, list, from, Progress::bytes("copied")),
            Store::Bucket(bucket) => bucket.fetch(source, list, from, Progress::bytes("copied"), of_bucket),
        }
    }
}
