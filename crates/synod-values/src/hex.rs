//! Lower-case hexadecimal, as used for hashes, keys and signatures.

use data_encoding::HEXLOWER;

/// Encodes bytes as lower-case hexadecimal.
pub fn hex(bytes: &[u8]) -> String {
    HEXLOWER.encode(bytes)
}

/// Decodes lower-case hexadecimal; none for anything else, or if `T` is an array of another length.
pub fn unhex<T: TryFrom<Vec<u8>>>(text: &str) -> Option<T> {
    HEXLOWER.decode(text.as_bytes()).ok()?.try_into().ok()
}
