//! One engine, node 0 of four, with messages that the test signs in the name of the other three.
//!
//! At height 1, node `(1 + round) % 4` proposes.

use std::time::Duration;

use synod_bft::{Engine, Evidence, Id, Key, Signer, check_proof};
use synod_log::logs::disk::simulated::Survival;

use crate::forge::{self, Claim, FETCH, PRECOMMIT, PREVOTE, PROPOSAL, SPACE, STATUS, WANT};
use crate::liar::damage;
use crate::node::{Node, TIMEOUT};
use crate::random::Random;

type Entry = (Id, Vec<u8>);

struct Script {
    node: Node,
    engine: Engine,
    keys: Vec<Key>,
}

impl Script {
    fn new() -> Script {
        let mut node = Node::new(0, 0b1111);
        node.app.pending.insert(1);
        Script::start(node)
    }

    fn start(node: Node) -> Script {
        let keys = (0..4).map(|node| forge::signer(node).key()).collect();
        let mut script = Script { engine: node.open().unwrap(), node, keys };
        script.begin();
        script
    }

    fn begin(&mut self) {
        let height = self.node.app.height();
        self.engine.begin(&mut self.node.app, height, &self.keys).unwrap();
    }

    fn restart(mut self) -> Script {
        self.node.crash(Survival::Nothing);
        self.node.app.sent.clear();
        Script::start(self.node)
    }

    fn entry(&self, salt: u64) -> Entry {
        self.node.app.entry(0, true, salt)
    }

    fn receive(&mut self, from: usize, message: &[u8]) {
        self.engine.receive(&mut self.node.app, &forge::signer(from).key(), message).unwrap();
    }

    fn notes(&mut self, signers: &[usize], claim: Claim, entry: Option<&[u8]>) {
        let height = self.node.app.height();
        let notes: Vec<_> = signers.iter().map(|node| claim.sign(&forge::signer(*node), height)).collect();
        self.receive(signers[0], &forge::notes(height, &notes, entry));
    }

    fn propose(&mut self, round: u32, (id, entry): &Entry, polka: Option<u32>) {
        let proposer = (self.node.app.height() as usize + round as usize) % 4;
        self.notes(&[proposer], Claim { kind: PROPOSAL, round, id: Some(*id), polka }, Some(entry));
    }

    fn vote(&mut self, signers: &[usize], kind: u8, round: u32, id: Option<Id>) {
        self.notes(signers, Claim::new(kind, round, id), None);
    }

    fn wait(&mut self, time: Duration) {
        self.node.app.now += time;
        self.engine.tick(&mut self.node.app).unwrap();
    }

    /// The entry that the node has signed for in a step: `None` for no message, `Some(None)` for nil.
    fn signed(&self, kind: u8, round: u32) -> Option<Option<Id>> {
        let claims = self.node.app.sent.iter().flat_map(|(_, message)| forge::claims(message));
        let own =
            claims.filter(|(key, claim)| (*key, claim.kind, claim.round) == (self.keys[0], kind, round));
        let ids: Vec<_> = own.map(|(_, claim)| claim.id).collect();
        assert!(ids.windows(2).all(|pair| pair[0] == pair[1]));
        ids.first().copied()
    }

    fn lock(&mut self, entry: &Entry) {
        self.propose(0, entry, None);
        self.vote(&[1, 2], PREVOTE, 0, Some(entry.0));
        assert_eq!(self.signed(PRECOMMIT, 0), Some(Some(entry.0)));
    }
}

#[test]
fn a_vote_stays_the_same_after_a_crash() {
    let mut script = Script::new();
    let (first, second) = (script.entry(1), script.entry(2));
    script.propose(0, &first, None);
    let mut script = script.restart();
    script.propose(0, &second, None);
    script.wait(TIMEOUT);
    assert_eq!(script.signed(PREVOTE, 0), Some(Some(first.0)));
}

#[test]
fn a_lock_survives_crashes_and_yields_to_a_later_polka() {
    let mut script = Script::new();
    let (first, second) = (script.entry(1), script.entry(2));
    script.lock(&first);
    for round in [1, 2] {
        script = script.restart();
        script.vote(&[1, 2], PREVOTE, round, None);
        script.propose(round, &second, None);
        assert_eq!(script.signed(PREVOTE, round), Some(None));
    }

    let mut script = script.restart();
    script.vote(&[1, 2], PREVOTE, 3, None);
    assert_eq!(script.signed(PROPOSAL, 3), Some(Some(first.0)));
    assert!(script.node.app.sent.iter().any(|(_, message)| message.ends_with(&first.1)));

    script.vote(&[1, 2], PREVOTE, 500, None);
    script.propose(500, &second, Some(4));
    assert_eq!(script.signed(PREVOTE, 500), None);
    script.vote(&[1, 2, 3], PREVOTE, 4, Some(second.0));
    assert_eq!(script.signed(PREVOTE, 500), Some(Some(second.0)));
}

#[test]
fn the_votes_that_ended_a_round_are_passed_on_after_a_crash() {
    let mut script = Script::new();
    script.vote(&[1, 2, 3], PRECOMMIT, 0, None);
    script.wait(TIMEOUT / 2);
    script.wait(TIMEOUT * 2);
    assert_eq!(script.signed(PREVOTE, 1), Some(None));
    let mut script = script.restart();
    script.wait(TIMEOUT);
    let claims = forge::claims(&script.node.app.sent[0].1);
    assert_eq!(claims.iter().filter(|(_, claim)| claim.kind == PRECOMMIT).count(), 3);
}

#[test]
fn a_polka_counts_even_with_a_liars_third_vote() {
    let mut script = Script::new();
    let entries = [1, 2, 3].map(|salt| script.entry(salt));
    for entry in &entries[..2] {
        script.propose(0, entry, None);
        script.vote(&[1], PREVOTE, 0, Some(entry.0));
    }
    let (id, entry) = &entries[2];
    script.notes(&[1, 2, 3], Claim::new(PREVOTE, 0, Some(*id)), Some(entry));
    assert_eq!(script.signed(PRECOMMIT, 0), Some(Some(*id)));
}

#[test]
fn a_decision_is_repeated_when_the_host_has_lost_it() {
    let mut script = Script::new();
    let entry = script.entry(1);
    script.lock(&entry);
    script.vote(&[1, 2], PRECOMMIT, 0, Some(entry.0));
    let mut script = script.restart();
    assert_eq!(script.engine.decided(), Some(entry.1));
    assert_eq!(script.engine.decided(), None);
    assert_eq!(script.engine.proof(2).unwrap(), None);
}

#[test]
fn a_node_does_not_vote_below_its_last_vote() {
    let mut script = Script::new();
    let first = script.entry(1);
    script.lock(&first);
    script.vote(&[1, 2], PRECOMMIT, 0, Some(first.0));
    script.node.app.apply(script.engine.decided().unwrap());
    script.begin();
    let second = script.entry(2);
    script.propose(0, &second, None);

    script.node.app.chain.clear();
    script.node.app.pending.insert(2);
    let mut script = script.restart();
    script.wait(TIMEOUT * 5);
    assert_eq!(script.engine.status().round, None);
    script.propose(0, &first, None);
    script.node.app.apply(script.engine.decided().unwrap());
    script.node.app.sent.clear();
    script.begin();
    script.wait(TIMEOUT);
    assert_eq!(script.signed(PREVOTE, 0), Some(Some(second.0)));
}

#[test]
fn an_entry_from_the_future_waits_for_the_clock_or_the_timeout() {
    for (time_ms, is_accepted) in [(50, true), (u64::MAX, false)] {
        let mut script = Script::new();
        let entry = script.node.app.entry(time_ms, true, 1);
        script.propose(0, &entry, None);
        script.wait(Duration::from_millis(49));
        assert_eq!(script.signed(PREVOTE, 0), None);
        script.wait(Duration::from_millis(1));
        script.wait(TIMEOUT);
        assert_eq!(script.signed(PREVOTE, 0), Some(is_accepted.then_some(entry.0)));
    }
}

#[test]
fn contradictions_are_reported_once_and_hold() {
    let mut script = Script::new();
    for salt in [1, 2, 3, 2] {
        let entry = script.entry(salt);
        script.propose(0, &entry, None);
        script.vote(&[1], PREVOTE, 0, Some(entry.0));
        script.vote(&[1], PRECOMMIT, 0, Some(entry.0));
    }
    let found = &script.node.app.evidence;
    assert_eq!(found.iter().map(|one| one.kind).collect::<Vec<_>>(), ["proposal", "prevote", "precommit"]);
    assert!(found.iter().all(|one| one.key == script.keys[1] && one.holds(&SPACE) && !one.holds(&[0; 32])));
    let one = || found[1].clone();
    let false_ones = [
        Evidence { second: one().first, ..one() },
        Evidence { second: found[2].second.clone(), ..one() },
        Evidence { key: script.keys[2], ..one() },
        Evidence { height: 2, ..one() },
        Evidence { round: 1, ..one() },
        Evidence { kind: "precommit", ..one() },
    ];
    assert!(false_ones.iter().all(|one| !one.holds(&SPACE)));
}

#[test]
fn a_proof_needs_a_quorum_of_different_members() {
    let mut signers: Vec<Signer> = (0..5).map(forge::signer).collect();
    signers.sort_by_key(Signer::key);
    let (members, id): (Vec<Key>, Id) = (signers[..4].iter().map(Signer::key).collect(), [1; 32]);
    let proof =
        |who: &[usize]| forge::proof(5, &id, &who.iter().map(|at| signers[*at].clone()).collect::<Vec<_>>());
    let good = proof(&[0, 1, 3]);
    assert!(check_proof(&SPACE, &members, 5, &id, &good));
    assert!(!check_proof(&[0; 32], &members, 5, &id, &good));
    assert!(!check_proof(&SPACE, &members, 6, &id, &good));
    assert!(!check_proof(&SPACE, &members, 5, &[2; 32], &good));
    for who in [&[][..], &[0, 1], &[0, 1, 1], &[0, 1, 0], &[0, 1, 4]] {
        assert!(!check_proof(&SPACE, &members, 5, &id, &proof(who)), "{who:?}");
    }
    for at in 0..good.len() {
        let mut changed = good.clone();
        changed[at] ^= 1;
        assert!(
            !check_proof(&SPACE, &members, 5, &id, &changed)
                && !check_proof(&SPACE, &members, 5, &id, &good[..at])
        );
    }
}

#[test]
fn a_flood_changes_no_round_and_is_not_kept() {
    let mut script = Script::new();
    let calls = script.node.disk.calls();
    for round in 0..500 {
        for salt in 0..3 {
            let id = Some(script.entry(salt).0);
            script.vote(&[3], PREVOTE, round, id);
            script.vote(&[9], PREVOTE, round, id);
        }
        script.receive(4 + round as usize % 200, &forge::message(STATUS, u64::MAX, &[1, 0]));
    }
    assert_eq!(script.node.disk.calls(), calls);
    assert_eq!(script.node.app.evidence.len(), 2);
    assert_eq!(script.engine.status().round, Some(0));
    assert!(script.engine.status().peers.len() <= 4 + 64);
    script.wait(TIMEOUT / 2);
    let largest = script.node.app.sent.iter().map(|(_, message)| forge::claims(message).len()).max();
    assert_eq!(largest, Some(5));
}

#[test]
fn damaged_messages_cause_no_panic_and_no_error() {
    let (mut script, mut random) = (Script::new(), Random::new(1));
    let ((id, entry), liar) = (script.entry(1), forge::signer(1));
    let samples = [
        forge::notes(1, &[Claim::new(PROPOSAL, 0, Some(id)).sign(&liar, 1)], Some(&entry)),
        forge::decided(1, &forge::proof(1, &id, &[liar]), &entry),
        forge::message(STATUS, 1, &[1, 0]),
        forge::message(FETCH, 0, &[]),
        forge::message(WANT, 1, &id),
    ];
    for _ in 0..20_000 {
        let message = damage(samples[random.index(samples.len())].clone(), &mut random);
        script.receive(random.index(6), &message);
        script.wait(Duration::from_millis(1));
    }
    assert_eq!(script.engine.decided(), None);
}

#[test]
fn after_a_failed_flush_nothing_is_sent() {
    let mut script = Script::new();
    script.node.disk.fail_flush(1);
    for _ in 0..2 {
        script.node.app.now += TIMEOUT;
        assert!(script.engine.tick(&mut script.node.app).is_err());
    }
    assert!(script.node.app.sent.is_empty());
}

#[test]
fn begin_refuses_a_gap_in_the_proofs_and_invalid_members() {
    for (height, members) in [(0, &[[1; 32]][..]), (2, &[[1; 32]]), (1, &[]), (1, &[[1; 32]; 2])] {
        let mut script = Script::new();
        assert!(script.engine.begin(&mut script.node.app, height, members).is_err());
    }
}

#[test]
fn an_engine_can_move_to_another_thread() {
    fn is_send<T: Send>() {}
    is_send::<(Engine, synod_bft::Error)>();
}
