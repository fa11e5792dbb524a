//! The disk log on a real file system that is full.

mod filling;

use filling::check_full_disk;
use synod_log::{DiskLog, Options, Pool};

#[test]
fn a_full_tmpfs_refuses_normal_entries_and_accepts_reserved_ones() {
    const INSIDE: &str = "SYNOD_TEST_INSIDE";
    if std::env::var_os(INSIDE).is_none() {
        // Again in its own namespaces, where any user may mount.
        let mut inside = std::process::Command::new("unshare");
        inside.args(["--map-root-user", "--mount"]).arg(std::env::current_exe().unwrap());
        let said = inside.arg("a_full_tmpfs_").env(INSIDE, "1").output();
        return assert!(
            said.as_ref().is_ok_and(|said| String::from_utf8_lossy(&said.stdout).contains("ok. 1 passed")),
            "{said:?}; if `unshare` failed, permit it, or skip this test with `SYNOD_ALLOW_SKIPS=1 cargo xtask test`"
        );
    }
    let dir = tempfile::tempdir().unwrap();
    let mount = |arguments: &[&str]| {
        let done = std::process::Command::new(arguments[0]).args(&arguments[1..]).arg(dir.path()).output();
        done.is_ok_and(|done| done.status.success())
    };
    assert!(mount(&["mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs"]), "a tmpfs can be mounted");
    let ballast = dir.path().join("ballast");
    let outcome = std::panic::catch_unwind(|| {
        std::fs::write(&ballast, vec![0; 3 << 20]).unwrap();
        let pool = Pool::start();
        let mut log = DiskLog::open(dir.path().join("log"), Options::with_pool(pool.clone())).unwrap();
        check_full_disk(&mut log, 20_000, 2000, &pool, |_| std::fs::remove_file(&ballast).unwrap());
    });
    assert!(mount(&["umount"]), "the tmpfs can be unmounted");
    outcome.unwrap();
}
