//! Answers from a fold: `query` from the current one, `past` from an earlier one, and `payload_reader` for payloads that are only in the log.

use crate::tallies::Projections;
use payload_reader::PayloadReaders;
use std::sync::{Arc, Mutex};

pub(crate) mod past;
pub(crate) mod payload_reader;
pub(crate) mod query;

/// What answers keep between queries.
pub(crate) struct Answers {
    pub payload_readers: PayloadReaders,
    pub projections: Arc<Projections>,
    /// Only one query of past state runs at a time, because each keeps a whole fold in memory.
    pub past: Mutex<past::Recent>,
}
