//! A TLS verifier without authorities: it knows the certificate or key that it wants, and the peer proves that it owns that.

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{
    WebPkiSupportedAlgorithms, ring, verify_tls12_signature, verify_tls13_signature,
    verify_tls13_signature_with_raw_key,
};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{DigitallySignedStruct, DistinguishedName, Error, PeerIncompatible, SignatureScheme};
use std::sync::Arc;

/// What a peer shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shown {
    /// A certificate. A client may also show none.
    Certificate,
    /// An Ed25519 key without a certificate (RFC 7250), in TLS 1.3.
    Key,
}

/// Verifies servers and clients.
#[derive(Debug)]
pub struct Pinned {
    shown: Shown,
    hash: Option<[u8; 32]>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Pinned {
    /// Accepts only the DER with this BLAKE3 hash, or without a hash every peer that owns what it shows.
    pub fn new(shown: Shown, hash: Option<[u8; 32]>) -> Arc<Pinned> {
        Arc::new(Pinned {
            shown,
            hash,
            algorithms: ring::default_provider().signature_verification_algorithms,
        })
    }

    fn check(&self, der: &CertificateDer<'_>) -> Result<(), Error> {
        match self.shown {
            _ if self.hash.is_none_or(|known| known == *blake3::hash(der).as_bytes()) => Ok(()),
            Shown::Certificate => {
                Err(Error::General("another certificate than that of the member".to_owned()))
            }
            Shown::Key => Err(Error::General("the node at this address has another key".to_owned())),
        }
    }
}

/// The methods that both traits have.
macro_rules! signatures {
    () => {
        fn verify_tls12_signature(
            &self,
            message: &[u8],
            der: &CertificateDer<'_>,
            signed: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            match self.shown {
                Shown::Certificate => verify_tls12_signature(message, der, signed, &self.algorithms),
                Shown::Key => Err(PeerIncompatible::Tls12NotOffered.into()),
            }
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            der: &CertificateDer<'_>,
            signed: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            match self.shown {
                Shown::Certificate => verify_tls13_signature(message, der, signed, &self.algorithms),
                Shown::Key if signed.scheme == SignatureScheme::ED25519 => {
                    verify_tls13_signature_with_raw_key(message, &der[..].into(), signed, &self.algorithms)
                }
                Shown::Key => Err(rustls::CertificateError::BadSignature.into()),
            }
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            match self.shown {
                Shown::Certificate => self.algorithms.supported_schemes(),
                Shown::Key => vec![SignatureScheme::ED25519],
            }
        }

        fn requires_raw_public_keys(&self) -> bool {
            self.shown == Shown::Key
        }
    };
}

impl ServerCertVerifier for Pinned {
    fn verify_server_cert(
        &self,
        der: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.check(der).map(|()| ServerCertVerified::assertion())
    }

    signatures!();
}

impl ClientCertVerifier for Pinned {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn client_auth_mandatory(&self) -> bool {
        self.shown == Shown::Key
    }

    fn verify_client_cert(
        &self,
        der: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.check(der).map(|()| ClientCertVerified::assertion())
    }

    signatures!();
}
