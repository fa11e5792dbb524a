//! The same tests for both variants, with real processes.

use super::*;
use std::io::{BufRead, BufReader};
use std::os::unix::process::{CommandExt, parent_id};
use std::process::Child;
use std::time::Instant;

/// A process that ends when its input closes, in this group or else its own.
fn waiting(group: u32) -> Child {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", "echo; read -r _", "a name"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = shell.process_group(group as i32).spawn().unwrap();
    BufReader::new(child.stdout.take().unwrap()).read_line(&mut String::new()).unwrap();
    child
}

macro_rules! of_variant {
    ($name:ident, $variant:ident) => {
        mod $name {
            use super::*;
            use crate::$variant as system;

            #[test]
            fn a_process_has_a_parent_a_group_and_a_command_line() {
                let mut child = waiting(0);
                let (id, own) = (child.id(), std::process::id());
                let session = nix::unistd::getsid(None).unwrap().as_raw() as u32;
                let expected = Process { id, parent: own, group: id, session, is_zombie: false };
                assert_eq!(system::process(id), Some(expected));
                assert!(system::processes().contains(&expected));
                assert_eq!(system::process(own).unwrap().parent, parent_id());
                assert_eq!(system::command_line(id), "/bin/sh -c echo; read -r _ a name");
                assert!(system::has_variable(id, &format!("PATH={}", std::env::var("PATH").unwrap())));
                assert!(!system::has_variable(id, "PATH="));
                assert_eq!(system::stream(id, 0).is_some(), stringify!($variant) == "linux");
                child.wait().unwrap();
                assert_eq!((system::process(id), system::command_line(id)), (None, String::new()));
            }

            #[test]
            fn neither_the_leader_nor_a_zombie_is_a_member() {
                let mut leader = waiting(0);
                let id = leader.id();
                let has_members = || has_members_among(id, &system::processes());
                assert!(!has_members());
                let mut member = waiting(id);
                assert!(has_members());
                member.kill().unwrap();
                let begun = Instant::now();
                while has_members() {
                    assert!(begun.elapsed() < Duration::from_secs(30), "a zombie counts");
                }
                assert!(system::is_passive(member.id()));
                member.wait().and(leader.wait()).unwrap();
            }

            #[test]
            fn memory_that_is_written_is_counted() {
                let before = system::memory(None);
                let block = std::hint::black_box(vec![1u8; 96 << 20]);
                let after = system::memory(Some(std::process::id()));
                assert!(after.private >= block.len() as u64 && before.private > 0, "{before:?} {after:?}");
                assert!(after.addresses >= after.resident && system::total_memory() > Some(after.resident));
            }
        }
    };
}

#[cfg(target_os = "linux")]
of_variant!(on_linux, linux);
of_variant!(elsewhere, portable);

#[test]
fn where_processes_are_hidden_a_group_has_members_until_it_is_gone() {
    let mut leader = waiting(0);
    assert!(has_members_among(leader.id(), &[]));
    leader.wait().unwrap();
    assert!(!has_members_among(leader.id(), &[]) && !lives(leader.id()));
}

#[test]
fn ancestors_and_descendants_agree() {
    let (mut child, own) = (waiting(0), std::process::id());
    assert_eq!(ancestors(child.id()).first(), Some(&own));
    assert!(descendants(own).contains(&child.id()) && lives(child.id()));
    child.wait().unwrap();
}

#[test]
fn a_cycle_of_parents_ends() {
    assert_eq!(chain(5, |id| Some(if id == 5 { 6 } else { 5 })).len(), DEEP_MAX);
    assert_eq!(chain(5, |id| (id == 5).then_some(1)), Vec::<u32>::new());
}

#[test]
fn an_ignored_hangup_is_noticed_by_both_methods() {
    const INNER: &str = "SYNOD_UNDER_NOHUP";
    assert_eq!(shell_survives_hangup(), ignores_hangup());
    if std::env::var_os(INNER).is_some() {
        return assert!(ignores_hangup());
    }
    let mut again = Command::new("nohup");
    again.arg(program().unwrap()).arg("an_ignored_hangup_is_noticed").env(INNER, "1").stdin(Stdio::null());
    let said = again.output().unwrap();
    assert!(String::from_utf8_lossy(&said.stdout).contains("1 passed"), "{said:?}");
}
