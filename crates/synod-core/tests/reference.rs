//! Checks that the files generated from the catalogue are up to date: the reference, and the verbs of the SDKs.

#[path = "../examples/sdk/listed.rs"]
mod listed;
#[path = "../examples/reference/pages.rs"]
mod pages;
#[path = "../examples/sdk/python.rs"]
mod python;
#[path = "../examples/sdk/rust.rs"]
mod rust;
#[path = "../examples/sdk/specs.rs"]
mod specs;
#[path = "../examples/sdk/typescript.rs"]
mod typescript;

use std::collections::BTreeSet;
use std::path::Path;

#[test]
fn docs_reference_is_what_the_catalogue_says() {
    is_up_to_date("docs/reference", &pages::all());
}

#[test]
fn the_sdks_have_the_verbs_of_the_catalogue() {
    is_up_to_date("crates/synod-client/src/verbs", &rust::files());
    is_up_to_date("sdk/python/src/synod/verbs", &python::files());
    is_up_to_date("sdk/typescript/src/verbs", &typescript::files());
}

#[test]
fn the_values_list_what_the_catalogue_has() {
    let committed = include_str!("../../synod-values/src/listed.rs");
    assert!(
        committed == listed::files()[0].1,
        "listed.rs is out of date: run `cargo xtask docs` and commit it"
    );
}

fn is_up_to_date(folder: &str, made: &[(impl AsRef<Path>, String)]) {
    let there = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(folder);
    for (name, text) in made {
        let name = name.as_ref();
        let committed = std::fs::read_to_string(there.join(name)).unwrap_or_default();
        let name = name.display();
        assert!(committed == *text, "{folder}/{name} is out of date: run `cargo xtask docs` and commit it");
    }
    let folders: BTreeSet<_> = made.iter().filter_map(|(name, _)| name.as_ref().parent()).collect();
    let entries = folders.iter().flat_map(|own| std::fs::read_dir(there.join(own)).expect(folder));
    let files = entries.filter(|entry| entry.as_ref().is_ok_and(|it| it.path().is_file())).count();
    assert_eq!(files, made.len(), "{folder} has a file that is not generated: remove it");
}
