//! Compresses blocks of entries with zstd. Each block stands alone, so that reading one needs no other.

use std::cell::RefCell;
use zstd::bulk::{Compressor, Decompressor};

/// The size of a block before compression. Larger ones save little more, and make each random read slower.
pub const BLOCK: usize = 64 << 10;
/// More than the longest entry that a log takes.
const EXPANDED_MAX: u64 = 2 << 30;

thread_local! {
    // Making a context takes as long as using it.
    static COMPRESSOR: RefCell<Compressor<'static>> = RefCell::default();
    static DECOMPRESSOR: RefCell<Decompressor<'static>> = RefCell::default();
}

/// Compresses a block.
pub fn compress(bytes: &[u8]) -> std::io::Result<Vec<u8>> {
    COMPRESSOR.with_borrow_mut(|compressor| compressor.compress(bytes))
}

/// The reverse; `None` if these bytes are no compressed block.
pub fn expand(bytes: &[u8]) -> Option<Vec<u8>> {
    let size = zstd::zstd_safe::get_frame_content_size(bytes).ok()?.filter(|size| *size <= EXPANDED_MAX)?;
    DECOMPRESSOR.with_borrow_mut(|decompressor| decompressor.decompress(bytes, size as usize).ok())
}
