//! Measures edits of a long text with many versions, in the fold alone.

use crate::Result;
use crate::fold::{Command, Space};
use crate::report::{Bench, quantile};
use serde_json::json;

/// Bytes of the text.
const LENGTH: u64 = 1_000_000;
/// Edits before the measurements: the text then has all versions that are kept.
const VERSIONS: u64 = 10_000;
const ROUNDS: u64 = 500;

/// Measures the time of one edit, by what it is based on.
pub fn texts(bench: &mut Bench) -> Result {
    bench.section("texts: one edit of a text of 1 MB with 10,000 versions, in the fold alone");
    let mut space = Space::new();
    let content: String =
        (0..LENGTH / 50).map(|n| format!("{n:08} the quick brown fox jumps over a dog.\n")).collect();
    let mut versions =
        vec![edit(&mut space, ("heron".into(), "text.write", json!({"text": "t", "content": content})))?.0];
    // Places that are spread over the whole text.
    let place = |n: u64| n * 7_919 * 50 % (LENGTH - 100_000);
    let apply = |n: u64, base: u64| {
        let steps = json!([{"retain": place(n)}, {"delete": 1}, {"insert": "new"}]);
        (format!("agent-{}", n % 16), "text.apply", json!({"text": "t", "base": base, "steps": steps}))
    };
    for n in 0..VERSIONS {
        let newest = *versions.last().ok_or("no version")?;
        versions.push(edit(&mut space, apply(n, newest))?.0);
    }
    type Make<'m> = &'m dyn Fn(u64, &[u64]) -> Command;
    let behind = |versions: &[u64], count: usize| versions[versions.len() - 1 - count];
    // Lines near the end, which the other edits never reach.
    let replace = |n: u64, _: &[u64]| {
        let line = format!("{:08} the", 19_400 + n);
        let edits = json!([{"old_text": line, "new_text": format!("{line} very")}]);
        ("heron".to_owned(), "text.replace", json!({"text": "t", "edits": edits}))
    };
    let undo = |_: u64, versions: &[u64]| {
        ("heron".to_owned(), "text.undo", json!({"text": "t", "version": behind(versions, 1_000)}))
    };
    let kinds: [(&str, Make<'_>); 5] = [
        ("based on the newest version", &|n, versions| apply(n, behind(versions, 0))),
        ("based on a version 10 edits older", &|n, versions| apply(n, behind(versions, 10))),
        ("based on a version 5,000 edits older", &|n, versions| apply(n, behind(versions, 5_000))),
        ("of a quoted part", &replace),
        ("that undoes a version 1,000 edits older", &undo),
    ];
    for (name, make) in kinds {
        let mut took = Vec::new();
        for n in 0..ROUNDS {
            let (version, time) = edit(&mut space, make(n, &versions))?;
            versions.push(version);
            took.push(time);
        }
        bench.fact(&format!("an edit {name}, p50"), quantile(&mut took, 0.5) * 1e6, "µs");
        bench.fact(&format!("an edit {name}, p99"), quantile(&mut took, 0.99) * 1e6, "µs");
    }
    Ok(())
}

/// The version of an edit, and the seconds that it took.
fn edit(space: &mut Space, command: Command) -> Result<(u64, f64)> {
    let name = command.1;
    let took = space.execute(&[command])?;
    let version = space.replies(name).first().and_then(|reply| reply["version"].as_u64());
    Ok((version.ok_or("no reply")?, took.as_secs_f64()))
}
