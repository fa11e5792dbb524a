//! Random numbers: IDs, seeds, tokens and salts.
//!
//! They are chosen outside the fold and stored in the request, so that the fold stays deterministic.

use std::cell::RefCell;
use std::io::Read;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

#[cfg(test)]
thread_local! {
    /// The seed for this thread, if its random numbers must be reproducible.
    pub(crate) static SEEDED: std::cell::Cell<Option<u64>> = const { std::cell::Cell::new(None) };
}

/// `N` random bytes from the system.
pub fn bytes<const N: usize>() -> std::io::Result<[u8; N]> {
    #[cfg(test)]
    if let Some(seed) = SEEDED.get() {
        SEEDED.set(Some(seed + 1));
        let mut bytes = [0; N];
        blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof().fill(&mut bytes);
        return Ok(bytes);
    }
    let mut bytes = [0; N];
    std::fs::File::open("/dev/urandom")?.read_exact(&mut bytes)?;
    Ok(bytes)
}

/// A random number from 0 to 2^32 − 1, for spreading delays.
pub fn dice() -> u64 {
    let [a, b, c, d, ..] = random();
    u32::from_le_bytes([a, b, c, d]) as u64
}

/// Salts for one request, by ordinal: the same for a retry with its request key, random without one.
pub(crate) fn salts(
    secret: Option<[u8; 32]>,
    agent: &str,
    key: Option<&str>,
) -> impl FnMut(u32) -> [u8; 16] + use<> {
    let mut keyed = secret.zip(key).map(|(secret, key)| {
        // A retry may come from a new session, and that of a task's key from another agent.
        let name = agent.split('@').next().filter(|_| synod_core::entry::task_of_key(key).is_none());
        let name = name.unwrap_or_default();
        // Not a hasher: it has two kilobytes, and most commands need no salt.
        (secret, [name.as_bytes(), &[0], key.as_bytes(), &[0; 4]].concat())
    });
    move |ordinal| match &mut keyed {
        Some((secret, input)) => {
            input.truncate(input.len() - 4);
            input.extend(ordinal.to_le_bytes());
            first_half(blake3::keyed_hash(secret, input))
        }
        None => random(),
    }
}

/// An unpredictable salt, without a system call each time.
fn random() -> [u8; 16] {
    static SEED: OnceLock<[u8; 32]> = OnceLock::new();
    static NEXT: AtomicU64 = AtomicU64::new(0);
    thread_local!(static STOCK: RefCell<Vec<[u8; 16]>> = const { RefCell::new(Vec::new()) });
    STOCK.with_borrow_mut(|stock| {
        if stock.is_empty() {
            let mut hasher =
                blake3::Hasher::new_keyed(SEED.get_or_init(|| bytes().unwrap_or_else(|_| fallback())));
            stock.resize(64, [0; 16]);
            hasher
                .update(&NEXT.fetch_add(1, Relaxed).to_le_bytes())
                .finalize_xof()
                .fill(stock.as_flattened_mut());
        }
        stock.pop().unwrap_or_default()
    })
}

/// Without `/dev/urandom`, use the system's seed for hash maps.
fn fallback() -> [u8; 32] {
    use std::hash::{BuildHasher, RandomState};
    let mut seed = [0; 32];
    for part in seed.chunks_mut(8) {
        part.copy_from_slice(&RandomState::new().hash_one(0).to_le_bytes());
    }
    seed
}

fn first_half(hash: blake3::Hash) -> [u8; 16] {
    let mut half = [0; 16];
    half.copy_from_slice(&hash.as_bytes()[..16]);
    half
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_retry_gets_the_same_salts() {
        let salt = |agent: &str, key: Option<&str>, n| salts(Some([7; 32]), agent, key)(n);
        let first = salt("heron@4", Some("k"), 0);
        assert_eq!(first, salt("heron@9", Some("k"), 0), "another session of the same agent");
        for other in [
            salt("wren", Some("k"), 0),
            salt("heron", Some("l"), 0),
            salt("heron", Some("k"), 1),
            salt("heron", None, 0),
        ] {
            assert_ne!(first, other);
        }
        let random: std::collections::BTreeSet<_> = (0..200).map(|_| salt("heron", None, 0)).collect();
        assert_eq!(random.len(), 200);
    }

    #[test]
    fn a_retry_gets_the_salts_of_earlier_releases() {
        let mut salts = salts(Some([7; 32]), "heron@4", Some("k"));
        for ordinal in [0u32, 1, 0] {
            let mut hasher = blake3::Hasher::new_keyed(&[7; 32]);
            hasher.update(b"heron\0k").update(&ordinal.to_le_bytes());
            assert_eq!(salts(ordinal), first_half(hasher.finalize()));
        }
    }
}
