//! A night with `synod keep` and `synod land`, in which turns, the keeper, the lander and the node are killed.
//!
//! The agents are shell scripts. They and the tests write down what they saw, which is compared with the node and with git at the end.

use crate::common::child::{Running, Tested, run, search_path};
use crate::common::client::Client;
use crate::common::process::Process;
use crate::common::{is_long, until_within};
use crate::hosts::isolated;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

/// The time limit of each step.
const STEP: Duration = Duration::from_secs(180);

/// Reads one message. Some turns die before they ask for it, some before they acknowledge it.
const READER: &str = r#"
echo >> turns-$SYNOD_AGENT; turn=$(wc -l < turns-$SYNOD_AGENT)
test $((turn % 23)) != 3 || kill -9 $$
set -- $(synod mail receive --lease-ms 2s --json | sed -n 's/.*"message":\([0-9]*\),"fence":\([0-9]*\).*/\1 \2/p')
test $((turn % 23)) != 7 || kill -9 $$
echo $1 $(date +%s%3N) >> seen
synod mail ack $1 $2 > /dev/null
"#;

/// Takes one task. Every third adds a line to one of two shared files, and every tenth breaks the tests. A returned branch is mended.
const CODER: &str = r#"
synod() { command synod "$@" --json --patience 20s; }
me=$(synod agent join $SYNOD_AGENT --instance turn --ttl-ms 20s | sed 's/.*"handle":"\([^"]*\)".*/\1/')
trap 'synod agent leave --as $me > /dev/null' EXIT; trap exit TERM PIPE
field() { printf '%s' "$grant" | sed -n "s/.*\"$1\":\"\{0,1\}\([^\",}]*\).*/\1/p"; }
grant=$(synod queue claim for/$SYNOD_AGENT --session --as $me || synod queue claim work --session --as $me)
n=$(field n); commit=$(field commit)
find "$(git rev-parse --git-dir)" -name '*.lock' -delete
git checkout -qf --detach ${commit:-main}; git clean -qfd
if test $commit; then
    echo $commit $SYNOD_AGENT >> ~/returned
    git merge -q --no-commit $(field merge) > /dev/null 2>&1 || sed -i '/^[<=>]/d' shared-*
    rm -f bad
else
    touch done-$n
    test $((n % 3)) != 0 || echo $n >> shared-$((n % 2))
    test $((n % 10)) != 1 || touch bad
fi
fence=$(field fence); echo $fence > turn-$fence
git add -A; git commit -qm $fence
synod land --no-wait > /dev/null
synod queue finish $(field task) $fence --as $me > /dev/null
"#;

/// The lander, next to a process that kills it when the file `kill` appears. Both end together.
const LANDER: &str =
    "(until rm ~/kill 2> /dev/null; do sleep 0.1; done; kill -9 0) & exec synod land --serve";

struct Night {
    home: PathBuf,
    node: Option<Process>,
    keeper: Option<Running>,
    client: Client,
}

impl Night {
    fn begin(home: &Path, setup: &str, agent: &str, fleet: &str) -> Night {
        fs::write(home.join("agent.sh"), agent).unwrap();
        let limits = "command = 'exec sh -e ~/agent.sh'\nturns_per_hour = 10000\npause_max = '4s'";
        fs::write(home.join("fleet.toml"), format!("{limits}\n{fleet}")).unwrap();
        let node = Process::start(&home.join("node"));
        let mut night =
            Night { home: home.into(), client: node.client("owner"), node: Some(node), keeper: None };
        night.sh(setup);
        night.restart_keeper();
        night
    }

    fn shell(&self, script: &str) -> Command {
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]).current_dir(&self.home).stdin(Stdio::null()).env_clear();
        shell.env("PATH", search_path()).env("HOME", &self.home);
        shell.env("SYNOD_DATA", self.home.join("node")).env("SYNOD_SPACE", "default");
        shell
    }

    /// The lines that a script prints.
    fn sh(&self, script: &str) -> BTreeSet<String> {
        run(&mut self.shell(script)).lines().map(str::to_owned).collect()
    }

    fn restart_keeper(&mut self) {
        self.kill_keeper();
        self.keeper =
            Some(Running::start(&mut self.shell("exec synod keep fleet.toml --patience 20s >> log 2>&1")));
    }

    fn kill_keeper(&mut self) {
        self.keeper = None;
    }

    fn restart_node(&mut self) {
        self.node.take().unwrap().kill();
        self.node = Some(Process::start(&self.home.join("node")));
    }

    fn list(&mut self, query: &str, of: &str) -> Vec<Value> {
        self.client.ask(query).yes()[of].as_array().cloned().unwrap_or_default()
    }

    /// Waits until a list has some property.
    fn until(&mut self, query: &str, of: &str, holds: impl Fn(&[Value]) -> bool) {
        until_within(STEP, query, || holds(&self.list(query, of)).then_some(()));
    }
}

impl Drop for Night {
    fn drop(&mut self) {
        self.kill_keeper();
        if std::thread::panicking() {
            let _ = self.shell("tail -n 60 log; synod status").status();
        }
    }
}

#[test]
fn messages_to_sleeping_agents_are_all_read() {
    isolated(|| {
        let (home, total) = (tempfile::tempdir().unwrap(), if is_long() { 1_000 } else { 120 });
        let mut night = Night::begin(
            home.path(),
            "synod space set mail_attempts_max 20",
            READER,
            "[agents.a]\ncount = 10",
        );
        let mut sent = Vec::new();
        for n in 0..total {
            // An agent gets its next message when it has read the last one, so that each needs a new turn.
            let to = format!("a-{}", n % 10 + 1);
            night.until(&format!("mail/inbox?agent={to}"), "messages", <[Value]>::is_empty);
            let message = night.client.surely("mail/send", &n.to_string(), &json!({"to": to, "body": n}));
            sent.push(message.number("message"));
            match n % 100 {
                45 => night.restart_keeper(),
                95 => night.restart_node(),
                _ => {}
            }
        }
        night.until("mail/boxes", "boxes", |boxes| {
            boxes.iter().all(|own| own["unread"] == 0 && own["leased"] == 0)
        });
        let seen = night.sh("cat seen");
        let delay = |message: &u64| {
            let shown = night.client.ask(&format!("mail/show?message={message}")).yes();
            assert_eq!(shown["stage"], "read");
            let at = seen.iter().find_map(|line| line.strip_prefix(&format!("{message} ")));
            let at: u64 = at.unwrap_or_else(|| panic!("no agent has seen {shown}")).parse().unwrap();
            at.saturating_sub(shown["sent"].as_u64().unwrap())
        };
        let mut delays: Vec<u64> = sent.iter().map(delay).collect();
        delays.sort_unstable();
        let [p50, p95, max] = [total / 2, total * 95 / 100, total - 1].map(|at| delays[at]);
        println!(
            "{total} messages; from sending to an agent at work: p50 {p50} ms, p95 {p95} ms, longest {max} ms"
        );
    });
}

#[test]
fn overlapping_branches_all_land_and_each_merge_was_tested() {
    isolated(|| {
        let (home, (agents, total)) =
            (tempfile::tempdir().unwrap(), if is_long() { (20, 200) } else { (5, 24) });
        let setup = r#"
            git config --global user.name heron; git config --global user.email heron@localhost
            synod space set rest_ms 0
            git init -qb main shop; cd shop; touch shared-0 shared-1; git add .; git commit -qm Begin
            git config synod.test '! test -e bad && ! grep "^<" shared-* && git rev-parse HEAD >> ~/passed'
            git rev-parse HEAD > ~/passed"#;
        let fleet = format!(
            "folder = 'shop'\n[agents.coder]\ncount = {agents}\nworktree = true\n[agents.lander]\nrestart = true\ncommand = '{LANDER}'"
        );
        let mut night = Night::begin(home.path(), setup, CODER, &fleet);
        let open = |queues: &[Value]| -> u64 {
            let counts = queues
                .iter()
                .flat_map(|queue| ["ready", "leased", "waiting"].map(|state| &queue["counts"][state]));
            counts.filter_map(Value::as_u64).sum()
        };
        for n in 0..total {
            night.until("queue/queues", "queues", |queues| open(queues) < agents);
            night
                .client
                .surely("queue/push", &n.to_string(), &json!({"queue": "work", "body": {"n": n}}))
                .yes();
            match n % 20 {
                _ if n < agents => {}
                2 => night.restart_node(),
                12 => night.restart_keeper(),
                7 | 17 => drop(night.sh("touch kill")),
                _ => {}
            }
        }
        night.until("queue/queues", "queues", |queues| open(queues) == 0);

        let merges = night.sh("git -C shop reflog --format=%H main");
        assert!(merges.is_subset(&night.sh("cat passed")), "the target was at a commit that did not pass");
        assert_eq!(night.sh("cd shop; git status --short; ls done-*").len() as u64, total);
        assert_eq!(night.sh("cat shop/shared-*"), (0..total).step_by(3).map(|n| n.to_string()).collect());
        let (history, returned) = (night.sh("git -C shop log --format=%s main"), night.sh("cat returned"));
        let mut outcomes: BTreeMap<String, u64> = BTreeMap::new();
        for task in night.list("queue/list?queue=land&limit=1000", "tasks") {
            let [commit, owner, subject] =
                ["commit", "owner", "subject"].map(|name| task["body"][name].as_str().unwrap());
            if task["state"] == "cancelled" {
                // A commit is withdrawn if a kill ends the turn between its submission and the end of its task.
                let work = night.client.ask(&format!("queue/show?task={}", task["parent"])).yes();
                let was_lost = work["history"][0].is_object() || work["released"].as_u64() > Some(0);
                assert!(was_lost && work["continuation"] != task["task"], "{task} is withdrawn for {work}");
                continue;
            }
            let outcome = task["result"]["outcome"].as_str().unwrap_or_else(|| panic!("no outcome: {task}"));
            assert!(outcome == "landed" || returned.contains(&format!("{commit} {owner}")), "{task}");
            assert!(history.contains(subject), "a commit is lost: {task}");
            *outcomes.entry(outcome.to_owned()).or_default() += 1;
        }
        assert!(outcomes.contains_key("failed"));
        println!("{total} tasks of {agents} agents: {outcomes:?} in {} merges", merges.len() - 1);
    });
}
