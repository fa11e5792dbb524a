//! Walks the command line: on a council, each command ends as it does on a node, or is refused with advice that works.

use super::rig::{Council, OWNERS, until};
use crate::common::child::{Running, Said, Tested};
use serde_json::Value;
use synod_core::catalogue::{self, Spec};

/// The commands without a spec, in an order in which they succeed on a node. One that does not end by itself has ` ⇒ ` and what it prints.
const LINES: &str = r#"
dht create t --shards 2
dht put t k 1
dht get t k
dht increment t k
dht check t k
dht history t k
dht list t
dht where t k
dht delete t k
dht grant t app agent
dht revoke t app
dht show t
dht tables
dht drop t --agreed
pause
resume
queue push w 1 --json | sed 's/.*"task":\([0-9]*\).*/\1/' > task
work w --drain -- synod step one -- echo 7
queue follow $(cat task)
why $(cat task)
queue push w 2 --json | sed 's/.*"task":\([0-9]*\).*/\1/' > task && synod work w --drain --as asker -- synod step go --ask
inbox
answer $(cat task) yes
agent token ada/heron
agent key wren
topic publish news bolts
topic subscribe news --from start ⇒ bolts
journal append order-1 Placed bolts
journal subscribe order-1 --from start ⇒ bolts
blob put task
blob where $(printf %064d 0)
blob get $(printf %064d 0)
text write notes --content bolts && EDITOR=true synod text edit notes
schedule cron a @daily -- kv put k 1
schedule every b 1h -- kv put k 1
schedule at c 2099-01-01T00:00:00Z -- kv put k 1
pipeline define line --stages '{"name":"one"}' && synod pipeline start line 1
pipeline work line one --drain -- cat
ballot open lunch now --signed --seats "{\"voter\":\"wren\",\"key\":\"$(synod agent key wren)\"}" --json | sed 's/.*"ballot":\([0-9]*\).*/\1/' > ballot
ballot cast $(cat ballot) yes --sign --as wren
ballot certificate $(cat ballot) > certificate
ballot verify certificate
doc create sheet && synod doc write sheet k 1 && synod doc copy sheet copy.json
doc edit copy.json k 2
doc read copy.json
doc sync copy.json
doc merge sheet
run --lock plan -- true
auction ask bolts 1 --reply-ms 1m
bid --market bolts --base 10 --as owl ⇒ (bid
a2a expose shop --description Sells
a2a list
a2a token partner --queue shop
a2a unexpose shop
setup codex
queue push for/kept 1
keep kept -- echo woken ⇒ woken
land --no-wait
mcp
hook pre-edit task
hook pre-commit
hook post-shell
hook idle
hook wake
hook turn
open --print
status
top --once
doctor
backup ../$(basename $PWD)-backup
restore ../$(basename $PWD)-backup
log show
log tail --from start --count 1
log verify
log export
audit
upgrade --check
redact --task $(cat task) --reason test --yes
ledger issue credits ada 5
txn txn.json
space txn --commands @txn.json
queue step 871 880 plan
import beads beads.jsonl
import agent-mail mail.json
export
cluster status
repair token
space list
space delete other --agreed
"#;

/// Commands that start nodes of their own or talk to other servers; those that other tests here run; and the rest of two groups that are refused as a whole.
const ELSEWHERE: [&str; 12] = [
    "demo",
    "chaos",
    "bench",
    "redis-check",
    "a2a call",
    "serve",
    "proxy",
    "stop",
    "council",
    "step",
    "cluster",
    "repair",
];

const FILES: &str = r#"git init -q -b main && git config user.name t && git config user.email t@example.org
git commit -q --allow-empty -m first && git checkout -q -b work && echo 1 > file && git add file && git commit -q -m second
git config synod.test true && echo '*' > .git/info/exclude
echo '[{"kv.put":{"key":"t","value":1}}]' > txn.json
echo '{"id":"b-1","title":"bolts","status":"open"}' > beads.jsonl
echo '[]' > mail.json"#;

/// Advice that other tests follow, or that needs no command.
const ADVICE: [&str; 7] = [
    "`synod council admit CARD`",
    "`synod council join --from`",
    "`synod council status`",
    "`synod log show`",
    "keep secrets out of it",
    "is not possible in a council",
    "stop the members",
];

/// The commands below these words, as the help lists them.
fn leaves(council: &Council, above: &str) -> Vec<String> {
    let help = council.run("ada", &format!("{above} --help")).out;
    let listed = if above.is_empty() {
        Some(&*help)
    } else {
        help.split("Commands:\n").nth(1).and_then(|it| it.split("\n\n").next())
    };
    let names = listed
        .unwrap_or_default()
        .lines()
        .filter_map(|line| Some(line.strip_prefix("  ")?.split_once("  ")?.0));
    let names = names.filter(|name| name.starts_with(char::is_lowercase) && *name != "help");
    let below: Vec<String> =
        names.flat_map(|name| leaves(council, format!("{above} {name}").trim())).collect();
    if below.is_empty() { vec![above.to_owned()] } else { below }
}

/// The example of a spec as a command line, without its wait.
fn example(leaf: &str, spec: &Spec) -> String {
    let fields: serde_json::Map<String, Value> = serde_json::from_str(spec.example).unwrap();
    let words = |value: &Value| -> Vec<String> {
        let items = value.as_array().cloned().unwrap_or_else(|| vec![value.clone()]);
        items
            .iter()
            .map(|it| format!("'{}'", it.as_str().map_or_else(|| it.to_string(), str::to_owned)))
            .collect()
    };
    let mut line = vec![leaf.to_owned()];
    line.extend(spec.positional.iter().filter_map(|name| fields.get(*name)).flat_map(words));
    for (name, value) in fields.iter().filter(|(name, _)| !spec.positional.contains(&name.as_str())) {
        let flag = format!("--{}", name.replace('_', "-"));
        match value {
            Value::Bool(_) => line.push(flag),
            _ if name == "wait_ms" => line.push(format!("{flag} 1")),
            _ => line.extend(words(value).iter().map(|word| format!("{flag} {word}"))),
        }
    }
    line.join(" ")
}

fn run(council: &Council, machine: &str, line: &str) -> Said {
    let (line, sign) = line
        .split_once(" ⇒ ")
        .map_or((format!("synod {line}"), None), |(line, sign)| (format!("exec synod {line}"), Some(sign)));
    let (path, mut shell) = (council.data("said"), council.shell(machine, &format!("{machine}-home"), &line));
    let file = std::fs::File::create(&path).unwrap();
    let mut child =
        Running::start(shell.env("SYNOD_SPACE", "default").stdout(file.try_clone().unwrap()).stderr(file));
    until(&line, || {
        let exit = child.try_wait().unwrap().and_then(|status| status.code());
        let err = String::from_utf8_lossy(&std::fs::read(&path).unwrap()).into_owned();
        let exit = exit.or(sign.filter(|sign| err.contains(sign)).map(|_| 0))?;
        Some(Said { exit, out: String::new(), err })
    })
}

/// Follows the advice of a refusal, and returns how the command has ended then.
fn follow(council: &Council, line: &str, said: Said) -> Said {
    if said.exit == 0 {
        return said;
    }
    let advice = |start: &str| {
        said.err.split('`').find(|it| it.starts_with(start)).map(|it| it["synod ".len()..].to_owned())
    };
    if let Some(grant) = advice("synod space grant ada") {
        assert_eq!(follow(council, &grant, run(council, "ada", &grant)).exit, 0, "{grant}");
        return follow(council, line, run(council, "ada", line));
    }
    if said.err.contains("ask another person") {
        council
            .decide(r#"command space.grant {"principal":"bo","role":"agent","answers":true}"#, &OWNERS[..3]);
        return run(council, "ada", &format!("{line} --data ../bo"));
    }
    let Some(motion) = advice("synod council propose command ") else { return said };
    OWNERS[1..3].iter().fold(run(council, "ada", &motion), |passed, owner| {
        let next = passed.err.split_whitespace().find(|it| it.starts_with("synod-motion:"));
        next.map(|next| run(council, owner, &format!("council sign --yes {next}"))).unwrap_or(passed)
    })
}

#[test]
fn every_command_works_or_has_advice_that_works() {
    let mut council = Council::running();
    council.start("node", "serve");
    let mut lines: Vec<String> = LINES.trim().lines().map(str::to_owned).collect();
    for leaf in leaves(&council, "") {
        let is_listed = lines.iter().any(|line| format!("synod {line} ").contains(&format!("synod {leaf} ")));
        match leaf
            .split_once(' ')
            .and_then(|(machine, verb)| catalogue::find(machine, &verb.replace('-', "_")))
        {
            _ if is_listed => {}
            Some(spec) => lines.push(example(&leaf, spec)),
            None => assert!(ELSEWHERE.iter().any(|it| leaf.starts_with(it)), "add `{leaf}` to the lines"),
        }
    }
    assert!(lines.len() > 250, "{lines:?}");
    for machine in ["ada", "node"] {
        assert!(council.shell(machine, &format!("{machine}-home"), FILES).status().unwrap().success());
    }
    let mut wrong = Vec::new();
    for line in &lines {
        eprintln!("{line}");
        let (on_node, said) =
            (run(&council, "node", line), follow(&council, line, run(&council, "ada", line)));
        // A refusal by a rule, or for something that is missing, shows that the command has reached the log.
        let is_alike = said.exit == 0
            || [said.exit, on_node.exit].iter().all(|exit| [1, 3].contains(exit))
                && !said.err.contains("denied");
        if !is_alike && !ADVICE.iter().any(|advice| said.err.contains(advice)) {
            wrong.push(format!(
                "{line}\n  node {}: {:.150}\n  council {}: {:.400}",
                on_node.exit,
                on_node.err.trim(),
                said.exit,
                said.err.trim()
            ));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    council.level(4);
}
