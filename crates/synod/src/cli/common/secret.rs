//! New tokens, and the files that they are written to.

use super::exit::Failure;
use std::fs::File;
use std::io::{Read, Write};
use std::os::unix::fs::OpenOptionsExt;

/// 256 bits from the system, in hexadecimal.
pub fn random_token() -> Result<String, Failure> {
    let mut bytes = [0u8; 32];
    let read = std::fs::File::open("/dev/urandom").and_then(|mut file| file.read_exact(&mut bytes));
    read.map_err(|error| Failure::fault(format!("cannot read random bytes from /dev/urandom: {error}")))?;
    Ok(synod_core::vote::hex(&bytes))
}

/// A new file for a token, readable only by its owner. It is removed unless it gets one.
pub struct TokenFile<'p> {
    path: Option<&'p str>,
    file: File,
}

impl TokenFile<'_> {
    /// Creates the file.
    pub fn create(path: &str) -> Result<TokenFile<'_>, Failure> {
        let file = std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(path);
        let file = file.map_err(|error| {
            Failure::usage(format!("cannot create {path}: {error}; name a file that does not exist yet"))
        })?;
        Ok(TokenFile { path: Some(path), file })
    }

    /// Writes the token.
    pub fn keep(mut self, token: &str) -> Result<(), Failure> {
        let written = writeln!(self.file, "{token}").and_then(|()| self.file.sync_all());
        written.map_err(|error| {
            Failure::fault(format!("cannot write the token: {error}; create another one"))
        })?;
        self.path = None;
        Ok(())
    }
}

impl Drop for TokenFile<'_> {
    fn drop(&mut self) {
        self.path.map(std::fs::remove_file);
    }
}
