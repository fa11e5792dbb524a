//! Commands about the connection and the server, which the log does not see.

use super::session::{Closed, Error, Multi, Session, User};
use crate::http::connection::guard;
use bytes::Bytes;
use std::borrow::Cow;
use synod_core::machines::redis::{COMMANDS, Reply};

/// The version of Redis whose replies the port gives.
const VERSION: &str = "7.0.15";

/// A command: its name, and the number of its words; if negative, at least so many.
pub struct Local {
    pub name: &'static str,
    pub arity: i8,
}

macro_rules! locals {
    ($($name:literal $arity:literal),*) => { static LOCALS: &[Local] = &[$(Local { name: $name, arity: $arity }),*]; };
}

locals!(
    "auth" -2, "client" -2, "client|getname" 2, "client|id" 2, "client|setinfo" 4, "client|setname" 3, "command" -1, "discard" 1,
    "echo" 2, "eval" -3, "evalsha" -3, "exec" 1, "hello" -1, "info" -1, "multi" 1, "ping" -1, "psubscribe" -2, "punsubscribe" -1,
    "quit" -1, "script" -2, "script|exists" -3, "script|load" 3, "select" 2, "subscribe" -2, "unsubscribe" -1, "unwatch" 1,
    "pubsub" -2, "pubsub|numsub" -2, "time" 1, "xgroup" -2, "xinfo" -2
);

pub fn find(name: &str) -> Option<&'static Local> {
    LOCALS.iter().find(|local| local.name == name)
}

impl Local {
    /// Whether it is carried out at once after `MULTI`.
    pub fn ends_queueing(&self) -> bool {
        matches!(self.name, "exec" | "discard" | "multi" | "quit")
    }
}

fn text(word: &Bytes) -> Cow<'_, str> {
    String::from_utf8_lossy(word)
}

impl Session<'_> {
    pub fn local(&mut self, local: &Local, words: &[Bytes]) -> Result<(), Closed> {
        if let Err(error) = self.answer(local.name, &words[1..]) {
            self.note_script(&error);
            self.out.error(&error);
        }
        if local.name == "quit" { Err(Closed) } else { Ok(()) }
    }

    fn answer(&mut self, name: &str, args: &[Bytes]) -> Result<(), Error> {
        let (out, scripts) = (&mut self.out, &self.shared.scripts);
        match (name, args) {
            ("ping", [] | [_]) if self.subscriber.is_some() && !out.resp3 => {
                out.array(2).bulk("pong").bulk(args.concat())
            }
            ("ping", []) => out.status("PONG"),
            ("ping" | "echo", [message]) => out.bulk(message),
            ("ping", _) => return Err("ERR wrong number of arguments for 'ping' command".into()),
            ("select", [number]) if number != "0" => return Err("ERR DB index is out of range".into()),
            ("select" | "quit" | "client|setinfo", _) => out.status("OK"),
            ("auth", [token]) => self.authenticate(b"default", token)?.status("OK"),
            ("auth", [agent, token]) => self.authenticate(agent, token)?.status("OK"),
            ("hello", _) => self.hello(args)?,
            ("client|id", _) => out.count(self.id),
            ("client|setname", [_, name]) => self.set_name(name)?.status("OK"),
            ("client|getname", _) => match &self.name {
                Some(name) => out.bulk(name),
                None => out.null(),
            },
            ("multi", _) if self.multi.is_some() => return Err("ERR MULTI calls can not be nested".into()),
            ("discard", _) if self.multi.is_none() => return Err("ERR DISCARD without MULTI".into()),
            ("multi", _) => {
                self.multi = Some(Multi::default());
                out.status("OK")
            }
            ("discard" | "unwatch", _) => {
                (self.multi, self.watched) = (None, Vec::new());
                out.status("OK")
            }
            ("script|load", [_, script]) => out.bulk(scripts.load(script)?.0),
            ("script|exists", [_, all @ ..]) => all
                .iter()
                .fold(out.array(all.len()), |out, one| out.count(scripts.find(one).is_some().into())),
            ("time", _) => {
                let now = self.handle.now().0;
                out.array(2).bulk((now / 1_000).to_string()).bulk((now % 1_000 * 1_000).to_string())
            }
            ("pubsub|numsub", [_, names @ ..]) => self.count_subscribers(names),
            ("info", _) => self.info(args),
            ("command", _) => command(args, out)?,
            (name, _) if name.ends_with("subscribe") => return self.subscriptions(name, args),
            _ => return Err("ERR syntax error".into()),
        };
        Ok(())
    }

    /// The password is a token; a user name other than `default` is the agent.
    fn authenticate(&mut self, agent: &[u8], token: &[u8]) -> Result<&mut Reply, Error> {
        let token = *blake3::hash(token.trim_ascii()).as_bytes();
        if self.handle.principal(&token).is_none() {
            self.audit(&guard::unauthenticated(), "auth");
            return Err("WRONGPASS invalid username-password pair or user is disabled.".into());
        }
        let agent =
            (!agent.is_empty() && agent != b"default").then(|| String::from_utf8_lossy(agent).into_owned());
        self.subscriber.iter().for_each(|subscriber| subscriber.authenticate(token));
        self.handle = self.handle.clone().with_token(token);
        if self.handle.is_insider(&token) {
            self.pace.keep();
        }
        self.user = Some(User { token, agent });
        Ok(&mut self.out)
    }

    fn set_name(&mut self, name: &Bytes) -> Result<&mut Reply, Error> {
        if !name.iter().all(u8::is_ascii_graphic) || name.len() > 1_024 {
            return Err("ERR Client names cannot contain spaces, newlines or special characters.".into());
        }
        self.name = (!name.is_empty()).then(|| text(name).into_owned());
        Ok(&mut self.out)
    }

    fn hello(&mut self, args: &[Bytes]) -> Result<&mut Reply, Error> {
        let resp3 = match args.first().map(|version| text(version).parse::<i64>()) {
            None => self.out.resp3,
            Some(Ok(version @ (2 | 3))) => version == 3,
            Some(Ok(_)) => return Err("NOPROTO unsupported protocol version".into()),
            Some(Err(_)) => return Err("ERR Protocol version is not an integer or out of range".into()),
        };
        let mut options = args.get(1..).unwrap_or_default();
        while let [option, rest @ ..] = options {
            options = match (text(option).to_ascii_lowercase().as_str(), rest) {
                ("auth", [agent, token, rest @ ..]) => self.authenticate(agent, token).map(|_| rest)?,
                ("setname", [name, rest @ ..]) => self.set_name(name).map(|_| rest)?,
                _ => return Err(format!("ERR Syntax error in HELLO option '{}'", text(option))),
            };
        }
        if self.user.is_none() {
            return Err("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time".into());
        }
        self.out.resp3 = resp3;
        self.subscriber.iter().for_each(|subscriber| subscriber.speak(resp3));
        let out = self.out.map(7).bulk("server").bulk("redis").bulk("version").bulk(VERSION);
        out.bulk("proto")
            .count(2 + u64::from(resp3))
            .bulk("id")
            .count(self.id)
            .bulk("mode")
            .bulk("standalone");
        Ok(out.bulk("role").bulk("master").bulk("modules").array(0))
    }

    fn info(&mut self, wanted: &[Bytes]) -> &mut Reply {
        let server = format!(
            "redis_version:{VERSION} redis_mode:standalone synod_version:{} synod_space:{}",
            env!("CARGO_PKG_VERSION"),
            self.handle.space()
        );
        let sections = [
            ("Server", server),
            ("Clients", format!("connected_clients:{}", self.server.paces.open_now())),
            ("Memory", "maxmemory_policy:noeviction".into()),
            ("Persistence", "loading:0 aof_enabled:1".into()),
            ("Replication", "role:master connected_slaves:0".into()),
            ("Cluster", "cluster_enabled:0".into()),
        ];
        let is_wanted = |name: &str| {
            wanted.is_empty()
                || wanted.iter().any(|word| {
                    [name, "all", "default", "everything"]
                        .iter()
                        .any(|one| word.eq_ignore_ascii_case(one.as_bytes()))
                })
        };
        let shown = sections
            .iter()
            .filter(|(name, _)| is_wanted(name))
            .map(|(name, lines)| format!("# {name}\r\n{}\r\n", lines.replace(' ', "\r\n")));
        self.out.bulk(shown.collect::<Vec<_>>().join("\r\n"))
    }
}

/// `COMMAND`, with `COUNT`, `LIST`, `INFO` and `DOCS`.
fn command<'r>(args: &[Bytes], out: &'r mut Reply) -> Result<&'r mut Reply, Error> {
    let keys = COMMANDS
        .iter()
        .map(|op| (op.name, op.arity, if op.is_read() { "readonly" } else { "write" }, op.keys));
    let all = keys.chain(LOCALS.iter().map(|local| (local.name, local.arity, "fast", (0, 0, 0))));
    let all: Vec<_> = all.filter(|(name, ..)| !name.contains(['.', '|'])).collect();
    let wanted: Vec<_> =
        match (args.first().map(|word| text(word).to_ascii_lowercase()).as_deref(), args.len()) {
            (None, _) | (Some("info"), 1) => all.iter().map(Some).collect(),
            (Some("info"), _) => args[1..]
                .iter()
                .map(|word| all.iter().find(|(name, ..)| word.eq_ignore_ascii_case(name.as_bytes())))
                .collect(),
            (Some("count"), 1) => return Ok(out.count(all.len() as u64)),
            (Some("list"), 1) => {
                return Ok(all.iter().fold(out.array(all.len()), |out, (name, ..)| out.bulk(name)));
            }
            (Some("docs"), _) => return Ok(out.map(0)),
            _ => return Err(format!("ERR unknown subcommand '{}'. Try COMMAND HELP.", text(&args[0]))),
        };
    Ok(wanted.iter().fold(out.array(wanted.len()), |out, found| match found {
        None => out.null(),
        Some((name, arity, flag, (first, last, step))) => {
            out.array(10).bulk(name).integer((*arity).into()).array(1).status(flag);
            out.count((*first).into())
                .integer((*last).into())
                .count((*step).into())
                .array(0)
                .array(0)
                .array(0)
                .array(0)
        }
    }))
}
