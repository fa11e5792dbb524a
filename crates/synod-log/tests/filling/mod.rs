//! Fills a log, on a simulated disk or a real one.

use synod_log::{Class, DiskLog, Fault, Log, Pool};

/// Appends and syncs one entry of this many bytes.
pub fn put(log: &mut DiskLog, bytes: usize, class: Class) -> Result<(), Fault> {
    log.append(vec![7; bytes], class)?;
    log.sync()
}

/// Fills a log until normal entries are refused. Reserved ones are still accepted, and normal ones again after `free`.
pub fn check_full_disk(
    log: &mut DiskLog,
    entry: usize,
    reliefs: usize,
    pool: &Pool,
    free: impl FnOnce(&mut DiskLog),
) {
    let mut accepted = 0;
    let refused = loop {
        // Tried again when the pool is idle: its unfinished files free some space.
        let put = put(log, entry, Class::Normal).or_else(|_| {
            pool.settle();
            put(log, entry, Class::Normal)
        });
        match put {
            Ok(()) => accepted += 1,
            Err(fault) => break fault,
        }
        assert!(accepted < 1_000_000, "the disk never gets full");
    };
    assert!(matches!(refused, Fault::Full { class: "work", .. }), "{refused}");
    assert!(!refused.is_fatal());
    assert!(!log.has_room_for_work());
    for _ in 0..reliefs {
        put(log, 100, Class::Reserved).expect("reserved entries are accepted");
    }
    assert!(matches!(put(log, entry, Class::Normal), Err(Fault::Full { .. })));
    free(log);
    assert!(log.has_room_for_work(), "service resumes by itself");
    put(log, entry, Class::Normal).expect("normal entries are accepted again");
    let durable = log.durable().0;
    assert_eq!(log.verify().unwrap(), durable + 1 - log.oldest().0, "nothing was lost");
}
