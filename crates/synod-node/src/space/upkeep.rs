//! Work on the files of a space that runs next to its loop: checkpoints, and the rewriting of old parts of the log for compaction and redaction.

pub(crate) mod checkpointer;
pub(crate) mod compactor;
pub(crate) mod redactor;
pub(crate) mod rewriting;
mod sieve;
