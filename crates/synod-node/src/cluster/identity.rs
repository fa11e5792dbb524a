//! Who this node is in its cluster.

use crate::common::fault::refused;
use crate::support::files::{found, write_durably};
use serde::{Deserialize, Serialize};
use std::io;
use std::net::{SocketAddr, TcpListener, ToSocketAddrs};
use std::path::Path;
use synod_core::vote::{hex, unhex};
use synod_raft::Member;

/// The file in the data directory. It belongs to one machine, so backups do not contain it.
pub const FILE: &str = "cluster.json";

/// Replaces it once the other members know its certificate.
pub const NEXT: &str = "cluster-next.json";

/// The port for members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Addresses {
    /// Where other members reach this node: `HOST:PORT`.
    pub announced: String,
    /// Where it listens, if that differs: behind NAT, or in a container.
    pub listen: Option<String>,
}

impl Addresses {
    /// The address to listen on. It may block for a name server.
    pub fn listener(&self) -> io::Result<SocketAddr> {
        let address = self.listen.as_ref().unwrap_or(&self.announced);
        let found = address.to_socket_addrs().ok().and_then(|mut found| found.next());
        let why = || {
            format!("the address of this member, `{address}`, is not found; check the name, or set --listen")
        };
        found.ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, why()))
    }

    /// Where a program on this machine reaches the port.
    pub(crate) fn local(&self) -> io::Result<SocketAddr> {
        self.listener().map(crate::support::address::reachable)
    }

    /// Refuses an address that others cannot use, or on which this machine cannot listen.
    pub fn check(&self) -> io::Result<()> {
        let announced = &self.announced;
        if announced.parse::<SocketAddr>().is_ok_and(|addr| addr.ip().is_unspecified()) {
            return Err(refused(format!(
                "other machines cannot connect to {announced}; give it as --listen, and an address of this machine as --address"
            )));
        }
        let addr = self.listener().map_err(|error| refused(error.to_string()))?;
        TcpListener::bind(addr).map(drop).map_err(|error| {
            refused(format!(
                "cannot listen at {addr} ({error}); give a free --address of this machine, or add --listen if that address is forwarded to it"
            ))
        })
    }
}

impl From<&str> for Addresses {
    fn from(announced: &str) -> Addresses {
        Addresses { announced: announced.to_owned(), listen: None }
    }
}

/// Refuses an address that one of these members has, under any name. It may block for a name server.
pub fn check_vacant(address: &str, members: impl IntoIterator<Item = (u64, Member)>) -> io::Result<()> {
    let resolved = |address: &str| address.to_socket_addrs().into_iter().flatten().collect::<Vec<_>>();
    let own = resolved(address);
    let is_same = |other: &str| other == address || resolved(other).iter().any(|addr| own.contains(addr));
    match members.into_iter().find(|(_, member)| is_same(&member.address)) {
        None => Ok(()),
        Some((id, _)) => Err(refused(format!(
            "member {id} has the address {address}; choose another one, or first run `synod cluster remove {id}`"
        ))),
    }
}

/// The number, address and certificate of this node. Its key is secret.
#[derive(Clone, Serialize, Deserialize)]
pub struct Identity {
    /// A random number, never used by another member.
    pub id: u64,
    /// Where other members reach this node: `HOST:PORT`.
    pub address: String,
    /// Where it listens, if that differs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listen: Option<String>,
    /// The certificate, as DER in hexadecimal.
    certificate: String,
    key: String,
    /// It joined to store artefacts, without a vote.
    #[serde(default)]
    pub keeper: bool,
    /// With placement, the copies of a space go to different zones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone: Option<String>,
    /// How to reach the [`Orderer`](super::Orderer) of the cluster, possibly with a password; `None` with Raft.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log: Option<serde_json::Value>,
}

impl Identity {
    /// Draws a number and a key. The certificate is signed by itself: members know it by its hash.
    pub fn create(addresses: &Addresses) -> io::Result<Identity> {
        let made = rcgen::generate_simple_self_signed(vec!["synod".to_owned()]).map_err(io::Error::other)?;
        let number = u64::from_le_bytes(crate::support::random::bytes()?);
        Ok(Identity {
            // Exact in JSON, and never zero.
            id: (number >> 11) | 1,
            address: addresses.announced.clone(),
            listen: addresses.listen.clone(),
            certificate: hex(made.cert.der()),
            key: hex(&made.signing_key.serialize_der()),
            keeper: false,
            zone: None,
            log: None,
        })
    }

    /// The same member with another certificate.
    pub(crate) fn with_new_key(&self) -> io::Result<Identity> {
        Identity::create(&self.addresses()).map(|new| self.with_key_of(new))
    }

    pub(crate) fn with_key_of(&self, Identity { certificate, key, .. }: Identity) -> Identity {
        Identity { certificate, key, ..self.clone() }
    }

    /// The port for members.
    pub fn addresses(&self) -> Addresses {
        Addresses { announced: self.address.clone(), listen: self.listen.clone() }
    }

    /// Reads the identity; `None` if the node runs alone.
    pub fn read(data: &Path) -> io::Result<Option<Identity>> {
        Identity::read_from(&data.join(FILE))
    }

    pub(crate) fn read_from(path: &Path) -> io::Result<Option<Identity>> {
        found(std::fs::read(path))?.map(|text| Ok(serde_json::from_slice(&text)?)).transpose()
    }

    /// Writes it into the data directory.
    pub fn write(&self, data: &Path) -> io::Result<()> {
        self.write_as(&data.join(FILE))
    }

    pub(crate) fn write_as(&self, path: &Path) -> io::Result<()> {
        write_durably(path, &[&serde_json::to_vec(self)?], 0o600)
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
