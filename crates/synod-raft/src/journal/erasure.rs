//! Erases payloads from the journal.

use super::{Done, Journal};
use crate::notes::Note;
use crate::types::{Entry, Payload, Proposal};
use std::sync::mpsc;
use synod_log::{Fault, Log};

/// Returns an entry without what has to be erased; `None` if it contains nothing of that.
///
/// The flag marks an entry that was removed, and only remains on the disk.
pub type Edit<'e> = &'e (dyn Fn(&[u8], bool) -> Option<Vec<u8>> + Sync);

impl Journal {
    /// Replaces entries in memory and on the disk, and overwrites the old bytes. Blocks; `pace` may sleep after each write.
    pub fn erase(&self, edit: Edit<'_>, pace: synod_log::rewrite::Pace<'_>) -> Result<(), Fault> {
        // The engine needs the lock, so the entries are searched without it. They share their bytes.
        let (entries, first) = {
            let state = self.state();
            (state.entries.clone(), state.first)
        };
        for Entry { log_id, payload } in entries {
            if let Payload::Normal(proposal) = payload
                && let Some(rest) = edit(&proposal.0, false)
            {
                self.state().replace(Entry { log_id, payload: Payload::Normal(Proposal(rest.into())) });
            }
        }
        let note = |bytes: &[u8]| match Note::decode(bytes)? {
            Note::Entry(Entry { log_id, payload: Payload::Normal(proposal) }) => {
                let payload = Payload::Normal(Proposal(edit(&proposal.0, log_id.index() < first)?.into()));
                Some(Note::Entry(Entry { log_id, payload }).encode())
            }
            _ => None,
        };
        let mut rewriter = self.with_log(|log| log.turn().map(|()| log.rewriter()))?;
        for part in rewriter.parts()? {
            let Some(draft) = rewriter.rewrite(&part, &mut |_, bytes| note(bytes), pace)? else { continue };
            let waste = match draft.changed {
                // A recycled file may have older entries behind its own.
                0 if !part.recycled => draft.discard(),
                _ => self.with_log(|log| log.adopt(draft))?.waste,
            };
            waste.wipe(pace)?;
        }
        self.with_log(|log| log.shed())?.wipe(pace)
    }

    /// Runs short work on the log, on the thread that owns it.
    fn with_log<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut dyn Log) -> Result<T, Fault> + Send + 'static,
    ) -> Result<T, Fault> {
        let (done, result) = mpsc::channel();
        let work = move |log: &mut dyn Log| {
            let did = work(log);
            let fatal = did.as_ref().err().filter(|fault| fault.is_fatal()).cloned();
            let _ = done.send(did);
            fatal.map_or(Ok(()), Err)
        };
        self.record(Vec::new(), Done::Log(Box::new(work))).map_err(|_| Fault::Closed)?;
        result.recv().map_err(|_| Fault::Closed)?
    }
}
