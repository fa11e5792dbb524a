//! The tokens of the turns of `synod keep`.

use crate::common::child::{Running, Said, Tested, search_path};
use crate::house::{House, until};
use crate::keep::{READ, STAY, has_lines, keep, lives, sleeps};
use std::path::Path;

/// Records the role of the turn, also that without `$SYNOD_TOKEN`, then its token and its data directory.
const RECORD: &str = r#"role() { synod space me | sed -n 's/^role *//p'; }
echo $(role) $(SYNOD_TOKEN= role) ${SYNOD_TOKEN:-none} $SYNOD_DATA >> turns"#;

/// Waits for the record of the nth turn.
fn turn(house: &House, nth: usize) -> [String; 4] {
    let line = has_lines(house, "turns", nth).remove(nth - 1);
    line.split(' ').map(str::to_owned).collect::<Vec<_>>().try_into().unwrap()
}

fn works(house: &House, token: &str) -> bool {
    house.command(&["space", "me"]).env("SYNOD_TOKEN", token).output().unwrap().status.success()
}

#[test]
fn turns_get_an_agent_token_that_ends_with_them() {
    let house = House::open();
    let script = format!("synod kv put prod 1; synod fleet unprotect kv.put; {RECORD}; {READ}");
    let keeper = keep(&house, "wren", &script);
    house.ask("mail send wren 1");
    assert_eq!(turn(&house, 1)[0], "agent");
    house.ask("kv delete prod");
    house.ask("fleet protect kv.put");
    house.ask("mail send wren 2");
    let [role, fallback, token, data] = turn(&house, 2);
    assert_eq!([role, fallback], ["agent"; 2]);
    until("the token ends with the turn", || !works(&house, &token) && !Path::new(&data).exists());
    keeper.stop();
    // What the turn has asked for is carried out after the end of its token.
    house.ask(&format!("answer {} yes", house.ask("queue list --state parked")["tasks"][0]["task"]));
    assert_eq!(house.ask("kv get prod")["value"], 1);
}

#[test]
fn a_turn_lifts_no_limit_and_answers_no_question_unless_it_is_an_admin() {
    for (options, role, exits) in [("", "agent", "1 1 1 1"), (" --admin", "admin", "0 0 0 0")] {
        let house = House::open();
        // The limits come after the start of the turn.
        let script = format!(
            r#"{RECORD}; until test -s task; do sleep 0.02; done
            try() {{ SYNOD_AGENT= synod "$@" > /dev/null 2>&1; echo $?; }}
            echo $(try fleet budget space) $(try fleet unprotect kv.put) $(try resume --agent heron) $(try answer $(cat task) yes) > exits
            {STAY}"#
        );
        let keeper = keep(&house, &format!("wren --restart{options}"), &script);
        let [own, _, token, _] = turn(&house, 1);
        assert!(own == role && works(&house, &token), "{own} {token}");
        house.ask("queue push work 1");
        let held = house.ask("queue claim work --as heron")["tasks"][0].take();
        house.ask(&format!("queue park {} {} drop? --as heron", held["task"], held["fence"]));
        for limit in ["fleet budget space --tokens 10", "fleet protect kv.put", "pause --agent heron"] {
            house.ask(limit);
        }
        std::fs::write(house.path().join("task"), held["task"].to_string()).unwrap();
        assert_eq!(has_lines(&house, "exits", 1), [exits]);
        keeper.stop();
    }
}

#[test]
fn a_token_that_a_person_has_made_stays() {
    let house = House::open();
    house.ask("fleet protect kv.put");
    let night = house.ask("agent token night")["token"].take();
    let as_night = |words: &[&str]| {
        Said::from(house.command(words).env("SYNOD_TOKEN", night.as_str().unwrap()).output().unwrap())
    };
    let own = as_night(&["agent", "token", "wren"]).out;
    for nth in 1..=2 {
        house.ask("mail send wren 1");
        let keeper = keep(&house, "wren", &format!("{READ} && {{ {RECORD}; }}"));
        assert_eq!(turn(&house, nth)[0], "agent");
        keeper.stop();
    }
    assert!(works(&house, own.trim()));
    assert_eq!(as_night(&["agent", "heartbeat", "--as", "wren"]).exit, 0);
}

#[test]
fn a_turn_ends_with_the_keepers_own_token_and_no_other_is_made() {
    for end in ["space revoke wren", "agent token wren"] {
        let house = House::open();
        house.ask("fleet protect kv.put");
        let keeper = keep(&house, "wren --restart", STAY);
        let pid = has_lines(&house, "pids", 1).remove(0);
        let newer = house.ask(end)["token"].take();
        sleeps(&house, "wren", "revoked or replaced");
        keeper.stop();
        assert!(!lives(&pid) && house.lines("pids").len() == 1);
        assert!(newer.as_str().is_none_or(|token| works(&house, token)));
    }
}

#[test]
fn a_turn_ends_with_a_given_token() {
    for end in ["space revoke night", "space grant night agent --ttl-ms 1"] {
        let house = House::open();
        let night = house.ask("agent token night")["token"].take();
        let script = format!("{RECORD}; {STAY}");
        let mut keeper =
            house.command(&["keep", "wren", "--restart", "--data", ".", "--", "sh", "-c", &script]);
        let keeper =
            Running::start(keeper.env("PATH", search_path()).env("SYNOD_TOKEN", night.as_str().unwrap()));
        assert_eq!(turn(&house, 1)[..3], ["agent", "agent", night.as_str().unwrap()]);
        let pid = has_lines(&house, "pids", 1).remove(0);
        house.ask(end);
        until("the turn has ended", || !lives(&pid));
        keeper.stop();
    }
}

#[test]
fn a_turn_with_an_agent_token_uses_mcp_and_hooks_and_lands() {
    let mut house = House::open();
    house.ask("fleet protect kv.put");
    // An earlier turn with the owner's token has used this name.
    house.ask("agent join wren-lander");
    house.ask("lock acquire taken --ttl-ms 1h --as heron");
    let script = r#"set -e; unset SYNOD_TOKEN
        echo > started; until test -e restarted; do sleep 0.02; done
        git init -qb main shop; cd shop; git config user.name wren; git config user.email wren@localhost
        git config synod.test true; git commit -q --allow-empty -m Begin
        git switch -qc work; touch free; git add free; synod hook pre-commit --strict; git commit -qm Work
        synod land > ../landed
        touch taken; git add taken; synod hook pre-commit 2>> ../hook || true
        { echo '{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-11-25","capabilities":{},"clientInfo":{"name":"t","version":"1"}}}'
          echo '{"jsonrpc":"2.0","method":"notifications/initialized"}'
          echo '{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"lock","arguments":{"paths":["free"]}}}'
          sleep 100; } | synod mcp > ../mcp"#;
    let keeper = keep(&house, "wren --restart", script);
    has_lines(&house, "started", 1);
    house.stop();
    house.start();
    std::fs::write(house.path().join("restarted"), "").unwrap();
    assert!(has_lines(&house, "landed", 1)[0].contains("has landed"));
    assert!(has_lines(&house, "mcp", 2)[1].contains("\"lock\":"), "{:?}", house.lines("mcp"));
    assert!(house.lines("hook").concat().contains("heron"));
    assert!(synod_client::seat::all(house.path()).iter().any(|seat| seat.agent == "wren"));
    keeper.stop();
}
