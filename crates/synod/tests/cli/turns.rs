//! What `synod keep` does with a turn's usage, and with a turn that loses its task. `tests/clients` has the same with real clients.

use crate::common::child::{Running, Tested};
use crate::house::{House, until};
use crate::keep::{has_lines, keep, lives, sleeps};
use crate::land::Shop;

/// Claims a task, commits a file and submits it.
const SUBMIT: &str = "synod queue claim work > /dev/null; echo > $(date +%N); git add .; git commit -qm Work; synod land --no-wait";

#[test]
fn what_a_turn_prints_reaches_the_budgets_although_it_fails() {
    let house = House::open();
    house.ask("fleet budget space --cost $1");
    let task = house.ask("queue push work 1")["task"].take();
    let turn = r#"synod queue claim work; echo '{"type":"turn.completed","usage":{"input_tokens":300000,"output_tokens":20000}}'; exit 1"#;
    house.ask("queue push work 2");
    let _keeper = keep(&house, "wren --price input=3,output=15", turn);
    sleeps(&house, "wren", "budget");
    assert_eq!(house.ask("queue stats work")["ready"], 1);
    for account in ["space".to_owned(), "agent".to_owned(), format!("task {task}")] {
        let total = house.ask(&format!("fleet spent {account}"))["accounts"][0]["total"].take();
        assert_eq!([&total["tokens"], &total["cost"]], [320_000, 120_000], "{account}");
    }
}

#[test]
fn no_turn_starts_on_a_budget_that_a_running_turn_has_used_up() {
    for budget in ["--cost $1", "--tokens 100000"] {
        let house = House::open();
        house.ask(&format!("fleet budget space {budget}"));
        house.ask("queue push work 1");
        let turn = r#"echo $$ >> pids; synod queue claim work
            echo '{"type":"turn.completed","usage":{"input_tokens":300000,"output_tokens":20000}}'
            synod queue push work 2
            for _ in $(seq 1000); do synod fleet spent space --json | grep -q 320000 && break; done"#;
        let _keeper = keep(&house, "wren --slots 2 --price input=3,output=15", turn);
        sleeps(&house, "wren", "budget");
        assert_eq!(house.lines("pids").len(), 1, "{budget}");
    }
}

#[test]
fn parallel_turns_share_what_is_left() {
    let house = House::open();
    house.ask("fleet budget space --cost $1");
    (0..4).for_each(|n| drop(house.ask(&format!("queue push work {n}"))));
    let turn = "synod queue claim work; echo $SYNOD_COST_LEFT >> shares; exec sleep 100";
    let _keeper = keep(&house, "wren --slots 4 --price input=3,output=15", turn);
    assert_eq!(has_lines(&house, "shares", 4), ["25000"; 4]);
}

#[test]
fn a_budget_for_cost_that_cannot_be_enforced_is_reported_at_the_start() {
    let shop = Shop::new();
    shop.sh("synod fleet budget space --cost '$1'");
    let _keeper = Running(shop.command("exec synod keep wren -- true 2> ~/said").spawn().unwrap());
    until("it says so", || shop.0.lines("said").concat().contains("cost cannot be enforced for `wren`"));
}

#[test]
fn work_that_is_taken_back_ends_its_turn_and_does_not_land() {
    for take_back in ["queue cancel TASK", "pause --queue work"] {
        let shop = Shop::new();
        let task = shop.0.ask("queue push work 1")["task"].to_string();
        let turn = format!("{SUBMIT}; touch draft; echo $$ > ~/pid; exec sleep 100");
        let _keeper = Running(
            shop.command(&format!("exec synod keep wren --worktree -- sh -c '{turn}'")).spawn().unwrap(),
        );
        let pid = has_lines(&shop.0, "pid", 1).remove(0);
        shop.0.ask(&take_back.replace("TASK", &task));
        sleeps(&shop.0, "wren", "");
        assert!(!lives(&pid));
        assert_eq!(shop.0.ask("queue stats land")["cancelled"], 1);
        assert_eq!(shop.sh("cd ../default.worktrees/wren; ls; git rev-list main..HEAD"), "a");
        shop.sh(&format!("git cat-file -e $(git branch --list 'taken-back/{task}-*'):draft"));
    }
}

#[test]
fn a_worker_stops_its_program_at_a_cancel_and_cannot_land_with_the_old_fence() {
    let shop = Shop::new();
    let task = shop.0.ask("queue push work 1")["task"].take();
    let work =
        "exec synod work work --as wren --lease 10m -- sh -c 'echo $$ $SYNOD_FENCE > ~/held; exec sleep 100'";
    let _worker = Running(shop.command(work).spawn().unwrap());
    let held = has_lines(&shop.0, "held", 1).remove(0);
    let (pid, fence) = held.split_once(' ').unwrap();
    shop.0.ask(&format!("queue cancel {task}"));
    until("the program ends", || !lives(pid));
    let said = shop.run(&format!("git switch -qc side; touch b; git add b; git commit -qm B; SYNOD_TASK={task} SYNOD_FENCE={fence} synod land --as wren"));
    assert!(said.exit == 1 && said.err.contains("cancelled"), "{said:?}");
    assert_eq!(shop.history(), "Begin");
}

#[test]
fn a_dependent_task_waits_until_the_branch_before_it_has_landed() {
    let shop = Shop::new();
    let first = shop.0.ask("queue push work first")["task"].take();
    let second = shop.0.ask(&format!("queue push work second --after {first}"))["task"].take();
    let finish = |queue: &str, change: &str| {
        let held = shop.0.ask(&format!("queue claim {queue} --as wren"))["tasks"][0].take();
        let submitted = shop.submit("wren", change);
        shop.0.ask(&format!("queue finish {} {} --as wren", held["task"], held["fence"]));
        assert_eq!(shop.0.ask(&format!("queue show {second}"))["state"], "waiting");
        let _lander = shop.serve();
        shop.outcome(&submitted)
    };
    assert_eq!(finish("work", "touch schema bad"), "failed");
    assert_eq!(finish("for/wren", "rm bad"), "landed");
    assert_eq!(shop.0.ask(&format!("queue show {second}"))["state"], "ready");
}

#[test]
fn what_a_task_has_left_is_set_aside_before_the_next_turn() {
    let shop = Shop::new();
    let first = shop.0.ask("queue push work 1")["task"].take();
    shop.0.ask("queue push work 2");
    let turn = "echo $(ls) $(cat a) >> ~/seen; synod queue claim work; touch b; git add b; git commit -qm B; echo 1 > a; touch draft";
    let keeper =
        Running(shop.command(&format!("exec synod keep wren --worktree -- sh -c '{turn}'")).spawn().unwrap());
    assert_eq!(has_lines(&shop.0, "seen", 2), ["a 0"; 2]);
    keeper.stop();
    let aside = format!("$(git branch --list 'unfinished/{first}-*')");
    assert_eq!(shop.sh(&format!("echo $(git diff --name-only main {aside})")), "a b draft");
}
