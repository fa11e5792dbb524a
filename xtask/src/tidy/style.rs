//! Phrases that make a text hard to read, with better wording.

use super::{File, Finding, finding};

/// Phrase and what to write instead. Matched as whole words, in any case.
const PHRASES: &[(&str, &str)] = &[
    ("whoever", "name the role: the holder, the caller, a worker"),
    ("nobody", "name what is missing: no agent, no worker"),
    ("somebody", "name the role: another agent, an admin"),
    ("anybody", "name the role: any agent, any caller"),
    ("at the most", "at most"),
    ("at the least", "at least"),
    ("anew", "again"),
    ("for ever", "permanently"),
    ("beside", "next to, or besides"),
    ("meanwhile", "leave it out, or say while what"),
    ("is said", "report, print or return, with a subject"),
    ("is told", "gets, with the value or code"),
    ("without a word", "without a heartbeat, without a renewal"),
];

/// Files whose text must stay as it is, each with its reason.
const FROZEN: &[(&str, &str)] = &[
    ("crates/synod-core/src/reasons.rs", "the old texts are in the logs of earlier releases"),
    ("xtask/src/tidy/style.rs", "the list itself"),
];

/// Documents and source say things plainly.
pub fn plain_words(files: &[File]) -> Vec<Finding> {
    let is_source = |file: &&File| file.path.contains("/src/") && file.is(".rs") && !file.is("/tests.rs");
    let texts = files.iter().filter(|file| file.is(".md") || is_source(file));
    let mut found = Vec::new();
    for file in texts.filter(|file| !FROZEN.iter().any(|(path, _)| *path == file.path)) {
        let lines = file.lines().take_while(|(_, line)| !line.starts_with("#[cfg(test)]"));
        for (n, line) in lines {
            // The upgrade notes and a test quote this text of release 0.1.
            let line = line.to_lowercase().replace("its lease ended without a word", "");
            for (phrase, better) in PHRASES.iter().filter(|(phrase, _)| contains(&line, phrase)) {
                found.push(finding(file, n, format!("`{phrase}` is hard to read: {better}")));
            }
        }
    }
    found
}

/// Whether the phrase stands in the line as whole words.
fn contains(line: &str, phrase: &str) -> bool {
    let is_letter = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-');
    line.match_indices(phrase)
        .any(|(at, _)| !line[..at].ends_with(is_letter) && !line[at + phrase.len()..].starts_with(is_letter))
}

#[cfg(test)]
mod tests {
    use super::super::samples::bites;
    use super::*;

    #[test]
    fn a_riddle_is_found() {
        let plain = "A worker that lost its lease gets `stale`.\nBesides, besideness is fine.\n";
        bites(plain_words, &[("a.md", "Whoever lost it knows.\n")], ("a.md", 1), &[("a.md", plain)]);
        let source = "crates/a/src/lib.rs";
        bites(
            plain_words,
            &[(source, "\n/// At the most ten.\n")],
            (source, 2),
            &[(source, "/// At most ten.\n")],
        );
    }
}
