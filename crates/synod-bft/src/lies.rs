//! Correctly signed lies, for the simulator and for `synod demo liar`.

use crate::note::{Claim, Kind};
use crate::wire::Message;
use crate::{Id, Signer};

/// Turns this signer's proposals and votes in `message` into the same ones for another entry.
///
/// Returns `None` when the message has none. Votes of other members that it passes on are left out.
pub fn twin(space: &[u8; 32], signer: &Signer, message: &[u8], entry: &[u8], id: &Id) -> Option<Vec<u8>> {
    let Message::Notes { height, notes, .. } = Message::decode(message)? else { return None };
    let own = notes.iter().filter(|note| note.key == signer.key());
    let notes: Vec<_> =
        own.map(|note| Claim { id: Some(*id), ..note.claim }.sign(space, height, signer)).collect();
    let entry = notes.iter().any(|note| note.claim.kind == Kind::Proposal).then_some(entry);
    (!notes.is_empty()).then(|| Message::Notes { height, notes, entry }.encode())
}
