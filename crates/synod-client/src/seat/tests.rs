//! Tests of session files: written, removed, left behind by a killed process, and chosen.

use super::*;

fn data(name: &str) -> PathBuf {
    let dir = std::env::temp_dir().join(format!("synod-seat-{}-{name}", std::process::id()));
    let _ = fs::remove_dir_all(&dir);
    fs::create_dir_all(&dir).unwrap();
    dir
}

fn seat(pid: u32, parent: u32, agent: &str, root: &str) -> Seat {
    Seat {
        pid,
        parent,
        space: "synod".into(),
        agent: agent.into(),
        handle: format!("{agent}@7"),
        root: Some(root.into()),
        chat: None,
    }
}

#[test]
fn a_session_file_is_valid_while_it_is_locked() {
    let data = data("held");
    assert_eq!(all(&data), vec![]);
    let (heron, wren) = (seat(1, 2, "heron", "/r"), Seat { root: None, ..seat(3, 2, "wren", "") });
    let first = heron.take(&data).unwrap();
    let second = wren.take(&data).unwrap();
    assert_eq!(all(&data), vec![heron.clone(), wren.clone()]);
    let mode = fs::metadata(data.join("seats/1.json")).unwrap().mode() & 0o777;
    assert_eq!((mode, fs::metadata(data.join("seats")).unwrap().mode() & 0o777), (0o600, 0o700));
    drop(first);
    assert_eq!(all(&data), vec![wren]);
    drop(second);
    assert_eq!(fs::read_dir(data.join("seats")).unwrap().count(), 0);
}

#[test]
fn an_unlocked_session_file_is_removed() {
    let data = data("swept");
    // A killed process leaves the file without its lock.
    let taken = seat(1, 2, "heron", "/r").take(&data).unwrap();
    let Taken { path, file } = &taken;
    flock(file, FlockOperation::Unlock).unwrap();
    assert!(path.exists());
    assert_eq!(all(&data), vec![]);
    assert!(!path.exists());
    // A locked file with invalid content is ignored and kept.
    let strange = File::create(data.join("seats/9.json")).unwrap();
    flock(&strange, FlockOperation::LockExclusive).unwrap();
    assert_eq!(all(&data), vec![]);
    assert!(data.join("seats/9.json").exists());
}

#[test]
fn joining_again_replaces_the_session_file() {
    let data = data("again");
    let first = seat(1, 2, "heron", "/r").take(&data).unwrap();
    let second = seat(1, 2, "wren", "/r").take(&data).unwrap();
    drop(first);
    assert_eq!(all(&data)[0].agent, "wren", "dropping the old one keeps the new file");
    drop(second);
    assert_eq!(all(&data), vec![]);
}

/// Two repositories, the first one with a linked worktree: only the files that link them.
fn repositories(name: &str) -> [PathBuf; 3] {
    let base = fs::canonicalize(data(name)).unwrap();
    let roots = ["a", "linked", "b"].map(|name| base.join(name));
    let linked = roots[0].join(".git/worktrees/linked");
    for dir in [&linked, &roots[1], &roots[2].join(".git")] {
        fs::create_dir_all(dir).unwrap();
    }
    fs::write(linked.join("commondir"), "../..\n").unwrap();
    fs::write(roots[1].join(".git"), format!("gitdir: {}\n", linked.display())).unwrap();
    roots
}

#[test]
fn ancestors_take_precedence_over_the_worktree() {
    let [a, linked, b] = repositories("ancestors");
    let at = |pid, parent, agent, root: &Path| seat(pid, parent, agent, root.to_str().unwrap());
    let seats = [at(1, 10, "heron", &a), at(2, 20, "wren", &b), at(3, 30, "owl", &b)];
    for (ancestors, root, agent) in [
        (&[99, 10, 20][..], None, Some("heron")),
        (&[99, 10, 20], Some(&linked), Some("heron")),
        (&[99, 20, 10], Some(&b), Some("wren")),
        (&[99], Some(&a), Some("heron")),
        (&[99], Some(&b), None),
        (&[99], Some(&linked), None),
        (&[], None, None),
    ] {
        let found = choose(&seats, ancestors, root.map(PathBuf::as_path)).map(|seat| seat.agent);
        assert_eq!(found.as_deref(), agent, "{ancestors:?} {root:?}");
    }
}

#[test]
fn a_client_has_no_agent_in_a_repository_where_it_never_joined() {
    let [a, linked, b] = repositories("several");
    let at = |pid, parent, agent, root: &Path| seat(pid, parent, agent, root.to_str().unwrap());
    let one = [at(1, 10, "heron", &a), at(2, 20, "wren", &b)];
    assert_eq!(
        choose(&one, &[10], Some(&b)),
        None,
        "neither its own of another repository, nor another client's"
    );
    let several = [at(1, 10, "heron", &a), at(2, 10, "wren", &b), at(3, 10, "owl", &b)];
    let name = |root: &Path| choose(&several, &[10], Some(root)).map(|seat| seat.agent);
    assert_eq!(name(&a).as_deref(), Some("heron"));
    assert_eq!(name(&linked).as_deref(), Some("heron"));
    assert_eq!(name(&b), None);
}

#[test]
fn a_process_finds_its_own_session_file() {
    let data = data("own");
    let own = Seat::here("synod", "heron", "heron@7", None);
    let _taken = own.take(&data).unwrap();
    assert_eq!(find(&data, None), Some(own));
}
