//! Invitations: a text with which another machine can join for an hour.
//!
//! It contains the address and the certificate of a member, and a secret of which the data directory has only the hash.

use crate::cluster::identity::Identity;
use crate::support::files::write_durably;
use crate::support::random;
use crate::support::stamp::now_ms;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::Path;
use synod_core::vote::{hex, unhex};
use synod_raft::Member;

/// The file with the hashes of secrets and their ends, one per line.
pub(crate) const FILE: &str = "invitations";
/// How long an invitation is valid, in milliseconds.
const VALID_MS: u64 = 3_600_000;
/// What the text begins with.
const PREFIX: &str = "synod1-";

/// The content of an invitation.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Invitation {
    address: String,
    /// The hash of the member's certificate, in hexadecimal.
    certificate: String,
    /// Proves the invitation to the member.
    pub secret: String,
}

fn hash(secret: &str) -> String {
    blake3::hash(secret.as_bytes()).to_hex().to_string()
}

/// The valid lines of the file.
fn valid(data: &Path) -> Vec<String> {
    let lines = std::fs::read_to_string(data.join(FILE)).unwrap_or_default();
    let ends = |line: &str| line.split_once(' ').and_then(|(_, until)| until.parse::<u64>().ok());
    lines.lines().filter(|line| ends(line).is_some_and(|until| until > now_ms())).map(str::to_owned).collect()
}

impl Invitation {
    /// Creates an invitation to the node of this data directory.
    pub fn create(data: &Path, identity: &Identity) -> io::Result<Invitation> {
        let secret = hex(&random::bytes::<16>()?);
        // Machines that start together are invited at the same time.
        static WRITING: std::sync::Mutex<()> = std::sync::Mutex::new(());
        let _turn = crate::support::mutex::locked(&WRITING);
        let mut lines = valid(data);
        lines.push(format!("{} {}", hash(&secret), now_ms() + VALID_MS));
        write_durably(&data.join(FILE), &[lines.join("\n").as_bytes(), b"\n"], 0o600)?;
        let Member { address, certificate, .. } = identity.member();
        Ok(Invitation { address, certificate: hex(&certificate), secret })
    }

    /// Whether a secret belongs to a valid invitation.
    pub fn accepts(data: &Path, secret: &str) -> bool {
        valid(data).iter().any(|line| line.starts_with(&hash(secret)))
    }

    /// Reads the text of an invitation.
    pub fn read(text: &str) -> Option<Invitation> {
        let bytes = URL_SAFE_NO_PAD.decode(text.trim().strip_prefix(PREFIX)?).ok()?;
        let invitation: Invitation = serde_json::from_slice(&bytes).ok()?;
        invitation.member().map(|_| invitation)
    }

    /// The member that it leads to; `None` if it is damaged.
    pub fn member(&self) -> Option<Member> {
        let certificate = unhex(&self.certificate)?;
        Some(Member { address: self.address.clone(), certificate, ..Member::default() })
    }
}

impl std::fmt::Display for Invitation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{PREFIX}{}", URL_SAFE_NO_PAD.encode(serde_json::to_vec(self).unwrap_or_default()))
    }
}
