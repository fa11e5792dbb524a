//! `synod keep`: agents are shell scripts, which write what they saw to files.

use crate::common::child::Tested;
use crate::common::child::{Running, Said, search_path};
use crate::house::{House, until};
use serde_json::Value;
use std::fs;
use std::process::Stdio;

/// Receives one message and acknowledges it.
pub const READ: &str = r#"synod mail ack $(synod mail receive --json | sed 's/.*"message":\([0-9]*\),"fence":\([0-9]*\).*/\1 \2/')"#;
/// Records its process and stays.
pub const STAY: &str = r#"echo $$ >> pids; exec sleep 100"#;

pub fn keep(house: &House, options: &str, script: &str) -> Running {
    let mut keep = house.command(&["keep"]);
    keep.args(options.split(' ')).env("PATH", search_path()).stdin(Stdio::null());
    // A killed keeper leaves the directories of its turns behind.
    keep.env("TMPDIR", house.path());
    if !script.is_empty() {
        keep.args(["--", "sh", "-c", script]);
    }
    Running(keep.spawn().unwrap())
}

fn shown(house: &House, agent: &str) -> Value {
    serde_json::from_str(&house.run(&["agent", "show", agent, "--json"]).out).unwrap_or_default()
}

pub fn sleeps(house: &House, agent: &str, why: &str) {
    until(&format!("{agent} sleeps: {why}"), || {
        let kept = &shown(house, agent)["kept"];
        let is_so = kept["asleep"] == true && kept["why"].as_str().unwrap().contains(why);
        assert!(!is_so || kept["blocked"] == (kept["why"] != "nothing waits"), "{kept}");
        is_so
    });
}

pub fn has_lines(house: &House, file: &str, count: usize) -> Vec<String> {
    until(&format!("{file} has {count} lines"), || house.lines(file).len() >= count);
    house.lines(file)
}

pub fn lives(pid: &str) -> bool {
    fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| !stat.contains(") Z "))
}

#[test]
fn each_kind_of_thing_wakes_the_agent() {
    let house = House::open();
    let _keeper = keep(&house, "wren --pause-max 100ms", "cat >> told");
    let told = |what: &str| until(what, || house.lines("told").iter().any(|line| line.contains(what)));
    sleeps(&house, "wren", "nothing waits");
    let top = house.run(&["top"]).out;
    assert!(top.contains("asleep for ") && top.contains("nothing waits"), "{top}");

    let lock = house.ask("lock acquire a.rs --ttl-ms 1h --as heron");
    assert_eq!(house.run(&["lock", "acquire", "a.rs", "--wait-ms", "10", "--as", "wren"]).exit, 1);
    let message = house.ask("mail send wren secret")["message"].take();
    told("1 message: call wait");
    house.ask("queue push work 1");
    told("1 task in `work`: call next_work");
    let task = house.ask("queue claim work --as wren")["tasks"][0].take();
    house.ask(&format!("queue park {} {} which? --as wren", task["task"], task["fence"]));
    house.ask(&format!("queue answer {} this", task["task"]));
    told("1 answered question in `work`");
    house.ask("ballot open release ship? --voters wren");
    told("1 ballot");
    let auction = house.ask("auction ask market 1 --bids-max 1")["auction"].take();
    house.ask(&format!("auction bid {auction} 5 --as wren"));
    told("1 won auction");
    let all = house.lines("told").concat();
    assert!(!all.contains("the lock on") && !all.contains("secret"), "{all}");
    house.ask(&format!("lock release {} {} --as heron", lock["lock"], lock["fence"]));
    told("the lock on a.rs");
    assert_eq!(house.ask(&format!("mail show {message}"))["stage"], "stored", "it was only started");
}

#[test]
fn pauses_grow_until_a_turn_achieves_something() {
    let house = House::open();
    house.ask("mail send wren 1");
    let _keeper = keep(&house, "wren", &format!("test -e works || exit 3; {READ}; rm works"));
    sleeps(&house, "wren", "3 turns achieved nothing (exit status: 3); pause of 4");
    fs::write(house.path().join("works"), "").unwrap();
    sleeps(&house, "wren", "nothing waits");
    house.ask("mail send wren 2");
    sleeps(&house, "wren", "2 turns achieved nothing");
}

#[test]
fn a_token_with_prefixes_is_not_slowed_down() {
    let house = House::open();
    house.ask("agent token wren --out own");
    house.ask("space grant wren agent --prefixes wren");
    (0..8).for_each(|n| drop(house.ask(&format!("mail send wren {n}"))));
    let mut keeper = house.command(&["keep", "wren", "--", "sh", "-c", READ]);
    keeper.env("TMPDIR", house.path());
    let _keeper = Running(
        keeper.env("PATH", search_path()).env("SYNOD_TOKEN", &house.lines("own")[0]).spawn().unwrap(),
    );
    sleeps(&house, "wren", "nothing waits");
}

#[test]
fn an_agent_that_keeps_waking_itself_is_stopped() {
    let house = House::open();
    house.ask("mail send wren 1");
    let _keeper = keep(
        &house,
        "wren --turns-per-hour 3",
        &format!("{READ}; synod mail send wren again; echo >> turns"),
    );
    sleeps(&house, "wren", "3 turns in an hour");
    assert_eq!(house.lines("turns").len(), 3);
}

#[test]
fn budgets_and_pauses_hold_before_a_turn_starts() {
    let house = House::open();
    house.ask("fleet budget agent --tokens 10");
    house.ask("queue push work 1");
    let task = house.ask("queue claim work --as wren")["tasks"][0].take();
    house.ask(&format!(
        r#"queue finish {} {} --usage {{"tokens":20}} --as wren"#,
        task["task"], task["fence"]
    ));
    house.ask("mail send wren 1");
    let _keeper = keep(&house, "wren", STAY);
    sleeps(&house, "wren", "budget");
    assert!(house.lines("pids").is_empty());
    house.ask("fleet budget agent");
    let pids = has_lines(&house, "pids", 1);
    house.ask("pause --reason lunch");
    sleeps(&house, "wren", "lunch");
    assert!(!lives(&pids[0]), "a pause ends the turn");
    house.ask("resume");
    has_lines(&house, "pids", 2);
}

#[test]
fn as_many_turns_start_as_there_are_tasks_and_slots() {
    let house = House::open();
    (0..3).for_each(|n| drop(house.ask(&format!("queue push work {n}"))));
    let keeper = keep(&house, "w --count 3 --slots 2", "echo $SYNOD_AGENT >> turns; exec sleep 100");
    sleeps(&house, "w-3", "nothing waits");
    has_lines(&house, "turns", 3);
    assert_eq!(keeper.stop(), Some(0));
    let mut turns = house.lines("turns");
    turns.sort();
    assert_eq!(turns, ["w-1", "w-1", "w-2"]);
    assert_eq!(shown(&house, "w-3")["state"], "left");
}

#[test]
fn a_turn_ends_at_its_timeout_and_with_a_killed_keeper() {
    let house = House::open();
    house.ask("mail send wren 1");
    let keeper = keep(&house, "wren", &format!("trap '' TERM; {STAY}"));
    let pids = has_lines(&house, "pids", 1);
    let second = house.run(&["keep", "wren", "--", "true"]);
    assert!(second.exit == 1 && second.err.contains("another `synod keep`"), "{second:?}");
    drop(keeper);
    let _keeper = keep(&house, "wren --timeout 500ms", STAY);
    has_lines(&house, "pids", 2);
    assert!(!lives(&pids[0]), "two turns ran at once");
    sleeps(&house, "wren", "(timeout of 500 ms)");
}

#[test]
fn a_fleet_file_is_changed_while_it_runs() {
    let house = House::open();
    let write = |text: &str| fs::write(house.path().join("fleet.toml"), text).unwrap();
    write(&format!("[agents.service]\nrestart = true\ncommand = '{STAY}'"));
    let log = fs::File::create(house.path().join("log")).unwrap();
    let _keeper = Running(house.command(&["keep", "fleet.toml"]).stderr(log).spawn().unwrap());
    let pid = has_lines(&house, "pids", 1)[0].parse().ok().and_then(rustix::process::Pid::from_raw);
    rustix::process::kill_process(pid.unwrap(), rustix::process::Signal::KILL).unwrap();
    let pids = has_lines(&house, "pids", 2);

    write("[agents.wren\n");
    assert!(has_lines(&house, "log", 1)[0].starts_with("the fleet stays as it is: fleet.toml: line 1"));
    assert!(lives(&pids[1]));

    fs::create_dir(house.path().join("nest")).unwrap();
    write(
        "\u{feff}[agents.wren]\r\ncommand = 'cat > told'\r\nfolder = 'nest'\r\nqueues = ['docs']\r\ncapabilities = ['prose']\r\nprompt = 'Be brief.'",
    );
    house.ask("queue push docs 1 --capability prose");
    until("wren runs", || house.lines("nest/told").concat().starts_with("Be brief."));
    until("the service has left", || shown(&house, "service")["state"] == "left");
    assert!(!lives(&pids[1]));
}

#[test]
fn a_long_running_agent_does_not_keep_others_from_a_task() {
    let house = House::open();
    house.ask("queue push work 1");
    fs::write(
        house.path().join("fleet.toml"),
        format!("command = '{STAY}'\n[agents.lander]\nrestart = true\n[agents.coder]"),
    )
    .unwrap();
    let _keeper = keep(&house, "fleet.toml", "");
    assert_eq!(has_lines(&house, "pids", 2).len(), 2);
}

#[test]
#[cfg(target_os = "linux")]
fn a_program_behind_a_shell_gets_time_to_end() {
    let house = House::open();
    let program = "trap 'sleep 0.3; echo > saved; exit' TERM; echo > started; while :; do sleep 0.02; done";
    fs::write(house.path().join("program"), program).unwrap();
    let keeper = keep(&house, "wren --restart", "sh program; true");
    has_lines(&house, "started", 1);
    keeper.stop();
    assert_eq!(house.lines("saved").len(), 1);
}

#[test]
fn a_program_with_a_group_of_its_own_ends_with_its_turn() {
    for end in ["exit", "pause", "kill"] {
        let house = House::open();
        house.ask("mail send wren 1");
        fs::write(house.path().join("stay"), format!("trap '' TERM; {STAY}")).unwrap();
        let rest = if end == "exit" { "until test -s pids; do sleep 0.02; done" } else { "sleep 100" };
        let mut keeper = Some(keep(&house, "wren", &format!("{READ}; (timeout 100 sh stay &); {rest}")));
        let pid = has_lines(&house, "pids", 1).remove(0);
        keeper.take_if(|_| end == "kill");
        if end == "pause" {
            house.ask("pause");
        }
        until(end, || !lives(&pid));
    }
}

#[test]
fn a_keeper_on_another_machine_is_refused_until_the_first_has_ended() {
    let (house, other) = (House::open(), House::empty());
    let first = keep(&house, "wren", STAY);
    sleeps(&house, "wren", "nothing waits");
    let mut second = other.command(&["keep", "wren", "--url", &house.url(), "--", "true"]);
    let said = Said::from(second.env("SYNOD_TOKEN", house.token()).output().unwrap());
    assert!(said.exit == 1 && said.err.contains("another `synod keep` looks after `wren` on "), "{said:?}");
    first.stop();
    let _second = Running::start(&mut second);
    sleeps(&house, "wren", "nothing waits");
}
