//! One-time links and sessions of the console. Each is a random secret that stands for a token.
//!
//! ```text
//!   DATA/console/KIND-HASH     u64 expiry · the token, encrypted with a key that is derived from the secret
//! ```
//!
//! The secret is not stored, so a file is of no use without it. A session ends with its token, and outlasts a restart of the node.

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use std::collections::HashMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use synod_core::vote::hex;
use synod_node::node::Login;
use synod_node::support::files::{create_private_dir, write_durably};
use synod_node::support::mutex::locked;
use synod_node::support::random;
use synod_node::support::stamp::now_ms;
use tokio::sync::watch;

/// How long a link is valid by default.
pub const LINK_MS: u64 = 15 * 60_000;
/// How long a session lasts.
pub const SESSION_MS: u64 = 30 * 86_400_000;
/// Most links and sessions; beyond it, the one that expires first makes room.
const STORED_MAX: usize = 1_000;

/// The links and sessions of a data directory.
#[derive(Debug)]
pub struct Sessions {
    dir: PathBuf,
    /// The sessions with running requests, by their files. Removing one ends its streams and waits.
    open: Mutex<HashMap<PathBuf, watch::Sender<()>>>,
}

impl Sessions {
    /// Those of this data directory.
    pub fn of(data: &Path) -> Sessions {
        Sessions { dir: data.join("console"), open: Mutex::default() }
    }

    /// Makes a link that signs in with this token, without scheme and host. Its secret is in the fragment, which previews of links and logs of proxies do not get.
    pub fn link(&self, token: &str, space: &str, ttl_ms: u64) -> io::Result<String> {
        let code = self.store("link", token, now_ms() + ttl_ms)?;
        Ok(format!("/console/#/{}?code={code}", utf8_percent_encode(space, NON_ALPHANUMERIC)))
    }

    /// Exchanges the code of a link for a session; `None` if it is not valid, or was used.
    pub(super) fn begin(&self, code: &str, now: u64) -> io::Result<Option<String>> {
        let token = self.read("link", code, now).filter(|_| fs::remove_file(self.path("link", code)).is_ok());
        token.map(|(token, _)| self.store("session", &token, now + SESSION_MS)).transpose()
    }

    /// The token behind a session, and the session's own end.
    pub(super) fn token(&self, session: &str, now: u64) -> Option<(String, Login)> {
        // Locked first, so that a session that ends now is either not read or notified.
        let mut all = locked(&self.open);
        let (token, until) = self.read("session", session, now)?;
        all.retain(|_, open| !open.is_closed());
        let open = all.entry(self.path("session", session)).or_default().subscribe();
        Some((token, Login { until, open }))
    }

    pub(super) fn end(&self, session: &str) {
        self.remove(&self.path("session", session));
    }

    fn remove(&self, path: &Path) {
        let _ = fs::remove_file(path);
        locked(&self.open).remove(path);
    }

    fn path(&self, kind: &str, secret: &str) -> PathBuf {
        self.dir.join(format!("{kind}-{}", blake3::hash(secret.as_bytes())))
    }

    fn store(&self, kind: &str, token: &str, until: u64) -> io::Result<String> {
        create_private_dir(&self.dir)?;
        self.sweep()?;
        let (secret, until, mut sealed) =
            (hex(&random::bytes::<32>()?), until.to_le_bytes(), Vec::from(token));
        let (key, nonce) = cipher(&secret);
        key.seal_in_place_append_tag(nonce, Aad::from(until), &mut sealed)
            .map_err(|_| io::Error::other("cannot encrypt"))?;
        write_durably(&self.path(kind, &secret), &[&until, &sealed], 0o600)?;
        Ok(secret)
    }

    /// The token, and when the link or session expires.
    fn read(&self, kind: &str, secret: &str, now: u64) -> Option<(String, u64)> {
        let mut bytes = fs::read(self.path(kind, secret)).ok()?;
        let (until, sealed) =
            bytes.split_first_chunk_mut().filter(|(until, _)| u64::from_le_bytes(**until) > now)?;
        let (key, nonce) = cipher(secret);
        let token = key.open_in_place(nonce, Aad::from(*until), sealed).ok()?.to_vec();
        Some((String::from_utf8(token).ok()?, u64::from_le_bytes(*until)))
    }

    fn sweep(&self) -> io::Result<()> {
        let until = |path: PathBuf| Some((u64::from_le_bytes(*fs::read(&path).ok()?.first_chunk()?), path));
        let mut all: Vec<_> =
            fs::read_dir(&self.dir)?.flatten().filter_map(|entry| until(entry.path())).collect();
        all.sort();
        let ended =
            all.partition_point(|(until, _)| *until <= now_ms()).max(all.len().saturating_sub(STORED_MAX));
        all[..ended].iter().for_each(|(_, path)| self.remove(path));
        Ok(())
    }
}

/// Each key encrypts once, so the nonce can be fixed.
fn cipher(secret: &str) -> (LessSafeKey, Nonce) {
    let key = blake3::derive_key("synod console session", secret.as_bytes());
    let key = UnboundKey::new(&CHACHA20_POLY1305, &key).expect("the key has 32 bytes");
    (LessSafeKey::new(key), Nonce::assume_unique_for_key([0; 12]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_works_once_and_both_links_and_sessions_expire() {
        let dir = tempfile::tempdir().unwrap();
        let sessions = Sessions::of(dir.path());
        let link = sessions.link("the-token", "default", LINK_MS).unwrap();
        let (code, now) = (link.split_once("code=").unwrap().1, now_ms());
        assert!(sessions.token(code, now).is_none(), "a link is no session");
        assert_eq!(sessions.begin(code, now + LINK_MS).unwrap(), None);
        let session = sessions.begin(code, now).unwrap().unwrap();
        assert_eq!(sessions.begin(code, now).unwrap(), None);
        assert_eq!(sessions.token(&session, now).unwrap().0, "the-token");
        assert!(sessions.token(&session, now + SESSION_MS).is_none());
        assert!(
            !String::from_utf8_lossy(&fs::read(sessions.path("session", &session)).unwrap())
                .contains("the-token")
        );
    }
}
