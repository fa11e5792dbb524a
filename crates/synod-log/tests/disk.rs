//! Tests of the disk log: sizes, reuse of files, the reserve, the lock.

mod filling;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use filling::{check_full_disk, put};
use synod_log::logs::disk::simulated::SimulatedDisk;
use synod_log::{Class, DiskLog, Fault, Log, Options, Pool, Position, Read};

const KB: u64 = 1 << 10;

fn on(simulated: &SimulatedDisk) -> Options {
    Options {
        segment_min: 16 * KB,
        segment_max: 128 * KB,
        reserve: 16 * KB,
        files: Arc::new(simulated.clone()),
        ..Options::default()
    }
}

fn open(simulated: &SimulatedDisk) -> DiskLog {
    DiskLog::open("/log", on(simulated)).unwrap()
}

/// Names and lengths of the files in a directory whose name contains `suffix`.
fn sizes(dir: &Path, suffix: &str) -> BTreeMap<String, u64> {
    let files = std::fs::read_dir(dir).unwrap().map(|file| file.unwrap());
    let named = files.map(|file| (file.file_name().into_string().unwrap(), file.metadata().unwrap().len()));
    named.filter(|(name, _)| name.contains(suffix)).collect()
}

#[test]
fn segments_double_up_to_their_limit() {
    let dir = tempfile::tempdir().unwrap();
    let options =
        Options { segment_min: 16 * KB, segment_max: 64 * KB, reserve: 16 * KB, ..Options::default() };
    let mut log = DiskLog::open(dir.path(), options).unwrap();
    while sizes(dir.path(), "segment").len() < 5 {
        put(&mut log, 3000, Class::Normal).unwrap();
    }
    let lengths: Vec<u64> = sizes(dir.path(), "segment").into_values().collect();
    assert_eq!(lengths, [16 * KB, 32 * KB, 64 * KB, 64 * KB, 64 * KB]);
    let first = std::fs::metadata(dir.path().join("0000000001.segment")).unwrap();
    use std::os::unix::fs::MetadataExt;
    assert!(first.blocks() * 512 >= 16 * KB, "the file is filled, not sparse");
}

#[test]
fn the_files_of_a_node_begin_small_and_double() {
    let dir = tempfile::tempdir().unwrap();
    let pool = Pool::start();
    let mut log = DiskLog::open(dir.path(), Options::with_pool(pool.clone())).unwrap();
    let all = |kind| sizes(dir.path(), kind).into_values().collect::<Vec<_>>();
    assert_eq!([all("segment"), all("spare")], [[32 << 10]; 2]);
    // After the first quarter of a segment the pool prepares the next one.
    put(&mut log, 20 << 10, Class::Normal).unwrap();
    pool.settle();
    assert!(all("spare").contains(&(64 << 10)));
    put(&mut log, 20 << 10, Class::Normal).unwrap();
    pool.settle();
    assert_eq!(all("segment"), [32 << 10, 64 << 10]);
    assert!(!all("spare").contains(&(32 << 10)), "the reserve has grown too");
}

#[test]
fn an_entry_larger_than_a_segment_gets_one_of_its_own() {
    let simulated = SimulatedDisk::new();
    let mut log = open(&simulated);
    put(&mut log, 10, Class::Normal).unwrap();
    put(&mut log, 1 << 20, Class::Normal).unwrap();
    put(&mut log, 10, Class::Normal).unwrap();
    drop(log);
    assert_eq!(open(&simulated).verify().unwrap(), 3);
}

#[test]
fn entries_beyond_a_segment_are_flushed_early() {
    let simulated = SimulatedDisk::new();
    let mut log = open(&simulated);
    for _ in 0..100 {
        log.append(vec![1; 1000], Class::Normal).unwrap();
    }
    assert!(log.durable() > Position::ZERO && log.durable() < Position(100));
    log.sync().unwrap();
    assert_eq!(log.durable(), Position(100));
    assert_eq!(log.verify().unwrap(), 100);
}

#[test]
fn trimmed_segments_are_used_again() {
    let dir = tempfile::tempdir().unwrap();
    let options =
        Options { segment_min: 16 * KB, segment_max: 16 * KB, reserve: 16 * KB, ..Options::default() };
    let mut log = DiskLog::open(dir.path(), options.clone()).unwrap();
    for _ in 0..300 {
        put(&mut log, 1000, Class::Normal).unwrap();
        log.trim(Position(log.durable().0.saturating_sub(10))).unwrap();
    }
    assert!(sizes(dir.path(), ".").len() <= 5, "{:?}", sizes(dir.path(), ""));
    assert!(sizes(dir.path(), "spare").len() <= 3);
    let oldest = log.oldest();
    assert!(oldest <= Position(290) && oldest > Position(200), "{oldest}");
    drop(log);
    let mut log = DiskLog::open(dir.path(), options).unwrap();
    assert_eq!((log.oldest(), log.durable()), (oldest, Position(300)));
    assert_eq!(log.verify().unwrap(), 301 - oldest.0);
    assert_eq!(log.read(Position(1), 10).unwrap(), Read::Trimmed { oldest });
}

#[test]
fn idle_writes_one_mark_and_then_nothing() {
    let simulated = SimulatedDisk::new();
    let mut log = open(&simulated);
    let calls = simulated.calls();
    log.idle().unwrap();
    assert_eq!(simulated.calls(), calls, "nothing to confirm");
    put(&mut log, 10, Class::Normal).unwrap();
    assert_eq!(simulated.calls(), calls + 2, "one write, one flush");
    log.idle().unwrap();
    assert_eq!(simulated.calls(), calls + 4, "one write, one flush");
    log.idle().unwrap();
    log.close().unwrap();
    drop(log);
    assert_eq!(simulated.calls(), calls + 4);
    assert!(open(&simulated).recovery().confirmed);
    assert_eq!(simulated.calls(), calls + 4, "opening after a clean stop writes nothing");
}

#[test]
fn a_locked_directory_names_the_holder() {
    let dir = tempfile::tempdir().unwrap();
    let log = DiskLog::open(dir.path(), Options::default()).unwrap();
    let Err(fault @ Fault::Locked { .. }) = DiskLog::open(dir.path(), Options::default()).map(|_| ()) else {
        panic!("two logs in one directory")
    };
    let message = fault.to_string();
    assert!(message.contains(&format!("in use by process {}", std::process::id())), "{message}");
    drop(log);
    DiskLog::open(dir.path(), Options::default()).unwrap();
}

#[test]
fn one_pool_serves_many_logs_and_stops_at_once_when_they_are_dropped() {
    let dir = tempfile::tempdir().unwrap();
    // Slow enough that the pool is always busy when a log is dropped.
    let pool = Pool::throttled(20 << 20);
    for round in 1..=5 {
        let open =
            |name: &str| DiskLog::open(dir.path().join(name), Options::with_pool(pool.clone())).unwrap();
        let mut logs: Vec<DiskLog> = ["a", "b", "c"].map(open).into();
        for log in &mut logs {
            put(log, 300 << 10, Class::Normal).unwrap();
            assert_eq!(log.verify().unwrap(), round);
        }
    }
    pool.settle();
    let left = sizes(&dir.path().join("a"), "tmp");
    assert!(left.is_empty(), "{left:?}");
}

#[test]
fn an_oversized_entry_without_space_does_not_block_others() {
    let simulated = SimulatedDisk::new();
    simulated.set_budget(Some(200 * KB));
    let mut log = open(&simulated);
    assert!(matches!(put(&mut log, 1 << 20, Class::Normal), Err(Fault::Full { .. })));
    assert!(log.has_room_for_work());
    put(&mut log, 1000, Class::Normal).unwrap();
}

#[test]
fn a_full_disk_refuses_normal_entries_and_accepts_reserved_ones() {
    let simulated = SimulatedDisk::new();
    simulated.set_budget(Some(100 * KB));
    let mut log = open(&simulated);
    check_full_disk(&mut log, 1000, 60, &Pool::none(), |_| simulated.set_budget(Some(300 * KB)));
}

#[test]
fn trimming_makes_room_on_a_full_disk() {
    let simulated = SimulatedDisk::new();
    simulated.set_budget(Some(100 * KB));
    let mut log = open(&simulated);
    check_full_disk(&mut log, 1000, 60, &Pool::none(), |log| log.trim(log.durable()).unwrap());
}

#[test]
fn reserved_entries_are_refused_when_the_reserve_is_used_up() {
    let simulated = SimulatedDisk::new();
    simulated.set_budget(Some(64 * KB));
    let mut log = open(&simulated);
    while put(&mut log, 1000, Class::Normal).is_ok() {}
    let mut relieved = 0;
    let refused = loop {
        match put(&mut log, 100, Class::Reserved) {
            Ok(()) => relieved += 1,
            Err(fault) => break fault,
        }
    };
    // A frame takes 144 bytes; the head and the end of the reserve hold none.
    assert!(relieved >= (16 * KB - 4096 - 128) / 144, "normal entries did not use the reserve: {relieved}");
    assert!(matches!(refused, Fault::Full { class: "everything", .. }), "{refused}");
    let durable = log.durable();
    log.close().unwrap();
    drop(log);
    let mut log = open(&simulated);
    assert_eq!(log.durable(), durable, "a full log opens");
    assert!(matches!(put(&mut log, 100, Class::Normal), Err(Fault::Full { .. })));
    simulated.set_budget(None);
    put(&mut log, 100, Class::Normal).unwrap();
}

#[test]
fn segments_of_a_cluster_have_a_version_that_older_builds_refuse() {
    let dir = tempfile::tempdir().unwrap();
    let versions = || {
        let files = std::fs::read_dir(dir.path()).unwrap().map(|file| file.unwrap().path());
        let mut segments: Vec<_> =
            files.filter(|path| path.extension().is_some_and(|ending| ending == "segment")).collect();
        segments.sort();
        segments.iter().map(|path| std::fs::read(path).unwrap()[8]).collect::<Vec<u8>>()
    };
    let options = || Options { segment_min: 8 << 10, reserve: 8 << 10, ..Options::default() };
    for (shared, expected) in
        [(false, vec![1]), (true, vec![1, 2]), (true, vec![1, 2]), (false, vec![1, 2, 1])]
    {
        let mut log = DiskLog::open(dir.path(), options()).unwrap();
        log.append(vec![7; 100], Class::Normal).unwrap();
        log.sync().unwrap();
        if shared {
            log.share().unwrap();
        }
        if expected.len() == 3 {
            log.turn().unwrap();
        }
        assert_eq!(versions(), expected);
    }
    let log = DiskLog::open(dir.path(), options()).unwrap();
    assert_eq!(log.durable(), synod_log::Position(4));
}
