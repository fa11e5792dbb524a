//! What waits for the loop or for its answer.
//!
//! ```text
//!   verifier ─▶ channel ─▶ intake ─▶ the loop ─▶ replies ─▶ pending
//!   signatures             fair shares
//! ```

use intake::{Depth, Limits};
use std::sync::atomic::{AtomicBool, AtomicU64};
use synod_core::catalogue::Class;
use verifier::Verifier;

pub(crate) mod channel;
pub(crate) mod intake;
pub(crate) mod pending;
pub(crate) mod replies;
pub(crate) mod verifier;

/// The limits of what waits for a space.
pub(crate) struct Queues {
    pub normal: Depth,
    pub reserved: Depth,
    pub questions: Depth,
    /// The maximum size of a request in bytes.
    pub request_max: usize,
    pub stopping: AtomicBool,
    pub verifier: Verifier,
    pub submissions: AtomicU64,
}

impl Queues {
    pub fn new(limits: Limits, request_max: usize) -> Queues {
        Queues {
            normal: Depth::new(limits),
            reserved: Depth::new(limits),
            questions: Depth::new(limits),
            request_max,
            stopping: AtomicBool::new(false),
            verifier: Verifier::default(),
            submissions: AtomicU64::new(1),
        }
    }

    /// The queue limits of a priority.
    pub fn depth(&self, class: Class) -> &Depth {
        match class {
            Class::Normal => &self.normal,
            Class::Reserved => &self.reserved,
            Class::Query => &self.questions,
        }
    }
}
