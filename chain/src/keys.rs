//! Keys for the chain: `DATA/keys/NAME.chain.json`, next to the key that signs the same agent's votes.
//!
//! A secret is never an argument, and is in no output or error.

use crate::{Error, Result};
use alloy::hex;
use alloy::signers::local::PrivateKeySigner;
use serde_json::{Value, json};
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

fn path(data: &Path, name: &str) -> PathBuf {
    synod_client::key_file(data, name).with_extension("chain.json")
}

/// The key of an agent.
pub fn load(data: &Path, name: &str) -> Result<PrivateKeySigner> {
    let path = path(data, name);
    let wrong = |why: &str| Error::Usage(format!("{}: {why}", path.display()));
    let text = fs::read_to_string(&path).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => {
            Error::Usage(format!("`{name}` has no key here; create one with `synod-chain key --as {name}`"))
        }
        _ => wrong(&error.to_string()),
    })?;
    if path.metadata().is_ok_and(|about| about.permissions().mode() & 0o077 != 0) {
        return Err(wrong("other users can read this key; run `chmod 600` on it"));
    }
    let kept: Value = serde_json::from_str(&text).unwrap_or_default();
    let key = kept["secret"].as_str().and_then(|secret| secret.parse::<PrivateKeySigner>().ok());
    key.filter(|key| kept["address"] == key.address().to_string())
        .ok_or_else(|| wrong("the key is damaged; restore it from a backup"))
}

/// The key of an agent, which is created if there is none: a random one, or this secret in hexadecimal.
pub fn create(data: &Path, name: &str, secret: Option<&str>) -> Result<PrivateKeySigner> {
    let not_a_key = |_| Error::Usage("the input is not a secret key; give 64 hexadecimal digits".to_owned());
    let given =
        secret.map(|secret| secret.trim().parse::<PrivateKeySigner>()).transpose().map_err(not_a_key)?;
    let path = path(data, name);
    if !path.exists() {
        let key = given.clone().unwrap_or_else(PrivateKeySigner::random);
        let kept = json!({"agent": name, "address": key.address().to_string(), "secret": hex::encode(key.to_bytes())});
        // A link never replaces a file, so of two writers one wins.
        let link = |fresh: &Path, path: &Path| fs::hard_link(fresh, path).and(fs::remove_file(fresh));
        write(&path, &kept.to_string(), link)?;
    }
    let key = load(data, name)?;
    match given.is_none_or(|given| given.address() == key.address()) {
        true => Ok(key),
        false => Err(Error::Usage(format!(
            "`{name}` has another key already, for {}; choose another name with --as",
            key.address()
        ))),
    }
}

/// Writes a private file durably: first under another name, which `publish` then makes the real one.
pub(crate) fn write(path: &Path, text: &str, publish: impl FnOnce(&Path, &Path) -> io::Result<()>) -> Result {
    let (dir, fresh) =
        (path.parent().unwrap_or(path), path.with_extension(format!("{}.new", std::process::id())));
    let written = || {
        DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
        let mut file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(&fresh)?;
        writeln!(file, "{text}").and_then(|()| file.sync_all())?;
        publish(&fresh, path).and_then(|()| File::open(dir)?.sync_all())
    };
    written().map_err(|error| Error::NotNow(format!("cannot write {}: {error}", path.display())))
}
