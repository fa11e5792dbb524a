//! TLS with raw public keys (RFC 7250): the keys of the council are the only identities, and there are no certificates.

use crate::Key;
use crate::home::Identity;
use rustls::client::AlwaysResolvesClientRawPublicKeys;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::ring::{default_provider, sign::any_eddsa_type};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer, ServerName, UnixTime};
use rustls::server::AlwaysResolvesServerRawPublicKeys;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::sign::CertifiedKey;
use rustls::version::TLS13;
use rustls::{ClientConfig, DigitallySignedStruct, DistinguishedName, Error, ServerConfig, SignatureScheme};
use std::sync::Arc;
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
        .with_client_cert_verifier(Arc::new(Expected(None)))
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
        .with_custom_certificate_verifier(Arc::new(Expected(Some(server))))
        .with_client_cert_resolver(Arc::new(AlwaysResolvesClientRawPublicKeys::new(certified(identity))));
    (config.alpn_protocols, config.enable_sni) = (protocols(space), false);
    Arc::new(config).into()
}

/// The key that the peer must have, if it is known.
#[derive(Debug)]
struct Expected(Option<Key>);

impl Expected {
    fn key(&self, shown: &CertificateDer<'_>) -> Result<Key, Error> {
        let key = key_of(shown).filter(|key| self.0.is_none_or(|expected| expected == *key));
        key.ok_or_else(|| Error::General("the node at this address has another key".to_owned()))
    }
}

/// The methods that both sides have in common.
macro_rules! verifies_signatures {
    () => {
        fn verify_tls12_signature(
            &self,
            _: &[u8],
            _: &CertificateDer<'_>,
            _: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            Err(rustls::PeerIncompatible::Tls12NotOffered.into())
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            shown: &CertificateDer<'_>,
            signed: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            match synod_bft::verify(&self.key(shown)?, message, signed.signature()) {
                true => Ok(HandshakeSignatureValid::assertion()),
                false => Err(rustls::CertificateError::BadSignature.into()),
            }
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            vec![SignatureScheme::ED25519]
        }

        fn requires_raw_public_keys(&self) -> bool {
            true
        }
    };
}

impl ServerCertVerifier for Expected {
    fn verify_server_cert(
        &self,
        shown: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.key(shown).map(|_| ServerCertVerified::assertion())
    }

    verifies_signatures!();
}

impl ClientCertVerifier for Expected {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        shown: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.key(shown).map(|_| ClientCertVerified::assertion())
    }

    verifies_signatures!();
}
