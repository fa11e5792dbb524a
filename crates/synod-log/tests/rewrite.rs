//! Rewriting on disk: a crash leaves the old or the new part, old bytes are erased from every block, and readers are not disturbed.

use std::path::Path;
use std::sync::Arc;

use synod_log::logs::disk::Viewer;
use synod_log::logs::disk::files::Files;
use synod_log::logs::disk::simulated::{SimulatedDisk, Survival};
use synod_log::{Class, DiskLog, Draft, Fault, Log, Options, Part, Position, Read, Waste};

const DIR: &str = "/log";
/// The text that is erased.
const SECRET: &[u8] = b"the owner's secret";

fn options(files: Arc<dyn Files>) -> Options {
    Options { segment_min: 12 << 10, segment_max: 24 << 10, reserve: 8 << 10, files, ..Options::default() }
}

fn open(simulated: &SimulatedDisk) -> Result<DiskLog, Fault> {
    DiskLog::open(DIR, options(Arc::new(simulated.clone())))
}

/// The entry at a position; every fifth contains the secret.
fn entry(position: u64) -> Vec<u8> {
    let mut bytes = format!("{position}:").into_bytes();
    if position.is_multiple_of(5) {
        bytes.extend_from_slice(SECRET);
    }
    bytes.resize(bytes.len() + (position as usize * 37) % 400, b'.');
    bytes
}

/// The rewritten form of an entry; `None` when it stays.
fn redacted(position: u64, old: &[u8]) -> Option<Vec<u8>> {
    old.windows(SECRET.len())
        .any(|window| window == SECRET)
        .then(|| format!("{position}:redacted").into_bytes())
}

fn append(log: &mut DiskLog, count: u64) -> Result<(), Fault> {
    for _ in 0..count {
        log.append(entry(log.tail().0 + 1), Class::Normal)?;
    }
    log.sync()
}

/// Asserts that every entry is there, old or rewritten; those up to `through` must be rewritten.
fn check(log: &mut DiskLog, through: u64) {
    let mut next = log.oldest();
    while next <= log.durable() {
        let Read::Entries(found) = log.read(next, 1000).unwrap() else { panic!("{next} trimmed") };
        for found in found {
            assert_eq!(found.position, next);
            let old = entry(next.0);
            let new = redacted(next.0, &old).unwrap_or_else(|| old.clone());
            assert!(
                found.entry[..] == new[..] || (next.0 > through && found.entry[..] == old[..]),
                "entry at {next}"
            );
            next = next.next();
        }
    }
}

fn draft(log: &DiskLog, part: &Part) -> Result<Option<Draft>, Fault> {
    // Both forms, next to each other.
    let part = &Part { compressed: part.first.0 % 3 == 1, ..*part };
    log.rewriter().rewrite(part, &mut |position, old| redacted(position.0, old), &mut |_| ())
}

/// What the owner knew before the crash.
#[derive(Default)]
struct Known {
    acknowledged: u64,
    /// Everything up to here was rewritten and adopted.
    rewritten: u64,
    /// And the old bytes were overwritten.
    wiped: u64,
}

/// Writes a log and redacts its old parts while it continues to write.
fn live(simulated: &SimulatedDisk, known: &mut Known) -> Result<(), Fault> {
    let mut log = open(simulated)?;
    for round in 0..12 {
        append(&mut log, round % 5 + 6)?;
        known.acknowledged = log.durable().0;
    }
    log.turn()?;
    let parts = log.rewriter().parts()?;
    assert!(parts.len() > 1);
    for part in parts {
        let Some(draft) = draft(&log, &part)? else { panic!("{part:?} is there") };
        append(&mut log, 1)?;
        known.acknowledged = log.durable().0;
        let done = log.adopt(draft)?;
        assert!(done.adopted);
        known.rewritten = part.next.0 - 1;
        done.waste.wipe(&mut |_| ())?;
        known.wiped = part.next.0 - 1;
    }
    log.close()
}

#[test]
fn a_crash_at_every_write_of_a_rewrite_leaves_the_old_or_the_new_part() {
    for swaps in [true, false] {
        let disk = || {
            let simulated = SimulatedDisk::new();
            simulated.set_swaps(swaps);
            simulated
        };
        let whole = disk();
        live(&whole, &mut Known::default()).unwrap();
        let calls = whole.calls();
        assert!(calls > 60, "only {calls} calls to crash at");
        let seeds = if std::env::var_os("SYNOD_LONG").is_some() { 200 } else { 8 };
        let survivals =
            [Survival::Nothing, Survival::Everything].into_iter().chain((0..seeds).map(Survival::Some));
        for survival in survivals {
            for call in 1..=calls {
                let simulated = disk();
                simulated.die_at(call);
                let mut known = Known::default();
                live(&simulated, &mut known).unwrap_err();
                // Crash once more, while leftover files are removed.
                let mut left = simulated.after_crash(survival);
                left.die_at(call % 7 + 1);
                let _ = open(&left);
                left = left.after_crash(survival);
                let what = format!("call {call}, {survival:?}, swaps {swaps}");
                let mut log = open(&left).unwrap_or_else(|fault| panic!("{what}: {fault}"));
                assert!(log.durable().0 >= known.acknowledged, "{what}");
                check(&mut log, known.rewritten);
                let names = left.list(Path::new(DIR)).unwrap();
                assert!(!names.iter().any(|name| name.ends_with(".rewrite")), "{what}: {names:?}");
                append(&mut log, 3).unwrap();
                check(&mut log, known.rewritten);
            }
        }
    }
}

#[test]
fn rewritten_bytes_are_erased_from_every_block() {
    for (swaps, last_words) in [(true, true), (true, false), (false, true)] {
        let simulated = SimulatedDisk::new();
        simulated.set_swaps(swaps);
        let mut log = open(&simulated).unwrap();
        append(&mut log, 200).unwrap();
        assert!(simulated.holds(SECRET));
        log.turn().unwrap();
        let mut left = Vec::new();
        for part in log.rewriter().parts().unwrap() {
            let done = log.adopt(draft(&log, &part).unwrap().unwrap()).unwrap();
            left.push(done.waste);
        }
        assert!(simulated.holds(SECRET), "the replaced parts are still on disk");
        if last_words {
            left.into_iter().try_for_each(|waste: Waste| waste.wipe(&mut |_| ())).unwrap();
            check(&mut log, 200);
        } else {
            // The process dies before anything is wiped; the next opening does it.
            drop(left);
            drop(log);
            log = open(&simulated).unwrap();
            check(&mut log, 200);
        }
        assert!(!simulated.holds(SECRET), "swaps {swaps}, wiped {last_words}");
    }
}

#[test]
fn an_abandoned_draft_is_erased() {
    let simulated = SimulatedDisk::new();
    let mut log = open(&simulated).unwrap();
    append(&mut log, 100).unwrap();
    log.turn().unwrap();
    let parts = log.rewriter().parts().unwrap();
    let idle = |log: &DiskLog| {
        let mut rewriter = log.rewriter();
        let first = rewriter.parts().unwrap()[0];
        rewriter.rewrite(&first, &mut |_, _| None, &mut |_| ()).unwrap().unwrap()
    };
    // Unchanged copies that are never adopted: a later draft or the next opening erases them.
    drop(idle(&log));
    drop(idle(&log));
    for part in &parts {
        let done = log.adopt(draft(&log, part).unwrap().unwrap()).unwrap();
        done.waste.wipe(&mut |_| ()).unwrap();
    }
    assert!(!simulated.holds(SECRET));
    drop(idle(&log));
    drop(log);
    let names = simulated.list(Path::new(DIR)).unwrap();
    assert!(names.iter().any(|name| name.ends_with(".rewrite")), "{names:?}");
    let mut log = open(&simulated).unwrap();
    check(&mut log, 100);
    assert!(simulated.list(Path::new(DIR)).unwrap().iter().all(|name| !name.ends_with(".rewrite")));
}

#[test]
fn files_kept_for_reuse_can_be_erased() {
    let simulated = SimulatedDisk::new();
    let mut log = open(&simulated).unwrap();
    append(&mut log, 300).unwrap();
    let end = log.durable().next();
    log.trim(end).unwrap();
    let spares = |simulated: &SimulatedDisk| {
        let names =
            simulated.list(Path::new(DIR)).unwrap().into_iter().filter(|name| name.starts_with("spare"));
        names.map(|name| simulated.bytes(&Path::new(DIR).join(name))).collect::<Vec<_>>()
    };
    let finds =
        |all: &[Vec<u8>]| all.iter().any(|bytes| bytes.windows(SECRET.len()).any(|window| window == SECRET));
    assert!(finds(&spares(&simulated)), "a trimmed segment is kept for reuse with its content");
    let waste = log.shed().unwrap();
    // During wiping the log continues with new files.
    append(&mut log, 20).unwrap();
    waste.wipe(&mut |_| ()).unwrap();
    assert!(!finds(&spares(&simulated)));
    append(&mut log, 300).unwrap();
    check(&mut log, 0);
    drop(log);
    check(&mut open(&simulated).unwrap(), 0);
}

#[test]
fn remains_of_an_earlier_use_are_erased_by_a_rewrite() {
    let simulated = SimulatedDisk::new();
    let mut log = open(&simulated).unwrap();
    append(&mut log, 300).unwrap();
    log.trim(Position(290)).unwrap();
    // Use the recycled files again, without secrets, and close them before they are full.
    for _ in 0..3 {
        log.append(b"plain".to_vec(), Class::Normal).unwrap();
        log.turn().unwrap();
    }
    log.shed().unwrap().wipe(&mut |_| ()).unwrap();
    let parts = log.rewriter().parts().unwrap();
    let recycled: Vec<&Part> = parts.iter().filter(|part| part.recycled).collect();
    assert!(!recycled.is_empty());
    let in_file = |part: &Part| {
        let names = simulated.list(Path::new(DIR)).unwrap();
        let segments = names.iter().filter(|name| name.ends_with(".segment"));
        let bytes = segments.map(|name| simulated.bytes(&Path::new(DIR).join(name)));
        let mut of_part = bytes.filter(|bytes| bytes[24..32] == part.first.0.to_le_bytes());
        of_part.any(|bytes| bytes.windows(SECRET.len()).any(|window| window == SECRET))
    };
    assert!(recycled.iter().any(|part| in_file(part)), "an old frame is behind the new ones");
    for part in &recycled {
        let kept = log.rewriter().rewrite(part, &mut |_, _| None, &mut |_| ()).unwrap().unwrap();
        assert_eq!(kept.changed, 0);
        log.adopt(kept).unwrap().waste.wipe(&mut |_| ()).unwrap();
        assert!(part.first.0 <= 290 || !in_file(part));
    }
}

#[test]
fn a_full_disk_refuses_a_draft_and_changes_nothing() {
    let simulated = SimulatedDisk::new();
    let mut log = open(&simulated).unwrap();
    append(&mut log, 200).unwrap();
    log.turn().unwrap();
    let part = log.rewriter().parts().unwrap()[0];
    for spare in [0, 3_000] {
        simulated.set_budget(Some(simulated.used() + spare));
        assert!(matches!(draft(&log, &part), Err(Fault::Full { .. })));
    }
    simulated.set_budget(None);
    assert_eq!(
        simulated.list(Path::new(DIR)).unwrap().iter().filter(|name| name.ends_with(".rewrite")).count(),
        0
    );
    check(&mut log, 0);
    assert!(log.adopt(draft(&log, &part).unwrap().unwrap()).unwrap().adopted);
    check(&mut log, part.next.0 - 1);
}

#[test]
fn a_part_that_was_rewritten_or_trimmed_is_not_rewritten_again() {
    let simulated = SimulatedDisk::new();
    let mut log = open(&simulated).unwrap();
    append(&mut log, 200).unwrap();
    log.turn().unwrap();
    let parts = log.rewriter().parts().unwrap();
    let (first, second) = (draft(&log, &parts[0]).unwrap().unwrap(), parts[1]);
    assert!(log.adopt(first).unwrap().adopted);
    assert!(draft(&log, &parts[0]).unwrap().is_none(), "its generation has changed");
    let late = draft(&log, &second).unwrap().unwrap();
    log.trim(second.next).unwrap();
    let done = log.adopt(late).unwrap();
    assert!(!done.adopted);
    done.waste.wipe(&mut |_| ()).unwrap();
    check(&mut log, 0);
    drop(log);
    check(&mut open(&simulated).unwrap(), 0);
}

#[test]
fn a_rewriter_stops_when_the_log_is_dropped() {
    let simulated = SimulatedDisk::new();
    let mut log = open(&simulated).unwrap();
    append(&mut log, 200).unwrap();
    log.turn().unwrap();
    let (mut rewriter, mut probe) = (log.rewriter(), log.rewriter());
    let part = rewriter.parts().unwrap()[0];
    let (begun, has_begun) = std::sync::mpsc::channel();
    let other = std::thread::spawn(move || {
        // The owner drops the log during the work, and has to wait.
        let pace = &mut |_| {
            begun.send(()).unwrap();
            while probe.parts().is_ok() {
                std::thread::yield_now();
            }
        };
        let ended = rewriter.rewrite(&part, &mut |_, _| None, pace);
        assert!(matches!(ended, Err(Fault::Closed)), "{ended:?}");
        assert!(matches!(rewriter.parts(), Err(Fault::Closed)));
    });
    has_begun.recv().unwrap();
    drop(log);
    let calls = simulated.calls();
    other.join().unwrap();
    assert_eq!(simulated.calls(), calls, "nothing is touched after the log was dropped");
    check(&mut open(&simulated).unwrap(), 0);
}

#[test]
fn damage_in_a_part_is_reported_and_nothing_is_adopted() {
    let simulated = SimulatedDisk::new();
    let mut log = open(&simulated).unwrap();
    append(&mut log, 200).unwrap();
    log.turn().unwrap();
    let part = log.rewriter().parts().unwrap()[0];
    let first = Path::new(DIR).join("0000000001.segment");
    simulated.flip(&first, 4096 + 60, 2);
    let Err(Fault::Damaged { file, offset, .. }) = draft(&log, &part) else {
        panic!("damage was not detected")
    };
    assert_eq!((file, offset), (first, 4096));
}

/// Reads from `next` on until there are no more entries; returns how many were rewritten.
fn catch_up(viewer: &mut Viewer, next: &mut u64, bytes: usize) -> usize {
    let mut new = 0;
    loop {
        let Read::Entries(found) = viewer.read(Position(*next), bytes).unwrap() else { panic!("trimmed") };
        if found.is_empty() {
            return new;
        }
        for delivered in found {
            assert_eq!(delivered.position.0, *next, "no repeats and no gaps");
            let old = entry(*next);
            let rewritten = redacted(*next, &old).unwrap_or_else(|| old.clone());
            let is_new = delivered.entry[..] == rewritten[..];
            assert!(is_new || delivered.entry[..] == old[..], "entry at {next}: {:?}", delivered.entry);
            new += usize::from(is_new && rewritten != old);
            *next += 1;
        }
    }
}

/// A log on a real disk whose segments are larger than what a reader reads at once.
fn large(dir: &Path) -> DiskLog {
    let options =
        Options { segment_min: 1 << 20, segment_max: 1 << 20, reserve: 8 << 10, ..Options::default() };
    DiskLog::open(dir, options).unwrap()
}

/// Rewrites every part and overwrites the old bytes.
fn rewrite_all(log: &mut DiskLog) {
    for part in log.rewriter().parts().unwrap() {
        let done = log.adopt(draft(log, &part).unwrap().unwrap()).unwrap();
        assert!(done.adopted);
        done.waste.wipe(&mut |_| ()).unwrap();
    }
}

#[test]
fn a_viewer_continues_when_its_segment_is_replaced_and_overwritten() {
    let dir = tempfile::tempdir().unwrap();
    let mut log = large(dir.path());
    for _ in 0..100 {
        append(&mut log, 150).unwrap();
    }
    log.turn().unwrap();
    // Viewers at many positions, with index points for others.
    let mut viewers: Vec<(Viewer, u64)> = Vec::new();
    for from in (1..=15_000).step_by(487) {
        let mut viewer = Viewer::open(dir.path()).unwrap();
        let Read::Entries(some) = viewer.read(Position(from), 3000).unwrap() else { panic!("trimmed") };
        viewers.push((viewer, from + some.len() as u64));
    }
    rewrite_all(&mut log);
    append(&mut log, 50).unwrap();
    let mut new = 0;
    for (viewer, next) in &mut viewers {
        let from = *next;
        new += catch_up(viewer, next, 7000);
        assert_eq!(*next, 15_051);
        // Jump back and forth with the viewer's index.
        for jump in [from, 15_000, 1, from / 2 + 1, 7_777] {
            let Read::Entries(found) = viewer.read(Position(jump), 1).unwrap() else { panic!("trimmed") };
            assert_eq!(found[0].position, Position(jump));
        }
    }
    assert!(new > 10_000, "most entries were rewritten: {new}");
}

#[test]
fn a_viewer_reads_everything_during_repeated_rewrites() {
    let dir = tempfile::tempdir().unwrap();
    let mut log = large(dir.path());
    for _ in 0..100 {
        append(&mut log, 150).unwrap();
    }
    log.turn().unwrap();
    let over = Arc::new(std::sync::atomic::AtomicBool::new(false));
    let reader = |bytes: usize| {
        let (dir, over) = (dir.path().to_owned(), over.clone());
        std::thread::spawn(move || {
            let mut viewer = Viewer::open(&dir).unwrap();
            let mut rounds = 0;
            while !over.load(std::sync::atomic::Ordering::Relaxed) || rounds == 0 {
                let mut next = 1;
                catch_up(&mut viewer, &mut next, bytes);
                assert_eq!(next, 15_001);
                rounds += 1;
            }
            rounds
        })
    };
    let readers = [reader(500), reader(30_000)];
    for _ in 0..6 {
        rewrite_all(&mut log);
    }
    over.store(true, std::sync::atomic::Ordering::Relaxed);
    assert!(readers.into_iter().all(|reader| reader.join().unwrap() > 0));
    assert_eq!(log.verify().unwrap(), 15_000);
}

#[test]
fn a_compressed_segment_is_searched_and_each_flipped_bit_is_damage() {
    let dir = tempfile::tempdir().unwrap();
    let mut log = DiskLog::open(dir.path(), Options::default()).unwrap();
    append(&mut log, 200).and_then(|()| log.turn()).unwrap();
    rewrite_all(&mut log);
    let holding = |text: &[u8]| Viewer::open(dir.path())?.compressed_with(|entry| entry.ends_with(text));
    let [path] = &holding(b"200:redacted").unwrap()[..] else { panic!("one segment has it") };
    let whole = std::fs::read(path).unwrap();
    assert_eq!((whole.len(), holding(SECRET).unwrap().len()), (8 << 10, 0));
    let turn = whole.windows(4).rposition(|it| it == b"SYNR").unwrap();
    for at in (0..64).chain(4096..turn) {
        let mut flipped = whole.clone();
        flipped[at] ^= 1 << (at % 8);
        std::fs::write(path, flipped).unwrap();
        assert!(matches!(holding(SECRET), Err(Fault::Damaged { .. })), "byte {at}");
    }
}
