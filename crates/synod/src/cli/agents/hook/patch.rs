//! Finds the files in a patch of the `apply_patch` format.
//!
//! ```text
//!   *** Begin Patch
//!   *** Update File: src/a.rs
//!   *** Move to: src/b.rs
//!   *** Add File: src/c.rs
//!   *** Delete File: src/d.rs
//!   *** End Patch
//! ```
//!
//! Only lines that begin like this count; added lines begin with `+`.

/// The first line of a patch.
const BEGIN: &str = "*** Begin Patch";
/// The text before a path.
const BEFORE: &[&str] = &["*** Update File: ", "*** Add File: ", "*** Delete File: ", "*** Move to: "];

/// Adds every path that the patch changes, with both names of a moved file; adds nothing if the text is not a patch.
pub fn paths(text: &str, paths: &mut Vec<String>) {
    let Some(at) = text.find(BEGIN) else { return };
    for line in text[at..].lines() {
        let path = BEFORE.iter().find_map(|before| line.strip_prefix(before));
        paths.extend(path.map(str::trim).filter(|path| !path.is_empty()).map(str::to_owned));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_headings_name_files() {
        let mut found = Vec::new();
        paths(
            "apply_patch <<'EOF'\n*** Begin Patch\n*** Add File: a b.rs\n+*** Delete File: no.rs\n*** End Patch\nEOF",
            &mut found,
        );
        assert_eq!(found, ["a b.rs"]);
        paths("*** Update File: x.rs", &mut found);
        assert_eq!(found.len(), 1, "not a patch");
    }
}
