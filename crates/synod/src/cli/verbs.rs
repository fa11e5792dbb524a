//! `synod MACHINE VERB`: `verb` runs any spec, and the other modules add what a shell needs, such as files and editors.

pub(crate) mod ballot;
pub(crate) mod blob;
pub(crate) mod dht;
pub(crate) mod doc;
pub(crate) mod list;
pub(crate) mod matching;
pub mod mistake;
mod own_task;
pub(crate) mod pipeline;
pub(crate) mod runs;
pub(crate) mod schedule;
mod steps;
pub(crate) mod subscribe;
pub(crate) mod text;
pub(crate) mod token;
mod transcript;
pub(crate) mod txn;
pub(crate) mod verb;
pub(crate) mod words;
