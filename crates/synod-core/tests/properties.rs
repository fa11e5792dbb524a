//! Properties of every space, tested on random lives.
//!
//! `SYNOD_LONG=1` runs ten thousand cases of each.

mod extremes;

use crate::common::life::{Dice, Life};
use crate::common::play::games;
use crate::common::{OWNER, Who, node, replay, request, serial};
use extremes::{edge, extremes};
use proptest::prelude::*;
use synod_core::effects::{Item, items};
use synod_core::entry::{Entry, HEADER_BYTES, Header, Request, compose, erase};
use synod_core::fold::{Applied, FOLD_VERSION, Fold, Stop};
use synod_core::ids::{Epoch, Fence, Index, Millis, Serial};
use synod_core::machines::{Usage, agent, kv, lock, mail, queue, space};

fn lives() -> impl Strategy<Value = Vec<Dice>> {
    proptest::collection::vec(any::<Dice>(), 1..80)
}

fn live(dice: &[Dice]) -> Life {
    let mut life = Life::default();
    dice.iter().for_each(|dice| life.step(dice));
    life
}

/// The state that a refusal must not change. Liveness is included, because the test has sent the same request before.
fn state(fold: &Fold) -> (Vec<Vec<u8>>, u64, usize) {
    let machines = (1..=u8::MAX).map(|machine| fold.machines.state(machine)).collect();
    (machines, serial(fold), fold.parked())
}

proptest! {
    #![proptest_config(games(200))]

    /// The same bytes give the same effects, chains and state; a checkpoint at any point plus the rest of the log gives the whole state.
    #[test]
    fn replay_is_live_and_a_checkpoint_with_its_tail_is_the_whole(dice in lives(), cut in any::<prop::sample::Index>()) {
        let life = live(&dice);
        life.ask_around(dice[0][3]);
        life.world.check_replay();
        let log = &life.world.log;
        let cut = cut.index(log.len() + 1);
        let mut whole = replay(&log[..cut]).unwrap();
        let (saved, _) = whole.save();
        let mut loaded = Fold::load(&saved).unwrap();
        loaded.check();
        prop_assert!(loaded.save().0 == saved, "read back it writes the same bytes");
        for bytes in &log[cut..] {
            prop_assert_eq!(whole.apply(bytes), loaded.apply(bytes));
            prop_assert_eq!(&whole.effects().stream, &loaded.effects().stream);
            prop_assert_eq!(&whole.effects().heads, &loaded.effects().heads);
        }
        prop_assert!(loaded.save() == life.world.fold.save(), "a checkpoint and the rest of the log give the whole state");
    }

    /// Erasing any payloads from the log at any time changes no outcome and no canonical state, only the bodies are missing.
    #[test]
    fn a_log_without_some_of_its_payloads_folds_to_the_same(dice in lives(), seed in any::<u64>(), cut in any::<prop::sample::Index>()) {
        let life = live(&dice);
        let log = &life.world.log;
        let mut erased = synod_rig::random::Dice(seed);
        let thin: Vec<Vec<u8>> = log.iter().map(|bytes| {
            let thin = erase(bytes, |_| erased.below(4) != 0);
            thin.unwrap_or_else(|| bytes.clone())
        }).collect();
        let (mut whole, mut fold) = (Fold::new(), Fold::new());
        let cut = cut.index(log.len());
        for (nth, (bytes, thin)) in log.iter().zip(&thin).enumerate() {
            prop_assert_eq!(whole.apply(bytes), fold.apply(thin));
            prop_assert_eq!(&whole.effects().stream, &fold.effects().stream);
            if nth == cut {
                // A restart from a checkpoint made before the payloads were erased.
                fold = Fold::load(&whole.save().0).unwrap();
            }
        }
        prop_assert_eq!((whole.chain(), whole.outcomes()), (fold.chain(), fold.outcomes()));
        prop_assert!(whole.save().1 == fold.save().1, "the canonical state is the same");
        fold.check();
    }

    /// The refusal of a command or of a whole transaction changes nothing.
    #[test]
    fn a_refusal_changes_nothing(dice in lives(), what in any::<u32>(), how in any::<u32>()) {
        let mut life = live(&dice);
        // All passed deadlines have been handled, so that only the request itself could change anything.
        while life.world.fold.due().is_some_and(|due| due <= life.world.fold.time()) {
            life.world.pulse();
        }
        for n in 0..12u32 {
            let action = life.action(what.wrapping_add(n), how.rotate_left(n));
            let who = Who { principal: action.principal, ..Who::agent(&action.agent) };
            // A later index exists once the refused request itself is in the log, so this command is not refused twice.
            if action.name == "space.redact" {
                continue;
            }
            let Ok(request) = request(who, action.name, &action.json) else { continue };
            // The first attempt records that its agent is active.
            life.world.entry(std::slice::from_ref(&request));
            // A request that succeeds may end the waits of others with a refusal.
            let index = life.world.fold.index();
            let effects = life.world.fold.effects();
            // Each protected command is kept, and asks people.
            let asked = items(&effects.stream).count() > 1;
            if asked || !effects.refusals.iter().any(|(at, _)| *at == index) {
                continue;
            }
            let before = state(&life.world.fold);
            life.world.entry(std::slice::from_ref(&request));
            let effects = life.world.fold.effects();
            prop_assert_eq!(effects.refusals.len(), 1, "{} {} was refused once and not again", action.name, action.json);
            prop_assert_eq!(items(&effects.stream).count(), 1, "nothing but the refusal");
            prop_assert!(state(&life.world.fold) == before, "{} {} was refused and left something", action.name, action.json);
        }
    }

    /// Repeated entries, and entries of a fenced epoch, are ignored.
    #[test]
    fn repeats_and_fenced_epochs_are_ignored(dice in lives(), which in any::<prop::sample::Index>()) {
        let mut life = live(&dice);
        life.world.restart();
        let before = life.world.fold.save();
        let again = life.world.log[which.index(life.world.log.len())].clone();
        prop_assert_eq!(life.world.fold.apply(&again), Ok(Applied::Ignored));
        prop_assert!(life.world.fold.effects().stream.is_empty());
        let request = request(Who::agent("heron"), "kv.put", r#"{"key":"k","value":1}"#).unwrap();
        let fenced = entry_of(life.world.epoch - 1, u64::MAX, life.world.time, std::slice::from_ref(&request));
        prop_assert_eq!(life.world.fold.apply(&fenced), Ok(Applied::Ignored));
        let unopened = entry_of(life.world.epoch + 1, 1, life.world.time, std::slice::from_ref(&request));
        prop_assert_eq!(life.world.fold.apply(&unopened), Ok(Applied::Ignored));
        prop_assert!(life.world.fold.save() == before);
    }

    /// An entry whose writer computed other outcomes stops the fold and changes nothing.
    #[test]
    fn another_history_stops_the_fold(dice in lives(), back in 0usize..8, flip in 0usize..32) {
        let life = live(&dice);
        let log = &life.world.log;
        let mut fold = replay(log).unwrap();
        let at = replay(&log[..log.len().saturating_sub(back).max(1)]).unwrap();
        let mut header = header(life.world.epoch, life.world.seq + 1, life.world.time);
        (header.known, header.known_digest) = (at.index(), at.outcomes());
        prop_assert!(fold.apply(&compose(&header, &[])).is_ok(), "the true digest is no reason to stop");
        header.seq += 1;
        header.known_digest[flip] ^= 1;
        let before = fold.save();
        let stopped = matches!(fold.apply(&compose(&header, &[])), Err(Stop::Diverged { at: index, .. }) if index == at.index());
        prop_assert!(stopped);
        prop_assert!(fold.save() == before);
    }

    /// Damaged bytes are folded or stop the fold; they never cause a panic.
    #[test]
    fn noise_never_panics(dice in lives(), damage in proptest::collection::vec((any::<prop::sample::Index>(), any::<u8>(), 0usize..4), 1..12)) {
        let life = live(&dice);
        let mut fold = Fold::new();
        for (n, bytes) in life.world.log.iter().enumerate() {
            if fold.apply(bytes).is_err() {
                break;
            }
            let (at, byte, how) = &damage[n % damage.len()];
            let mut bytes = bytes.clone();
            // The header is kept and renumbered, so that the damage reaches the requests.
            bytes[24..32].copy_from_slice(&(fold.seq() + 1).to_le_bytes());
            bytes[40..80].fill(0);
            let at = HEADER_BYTES + at.index((bytes.len() - HEADER_BYTES).max(1));
            let inside = at.min(bytes.len() - 1);
            match how {
                0 => bytes[inside] = *byte,
                1 => bytes[inside] ^= 1 << (byte % 8),
                2 => bytes.truncate(at),
                _ => bytes.insert(inside, *byte),
            }
            let _ = fold.apply(&bytes);
            fold.check();
        }
        let (saved, _) = fold.save();
        prop_assert!(Fold::load(&saved).unwrap().save().0 == saved);
    }

    /// Commands with numbers that fit the encoding but exceed the ranges in the specs, which no API would accept.
    #[test]
    fn numbers_that_no_door_lets_through_never_panic(dice in lives(), numbers in proptest::collection::vec(edge(), 8..40)) {
        let mut life = live(&dice);
        for chunk in numbers.chunks(4) {
            let n = |at: usize| chunk[at % chunk.len()];
            let who = Who::agent("heron");
            let requests: Vec<Request> = extremes(&life, &n)
                .iter()
                .map(|command| {
                    let mut request = request(who, "agent.leave", "{}").unwrap();
                    request.bytes.truncate(request.bytes.len() - 2);
                    request.bytes.extend_from_slice(command);
                    request
                })
                .collect();
            life.world.time = life.world.time.saturating_add(n(0) >> 20);
            life.world.entry(&requests);
            life.world.pulse();
            life.ask_around(n(1) as u32);
        }
        life.world.check_replay();
    }

    /// A damaged checkpoint is refused.
    #[test]
    fn a_damaged_checkpoint_is_refused(dice in lives(), at in any::<prop::sample::Index>(), bit in 0u8..8) {
        let (mut saved, _) = live(&dice).world.fold.save();
        let at = at.index(saved.len());
        saved[at] ^= 1 << bit;
        prop_assert!(Fold::load(&saved).is_err());
    }
}

fn header(epoch: u64, seq: u64, time: u64) -> Header {
    Header {
        fold_version: 1,
        writer: 7,
        epoch: Epoch(epoch),
        seq,
        time: Millis(time),
        known: Index(0),
        known_digest: [0; 32],
    }
}

fn entry_of(epoch: u64, seq: u64, time: u64, requests: &[Request]) -> Vec<u8> {
    compose(&header(epoch, seq, time), requests)
}

#[test]
fn only_the_versions_of_releases_are_folded() {
    for fold_version in 0..=FOLD_VERSION + 1 {
        let mut fold = Life::default().world.fold;
        let before = fold.save();
        let stop = fold.apply(&compose(&Header { fold_version, ..header(1, 9, 2_000) }, &[])).err();
        match fold_version {
            1 | 6 | 13 | 34 | 35 => assert_eq!(stop, None),
            ..FOLD_VERSION => assert_eq!(stop, Some(Stop::Unreleased(fold_version))),
            _ => assert_eq!(stop, Some(Stop::Newer(fold_version))),
        }
        assert!(stop.is_none() || fold.save() == before, "{fold_version}");
    }
}

#[test]
fn what_says_nothing_is_one_void_request() {
    let mut life = Life::default();
    let index = life.world.fold.index();
    let applied = life.world.fold.apply(b"\x01 no entry").unwrap();
    assert_eq!(applied, Applied::Folded { first: index.next(), last: index.next() });
    let stream = life.world.fold.effects().stream.clone();
    let only: Vec<_> = items(&stream).map(Result::unwrap).collect();
    assert_eq!(only, [Item::Void(index.next())]);
}

#[test]
fn erasing_a_payload_changes_neither_chains_nor_outcomes() {
    let mut life = Life::default();
    for (name, json) in [
        ("kv.put", r#"{"key":"k","value":{"secret":1}}"#),
        ("queue.push", r#"{"queue":"q","body":"secret"}"#),
        ("queue.claim", r#"{"queue":"q"}"#),
        ("kv.put", r#"{"key":"k","value":2}"#),
        ("kv.delete", r#"{"key":"k"}"#),
        ("queue.purge", r#"{"queue":"q","ended":true}"#),
    ] {
        life.world.run_as("heron", name, json);
    }
    let mut redacted = Fold::new();
    for bytes in &life.world.log {
        redacted.apply(&redact(bytes)).unwrap();
        redacted.check();
    }
    assert_eq!(redacted.chain(), life.world.fold.chain());
    assert_eq!(redacted.outcomes(), life.world.fold.outcomes());
    assert_eq!(redacted.save().1, life.world.fold.save().1, "the canonical state is the same");
}

/// The entry with all its payloads erased.
fn redact(bytes: &[u8]) -> Vec<u8> {
    let entry = Entry::parse(bytes).unwrap();
    let mut out = entry.head.to_vec();
    out.resize(out.len() + entry.payloads().len(), 1);
    out
}

#[test]
fn an_agent_that_a_refused_request_minted_is_not_remembered() {
    let mut life = Life::default();
    let wren = Who::agent("wren");
    // The refusal undoes the creation of the agent, and its number goes to another one.
    life.world.call(wren, "kv.check", r#"{"key":"k"}"#).unwrap_err();
    life.world.run_as("heron", "kv.put", r#"{"key":"k","value":1}"#);
    life.world.call(wren, "kv.check", r#"{"key":"nothing"}"#).unwrap_err();
    life.world.call(wren, "kv.put", r#"{"key":"k","value":2}"#).unwrap();
    let shown = life.world.ask(OWNER, "kv.get", r#"{"key":"k"}"#).unwrap();
    assert!(shown.contains(r#""agent":"wren""#), "{shown}");
    life.world.save_load();
    life.world.check_replay();
}

#[test]
fn one_push_is_granted_to_the_first_of_a_thousand_waiting_claims() {
    let mut life = Life::default();
    let claims: Vec<Request> = (0..1_000)
        .map(|n| {
            let agent = format!("a{n}");
            request(Who::agent(&agent), "queue.claim", r#"{"queue":"q","wait_ms":60000}"#).unwrap()
        })
        .collect();
    life.world.entry(&claims);
    assert_eq!(life.world.fold.parked(), 1_000);
    let first = life.world.fold.effects().first;
    life.world.run_as("heron", "queue.push", r#"{"queue":"q"}"#);
    let stream = life.world.fold.effects().stream.clone();
    let answered: Vec<Index> = items(&stream)
        .filter_map(|item| match item.unwrap() {
            Item::Answer(ticket, _) => Some(ticket),
            _ => None,
        })
        .collect();
    assert_eq!(answered, [first]);
    // Half of the callers disconnect; the next push goes to the first that remains.
    let callers = (1..501)
        .map(|n| space::Absent { ticket: Index(first.0 + n), agent: format!("a{n}").into(), key: None })
        .collect();
    life.world.entry(&[node(&space::Command::Withdraw(space::Withdraw { callers }))]);
    assert_eq!(life.world.fold.parked(), 499);
    life.world.run_as("heron", "queue.push", r#"{"queue":"q"}"#);
    let stats = life.world.ask(OWNER, "queue.list", r#"{"queue":"q","holder":"a501"}"#).unwrap();
    assert!(stats.contains(r#""state":"leased""#), "{stats}");
}
