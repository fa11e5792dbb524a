//! Hexadecimal text, as keys and hashes are stored in the data directory.

pub use synod_core::vote::hex;

/// The bytes of a text in upper or lower case; `None` if it is invalid or `T` has another length.
pub fn unhex<T: TryFrom<Vec<u8>>>(text: &str) -> Option<T> {
    let byte = |at: usize| u8::from_str_radix(text.get(at..at + 2)?, 16).ok();
    (0..text.len()).step_by(2).map(byte).collect::<Option<Vec<u8>>>()?.try_into().ok()
}
