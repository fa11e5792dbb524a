//! An official client that makes the calls it gets, one by one or in parallel.

use crate::calls;
use crate::common::child::{Running, SYNOD, Tested};
use crate::kit;
use crate::lines::Lines;
use crate::wire::Told;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;
use std::process::{Command, Stdio};

/// An official client, a protocol version and a transport.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Client {
    pub script: &'static str,
    pub era: &'static str,
    pub transport: &'static str,
}

/// All official clients in all their protocol versions, over stdio and HTTP.
pub fn all() -> impl Iterator<Item = Client> {
    [
        ("client1.mjs", "2025-11-25"),
        ("client2.mjs", "2025-11-25"),
        ("client2.mjs", "2026-07-28"),
        ("client.py", "2025-11-25"),
        ("client.py", "2026-07-28"),
    ]
    .into_iter()
    .flat_map(|(script, era)| ["stdio", "http"].map(|transport| Client { script, era, transport }))
}

impl Client {
    pub fn is_stdio(&self) -> bool {
        self.transport == "stdio"
    }
}

impl std::fmt::Display for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {} {}", self.script, self.era, self.transport)
    }
}

/// How the client reaches the node: options and environment for `synod mcp`, and the address of `/mcp`.
pub struct Way<'w> {
    pub words: &'w [&'w str],
    pub env: Vec<(&'static str, String)>,
    /// `http://HOST:PORT` of the node.
    pub base: &'w str,
    pub token: &'w str,
    /// Where the proxy stands, and where the client's orders are put.
    pub dir: &'w Path,
}

/// A running client.
pub struct Voice {
    lines: Lines,
    _child: Running,
    /// Sent as `as` with every call but `join`, where calls stand for themselves.
    pub handle: Option<String>,
}

/// The result of a call, or the exception that the client threw.
pub type Heard = Result<Told, String>;

impl Voice {
    /// Starts the client and connects it. The error is the exception that the client threw.
    pub fn open(client: Client, way: &Way<'_>) -> Result<Voice, String> {
        let mut env: BTreeMap<&str, String> = way.env.iter().cloned().collect();
        env.insert("PATH", std::env::var("PATH").unwrap_or_default());
        let args = [&["mcp", "--tools", "work,share,flow", "--no-start"], way.words].concat();
        let config = json!({
            "talks": true, "transport": client.transport, "era": client.era,
            "command": SYNOD,
            "args": args, "env": env, "cwd": way.dir,
            "url": format!("{}/mcp?tools=work,share,flow", way.base),
            "headers": {"Authorization": format!("Bearer {}", way.token)},
        });
        let orders = tempfile::Builder::new().suffix(".json").tempfile_in(way.dir).unwrap();
        let (_, path) = orders.keep().unwrap();
        std::fs::write(&path, config.to_string()).unwrap();
        let mut command = match client.script.ends_with(".py") {
            true => Command::new(kit::python()),
            false => Command::new("node"),
        };
        let home = if client.script.ends_with(".py") { kit::scripts() } else { kit::node() };
        command.arg(home.join(client.script)).arg(path);
        let mut child = Running::start(command.stdin(Stdio::piped()).stdout(Stdio::piped()));
        let mut voice = Voice { lines: Lines::of(&mut child), _child: child, handle: None };
        match voice.lines.answer(0)["thrown"].as_str() {
            Some(thrown) => Err(thrown.to_owned()),
            None => Ok(voice),
        }
    }

    /// Starts a call; the number identifies its result.
    pub fn begin(&mut self, tool: &str, mut args: Value) -> u64 {
        let id = self.lines.next_id();
        if let Some(handle) = self.handle.as_deref().filter(|_| tool != "join" && args["as"].is_null()) {
            args["as"] = handle.into();
        }
        self.lines.write(&json!({"id": id, "tool": tool, "args": args}).to_string());
        id
    }

    /// The result of a call that was started before.
    pub fn heard(&mut self, id: u64) -> Heard {
        let answer = self.lines.answer(id);
        match answer["thrown"].as_str() {
            Some(thrown) => Err(thrown.to_owned()),
            None => {
                let text = answer["text"].as_str().unwrap_or_else(|| panic!("{answer}")).to_owned();
                calls::check(&text, &calls::all());
                Ok(Told { error: answer["error"] == true, text, data: answer["data"].clone() })
            }
        }
    }

    /// Calls a tool.
    pub fn call(&mut self, tool: &str, args: Value) -> Heard {
        let id = self.begin(tool, args);
        self.heard(id)
    }

    /// Calls a tool that has to work, and gives its structured result.
    pub fn data(&mut self, tool: &str, args: Value) -> Value {
        let told = self.call(tool, args).unwrap();
        assert!(!told.error, "{tool}: {}", told.text);
        told.data
    }
}
