//! Scripts as people write them: with pipes, background jobs, fallbacks and programs that start others.

use super::*;

/// Lets the script fail once, so that the next attempt replays it.
const REPLAY: &str = "\nsynod step last -- sh -c '[ -f again ] || ! touch again'";
/// A program whose grandchild notes its id in `id`, and goes on for long in another process group; on Linux without its parent.
const DEEP: &str = r#"sh -c 'bash -c "set -m; sleep 100 & echo \$! > id; [ $(uname) = Linux ] || wait"; :'"#;

fn state(house: &House, task: &str) -> (String, usize) {
    let shown = house.ask(&format!("queue show {task}"));
    (shown["state"].as_str().unwrap().to_owned(), shown["history"].as_array().map_or(0, Vec::len))
}

fn await_end_of_grandchild(house: &House) {
    let id = house.lines("id")[0].parse().unwrap();
    until("the grandchild has ended", || !synod_host::lives(id));
}

fn has_line(house: &House, file: &str) -> bool {
    std::fs::read_to_string(house.path().join(file)).is_ok_and(|text| text.ends_with('\n'))
}

#[test]
fn a_replay_takes_the_way_of_the_first_run() {
    for (script, calls) in [
        ("seq 2 > in; { synod step a -- sh -c 'read n; echo $n'; cat; } < in >> calls", "1 2 1 2"),
        (r#"(seq 99999 || echo broken >> calls) | synod step a -- sh -c "wc; $model" a"#, "a"),
        (r#"printf 'a\nb\n' | while read n; do synod step $n -- echo $n >> calls; done"#, "a b a b"),
        (
            r#"synod step a -- ./tool -c "$model" a || synod step b -- sh -c "$model" b; ln -sf /bin/sh tool"#,
            "b",
        ),
    ] {
        let house = House::open();
        let task = push(&house);
        let said = drain(&house, &format!("{script}{REPLAY}"));
        assert_eq!((&*state(&house, &task).0, &*house.lines("calls").join(" ")), ("done", calls), "{said:?}");
    }
}

#[test]
fn a_corrected_script_does_not_go_on_after_its_refund() {
    let saga = r#"synod step charge -- sh -c "$model" charge
[ $SYNOD_ATTEMPT != 1 ] || { synod step refund -- sh -c "$model" refund; exit 1; }
"#;
    let book = r#"synod step book -- sh -c "$model" book"#;
    let piped = format!("{{ echo begun; until [ -s read ]; do :; done; {book}; }} | cat > read");
    for rest in [book, &piped, "synod step book --spawn other", "true"] {
        let house = House::open();
        let task = push(&house);
        drain_with(&house, &[], &format!("{saga}{rest}"));
        let why = house.ask(&format!("queue why {task}")).to_string();
        assert!(why.contains("without the recorded step `refund`"), "{rest}: {why}");
        let (state, calls) = (state(&house, &task).0, house.lines("calls").join(" "));
        assert_eq!((&*state, &*calls), ("dead", "charge refund"), "{rest}");
    }
}

#[test]
fn a_background_step_is_recorded_although_its_script_has_failed() {
    let house = House::open();
    let task = push(&house);
    let script = r#"export late='for n in $(seq 99999); do [ -f $SYNOD_STEPS/branches/ended ] && break; synod why $SYNOD_TASK; done'
[ -p begun ] || mkfifo begun
(synod step b -- sh -c "$model; echo > begun; $late" b; synod step c -- sh -c "$model" c) &
[ $SYNOD_ATTEMPT = 1 ] && cat begun || wait
synod step a -- sh -c "$model; [ \$SYNOD_ATTEMPT = 2 ]" a"#;
    let said = drain(&house, script);
    assert_eq!((&*state(&house, &task).0, &*house.lines("calls").join(" ")), ("done", "b a c a"), "{said:?}");
}

#[test]
fn a_failure_that_no_attempt_would_repeat_ends_the_task() {
    let child = r#"[ "$body" = top ] || exec synod step a --retries 0 -- test -f mended
synod step kid --spawn q --body kid; synod step kid --gather"#;
    for (script, attempts, flags) in [
        ("synod step a --retries 0 -- test -f mended", 1, ""),
        ("synod step outer -- synod step a --retries 0 -- test -f mended", 1, ""),
        ("synod step a -- test -f mended || { synod step undo -- true; exit 9; }", 2, " --from a --force"),
        (child, 1, ""),
    ] {
        let house = House::open();
        let task = push(&house);
        drain(&house, script);
        assert_eq!(state(&house, &task), ("dead".into(), attempts), "{script}");
        std::fs::write(house.path().join("mended"), "").unwrap();
        house.ask(&format!("queue retry {task}{flags}"));
        drain(&house, script);
        assert_eq!(state(&house, &task).0, "done", "{script}");
    }
}

#[test]
fn mistakes_are_named() {
    for (script, end, text) in [
        (r"synod step a -- sh -c 'printf \\377; head -c 70000000 /dev/zero'", "dead", "has more than"),
        ("synod step a -- sh -c 'kill -9 $PPID' || synod step b -- true", "dead", "killed before its record"),
        ("synod step k --hold; synod step k --hold", "dead", "which it holds itself"),
        (
            "synod step a --hold; synod step a --release $(synod step b --hold)",
            "dead",
            "no fence of the key `a`",
        ),
        ("synod step kid --spawn other; synod step kids --gather", "done", "no child is named `kids`"),
        (
            "synod step kid --spawn other; synod step all -- synod step kid --gather",
            "dead",
            "`kid` was not gathered",
        ),
        #[cfg(target_os = "linux")]
        ("synod step a -- false | synod step b -- cat", "dead", "`b` has run on the output of `a`"),
    ] {
        let house = House::open();
        let task = push(&house);
        let said = drain_with(&house, &["--fatal-on", "2"], script);
        assert!(said.err.contains(end) && !said.err.contains("refused"), "{said:?}");
        let why = house.ask(&format!("queue why {task}"));
        assert!(why["state"] == end && why.to_string().contains(text), "{why}");
    }
}

#[test]
fn a_timeout_ends_all_that_a_step_has_started() {
    let house = House::open();
    let task = push(&house);
    let script = format!(
        "until [ -s id ]; do synod step a --timeout 1s -- synod step inner -- {DEEP} || [ $? = 124 ]; done; synod step b -- true"
    );
    drain(&house, &script);
    assert_eq!(state(&house, &task).0, "done");
    await_end_of_grandchild(&house);
}

#[test]
fn so_does_a_cancel_also_after_the_worker_was_killed() {
    for is_killed in [false, true] {
        let house = House::open();
        let task = push(&house);
        let mut worker = worker(&house, &[], &format!("synod step a -- {DEEP}")).spawn().unwrap();
        until("the step runs", || has_line(&house, "id"));
        if is_killed {
            worker.kill().unwrap();
        }
        house.ask(&format!("queue cancel {task}"));
        await_end_of_grandchild(&house);
        worker.wait().unwrap();
    }
}

#[test]
fn a_step_waits_for_a_node_without_an_address() {
    let house = House::open();
    let task = push(&house);
    let script = r#"(synod --data away step a -- sh -c "$model" a || echo failed >> calls) 2>&1 |
{ read waits; ln -s "$SYNOD_DATA" away; cat; }"#;
    let said = drain(&house, script);
    assert_eq!((&*state(&house, &task).0, &*house.lines("calls").join(" ")), ("done", "a"), "{said:?}");
}

#[test]
fn the_example_of_the_manual_loses_no_update_and_is_drained() {
    let page = std::fs::read_to_string(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../docs/reference/interfaces/shell-steps.md"
    ));
    let example = page.as_ref().unwrap().split("\n\n").nth(3).unwrap();
    let house = House::open();
    std::fs::write(house.path().join("manifest"), "").unwrap();
    std::fs::write(
        house.path().join("deploy.sh"),
        "! mkdir $SYNOD_STEP_KEY && echo $(cat) $SYNOD_TASK > manifest",
    )
    .unwrap();
    let tasks = [push(&house), push(&house), push(&house)];
    let said = drain(&house, example);
    assert_eq!(house.lines("manifest"), [tasks.join(" ")], "{said:?}");
}

#[test]
fn each_try_gets_the_whole_input() {
    for (pause, reader) in [(0, "n=$(wc -l)"), (100, "n=$(wc -l)"), (0, "read n")] {
        let house = House::open();
        push(&house);
        let program = format!("sh -c '{reader}; echo $n >> calls; ! mkdir once'");
        let said = drain(
            &house,
            &format!("seq 3 5 | synod step a --retries 1 --backoff {pause} -- {program} || exit 1"),
        );
        assert!(house.lines("calls") == ["3", "3"] && !said.err.contains("refused"), "{said:?}");
    }
}

#[test]
fn a_replayed_gather_has_only_the_children_before_it() {
    let house = House::open();
    let task = push(&house);
    let script = r#"[ "$body" = top ] || exec echo $body
for n in 1 2 3; do synod step c --spawn q --body $n > /dev/null; all=$(synod step c --gather); printf '%s;' "$(echo $all)"; done"#;
    drain(&house, script);
    assert_eq!(house.ask(&format!("queue show {task}"))["result"], "1;1 2;1 2 3;");
}

#[test]
fn each_branch_goes_on_while_another_waits() {
    for order in [["a", "b"], ["b", "a"]] {
        let house = House::open();
        let task = push(&house);
        let script = r#"branch() { synod step $1 -- true; synod step $1 --receive; synod step $1 -- sh -c "$model" $1; }
branch a & branch b; wait"#;
        drain(&house, script);
        for (n, name) in order.iter().enumerate() {
            house.ask(&format!("queue signal {task} {name} go"));
            drain(&house, script);
            assert_eq!(house.lines("calls"), order[..=n]);
        }
        assert_eq!(state(&house, &task).0, "done");
    }
}

#[test]
fn a_task_is_done_only_after_the_steps_that_its_script_has_left_behind() {
    let house = House::open();
    let task = push(&house);
    drain(&house, r#"exec > log 2>&1; for n in a b; do synod step $n -- sh -c "$model" $n; done &"#);
    assert_eq!((&*state(&house, &task).0, &*house.lines("calls").join(" ")), ("done", "a b"));
}

#[test]
fn a_script_that_hides_the_stop_of_its_step_is_not_done() {
    let house = House::open();
    let task = push(&house);
    let stop =
        "kill $0; for n in $(seq 9999); do [ -f $SYNOD_STEPS/stop ] && kill 0; synod why $SYNOD_TASK; done";
    let said = drain(&house, &format!("trap 'exit 0' TERM; synod step a -- sh -c '{stop}' $PPID"));
    assert_eq!(state(&house, &task), ("ready".into(), 0), "{said:?}");
}

#[test]
fn a_loop_over_the_long_output_of_a_step_gives_its_task_back() {
    let house = House::open();
    let task = push(&house);
    for _ in 0..2 {
        drain(&house, "synod step list -- seq 99999 | while read n; do synod step go --receive; done");
        assert_eq!(state(&house, &task), ("waiting".into(), 0));
        house.ask(&format!("queue signal {task} go on"));
    }
}

#[test]
fn a_replayed_gather_before_the_first_spawn_stays_empty() {
    let house = House::open();
    let task = push(&house);
    let script = r#"[ "$body" = top ] || exec echo 7
first=$(synod step kid --gather); synod step kid --spawn q --body kid >&2; second=$(synod step kid --gather)
echo "($first) ($second)""#;
    let said = drain(&house, script);
    assert_eq!(house.ask(&format!("queue show {task}"))["result"], "() (7)", "{said:?}");
}

#[test]
#[cfg(target_os = "linux")]
fn a_result_from_the_output_of_a_failed_step_is_not_passed_on() {
    let house = House::open();
    let task = push(&house);
    let script = r#"bash -o pipefail -c "synod step a -- sh -c '[ -f ok ] && echo 7 || ! touch ok' | synod step b -- cat""#;
    let said = drain(&house, script);
    assert!(said.err.contains("`b` has run on the output of `a`, which has failed"), "{said:?}");
    assert_eq!(state(&house, &task).0, "dead");
    house.ask(&format!("queue retry {task}"));
    drain(&house, script);
    assert_eq!(house.ask(&format!("queue show {task}"))["result"], 7);
}

/// `sleep` is the slow work.
#[test]
fn a_slow_branch_next_to_a_wait_goes_on_or_is_named() {
    let signal = "synod step ask -- synod queue signal $SYNOD_TASK go";
    for (script, end, is_named) in [
        (format!("(sleep 4; {signal}) & synod step go --receive; wait"), "done", false),
        (format!("synod step go --receive & sleep 4; {signal}; wait"), "done", false),
        ("synod step go --receive | (cat; :)".into(), "waiting", !cfg!(target_os = "linux")),
        ("sleep 100 & synod step go --receive".into(), "waiting", true),
    ] {
        let house = House::open();
        let task = push(&house);
        let (said, why) = (drain(&house, &script), house.run(&["why", &task]).out);
        assert_eq!((&*state(&house, &task).0, why.contains("has run for 30 s")), (end, is_named), "{said:?}");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_step_that_reads_from_a_wait_leaves_its_slot_to_the_child() {
    for filter in ["", "| sort"] {
        let house = House::open();
        let task = push(&house);
        let script = format!(
            r#"[ "$body" = top ] || exec echo 7
synod step kid --spawn q --body kid >&2
synod step kid --gather {filter} | synod step sum -- sh -c 'echo begun >> books; cat >> books'"#
        );
        let said = drain(&house, &script);
        assert_eq!(state(&house, &task).0, "done", "{said:?}");
        assert_eq!(house.lines("books"), ["begun", "7"]);
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_step_that_has_begun_before_its_gather_never_acts_on_a_part_of_its_input() {
    let house = House::open();
    let task = push(&house);
    let script = r#"[ "$body" = top ] || exec echo 7
synod step kid --spawn q --body kid >&2; [ -p begun ] || mkfifo begun
{ echo 1; cat begun; synod step kid --gather; } | synod step sum -- sh -c ': > begun; sort >> books'"#;
    let said = drain(&house, script);
    assert!(state(&house, &task).0 == "done" && said.err.contains("`sum#1` begins again"), "{said:?}");
    assert_eq!(house.lines("books"), ["1", "7"]);
}

#[test]
fn a_step_in_a_loop_over_a_pipe_does_not_wait_for_the_next_line() {
    let house = House::open();
    let task = push(&house);
    let script = r#"mkfifo begun next
{ echo one; synod step list -- sh -c 'echo > begun; cat next >&2'; } |
while read line; do cat begun; synod step use -- sh -c 'echo > next'; done"#;
    let said = drain(&house, script);
    assert_eq!(state(&house, &task).0, "done", "{said:?}");
}

#[test]
#[cfg(target_os = "linux")]
fn a_result_from_a_failed_gather_is_not_passed_on() {
    let house = House::open();
    let task = push(&house);
    let script = r#"[ "$body" = top ] || exec synod step a --retries 0 -- ls mended
synod step kid --spawn q --body kid >&2
bash -o pipefail -c 'synod step kid --gather | synod step sum -- wc -l'"#;
    let said = drain(&house, script);
    assert!(state(&house, &task).0 == "dead" && said.err.contains("`sum` has run on the output"), "{said:?}");
}
