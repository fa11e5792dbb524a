//! Commands about stored data: its history, copies, repairs and transfers.

pub(crate) mod audit;
pub(crate) mod backup;
pub(crate) mod export;
pub(crate) mod import;
pub(crate) mod log;
pub(crate) mod redact;
pub(crate) mod repair;
pub(crate) mod restore;
mod s3;
pub(crate) mod upgrade;

use std::io;
use std::path::Path;

/// The text of an error in a folder. One of the system names neither the folder nor a remedy.
fn in_folder(dir: &Path, error: &io::Error) -> String {
    match error.raw_os_error() {
        None => error.to_string(),
        Some(_) => {
            format!("cannot use the folder {}: {error}; check its path and your rights", dir.display())
        }
    }
}
