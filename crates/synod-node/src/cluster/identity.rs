//! Who this node is in its cluster.

use crate::files::{found, write_durably};
use crate::hex::{hex, unhex};
use serde::{Deserialize, Serialize};
use std::io;
use std::path::Path;
use synod_raft::Member;

/// The file in the data directory. It belongs to one machine, so backups do not contain it.
pub const FILE: &str = "cluster.json";

/// The number, address and certificate of this node. Its key is secret.
#[derive(Clone, Serialize, Deserialize)]
pub struct Identity {
    /// A random number, never used by another member.
    pub id: u64,
    /// Where other members reach this node: `HOST:PORT`.
    pub address: String,
    /// The certificate, as DER in hexadecimal.
    certificate: String,
    key: String,
    /// It joined to store artefacts, without a vote.
    #[serde(default)]
    pub keeper: bool,
    /// How to reach the [`Orderer`](super::Orderer) of the cluster, possibly with a password; `None` with Raft.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log: Option<serde_json::Value>,
}

impl Identity {
    /// Draws a number and a key. The certificate is signed by itself: members know it by its hash.
    pub fn create(address: &str) -> io::Result<Identity> {
        let made = rcgen::generate_simple_self_signed(vec!["synod".to_owned()]).map_err(io::Error::other)?;
        let number = u64::from_le_bytes(crate::node::chance::bytes()?);
        Ok(Identity {
            // Exact in JSON, and never zero.
            id: (number >> 11) | 1,
            address: address.to_owned(),
            certificate: hex(made.cert.der()),
            key: hex(&made.signing_key.serialize_der()),
            keeper: false,
            log: None,
        })
    }

    /// Reads the identity; `None` if the node runs alone.
    pub fn read(data: &Path) -> io::Result<Option<Identity>> {
        found(std::fs::read(data.join(FILE)))?.map(|text| Ok(serde_json::from_slice(&text)?)).transpose()
    }

    /// Writes it into the data directory.
    pub fn write(&self, data: &Path) -> io::Result<()> {
        write_durably(&data.join(FILE), &[&serde_json::to_vec(self)?], 0o600)
    }

    /// Certificate and key, as DER.
    pub fn pair(&self) -> io::Result<(Vec<u8>, Vec<u8>)> {
        let bytes = |text: &str| unhex(text).ok_or_else(|| io::Error::other("cluster.json is damaged"));
        Ok((bytes(&self.certificate)?, bytes(&self.key)?))
    }

    /// This node as the others know it.
    pub fn member(&self) -> Member {
        let certificate = self.pair().map(|(certificate, _)| *blake3::hash(&certificate).as_bytes());
        Member {
            address: self.address.clone(),
            certificate: certificate.unwrap_or_default(),
            ..Member::default()
        }
    }
}
