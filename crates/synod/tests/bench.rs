//! Tests of `synod bench`: all measurements run, and no file is left. The values are not checked.
//!
//! `SYNOD_LONG=1` also runs the slower measurements.

use serde_json::Value;
use std::path::Path;
use std::process::{Command, Output};

fn bench(dir: &Path, words: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_synod"));
    command.arg("bench").args(words).current_dir(dir);
    command.output().unwrap()
}

#[test]
fn every_part_reports_its_results_and_removes_its_files() {
    let mut expected = vec![
        ("publish", &["1 publisher", "64 publishers", "256 publishers: p99"][..]),
        (
            "groups",
            &["1 member, fetch of 1, ack one by one", "16 members, fetch of 32, ack one by one: fetch, p99"],
        ),
        ("blobs", &["put", "get", "bare write and flush"]),
        ("auctions", &["10 bidders", "100 bidders: one auction, p99"]),
        (
            "signatures",
            &[
                "signatures made by one thread",
                "votes verified and counted",
                "kv.put of another client, during votes: p99",
            ],
        ),
        ("merges", &["writes with the rule `sum`", "writes with the rule `last`"]),
    ];
    if std::env::var_os("SYNOD_LONG").is_some() {
        expected.push((
            "ticks",
            &[
                "idle node: event after the due time, p50",
                "16 clients pushing tasks: event after the due time, p99",
            ],
        ));
        expected.push(("spaces", &[]));
        expected.push(("erasure", &[]));
        expected.push(("artefacts", &["put, parts in files", "get, through the log"]));
        expected
            .push(("fan-out", &["1 subscriber, full speed", "100 subscribers, 200 messages/s: lag, p99"]));
        expected.push((
            "replay",
            &[
                "raw read of the same bytes, cold",
                "read page by page, cold",
                "read by server-sent events, warm",
            ],
        ));
    }
    let dir = tempfile::tempdir().unwrap();
    let parts: Vec<&str> = expected.iter().map(|(part, _)| *part).collect();
    let out = bench(dir.path(), &[&parts[..], &["--quick", "--json"]].concat());
    assert!(out.status.success(), "{out:?}");
    let report: Value = serde_json::from_slice(&out.stdout).unwrap();
    assert_eq!(report["optimised"], !cfg!(debug_assertions));
    assert_eq!(String::from_utf8_lossy(&out.stderr).contains("not optimised"), cfg!(debug_assertions));
    let rows = report["rows"].as_array().unwrap();
    for (part, names) in expected {
        for name in names {
            let row = rows.iter().find(|row| {
                row["name"] == *name && row["part"].as_str().is_some_and(|own| own.starts_with(part))
            });
            let row = row.unwrap_or_else(|| panic!("{part} has no row `{name}`: {report}"));
            assert!(row["value"].as_f64().is_some_and(|value| value > 0.0), "{row}");
        }
    }
    assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 0, "files are left");
}

#[test]
fn an_unknown_part_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let out = bench(dir.path(), &["bandwidth"]);
    assert_eq!(out.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&out.stderr).contains("unknown part or option `bandwidth`"), "{out:?}");
    // Help lists the measurement that runs only if it is named.
    let out = bench(dir.path(), &["--help"]);
    assert!(String::from_utf8_lossy(&out.stdout).contains("messages  ten million"), "{out:?}");
}
