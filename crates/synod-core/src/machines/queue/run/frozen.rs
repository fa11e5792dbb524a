//! Failures, cancels and retries as they were up to fold version 34. Nothing here may change an outcome.
//!
//! Only entries of those versions come here, and only the logs of `tests/corpus` test it.
//! These rules read names and the words of stored warnings. A method that has a live counterpart ends with `_v34`.

mod again;
mod doubts;
mod fallbacks;
mod handled;
mod keys;
mod outdated;
mod redone;
mod refunds;
mod reopen;
mod revived;
mod stops;
mod undone;
mod verbs;
mod withdrawn;
mod words;

use super::super::*;
use super::cancellers::Canceller;
use super::missed::MISSED;
use super::rewind::Address;
use super::rows::Details;
use words::*;
pub(super) use words::{FORCED, FORGOTTEN, evicted, is_hidden, was_forced};
