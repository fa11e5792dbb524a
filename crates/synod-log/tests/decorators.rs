//! Tests of the decorators.

use synod_log::{Class, Fault, Faulty, Log, MemoryLog, Mirror, Position, Read, Script, Store};

fn append(log: &mut dyn Log, entry: &str) {
    log.append(entry.as_bytes().to_vec(), Class::Normal).unwrap();
}

#[test]
fn nothing_is_durable_while_flushes_are_held() {
    let (script, store) = (Script::new(), Store::default());
    let mut log = Faulty::new(Box::new(MemoryLog::on(store.clone())), script.clone());
    script.close_gate();
    append(&mut log, "a");
    assert_eq!(log.deliver().map(|found| found.position), Some(Position(1)));
    let flusher = std::thread::spawn(move || {
        log.sync().unwrap();
        log.durable()
    });
    script.wait_for_sync();
    assert_eq!(MemoryLog::on(store).durable(), Position::ZERO);
    script.open_gate();
    assert_eq!(flusher.join().unwrap(), Position(1));
}

#[test]
fn a_scripted_flush_failure_ends_the_log() {
    for reaches_the_log in [false, true] {
        let (script, store) = (Script::new(), Store::default());
        let mut log = Faulty::new(Box::new(MemoryLog::on(store.clone())), script.clone());
        if reaches_the_log {
            script.fail_sync_after(2)
        } else {
            script.fail_sync(2)
        }
        append(&mut log, "a");
        log.sync().unwrap();
        append(&mut log, "b");
        assert!(log.sync().is_err_and(|fault| fault.is_fatal()));
        assert!(log.sync().is_err() && log.append(vec![], Class::Reserved).is_err());
        assert!(!log.has_room_for_work());
        assert_eq!(log.durable(), Position(1), "the second entry is not known to be durable");
        assert_eq!(MemoryLog::on(store).durable(), Position(1 + u64::from(reaches_the_log)));
    }
}

#[test]
fn a_scripted_append_fails() {
    let script = Script::new();
    let mut log = Faulty::new(Box::new(MemoryLog::new()), script.clone());
    script.fail_append(2);
    append(&mut log, "a");
    assert!(log.append(vec![1], Class::Normal).is_err());
    assert!(log.sync().is_err());
}

#[test]
fn a_simulated_full_disk_accepts_reserved_entries() {
    let script = Script::new();
    let mut log = Faulty::new(Box::new(MemoryLog::new()), script.clone());
    script.set_full(true);
    assert!(!log.has_room_for_work());
    assert!(matches!(log.append(vec![1], Class::Normal), Err(Fault::Full { .. })));
    log.append(vec![1], Class::Reserved).unwrap();
    script.set_full(false);
    assert!(log.has_room_for_work());
    log.append(vec![1], Class::Normal).unwrap();
}

#[test]
fn scripted_entries_are_appended_twice() {
    let script = Script::new();
    let mut log = Faulty::new(Box::new(MemoryLog::new()), script.clone());
    append(&mut log, "a");
    script.append_twice(1);
    append(&mut log, "b");
    append(&mut log, "c");
    log.sync().unwrap();
    assert_eq!(log.durable(), Position(4));
    let Read::Entries(found) = log.read(Position(1), 100).unwrap() else { panic!("trimmed") };
    let entries: Vec<&[u8]> = found.iter().map(|found| &found.entry[..]).collect();
    assert_eq!(entries, [b"a", b"b", b"b", b"c"]);
}

#[test]
fn a_mirror_notices_a_difference() {
    let mut behind = MemoryLog::new();
    append(&mut behind, "only here");
    behind.sync().unwrap();
    while behind.deliver().is_some() {}
    let mut mirror = Mirror::new(MemoryLog::new(), behind);
    assert!(matches!(mirror.sync(), Err(Fault::Diverged { .. })));

    let script = Script::new();
    let mut mirror = Mirror::new(MemoryLog::new(), Faulty::new(Box::new(MemoryLog::new()), script.clone()));
    script.append_twice(1);
    assert!(matches!(mirror.append(vec![1], Class::Normal), Err(Fault::Diverged { .. })));
}
