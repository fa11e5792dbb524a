//! Ed25519 keys and signatures.

use std::fmt;
use std::sync::Arc;

use ring::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};

use crate::Key;

/// The private key of a node. Cheap to clone.
#[derive(Clone)]
pub struct Signer(Arc<Ed25519KeyPair>);

impl Signer {
    /// Derives the key from a secret seed.
    pub fn from_seed(seed: &[u8; 32]) -> Signer {
        Signer(Arc::new(Ed25519KeyPair::from_seed_unchecked(seed).expect("any 32 bytes are a seed")))
    }

    /// The public key.
    pub fn key(&self) -> Key {
        self.0.public_key().as_ref().try_into().expect("an Ed25519 key has 32 bytes")
    }

    /// Signs a statement. The caller puts its own domain string in front.
    pub fn sign(&self, statement: &[u8]) -> [u8; 64] {
        self.0.sign(statement).as_ref().try_into().expect("an Ed25519 signature has 64 bytes")
    }
}

impl fmt::Debug for Signer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Signer({:02x?})", &self.key()[..4])
    }
}

/// Whether `key` has signed `statement`.
pub fn verify(key: &Key, statement: &[u8], signature: &[u8]) -> bool {
    UnparsedPublicKey::new(&ED25519, key).verify(statement, signature).is_ok()
}
