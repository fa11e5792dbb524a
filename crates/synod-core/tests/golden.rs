//! Tests the machines with scripts: each file under `golden/` is an example whose name says what it shows.
//!
//! A line that begins with `>` is one entry:
//!
//! ```text
//!   > heron queue.push {"queue":"q"}           a command: agent, verb, JSON
//!   > heron key=k1 queue.push {"queue":"q"}    under a request key; `key=k1@7` belongs to task 7
//!   > heron parent=7 queue.push {…}            sent by the program of task 7
//!   > heron if_lock=src@7 kv.put {…}          only while heron holds the lock `src` under fence 7
//!   > heron if_term=job@8 kv.put {…}          only while heron leads `job` under term 8
//!   > build/heron queue.push {"queue":"q"}     as an agent of the principal `build`
//!   > heron verified ballot.cast {…}          with signatures verified by the node
//!   > node mail.carry {"max":1}                a command of the node itself
//!   > heron queue.pause {…} ;; wren …          several requests in one entry
//!   > ask queue.stats {"queue":"q"}            a query by the owner; `ask build/ …` by the principal `build`
//!   > time +500                                moves the clock for the next entry
//!   > pulse        > restart        > save_load
//!   > withdraw #7 heron k1                     the connection of request 7 closed before its reply
//! ```
//!
//! `$t1` is the first task in a reply, `$t` the newest; `$m` messages, `$f` fences, `$s` sessions, `$r` revisions, `$l` locks, `$u` uploads, `$e` terms, `$i` items, `$j` jobs, `$a` auctions, `$b` bids and `$v` ballots; `$digest` is the newest digest of a ballot's terms.
//! `<a*1024>` is the letter a, repeated 1024 times; `^text^` is the name of the blob with this text.
//! After every entry all invariants are checked; at the end the log is folded again and the results are compared.
//! `UPDATE_GOLDENFILES=1` records the output.

use crate::common::{OWNER, Who, World, node, request, spec};
use goldenscript::{Command, Context, Runner};
use std::collections::BTreeMap;
use std::error::Error;
use std::path::Path;
use synod_core::catalogue;
use synod_core::content;
use synod_core::entry::{self, Guard};
use synod_core::fold::Applied;
use synod_core::ids::{Fence, Index};
use synod_core::machine::Machine;
use synod_core::machines::election::Elections;
use synod_core::machines::lock::Locks;
use synod_core::machines::space::{self, Absent};

#[test]
fn agent() {
    check("agent");
}

#[test]
fn auction() {
    check("auction");
}

#[test]
fn ballot() {
    check("ballot");
}

#[test]
fn blob() {
    check("blob");
}

#[test]
fn doc() {
    check("doc");
}

#[test]
fn election() {
    check("election");
}

#[test]
fn fleet() {
    check("fleet");
}

#[test]
fn journal() {
    check("journal");
}

#[test]
fn kv() {
    check("kv");
}

#[test]
fn ledger() {
    check("ledger");
}

#[test]
fn lock() {
    check("lock");
}

#[test]
fn mail() {
    check("mail");
}

#[test]
fn pipeline() {
    check("pipeline");
}

#[test]
fn queue() {
    check("queue");
}

#[test]
fn schedule() {
    check("schedule");
}

#[test]
fn space() {
    check("space");
}

#[test]
fn text() {
    check("text");
}

#[test]
fn topic() {
    check("topic");
}

/// Runs the scripts of a machine, and compares one call of each verb with `sdk/calls`, which the tests of every SDK replay.
#[test]
fn every_machine_has_scripts() {
    for (_, machine) in synod_core::registry::NAMES.iter().filter(|(_, name)| *name != "redis") {
        let call = format!("check({machine:?});");
        assert!(
            include_str!("golden.rs").contains(&call),
            "add scripts for `{machine}`, and a test with {call}"
        );
    }
}

fn check(machine: &str) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(machine);
    let mut scripts: Vec<_> = std::fs::read_dir(&folder)
        .expect("the folder of scripts")
        .map(|file| file.expect("a file").path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "gs"))
        .collect();
    scripts.sort();
    assert!(!scripts.is_empty(), "no scripts in {}", folder.display());
    let mut calls = BTreeMap::new();
    for script in scripts {
        println!("{}", script.display());
        let mut story = Story { calls, ..Story::default() };
        goldenscript::run(&mut story, &script).unwrap_or_else(|e| panic!("{}: {e}", script.display()));
        story.world.check_replay();
        calls = story.calls;
    }
    let public = catalogue::commands().chain(catalogue::queries());
    // `space.upgrade` succeeds only in a space of an older version.
    let public = public.filter(|spec| spec.machine == machine && spec.is_public() && spec.verb != "upgrade");
    let text: String = public
        .map(|spec| {
            let name = spec.name();
            let Call { fields, reply } = calls.get(&name).unwrap_or_else(|| panic!("no script calls {name}"));
            let args = serde_json::json!(spec.positional);
            format!("{{\"verb\":{name:?},\"args\":{args},\"fields\":{fields},\"reply\":{reply}}}\n")
        })
        .collect();
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../sdk/calls").join(format!("{machine}.jsonl"));
    if std::env::var_os("UPDATE_GOLDENFILES").is_some() {
        std::fs::write(&path, &text).expect("writing the calls");
    }
    let committed = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(committed == text, "{} is out of date: run `cargo xtask golden` and review it", path.display());
}

/// A call that succeeded: its fields and its reply, as JSON.
#[derive(Default)]
struct Call {
    fields: String,
    reply: String,
}

impl Call {
    /// The number of members. Of several calls of a verb, the one with the most members is kept.
    fn members(&self) -> usize {
        (self.fields.clone() + &self.reply).matches("\":").count()
    }
}

/// A space, and the numbers in its replies.
#[derive(Default)]
struct Story {
    world: World,
    seen: Seen,
    calls: BTreeMap<String, Call>,
}

#[derive(Default)]
struct Seen {
    task: Vec<u64>,
    message: Vec<u64>,
    fence: Vec<u64>,
    session: Vec<u64>,
    revision: Vec<u64>,
    lock: Vec<u64>,
    upload: Vec<u64>,
    term: Vec<u64>,
    item: Vec<u64>,
    job: Vec<u64>,
    auction: Vec<u64>,
    bid: Vec<u64>,
    ballot: Vec<u64>,
    digest: String,
}

impl Seen {
    fn list(&mut self, letter: char) -> &mut Vec<u64> {
        match letter {
            't' => &mut self.task,
            'm' => &mut self.message,
            'f' => &mut self.fence,
            's' => &mut self.session,
            'r' => &mut self.revision,
            'l' => &mut self.lock,
            'u' => &mut self.upload,
            'e' => &mut self.term,
            'i' => &mut self.item,
            'j' => &mut self.job,
            'v' => &mut self.ballot,
            'a' => &mut self.auction,
            'b' => &mut self.bid,
            _ => panic!(
                "unknown variable `${letter}`; the variables are $t, $m, $f, $s, $r, $l, $u, $e, $i, $j, $a, $b and $v"
            ),
        }
    }

    /// Remembers every number with a known name in a line of output.
    fn note(&mut self, line: &str) {
        if let Some((_, terms)) = line.split_once("\"terms\":\"") {
            self.digest = terms.chars().take_while(char::is_ascii_hexdigit).collect();
        }
        for (name, letter) in [
            ("\"task\":", 't'),
            ("\"message\":", 'm'),
            ("\"fence\":", 'f'),
            ("\"session\":", 's'),
            ("\"revision\":", 'r'),
            ("\"lock\":", 'l'),
            ("\"upload\":", 'u'),
            ("\"term\":", 'e'),
            ("\"item\":", 'i'),
            ("\"job\":", 'j'),
            ("\"auction\":", 'a'),
            ("\"bid\":", 'b'),
            ("\"ballot\":", 'v'),
        ] {
            for (at, _) in line.match_indices(name) {
                let digits: String =
                    line[at + name.len()..].chars().take_while(char::is_ascii_digit).collect();
                let list = self.list(letter);
                if let Ok(number) = digits.parse()
                    && !list.contains(&number)
                {
                    list.push(number);
                }
            }
        }
    }

    /// Replaces `$t1` and `$t` by their numbers.
    fn fill(&mut self, line: &str) -> String {
        let line = line.replace("$digest", &self.digest);
        let mut parts = line.split('$');
        let mut out = parts.next().unwrap_or_default().to_string();
        for part in parts {
            let letter = part.chars().next().expect("a letter after `$`");
            let rest = &part[letter.len_utf8()..];
            let digits = rest.chars().take_while(char::is_ascii_digit).count();
            let list = self.list(letter);
            let number = match rest[..digits].parse::<usize>() {
                Ok(n) => list.get(n - 1),
                Err(_) => list.last(),
            };
            out += &number.unwrap_or_else(|| panic!("`${part}`: not seen yet")).to_string();
            out += &rest[digits..];
        }
        out
    }
}

/// Expands every `<a*1024>`.
fn long(line: &str) -> String {
    let mut out = String::new();
    let mut rest = line;
    while let Some((before, after)) = rest.split_once('<') {
        let said = after.split_once('>').and_then(|(said, after)| {
            let (letter, times) = said.split_once('*')?;
            Some((letter.repeat(times.parse().ok()?), after))
        });
        out += before;
        match said {
            Some((letters, after)) => (out, rest) = (out + &letters, after),
            None => (out, rest) = (out + "<", after),
        }
    }
    out + rest
}

/// Replaces every `^text^` by the name of its blob.
fn named(line: &str) -> String {
    let name =
        |text: &str| content::measure(0, text.as_bytes()).and_then(|m| m.alone).map(|h| content::name(&h));
    let parts = line.split('^').enumerate();
    parts.map(|(n, part)| if n % 2 == 1 { name(part).expect("a name") } else { part.into() }).collect()
}

impl Runner for Story {
    type Command = Command;

    fn run(&mut self, command: &Command, context: &Context) -> Result<String, Box<dyn Error>> {
        assert!(command.args.is_empty(), "begin every line with `>`: {command}");
        // A silenced literal keeps its closing bracket.
        let name = command.name.trim();
        let name = if context.silent { name.strip_suffix(')').unwrap_or(name) } else { name };
        let line = self.seen.fill(&named(&long(name)));
        let (word, rest) = line.split_once(' ').unwrap_or((&line, ""));
        let applied = match word {
            "time" => {
                self.world.time = self.world.time.saturating_add_signed(rest.parse()?);
                return Ok(String::new());
            }
            "save_load" => {
                self.world.save_load();
                return Ok(String::new());
            }
            "ask" => {
                let answer = self.ask(rest);
                let (name, fields) = rest.split_once(' ').unwrap_or((rest, "{}"));
                self.record(name, fields, &answer);
                return Ok(answer);
            }
            "pulse" => self.world.pulse(),
            "restart" => self.world.restart(),
            "withdraw" => self.withdraw(rest)?,
            _ => match self.commands(&line) {
                Ok(applied) => applied,
                Err(text) => return Ok(text),
            },
        };
        let Applied::Folded { .. } = applied else { return Ok("ignored".into()) };
        let out = self.world.effects();
        let reply = out.lines().find(|line| line.starts_with('{')).unwrap_or_default();
        let is_name = |word: &&str| word.contains('.') && !word.contains('=');
        if let Some(name) = rest.split(' ').find(is_name).filter(|_| !line.contains(" ;; ")) {
            let fields = rest.split_once(name).map_or("", |(_, fields)| fields.trim());
            self.record(name, if fields.is_empty() { "{}" } else { fields }, reply);
        }
        out.lines().filter(|line| !line.starts_with("  ")).for_each(|line| self.seen.note(line));
        Ok(out)
    }
}

impl Story {
    /// Keeps a call for `sdk/calls`.
    fn record(&mut self, name: &str, fields: &str, reply: &str) {
        let is_json =
            |text: &str| serde_json::from_str::<serde_json::Value>(text).is_ok_and(|it| it.is_object());
        let is_long = fields.len() + reply.len() > 4_000 && self.calls.contains_key(name);
        if is_long || fields.contains("_base64") || !is_json(fields) || !is_json(reply) {
            return;
        }
        // The node adds the index.
        let comma = if reply == "{}" { "" } else { "," };
        let reply = format!("{}{comma}\"index\":7}}", &reply[..reply.len() - 1]);
        let call = Call { fields: fields.into(), reply };
        let kept = self.calls.entry(name.to_owned()).or_default();
        if call.members() > kept.members() {
            *kept = call;
        }
    }

    fn ask(&self, rest: &str) -> String {
        let (principal, rest) = match rest.split_once("/ ") {
            Some((principal, rest)) => (principal, rest),
            None => (OWNER, rest),
        };
        let (name, json) = rest.split_once(' ').unwrap_or((rest, "{}"));
        match self.world.ask(principal, name, json) {
            Ok(json) => json,
            Err(refusal) => self.world.refusal(&refusal),
        }
    }

    fn withdraw(&mut self, rest: &str) -> Result<Applied, Box<dyn Error>> {
        let mut words = rest.split(' ');
        let ticket = words.next().unwrap_or_default().trim_start_matches('#').parse()?;
        let agent = words.next().ok_or("withdraw whose request?")?;
        let agent = if agent == "node" { "" } else { agent }.into();
        let key = words.next().map(Into::into);
        let callers = vec![Absent { ticket: Index(ticket), agent, key }];
        self.world.expect(self.world.fold.index().next(), &[spec("space.withdraw")]);
        Ok(self.world.entry(&[node(&space::Command::Withdraw(space::Withdraw { callers }))]))
    }

    /// Folds one entry with the commands in `line`; returns the refusal if the API would refuse one.
    fn commands(&mut self, line: &str) -> Result<Applied, String> {
        let (mut requests, mut specs) = (Vec::new(), Vec::new());
        for part in line.split(" ;; ") {
            let task_key;
            let mut words = part.splitn(2, ' ');
            let agent = words.next().unwrap_or_default();
            let mut rest = words.next().unwrap_or_default();
            let (principal, agent) = agent.split_once('/').unwrap_or((OWNER, agent));
            let (principal, agent) = if agent == "node" { ("", "") } else { (principal, agent) };
            let mut who = Who { principal, ..Who::agent(agent) };
            if let Some(keyed) = rest.strip_prefix("key=") {
                let (key, after) = keyed.split_once(' ').expect("a verb after the key");
                task_key = key
                    .split_once('@')
                    .map(|(key, task)| entry::task_key(task.parse().expect("a task"), key));
                (who.key, rest) = (Some(task_key.as_deref().unwrap_or(key)), after);
            } else if let Some(keyed) = rest.strip_prefix("seq=") {
                let (pair, after) = keyed.split_once(' ').expect("a verb after the number");
                let (session, seq) = pair.split_once(':').expect("session:seq");
                let number = |text: &str| text.parse().expect("a number");
                (who.sequence, rest) = (Some((number(session), number(seq))), after);
            }
            if let Some((task, after)) = rest.strip_prefix("parent=").and_then(|rest| rest.split_once(' ')) {
                (who.parent, rest) = (Some(task.parse().expect("a task")), after);
            }
            if let Some(after) = rest.strip_prefix("verified ") {
                (who.verified, rest) = (true, after);
            }
            for (word, machine) in [("if_lock=", Locks::TAG), ("if_term=", Elections::TAG)] {
                let Some(guarded) = rest.strip_prefix(word) else { continue };
                let (guard, after) = guarded.split_once(' ').expect("a verb after the guard");
                let (name, fence) = guard.rsplit_once('@').expect("NAME@FENCE");
                let fence = Fence(fence.parse().expect("a fence"));
                (who.guard, rest) = (Some(Guard { machine, name, fence }), after);
            }
            let (name, json) = rest.split_once(' ').unwrap_or((rest, "{}"));
            requests.push(request(who, name, json).map_err(|refusal| format!("at the door: {refusal}"))?);
            specs.push(spec(name));
        }
        self.world.expect(self.world.fold.index().next(), &specs);
        Ok(self.world.entry(&requests))
    }
}
