//! Random work on a journal, which is opened again after crashes and must then have the same content.

use super::*;
use crate::types::Proposal;
use futures_util::FutureExt;
use openraft::vote::RaftLeaderId;
use std::path::Path;
use synod_log::logs::disk::simulated::{SimulatedDisk, Survival};
use synod_log::{DiskLog, Options};

fn open(disk: &SimulatedDisk) -> (Journal, Writer) {
    let files = Arc::new(disk.clone());
    let options = Options {
        segment_min: 12 << 10,
        segment_max: 24 << 10,
        reserve: 8 << 10,
        files,
        ..Options::default()
    };
    let log = DiskLog::open(Path::new("/journal"), options).unwrap();
    Journal::open(Box::new(log), Arc::new(|| {})).unwrap()
}

fn id(term: u64, index: u64) -> LogId {
    LogId::new(openraft::alias::LeaderIdOf::<Types>::new(term, 1).to_committed(), index)
}

/// Vote, newest removed entry, and all others with the size of their payloads.
type Content = (Option<Vote>, Option<LogId>, Vec<(LogId, usize)>);

fn content(journal: &Journal) -> Content {
    let state = journal.state();
    assert_eq!(state.bytes, state.entries.iter().map(size).sum::<usize>());
    let entries = state.entries.iter().map(|entry| (entry.log_id, size(entry))).collect();
    (state.vote, state.kept.0, entries)
}

#[test]
fn a_journal_is_the_same_after_a_crash() {
    let mut dice = synod_rig::random::Dice(7);
    let mut below = |bound| dice.below(bound);
    let mut disk = SimulatedDisk::new();
    let (mut journal, mut writer) = open(&disk);
    let (mut term, mut next, mut removed) = (1, 0, 0);
    for _ in 0..2_000 {
        match below(20) {
            0 => {
                term += 1;
                let _ = journal.save_vote(&Vote::new(term, 1)).now_or_never();
            }
            1 if next > removed => {
                // Another leader decided differently.
                next = removed + below(next - removed);
                let last = next.checked_sub(1).and_then(|last| Some(journal.state().at(last)?.0));
                journal.truncate_after(last).now_or_never().unwrap().unwrap();
                term += 1;
            }
            2..4 if next > removed => {
                removed += 1 + below(next - removed);
                let last = journal.state().at(removed - 1).unwrap().0;
                journal.purge(last).now_or_never().unwrap().unwrap();
            }
            4 if below(4) == 0 => {
                // The member got a copy of the space.
                (removed, next) = (next + 5, next + 5);
                let seed = Note::Kept(Some(id(term, next - 1)), StoredMembership::default()).encode();
                assert!(!journal.has(&seed));
                assert!(journal.begin(&seed).now_or_never().is_none(), "it waits for the disk");
                assert!(journal.has(&seed));
            }
            _ => {
                let entries = (0..1 + below(9)).map(|nth| Entry {
                    log_id: id(term, next + nth),
                    payload: Payload::Normal(Proposal(vec![7; 300].into())),
                });
                let entries: Vec<Entry> = entries.collect();
                next += entries.len() as u64;
                journal.append(entries, IOFlushed::noop()).now_or_never().unwrap().unwrap();
            }
        }
        assert!(writer.work().unwrap());
        if below(10) == 0 {
            let before = content(&journal);
            disk = disk.after_crash(Survival::Nothing);
            (journal, writer) = open(&disk);
            assert_eq!(content(&journal), before);
            assert_eq!(journal.state().last().map(|last| last.index() + 1).unwrap_or(0), next);
        }
    }
    assert!(removed > 1_000 && disk.used() < 1 << 20, "removed {removed}, {} bytes", disk.used());
}

#[test]
fn an_empty_journal_keeps_the_vote_and_the_last_removed_entry() {
    let disk = SimulatedDisk::new();
    let (mut journal, mut writer) = open(&disk);
    let _ = journal.save_vote(&Vote::new(3, 1)).now_or_never();
    for index in 0..1_000 {
        let entry = Entry { log_id: id(3, index), payload: Payload::Blank };
        journal.append([entry], IOFlushed::noop()).now_or_never().unwrap().unwrap();
        journal.purge(id(3, index)).now_or_never().unwrap().unwrap();
        assert!(writer.work().unwrap());
        let (reopened, _) = open(&disk.after_crash(Survival::Nothing));
        assert_eq!(content(&reopened), (Some(Vote::new(3, 1)), Some(id(3, index)), Vec::new()));
    }
}

#[test]
fn an_erasure_tells_removed_entries_from_the_others() {
    let disk = SimulatedDisk::new();
    let (mut journal, mut writer) = open(&disk);
    let entry =
        |index| Entry { log_id: id(1, index), payload: Payload::Normal(Proposal(vec![index as u8].into())) };
    journal.append((0..4).map(entry), IOFlushed::noop()).now_or_never().unwrap().unwrap();
    journal.purge(id(1, 1)).now_or_never().unwrap().unwrap();
    let (before, removed) = (content(&journal), Mutex::new(Vec::new()));
    let edit = |bytes: &[u8], is_removed: bool| {
        locked(&removed).extend(bytes.first().filter(|_| is_removed).copied());
        is_removed.then(Vec::new)
    };
    std::thread::scope(|scope| {
        let erasing = scope.spawn(|| journal.erase(&edit, &mut |_| {}).unwrap());
        while !erasing.is_finished() {
            assert!(writer.work().unwrap());
        }
    });
    assert_eq!(*locked(&removed), [0, 1]);
    assert_eq!(content(&open(&disk.after_crash(Survival::Nothing)).0), before);
}
