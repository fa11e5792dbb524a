//! Compares `overlap` with a brute force search over all short paths.

use super::*;

/// Whether `pattern` matches `path`. Follows the definition: tries every length of every star.
fn matches_path(pattern: &[&str], path: &[&str]) -> bool {
    match pattern.split_first() {
        None => path.is_empty(),
        Some((&"**", rest)) => (0..=path.len()).any(|n| matches_path(rest, &path[n..])),
        Some((part, rest)) => path
            .split_first()
            .is_some_and(|(first, more)| matches_part(part, first) && matches_path(rest, more)),
    }
}

fn matches_part(part: &str, text: &str) -> bool {
    let mut letters = part.chars();
    match letters.next() {
        None => text.is_empty(),
        Some('*') => (0..=text.len()).any(|n| matches_part(letters.as_str(), &text[n..])),
        Some('?') => !text.is_empty() && matches_part(letters.as_str(), &text[1..]),
        Some(c) => text.starts_with(c) && matches_part(letters.as_str(), &text[1..]),
    }
}

/// Every list of 1 to `most` of `parts`, joined by slashes.
fn joined(parts: &[&str], most: usize) -> Vec<String> {
    let mut all: Vec<String> = parts.iter().map(ToString::to_string).collect();
    let mut last = all.clone();
    for _ in 1..most {
        last = last.iter().flat_map(|a| parts.iter().map(move |b| format!("{a}/{b}"))).collect();
        all.extend(last.iter().cloned());
    }
    all
}

/// Every text of 1 to `most` of `letters`.
fn texts(letters: &[&str], most: usize) -> Vec<String> {
    joined(letters, most).into_iter().map(|text| text.replace('/', "")).collect()
}

/// Every path of 1 to `long` short parts.
fn paths(long: usize) -> Vec<String> {
    joined(&["a", "b", "aa", "ab", "ba", "bb"], long)
}

/// Compares `overlap` with the brute force for every pair of these patterns over all these paths.
fn compare(patterns: &[String], paths: &[String]) {
    let described: Vec<Vec<u64>> = patterns
        .iter()
        .map(|pattern| {
            let pattern: Vec<&str> = pattern.split('/').collect();
            let mut bits = vec![0u64; paths.len().div_ceil(64)];
            for (n, path) in paths.iter().enumerate() {
                let path: Vec<&str> = path.split('/').collect();
                bits[n / 64] |= (matches_path(&pattern, &path) as u64) << (n % 64);
            }
            bits
        })
        .collect();
    for (a, in_a) in patterns.iter().zip(&described) {
        for (b, in_b) in patterns.iter().zip(&described) {
            let expected = in_a.iter().zip(in_b).any(|(a, b)| a & b != 0);
            assert_eq!(overlap(a, b), expected, "`{a}` and `{b}`");
        }
    }
}

#[test]
fn overlap_is_exact_for_every_pair_of_one_or_two_parts() {
    let letters = ["a", "b", "*", "?"];
    let mut parts: Vec<String> = letters.iter().map(ToString::to_string).collect();
    parts.extend(letters.iter().flat_map(|a| letters.iter().map(move |b| format!("{a}{b}"))));
    let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
    compare(&joined(&parts, 2), &paths(3));
}

#[test]
fn overlap_is_exact_for_three_parts() {
    compare(&joined(&["a", "*", "a*", "*b", "?", "**"], 3), &paths(4));
}

#[test]
fn overlap_is_exact_for_pieces_between_stars() {
    compare(&texts(&["a", "b", "*"], 5), &texts(&["a", "b"], 8));
    compare(&texts(&["a", "b", "?", "*"], 4), &texts(&["a", "b"], 7));
    compare(&joined(&["a", "b", "**"], 5), &joined(&["a", "b"], 8));
}

#[test]
fn every_matched_path_has_the_prefix_and_the_suffix() {
    let parts = ["a", "ab", "*", "a*", "?b", "**"];
    let paths = joined(&["a", "b", "ab", "bb"], 4);
    for name in joined(&parts, 3) {
        let pattern: Vec<&str> = name.split('/').collect();
        for path in &paths {
            if matches_path(&pattern, &path.split('/').collect::<Vec<_>>()) {
                assert!(path.starts_with(prefix(&name)), "`{name}` matches `{path}`");
                assert!(path.ends_with(suffix(&name)), "`{name}` matches `{path}`");
            }
        }
    }
}

#[test]
fn names_are_normalized() {
    for (sent, expected) in [
        ("a", "a"),
        ("./a//b/./c", "a/b/c"),
        ("src/auth/", "src/auth/**"),
        ("src/auth/**", "src/auth/**"),
        ("src/auth/**/", "src/auth/**"),
        ("a/**/**/b", "a/**/b"),
        ("a**b", "a*b"),
        ("***", "*"),
        ("./", "**"),
        ("app/[slug]/{x}.tsx", "app/[slug]/{x}.tsx"),
        ("..a/b..", "..a/b.."),
        ("ü/ß", "ü/ß"),
        ("}a,b{", "}a,b{"),
        ("**/*/*/*/*/*/**/a*", "**/*/*/*/*/*/**/a*"),
    ] {
        assert_eq!(&*normalize(Rules::V0_2, sent).unwrap(), expected, "{sent}");
        assert_eq!(&*normalize(Rules::V0_2, expected).unwrap(), expected, "a normalized name stays the same");
    }
    for (sent, why) in [
        ("", "0 bytes"),
        (".", "is empty"),
        ("/etc", "begins with a slash"),
        ("a/../b", "contains `..`"),
        ("a\nb", "control character"),
        (&"x".repeat(513), "513 bytes"),
        ("*/*/*/*/*/*/*/*a*", "9 stars"),
        ("a*/*/*/*/*/*/*/*/", "9 stars"),
        ("{docs,x}/**", "list in braces"),
        ("a{b/c,d/e}", "list in braces"),
    ] {
        assert!(normalize(Rules::V0_2, sent).unwrap_err().text.contains(why), "{sent}");
    }
}

#[test]
fn common_patterns_overlap_as_expected() {
    for (a, b, both) in [
        ("src/auth/**", "src/auth/login.rs", true),
        ("src/auth/**", "src/auth", true),
        ("src/auth/**", "src/authority", false),
        ("src/*.rs", "src/auth/login.rs", false),
        ("src/**/*.rs", "src/auth/login.rs", true),
        ("src/**/*.rs", "src/main.rs", true),
        ("**/test_*", "src/**", true),
        ("*.rs", "*.toml", false),
        ("**/*.rs", "docs/**/*.md", false),
        ("[slug].tsx", "s.tsx", false),
        ("?", "ü", true),
    ] {
        assert_eq!(overlap(a, b), both, "`{a}` and `{b}`");
        assert_eq!(overlap(b, a), both, "`{b}` and `{a}`");
    }
    assert!(covers("src/**", "src/a.rs") && covers("src/**", "src/**") && !covers("src/*", "src/**"));
}

#[test]
fn common_is_the_prefix_that_rights_are_checked_against() {
    for (names, common_beginning) in [
        (&["src/a.rs"][..], "src/a.rs"),
        (&["src/auth/**", "src/api.rs"], "src/a"),
        (&["./src/x", "src/y"], "src/"),
        (&["a", "b"], "*"),
        (&["**"], "*"),
        (&["üa", "üb"], "ü"),
        (&["ü", "ö"], "*"),
    ] {
        assert_eq!(common(names.iter().copied()), common_beginning, "{names:?}");
    }
}
