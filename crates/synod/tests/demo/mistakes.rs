//! Errors before the start of the work: a message and exit code 2.

use std::fs;

use crate::common::child::git;
use crate::fixture::{Fixture, printed};

fn check(fixture: &Fixture, words: &[&str], sentence: &str) {
    let output = fixture.demo(words);
    assert_eq!(output.status.code(), Some(2), "{}", printed(&output));
    assert!(printed(&output).contains(sentence), "{sentence:?} is not in: {}", printed(&output));
    assert!(output.stdout.is_empty(), "{}", printed(&output));
}

#[test]
fn a_missing_or_empty_repository_is_reported() {
    let fixture = Fixture::new("mistakes");
    check(&fixture, &[], "is not in a git repository");
    fixture.git(&["init", "-q"]);
    check(&fixture, &[], "has no commits yet");
    fs::remove_dir_all(fixture.repository()).unwrap();
    check(&fixture, &[], "not found; name a git repository with --repo");
}

#[test]
fn a_folder_with_other_files_is_not_changed() {
    let fixture = Fixture::with_history("folder");
    fs::create_dir_all(fixture.out()).unwrap();
    fs::write(fixture.out().join("notes.txt"), "mine").unwrap();
    check(&fixture, &[], "is not empty and has no results of an earlier demo");
    assert_eq!(fs::read_to_string(fixture.out().join("notes.txt")).unwrap(), "mine");
    fs::remove_dir_all(fixture.out()).unwrap();
    fs::write(fixture.out(), "a file").unwrap();
    check(&fixture, &[], "cannot write to");
}

#[test]
fn missing_git_is_reported() {
    let fixture = Fixture::new("no-git");
    let output = fixture.command(&[]).env("PATH", fixture.dir()).output().unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert!(printed(&output).contains("git not found"), "{}", printed(&output));
}

#[test]
fn invalid_arguments_are_refused() {
    let fixture = Fixture::new("words");
    check(&fixture, &["--workers", "0"], "--workers");
    check(&fixture, &["--frobnicate"], "--frobnicate");
}

#[test]
fn a_shallow_clone_works_and_is_reported() {
    let fixture = Fixture::with_history("shallow");
    let origin = format!("file://{}", fixture.repository().display());
    let clone = fixture.dir().join("clone");
    git(fixture.dir(), &["clone", "-q", "--depth", "5", &origin, "clone"]);
    let output = fixture.command_on(&clone, &[]).output().unwrap();
    assert!(output.status.success(), "{}", printed(&output));
    assert!(printed(&output).contains("shallow clone"), "{}", printed(&output));
}
