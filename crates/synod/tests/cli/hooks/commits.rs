//! Before a commit: real commits, by real git, in both worktrees.

use super::repo::Repo;
use std::fs;
use std::os::unix::fs::PermissionsExt;

fn with_hook() -> Repo {
    let repo = Repo::new();
    let hook = repo.main.join(".git/hooks/pre-commit");
    fs::create_dir_all(hook.parent().unwrap()).unwrap();
    fs::write(&hook, "#!/bin/sh\nexec synod hook pre-commit\n").unwrap();
    fs::set_permissions(&hook, fs::Permissions::from_mode(0o755)).unwrap();
    repo
}

#[test]
fn a_commit_under_anothers_lock_is_refused_and_goes_through_after_release() {
    let repo = with_hook();
    let lock = repo.lock("heron", &["src/auth/**"], &[]);
    fs::write(repo.side.join("src/auth/login.rs"), "mine\n").unwrap();
    fs::write(repo.side.join("src/other.rs"), "mine\n").unwrap();
    repo.git(&repo.side, &["add", "."]);
    let said = repo.try_git(&repo.side, &["commit", "-m", "Try"]);
    assert_eq!(said.exit, 1, "{said:?}");
    for part in [
        "synod: `src/auth/login.rs` is locked by another agent and must not be committed now.",
        "`heron` holds `src/auth/**`",
        "unstage these files (git restore --staged",
        r#"`lock` with {"paths":["src/auth/login.rs"]"#,
    ] {
        assert!(said.err.contains(part), "{part}: {said:?}");
    }
    assert!(!said.err.contains("src/other.rs"), "{said:?}");
    // The rest of it may go, and so may the holder's own.
    repo.git(&repo.side, &["restore", "--staged", "src/auth/login.rs"]);
    repo.git(&repo.side, &["commit", "--quiet", "-m", "The rest"]);
    fs::write(repo.main.join("src/auth/login.rs"), "heron's\n").unwrap();
    repo.git(&repo.main, &["commit", "--quiet", "-a", "-m", "Login"]);
    repo.release("heron", &lock);
    repo.git(&repo.side, &["commit", "--quiet", "-a", "-m", "After"]);
}

#[test]
fn a_persons_configuration_hides_no_file() {
    let repo = Repo::new();
    repo.lock("heron", &["src/auth/**"], &[]);
    repo.git(&repo.side, &["config", "diff.relative", "true"]);
    fs::write(repo.side.join("src/auth/login.rs"), "mine\n").unwrap();
    repo.git(&repo.side, &["add", "."]);
    let elsewhere = repo.side.join("docs");
    fs::create_dir(&elsewhere).unwrap();
    let said = repo.hook(&elsewhere, &["pre-commit"], &serde_json::json!({}));
    assert!(said.exit == 1 && said.err.contains("`src/auth/login.rs`"), "{said:?}");
}

#[test]
fn deletions_and_both_sides_of_a_rename_count() {
    let repo = with_hook();
    repo.lock("heron", &["src/auth/**", "src/new/**"], &[]);
    for (words, named) in [
        (&["rm", "--quiet", "src/auth/login.rs"][..], "src/auth/login.rs"),
        (&["mv", "src/auth/login.rs", "src/login.rs"], "src/auth/login.rs"),
        (&["mv", "src/other.rs", "src/new/other.rs"], "src/new/other.rs"),
    ] {
        fs::create_dir_all(repo.side.join("src/new")).unwrap();
        repo.git(&repo.side, words);
        let said = repo.try_git(&repo.side, &["commit", "-m", "Try"]);
        assert_eq!(said.exit, 1, "{words:?}: {said:?}");
        assert!(said.err.contains(&format!("`{named}`")), "{words:?}: {said:?}");
        repo.git(&repo.side, &["reset", "--quiet", "--hard"]);
    }
}

#[test]
fn it_is_seen_as_git_sees_it() {
    let repo = with_hook();
    repo.lock("heron", &["src/auth/**"], &[]);
    for path in ["src/auth/login.rs", "src/other.rs"] {
        fs::write(repo.side.join(path), "mine\n").unwrap();
    }
    let side = repo.side.to_str().unwrap();
    // From elsewhere with -C, and from a directory within.
    repo.git(&repo.side, &["add", "src/auth/login.rs"]);
    assert_eq!(repo.try_git(repo.house.path(), &["-C", side, "commit", "-m", "Try"]).exit, 1);
    assert_eq!(repo.try_git(&repo.side.join("src"), &["commit", "-m", "Try"]).exit, 1);
    // `--only` has an index of its own (GIT_INDEX_FILE): what else is staged is not in this commit.
    repo.git(&repo.side, &["commit", "--quiet", "--only", "src/other.rs", "-m", "Only"]);
    assert_eq!(repo.try_git(&repo.side, &["commit", "--only", "src/auth/login.rs", "-m", "Try"]).exit, 1);
    // Names that git would quote, and a first commit in a repository without any.
    repo.lock("heron", &["tür/**"], &[]);
    fs::create_dir_all(repo.side.join("tür")).unwrap();
    fs::write(repo.side.join("tür/ä \"b\".txt"), "x").unwrap();
    repo.git(&repo.side, &["reset", "--quiet"]);
    repo.git(&repo.side, &["add", "tür"]);
    let said = repo.try_git(&repo.side, &["commit", "-m", "Try"]);
    assert!(said.exit == 1 && said.err.contains("tür/ä"), "{said:?}");
    let new = repo.house.path().join("elsewhere/project");
    fs::create_dir_all(new.join("src/auth")).unwrap();
    repo.git(&new, &["init", "--quiet"]);
    fs::copy(repo.main.join(".git/hooks/pre-commit"), new.join(".git/hooks/pre-commit")).unwrap();
    fs::write(new.join("src/auth/login.rs"), "x").unwrap();
    repo.git(&new, &["add", "."]);
    // It is another repository of that name, with locks of its own.
    let mut lock = repo.house.command(&["lock", "acquire", "src/auth/**", "--as", "heron"]);
    assert!(lock.current_dir(&new).status().unwrap().success());
    assert_eq!(repo.try_git(&new, &["commit", "-m", "First"]).exit, 1);
}

#[test]
fn a_merge_may_take_over_what_was_committed_under_a_lock() {
    let repo = with_hook();
    let lock = repo.lock("heron", &["src/auth/**"], &[]);
    fs::write(repo.main.join("src/auth/login.rs"), "heron's\n").unwrap();
    fs::write(repo.main.join("README.md"), "# Heron's\n").unwrap();
    repo.git(&repo.main, &["commit", "--quiet", "-a", "-m", "Login"]);
    fs::write(repo.side.join("README.md"), "# Wren's\n").unwrap();
    repo.git(&repo.side, &["commit", "--quiet", "-a", "-m", "Readme"]);
    assert_ne!(repo.try_git(&repo.side, &["merge", "--quiet", "main"]).exit, 0, "a conflict in README.md");
    fs::write(repo.side.join("README.md"), "# Both\n").unwrap();
    repo.git(&repo.side, &["add", "README.md"]);
    repo.git(&repo.side, &["commit", "--quiet", "-m", "Merge"]);
    // What the merge itself changes is an edit like any other.
    repo.git(&repo.side, &["reset", "--quiet", "--hard", "HEAD~1"]);
    assert_ne!(repo.try_git(&repo.side, &["merge", "--quiet", "main"]).exit, 0);
    fs::write(repo.side.join("README.md"), "# Both\n").unwrap();
    fs::write(repo.side.join("src/auth/login.rs"), "wren's\n").unwrap();
    repo.git(&repo.side, &["add", "."]);
    let said = repo.try_git(&repo.side, &["commit", "-m", "Merge"]);
    assert!(said.exit == 1 && said.err.contains("src/auth/login.rs"), "{said:?}");
    repo.release("heron", &lock);
    repo.git(&repo.side, &["commit", "--quiet", "-m", "Merge"]);
}

#[test]
fn a_node_that_is_away_stops_no_commit() {
    let mut repo = with_hook();
    repo.lock("heron", &["src/auth/**"], &[]);
    repo.house.kill();
    fs::write(repo.side.join("src/auth/login.rs"), "mine\n").unwrap();
    let said = repo.git(&repo.side, &["commit", "-a", "-m", "Away"]);
    assert!(said.err.contains("cannot check locks"), "{said:?}");
}
