//! What a node can afford: a new space must leave files, memory and disk to those that exist.
//!
//! ```text
//!   open files   ├── the node, busy logs, readers ──┼── half: a lock for each log ──┼── half: connections ──┤
//! ```

use super::Node;
use crate::common::fault::StartError;
use crate::store::room::Room;
use crate::support::mutex::locked;
use synod_core::span::bytes;

/// The open files that do not grow with the number of spaces and connections.
const FIXED_FILES: usize = 120;

impl Node {
    /// The files that its spaces keep open, with so many more spaces. Those of a cluster also have a journal.
    fn files_of_spaces(&self, more: usize) -> usize {
        let open = locked(&self.spaces).len();
        (open + self.unopened.borrow().len() + more) * (1 + usize::from(self.is_member()))
    }

    /// How many connections its limit of open files allows.
    pub fn files_for_connections(&self) -> usize {
        let free = self.files.saturating_sub(FIXED_FILES);
        free.saturating_sub(self.files_of_spaces(0).max(free / 2))
    }

    /// Fails unless it can afford a further space. The first one is always made.
    pub(crate) fn check_budget(&self) -> Result<(), StartError> {
        let (free, margin) = Room::new(self.data()).measure();
        let why = if self.files_of_spaces(0) == 0 {
            return Ok(());
        } else if self.files_of_spaces(1) > self.files.saturating_sub(FIXED_FILES) / 2 {
            format!(
                "the node may open only {} files; raise `ulimit -n`, or `LimitNOFILE` in its unit",
                self.files
            )
        } else if !self.memory.has_room_for_space() {
            format!(
                "the node may use only {} of memory; raise the container's limit or --memory",
                bytes(self.memory.allowed)
            )
        } else if free < margin {
            format!(
                "the node's disk has only {} free, and {} are kept for cleaning up; free space there",
                bytes(free),
                bytes(margin)
            )
        } else {
            return Ok(());
        };
        Err(StartError::NoRoom(format!("no room for another space: {why}, or delete a space")))
    }
}
