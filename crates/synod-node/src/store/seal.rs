//! Encrypts secrets, so that only this node can read them in the log.
//!
//! ```text
//!   whsec_… ──▶ API ─── seal ──▶ sealed_… ──▶ log, state, checkpoints, event log
//!                 ▲                              │ webhook sender: open ──▶ signature
//!                 └──────── open ── reply ◀──────┘
//!
//!   sealed_ base64url( salt 16 · ChaCha20-Poly1305 under blake3(node key, salt, space) )
//! ```
//!
//! The node key is a file next to the token, readable only by its owner and created when it is first needed. It is never written to a log.
//! In a cluster all members have the same key: the first one creates it, and the others copy it when they join.
//! Every sealed text has its own key, derived from the node key and its salt, so that no nonce is used twice.
//! A request with a request key is sealed to the same text again, so that a retry is the same command.
//!
//! Without the key file, sealed secrets cannot be opened, and agents must register their endpoints again.
//! This module does not decide who may read a secret.

use crate::common::fault::{AskError, Fault};
use crate::support::files::write_durably;
use crate::support::mutex::locked;
use crate::support::random;
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use serde_json::{Map, Value};
use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use synod_core::endpoint::SEALED;
use synod_core::refusal::{self, Refusal};
use synod_core::vote::{hex, unhex};

/// The prefix of a secret in the Standard Webhooks format.
pub(crate) const SECRET: &str = "whsec_";

/// The length of a secret in bytes, as Standard Webhooks requires.
const SECRET_BYTES: std::ops::RangeInclusive<usize> = 24..=64;

/// The length of a generated secret in bytes.
const MADE_BYTES: usize = 32;

const SALT: usize = 16;

/// The node key, read on first use.
#[derive(Debug)]
pub(crate) struct Seal {
    path: PathBuf,
    key: Mutex<Option<[u8; 32]>>,
}

impl Seal {
    pub fn new(data: &Path) -> Seal {
        Seal { path: data.join("seal.key"), key: Mutex::default() }
    }

    /// The fields of an endpoint with its secret sealed; `None` if there is none.
    ///
    /// If the command `registers` it, a given secret replaces the old one, and a missing one is generated.
    pub(crate) fn fields(
        &self,
        fields: &str,
        registers: bool,
        context: &Context<'_>,
    ) -> Result<Option<String>, AskError> {
        // Input that is not a JSON object is refused later, with an error message.
        let Ok(Value::Object(mut members)) = serde_json::from_str(fields) else { return Ok(None) };
        let sealed = match members.get("secret") {
            Some(Value::String(text)) => self.seal(context, &secret(text)?)?,
            None if registers && names_one(&members) => self.seal(context, &self.make(context)?)?,
            _ => return Ok(None),
        };
        if members.insert("secret".to_owned(), sealed.into()).is_some() && registers {
            members.insert("renew".to_owned(), true.into());
        }
        Ok(Some(Value::Object(members).to_string()))
    }

    /// The same for a secret that is any text.
    pub(crate) fn credentials(
        &self,
        fields: &str,
        context: &Context<'_>,
    ) -> Result<Option<String>, AskError> {
        let Ok(Value::Object(mut members)) = serde_json::from_str(fields) else { return Ok(None) };
        let Some(Value::String(secret)) = members.get_mut("secret") else { return Ok(None) };
        *secret = self.seal(context, secret.as_bytes())?;
        Ok(Some(Value::Object(members).to_string()))
    }

    /// A reply with its secret opened for the caller.
    pub fn reply(&self, json: &str, space: &str) -> Result<String, Fault> {
        let Ok(Value::Object(mut members)) = serde_json::from_str(json) else { return Ok(json.to_owned()) };
        if let Some(Value::String(sealed)) = members.get("secret") {
            let secret = self.open(space, sealed)?;
            members.insert("secret".to_owned(), format!("{SECRET}{}", STANDARD.encode(secret)).into());
        }
        Ok(Value::Object(members).to_string())
    }

    /// The bytes of a sealed secret.
    pub fn open(&self, space: &str, sealed: &str) -> Result<Vec<u8>, Fault> {
        let broken = || {
            Fault::Unavailable(format!(
                "a sealed secret cannot be opened with {}; put the old file back, or name the endpoint again with a new secret",
                self.path.display()
            ))
        };
        let text = sealed.strip_prefix(SEALED).ok_or_else(broken)?;
        let mut bytes = URL_SAFE_NO_PAD.decode(text).map_err(|_| broken())?;
        if bytes.len() < SALT {
            return Err(broken());
        }
        let mut secret = bytes.split_off(SALT);
        let key = self.existing_key().map_err(|_| broken())?;
        let (cipher, nonce) = cipher(&key, &bytes, space);
        let opened = cipher.open_in_place(nonce, Aad::empty(), &mut secret).map_err(|_| broken())?.len();
        secret.truncate(opened);
        Ok(secret)
    }

    fn seal(&self, context: &Context<'_>, secret: &[u8]) -> Result<String, Fault> {
        let key = self.key()?;
        let salt: [u8; SALT] = match context.hasher(&key, b"salt") {
            Some(mut hasher) => {
                let hash = hasher.update(secret).finalize();
                std::array::from_fn(|at| hash.as_bytes()[at])
            }
            None => random()?,
        };
        let (cipher, nonce) = cipher(&key, &salt, context.space);
        let mut sealed = secret.to_vec();
        let appended = cipher.seal_in_place_append_tag(nonce, Aad::empty(), &mut sealed);
        appended.map_err(|_| Fault::Unavailable("could not seal the secret".to_owned()))?;
        let text = [&salt[..], &sealed].concat();
        Ok(format!("{SEALED}{}", URL_SAFE_NO_PAD.encode(text)))
    }

    /// Generates a secret; a retry gets the same one.
    fn make(&self, context: &Context<'_>) -> Result<[u8; MADE_BYTES], Fault> {
        let key = self.key()?;
        match context.hasher(&key, b"secret") {
            Some(hasher) => Ok(*hasher.finalize().as_bytes()),
            None => random(),
        }
    }

    /// The node key, created if necessary.
    pub fn key(&self) -> Result<[u8; 32], Fault> {
        let mut known = locked(&self.key);
        if let Some(key) = *known {
            return Ok(key);
        }
        let key = self.read().or_else(|error| match error.kind() {
            io::ErrorKind::NotFound => {
                let key = random::bytes::<32>()?;
                write_durably(&self.path, &[hex(&key).as_bytes(), b"\n"], 0o600)?;
                Ok(key)
            }
            _ => Err(error),
        });
        let key = key.map_err(|error| {
            Fault::Unavailable(format!("cannot read or create {}: {error}", self.path.display()))
        })?;
        *known = Some(key);
        Ok(key)
    }

    /// The existing node key; never creates one.
    fn existing_key(&self) -> io::Result<[u8; 32]> {
        let mut known = locked(&self.key);
        if known.is_none() {
            *known = Some(self.read()?);
        }
        known.ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn read(&self) -> io::Result<[u8; 32]> {
        let text = fs::read_to_string(&self.path)?;
        let key = unhex(&text.trim().to_ascii_lowercase());
        // Remove permissions that a copy of the file may have added.
        fs::set_permissions(&self.path, Permissions::from_mode(0o600))?;
        key.ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, "not 32 bytes in hexadecimal"))
    }
}

/// The request for which a secret is sealed.
pub(crate) struct Context<'c> {
    pub space: &'c str,
    pub agent: &'c str,
    pub request_key: Option<&'c str>,
}

impl Context<'_> {
    /// Gives the same bytes for a retry; `None` without a request key.
    fn hasher(&self, key: &[u8; 32], what: &[u8]) -> Option<blake3::Hasher> {
        let mut hasher = blake3::Hasher::new_keyed(key);
        // The name without its session: a retry may come from a new session.
        let agent = self.agent.split('@').next().unwrap_or_default();
        for part in [what, self.space.as_bytes(), agent.as_bytes(), self.request_key?.as_bytes()] {
            hasher.update(&(part.len() as u64).to_le_bytes()).update(part);
        }
        Some(hasher)
    }
}

/// The cipher for one sealed text. Its key is used only once, so a constant nonce is safe.
fn cipher(key: &[u8; 32], salt: &[u8], space: &str) -> (LessSafeKey, Nonce) {
    let mut hasher = blake3::Hasher::new_keyed(key);
    hasher.update(b"synod sealed secret 1").update(salt).update(space.as_bytes());
    let key =
        UnboundKey::new(&CHACHA20_POLY1305, hasher.finalize().as_bytes()).expect("the key has 32 bytes");
    (LessSafeKey::new(key), Nonce::assume_unique_for_key([0; 12]))
}

fn random<const N: usize>() -> Result<[u8; N], Fault> {
    random::bytes().map_err(|error| Fault::Unavailable(format!("cannot read /dev/urandom: {error}")))
}

/// The bytes in `whsec_…`.
fn secret(text: &str) -> Result<Vec<u8>, Refusal> {
    let bytes = text.strip_prefix(SECRET).and_then(|text| STANDARD.decode(text).ok());
    bytes.filter(|bytes| SECRET_BYTES.contains(&bytes.len())).ok_or_else(|| {
        refusal::invalid(
            "a secret must be `whsec_` followed by 24 to 64 bytes in base64; omit it in agent.endpoint to have one generated",
        )
    })
}

/// Whether these fields contain an endpoint.
fn names_one(members: &Map<String, Value>) -> bool {
    members.get("endpoint").and_then(Value::as_str).is_some_and(|url| !url.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fields(seal: &Seal, name: &str, json: &str, key: Option<&str>) -> Result<Value, AskError> {
        let context = Context { space: "default", agent: "wren@7", request_key: key };
        let text = seal.fields(json, name == "agent.endpoint", &context)?;
        Ok(serde_json::from_str(text.as_deref().unwrap_or(json)).unwrap())
    }

    #[test]
    fn a_sealed_secret_opens_to_the_original() {
        let dir = tempfile::tempdir().unwrap();
        let seal = Seal::new(dir.path());
        let given = format!("whsec_{}", STANDARD.encode([7; 24]));
        let json = format!(r#"{{"endpoint":"https://a.example/","secret":"{given}"}}"#);
        for name in ["agent.endpoint", "agent.join"] {
            let sent = fields(&seal, name, &json, None).unwrap();
            let sealed = sent["secret"].as_str().unwrap();
            assert!(sealed.starts_with(SEALED) && !sealed.contains(&STANDARD.encode([7; 24])), "{sealed}");
            assert_eq!(
                sent.get("renew").is_some(),
                name == "agent.endpoint",
                "a given secret replaces the old one"
            );
            assert_eq!(seal.open("default", sealed).unwrap(), [7; 24]);
            assert!(seal.open("other", sealed).is_err(), "it is sealed for its space");
            let shown = seal.reply(&format!(r#"{{"secret":"{sealed}"}}"#), "default").unwrap();
            assert_eq!(shown, format!(r#"{{"secret":"{given}"}}"#));
            // The key is the same after a restart.
            assert_eq!(Seal::new(dir.path()).open("default", sealed).unwrap(), [7; 24]);
        }
        let mode = fs::metadata(dir.path().join("seal.key")).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
    }

    #[test]
    fn a_generated_secret_is_the_same_only_for_a_retry() {
        let dir = tempfile::tempdir().unwrap();
        let seal = Seal::new(dir.path());
        let json = r#"{"endpoint":"https://a.example/"}"#;
        let made = |key| fields(&seal, "agent.endpoint", json, key).unwrap()["secret"].clone();
        assert_eq!(made(Some("k")), made(Some("k")));
        assert_ne!(made(Some("k")), made(Some("l")));
        assert_ne!(made(None), made(None));
        assert_eq!(seal.open("default", made(None).as_str().unwrap()).unwrap().len(), 32);
        let none = fields(&seal, "agent.endpoint", r#"{"endpoint":""}"#, None).unwrap();
        assert!(none.get("secret").is_none(), "no endpoint, no secret");
    }

    #[test]
    fn invalid_secrets_are_refused() {
        let dir = tempfile::tempdir().unwrap();
        let seal = Seal::new(dir.path());
        let short = format!("whsec_{}", STANDARD.encode([7; 23]));
        for secret in ["", "hunter2", "whsec_!", "sealed_AAAA", &short] {
            let json = format!(r#"{{"endpoint":"https://a.example/","secret":"{secret}"}}"#);
            for name in ["agent.endpoint", "agent.join"] {
                assert!(matches!(fields(&seal, name, &json, None), Err(AskError::Refused(_))), "{secret}");
            }
        }
        // Names may be written with escapes and mean the same.
        let given = format!("whsec_{}", STANDARD.encode([7; 24]));
        let escaped = format!(r#"{{"endpoint":"https://a.example/","\u0073ecret":"{given}"}}"#);
        let joined = fields(&seal, "agent.join", &escaped, None).unwrap();
        assert!(joined["secret"].as_str().unwrap().starts_with(SEALED), "{joined}");
    }

    #[test]
    fn without_the_key_file_secrets_stay_closed_and_no_key_is_created() {
        let dir = tempfile::tempdir().unwrap();
        let sealed =
            fields(&Seal::new(dir.path()), "agent.endpoint", r#"{"endpoint":"https://a.example/"}"#, None)
                .unwrap();
        let sealed = sealed["secret"].as_str().unwrap();
        let path = dir.path().join("seal.key");
        fs::remove_file(&path).unwrap();
        assert!(Seal::new(dir.path()).open("default", sealed).is_err());
        assert!(!path.exists());
        fs::write(&path, "short").unwrap();
        assert!(Seal::new(dir.path()).open("default", sealed).is_err());
        fs::write(&path, "00".repeat(32)).unwrap();
        assert!(Seal::new(dir.path()).open("default", sealed).is_err(), "another node's key");
    }
}
