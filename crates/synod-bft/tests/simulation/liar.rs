//! Liars. Each one runs an honest engine and changes what it sends.

use synod_bft::lies::twin;

use crate::forge::{self, Claim, DECIDED, NOTES, PRECOMMIT, PREVOTE, PROPOSAL, SPACE, STATUS};
use crate::node::Node;
use crate::random::Random;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lie {
    /// Tells nodes with an odd number about another entry. Liars of this kind agree on that entry.
    Split,
    /// Signs up to three more entries, some invalid or far in the future, for random nodes.
    Twins,
    /// Talks only to one node, which changes with the height.
    Favourite,
    /// Sends each message to few nodes, so that polkas and decisions stay hidden.
    Withhold,
    /// Proposes invalid entries and votes for them.
    Invalid,
    /// Claims false heights and answers with forged proofs.
    Heights,
    /// Signs notes for rounds and heights that it has not reached.
    Future,
    /// Sends damaged messages.
    Garbage,
    /// Picks one of the others for each message.
    Mixed,
}

use Lie::*;

pub const LIES: [Lie; 9] = [Split, Twins, Favourite, Withhold, Invalid, Heights, Future, Garbage, Mixed];

/// The messages that node `to` gets in place of `message`.
pub fn tell(lie: Lie, node: &Node, to: usize, message: Vec<u8>, random: &mut Random) -> Vec<Vec<u8>> {
    let other = |time_ms, is_valid, salt| {
        let (id, entry) = node.app.entry(time_ms, is_valid, salt);
        twin(&SPACE, &node.signer, &message, &entry, &id)
    };
    match lie {
        Split if to % 2 == 1 && message[0] == NOTES => other(0, true, 0).into_iter().collect(),
        Split if to % 2 == 1 && message[0] == DECIDED => Vec::new(),
        Twins => {
            let all =
                [Some(message.clone()), other(0, true, 0), other(0, false, 0), other(u64::MAX, true, 0)];
            (0..random.below(4)).filter_map(|_| all[random.index(4)].clone()).collect()
        }
        Favourite if to as u64 != node.app.height() / 3 % 4 => Vec::new(),
        Withhold if random.percent(65) => Vec::new(),
        Heights => vec![false_height(node, message, random)],
        Future => vec![from_the_future(node, random), message],
        Garbage => vec![damage(message, random)],
        Mixed => tell(random.pick(&LIES), node, to, message, random),
        _ => vec![message],
    }
}

fn false_height(node: &Node, message: Vec<u8>, random: &mut Random) -> Vec<u8> {
    let height = forge::height_of(&message);
    if message[0] == DECIDED || random.percent(10) {
        let (id, entry) = node.app.entry(0, true, 1);
        let signers = vec![node.signer.clone(); random.index(8)];
        return forge::decided(height, &forge::proof(height, &id, &signers), &entry);
    }
    let claimed = random.pick(&[0, height, height + 1, height + 1000, u64::MAX]);
    if message[0] == STATUS { forge::message(STATUS, claimed, &[1, 0]) } else { message }
}

fn from_the_future(node: &Node, random: &mut Random) -> Vec<u8> {
    let (height, (id, entry)) =
        (node.app.height() + random.pick(&[0, 0, 0, 1, 50]), node.app.entry(0, true, 2));
    let round = random.pick(&[0, 3, 1000, (1 << 30) - 2, u32::MAX - 3]) + random.below(4) as u32;
    let claim = Claim::new(random.pick(&[PROPOSAL, PREVOTE, PRECOMMIT]), round, Some(id));
    forge::notes(height, &[claim.sign(&node.signer, height)], Some(&entry))
}

pub fn damage(mut message: Vec<u8>, random: &mut Random) -> Vec<u8> {
    let at = random.index(message.len());
    match random.below(5) {
        0 => message.truncate(at),
        1 => message[at] ^= 1 << random.below(8),
        2 => message[at..].iter_mut().take(8).for_each(|byte| *byte = 0xff),
        3 => message[at..].fill_with(|| random.next() as u8),
        _ => message[0] = random.below(7) as u8,
    }
    message
}
