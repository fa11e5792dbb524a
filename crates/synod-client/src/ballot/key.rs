//! An agent's key pair, in a file that only its owner can read.
//!
//! The file is `keys/NAME.json` in the voter's data directory. It holds the seed and the public key.
//! It never leaves this machine: the node gets public keys and signatures only.

use super::setup;
use crate::error::Error;
use ring::rand::{SecureRandom, SystemRandom};
use ring::signature::{Ed25519KeyPair, KeyPair};
use serde_json::{Value, json};
use std::io::Write;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use synod_values::vote::{did_key, hex, unhex};

/// A key pair that signs votes.
pub struct Key {
    pair: Ed25519KeyPair,
}

impl std::fmt::Debug for Key {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Key").field(&self.did()).finish()
    }
}

/// The path of an agent's key file in a data directory.
pub fn key_file(data: &Path, agent: &str) -> PathBuf {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    let name: String = agent
        .bytes()
        .map(|byte| if plain(byte) { (byte as char).to_string() } else { format!("%{byte:02x}") })
        .collect();
    data.join("keys").join(format!("{name}.json"))
}

fn random_seed() -> Result<[u8; 32], Error> {
    let mut seed = [0; 32];
    let filled = SystemRandom::new().fill(&mut seed);
    filled.map_err(|_| setup("the system returned no random bytes; check /dev/urandom".into()))?;
    Ok(seed)
}

impl Key {
    /// Generates a new key pair without storing it.
    pub fn generate() -> Result<Key, Error> {
        Key::from_seed(&random_seed()?)
    }

    /// The key pair of a seed.
    pub fn from_seed(seed: &[u8; 32]) -> Result<Key, Error> {
        let pair = Ed25519KeyPair::from_seed_unchecked(seed);
        Ok(Key {
            pair: pair
                .map_err(|_| setup("the seed does not give a valid key; generate another one".into()))?,
        })
    }

    /// Loads the stored key of an agent. Generates and stores one if there is none.
    pub fn of(data: &Path, agent: &str) -> Result<Key, Error> {
        match Key::load(data, agent)? {
            Some(key) => Ok(key),
            None => Key::make(data, agent),
        }
    }

    /// Loads the stored key of an agent; `None` if there is none.
    pub fn load(data: &Path, agent: &str) -> Result<Option<Key>, Error> {
        let path = key_file(data, agent);
        let shown = path.display();
        let unreadable = |error: std::io::Error| setup(format!("cannot read {shown}: {error}"));
        let file = match std::fs::File::open(&path) {
            Ok(file) => file,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(unreadable(error)),
        };
        let about = file.metadata().map_err(unreadable)?;
        if about.permissions().mode() & 0o077 != 0 {
            return Err(setup(format!(
                "other users can read {shown}, so its key proves nothing; remove the file and create a new key with `synod agent key {agent}`"
            )));
        }
        let text = std::io::read_to_string(file).map_err(unreadable)?;
        let kept: Value = serde_json::from_str(&text).unwrap_or_default();
        let key = kept["seed"].as_str().and_then(unhex).map(|seed| Key::from_seed(&seed)).transpose()?;
        match key.filter(|key| kept["key"] == key.did()) {
            Some(key) => Ok(Some(key)),
            None => Err(setup(format!(
                "{shown} is not a key file, or it is damaged; restore it from a backup or remove it"
            ))),
        }
    }

    fn make(data: &Path, agent: &str) -> Result<Key, Error> {
        let path = key_file(data, agent);
        let seed = random_seed()?;
        let key = Key::from_seed(&seed)?;
        let kept = json!({"agent": agent, "key": key.did(), "seed": hex(&seed)});
        let write = || {
            let dir = path.parent().unwrap_or(data);
            std::fs::create_dir_all(dir)?;
            std::fs::set_permissions(dir, std::fs::Permissions::from_mode(0o700))?;
            // Written under another name first: readers never see half a file, and of two writers one wins.
            let fresh = dir.join(format!("{}.new", hex(&crate::random::session().to_le_bytes())));
            let mut file =
                std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(&fresh)?;
            writeln!(file, "{kept}")?;
            file.sync_all()?;
            let linked = std::fs::hard_link(&fresh, &path);
            std::fs::remove_file(&fresh)?;
            linked
        };
        match write() {
            Ok(()) => Ok(key),
            Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => Key::load(data, agent)?
                .ok_or_else(|| {
                    setup(format!("{} was removed by another process; try again", path.display()))
                }),
            Err(error) => Err(setup(format!("cannot write the key to {}: {error}", path.display()))),
        }
    }

    /// The public key.
    pub fn public(&self) -> [u8; 32] {
        let mut public = [0; 32];
        public.copy_from_slice(self.pair.public_key().as_ref());
        public
    }

    /// The public key as a DID, `did:key:z6Mk…`.
    pub fn did(&self) -> String {
        did_key(&self.public())
    }

    /// Signs these bytes with Ed25519.
    pub fn sign(&self, bytes: &[u8]) -> [u8; 64] {
        let mut signature = [0; 64];
        signature.copy_from_slice(self.pair.sign(bytes).as_ref());
        signature
    }
}
