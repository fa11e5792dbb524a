//! Logs with a fold version that this binary does not have.

use crate::common::files;
use crate::house::House;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use synod_core::entry::{Entry, Header, Request, compose};
use synod_core::fold::FOLD_VERSION;
use synod_log::{Class, DiskLog, Log, Options, Read};

/// Appends an empty entry with this fold version.
fn append(log: &Path, fold_version: u16) {
    let mut log = DiskLog::open(log, Options::default()).unwrap();
    let Ok(Read::Entries(last)) = log.read(log.tail(), 1) else { panic!("the log has entries") };
    let last = Entry::parse(&last[0].entry).unwrap().header;
    let header = Header { fold_version, seq: last.seq + 1, ..last };
    log.append(compose(&header, std::iter::empty::<&Request>()), Class::Normal).unwrap();
    log.sync().unwrap();
}

fn contents(data: &Path) -> BTreeMap<PathBuf, blake3::Hash> {
    files(data).into_iter().map(|path| (path.clone(), blake3::hash(&std::fs::read(path).unwrap()))).collect()
}

#[test]
fn a_version_of_no_release_stops_the_node_and_changes_no_file() {
    for (version, advice) in [(20, "no release has written"), (FOLD_VERSION + 1, "upgrade synod")] {
        let mut house = House::open();
        // The node would open `default` before the space that it cannot fold.
        house.json(&["--space", "later", "kv", "put", "k", "1"]);
        house.kill();
        append(&house.path().join("spaces/later/log"), version);
        let before = contents(house.path());

        let said = house.run(&["serve", "--http", "127.0.0.1:0"]);
        let cause = format!("space `later`: the log uses fold version {version}");
        assert!(said.exit == 5 && said.err.contains(&cause) && said.err.contains(advice), "{said:?}");
        let checked = house.run(&["upgrade"]);
        assert!(checked.exit == 5 && checked.out.contains(&format!("fold version {version}")), "{checked:?}");
        assert_eq!(contents(house.path()), before);
    }
}
