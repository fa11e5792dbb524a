//! Checks a member's copy of the log from its first entry, trusting only the founders' keys.

use crate::home::Home;
use crate::{judge, request};
use std::path::Path;
use synod_core::fold::Fold;
use synod_log::logs::disk::Viewer;
use synod_log::{Delivered, Position, Read};

/// Checks that a quorum of the members of its time voted for each entry, and that an honest member could have done so.
///
/// Calls `each` with the state after an entry, and the entry. The node may be running.
pub fn audit(home: &Home, mut each: impl FnMut(&Fold, &[u8])) -> Result<Fold, String> {
    let (space, mut fold) = (home.roll.id(), Fold::new());
    let mut proofs = entries(&home.space().join("proofs"))?;
    for delivered in entries(&home.space().join("log"))? {
        let delivered = delivered?;
        let (height, entry) = (delivered.position.0, &*delivered.entry);
        let proof = proofs.next().transpose()?.ok_or_else(|| format!("entry {height} has no proof"))?;
        if !synod_bft::check_proof(
            &space,
            &judge::keys(&home.roll, &fold),
            height,
            &judge::entry_id(&fold, entry),
            &proof.entry,
        ) {
            return Err(format!("no quorum of the members voted for entry {height}"));
        }
        // The first entry depends on the release that the founders ran.
        if height > 1 {
            let check = |request| request::check(&space, request).map_err(|why| why.text.into_owned());
            judge::judge(&home.roll, &fold, entry, check)
                .map_err(|why| format!("a quorum voted for entry {height}, but {why}"))?;
        }
        synod_node::node::step(&mut fold, &delivered)?;
        each(&fold, entry);
    }
    Ok(fold)
}

/// The entries of a log. Its end is read again until nothing has been added.
fn entries(dir: &Path) -> Result<impl Iterator<Item = Result<Delivered, String>> + use<>, String> {
    let mut log = Viewer::open(dir).map_err(|fault| fault.to_string())?;
    let (mut next, mut read) = (Position(1), Vec::new().into_iter());
    Ok(std::iter::from_fn(move || {
        if read.len() == 0 {
            read = match log.read(next, 1 << 20) {
                Ok(Read::Entries(entries)) => entries.into_iter(),
                Ok(Read::Trimmed { oldest }) => {
                    return Some(Err(format!("the entries before {oldest} are missing")));
                }
                Err(fault) => return Some(Err(fault.to_string())),
            };
        }
        next = next.next();
        read.next().map(Ok)
    }))
}
