//! Which token a command uses, and what it says and does when that token has ended.

use crate::common::LONG;
use crate::common::child::{Running, Said, Tested};
use crate::common::process::ended;
use crate::house::{House, until};
use crate::keep::{has_lines, lives};
use std::process::Stdio;

fn token(house: &House, line: &str) -> String {
    house.ask(&format!("agent token {line}"))["token"].as_str().unwrap().to_owned()
}

fn run(house: &House, line: &str, env: &[(&str, &str)]) -> Said {
    let mut command = house.command(&line.split(' ').collect::<Vec<_>>());
    command.envs(env.iter().copied()).stdin(Stdio::null()).output().unwrap().into()
}

#[test]
fn the_data_option_keeps_a_token_unless_it_is_for_another_node() {
    let (house, other) = (House::open(), House::open());
    let (night, url) = (token(&house, "night"), house.url());
    for env in [&[("SYNOD_TOKEN", &*night)][..], &[("SYNOD_TOKEN", &night), ("SYNOD_URL", &url)]] {
        for line in ["space me --data .".to_owned(), format!("space me --data . --url {url}")] {
            let said = run(&house, &line, env);
            assert!(said.out.starts_with("principal  night") && said.err.is_empty(), "{said:?}");
        }
    }
    let said =
        run(&house, "space me --data .", &[("SYNOD_TOKEN", &other.token()), ("SYNOD_URL", &other.url())]);
    assert!(
        said.out.starts_with("principal  owner") && said.err.contains("$SYNOD_TOKEN is not used"),
        "{said:?}"
    );
    let said = run(&house, "space me --data .", &[("SYNOD_TOKEN", &other.token())]);
    assert!(said.exit == 1 && said.err.contains("$SYNOD_TOKEN, which is also used with --data"), "{said:?}");
}

#[test]
fn an_ended_token_is_sent_to_a_person() {
    let house = House::open();
    let night = token(&house, "night");
    house.ask("space revoke night");
    for line in ["kv list", "kv list --json", "kv list --data .", "doctor", "status", "keep wren -- true"] {
        let said = run(&house, line, &[("SYNOD_TOKEN", &night)]);
        let text = said.out + &said.err;
        assert!(said.exit != 0 && text.contains("ask a person"), "{line}: {text}");
        for way in ["unset", "`token`", "/token", "repair token", "with --data;"] {
            assert!(!text.contains(way), "{line}: {text}");
        }
    }
}

#[test]
fn programs_end_with_the_token_of_their_command() {
    for (line, exit) in [("work q --lease 1h", 1), ("run --lock a", 123)] {
        let house = House::open();
        house.ask("queue push q 1");
        let mut command = house.command(&line.split(' ').collect::<Vec<_>>());
        command.args(["--", "sh", "-c", "sleep 100 & echo $! > pid; wait"]).stdin(Stdio::null());
        let mut running = Running::start(command.env("SYNOD_TOKEN", token(&house, "night")));
        let pid = has_lines(&house, "pid", 1).remove(0);
        token(&house, "night");
        assert_eq!(ended(&mut running, LONG).code(), Some(exit), "{line}");
        until("the program has ended", || !lives(&pid));
    }
}

#[test]
fn a_note_names_an_admins_token_in_a_space_with_limits() {
    let house = House::open();
    let noted = |line: &str, token: &str| {
        let said = run(&house, line, &[("SYNOD_TOKEN", token), ("SYNOD_SPACE", "default")]);
        said.err.contains("admin's token")
    };
    let lines = ["work q --drain -- true", "run --lock a -- true"];
    assert_eq!(lines.map(|line| noted(line, "")), [false; 2]);
    assert!(noted("fleet protect kv.put", "") && noted("fleet budget space --tokens 5", ""));
    assert_eq!(lines.map(|line| noted(line, "")), [true; 2]);
    let night = token(&house, "night --space default");
    assert_eq!(lines.map(|line| noted(line, &night)), [false; 2]);
    assert!(!noted("fleet protect kv.delete", ""));
}

#[test]
fn an_empty_prefix_is_granted_with_a_warning() {
    let house = House::open();
    for (prefixes, is_empty) in [("", true), ("a/,", true), ("a/,b/", false)] {
        let said = house.run(&["space", "grant", "build", "agent", "--prefixes", prefixes]);
        assert_eq!((said.exit, said.err.contains("fits all names")), (0, is_empty), "{said:?}");
    }
}
