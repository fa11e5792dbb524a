//! TLS with raw public keys (RFC 7250): the keys of the council are the only identities, and there are no certificates.

use crate::Key;
use crate::home::Identity;
use rustls::client::AlwaysResolvesClientRawPublicKeys;
use rustls::crypto::ring::{default_provider, sign::any_eddsa_type};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use rustls::server::AlwaysResolvesServerRawPublicKeys;
use rustls::sign::CertifiedKey;
use rustls::version::TLS13;
use rustls::{ClientConfig, ServerConfig};
use std::sync::Arc;
use synod_node::support::pinned::{Pinned, Shown};
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// The DER before the 32 bytes of a public and of a secret Ed25519 key (RFC 8410).
const PUBLIC: &[u8] = b"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00";
const SECRET: &[u8] = b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";

/// The key that a peer has shown.
pub(crate) fn key_of(shown: &CertificateDer<'_>) -> Option<Key> {
    shown.strip_prefix(PUBLIC)?.try_into().ok()
}

fn certified(identity: &Identity) -> Arc<CertifiedKey> {
    let secret = PrivatePkcs8KeyDer::from([SECRET, &identity.seed].concat());
    let signer = any_eddsa_type(&secret).expect("any 32 bytes are an Ed25519 key");
    Arc::new(CertifiedKey::new(vec![[PUBLIC, &identity.card.key].concat().into()], signer))
}

/// The protocol names the space, so that members of different councils do not talk.
fn protocols(space: &[u8; 32]) -> Vec<Vec<u8>> {
    vec![[b"synod-council/1/", &space[..]].concat()]
}

/// Accepts every client that has the key it shows.
pub(crate) fn acceptor(space: &[u8; 32], identity: &Identity) -> TlsAcceptor {
    let mut config = ServerConfig::builder_with_provider(default_provider().into())
        .with_protocol_versions(&[&TLS13])
        .expect("ring supports TLS 1.3")
        .with_client_cert_verifier(Pinned::new(Shown::Key, None))
        .with_cert_resolver(Arc::new(AlwaysResolvesServerRawPublicKeys::new(certified(identity))));
    (config.alpn_protocols, config.send_tls13_tickets) = (protocols(space), 0);
    Arc::new(config).into()
}

/// Connects only to the holder of this key.
pub(super) fn connector(space: &[u8; 32], identity: &Identity, server: Key) -> TlsConnector {
    let mut config = ClientConfig::builder_with_provider(default_provider().into())
        .with_protocol_versions(&[&TLS13])
        .expect("ring supports TLS 1.3")
        .dangerous()
        .with_custom_certificate_verifier(Pinned::new(
            Shown::Key,
            Some(blake3::hash(&[PUBLIC, &server].concat()).into()),
        ))
        .with_client_cert_resolver(Arc::new(AlwaysResolvesClientRawPublicKeys::new(certified(identity))));
    (config.alpn_protocols, config.enable_sni) = (protocols(space), false);
    Arc::new(config).into()
}
