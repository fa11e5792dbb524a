//! A minimal client, for timing and for messages that official clients hide.

use crate::calls;
use crate::common::child::{Running, Tested, clean_command};
use crate::house::House;
use crate::lines::Lines;
use serde_json::{Value, json};
use std::path::Path;
use std::process::{Command, Stdio};
use synod_mcp::tools::Group;

/// A `synod mcp` process.
pub struct Proxy {
    lines: Lines,
    pub child: Running,
    groups: Vec<Group>,
}

/// The result of a tool.
#[derive(Clone, Debug)]
pub struct Told {
    pub error: bool,
    pub text: String,
    pub data: Value,
}

impl Told {
    /// The data is left without its copy of the text.
    pub fn of(result: &Value, text: String) -> Told {
        let (error, mut data) = (result["isError"] == true, result["structuredContent"].clone());
        if let Some(fields) = data.as_object_mut().filter(|_| !error) {
            assert_eq!(fields.remove("_text").unwrap_or_default(), text);
        }
        Told { error, text, data }
    }
}

impl Proxy {
    /// Starts one in this house, and goes through the handshake of 2025-11-25.
    pub fn open(house: &House, words: &[&str]) -> Proxy {
        Proxy::open_in(house, house.path(), words)
    }

    /// The same for a client that works in this folder.
    pub fn open_in(house: &House, folder: &Path, words: &[&str]) -> Proxy {
        let mut command = house.command(&[&["mcp"], words].concat());
        command.current_dir(folder);
        let mut proxy = Proxy::of(command, words);
        proxy.greet();
        proxy
    }

    /// One with a credential of its own.
    pub fn with_token(house: &House, token: &str, words: &[&str]) -> Proxy {
        let mut command = house.command(&[&["mcp", "--no-start"], words].concat());
        command.env("SYNOD_URL", house.url()).env("SYNOD_TOKEN", token).current_dir(house.path());
        let mut proxy = Proxy::of(command, words);
        proxy.greet();
        proxy
    }

    fn greet(&mut self) {
        let client = json!({"name": "Test Client", "version": "1"});
        let hello = json!({"protocolVersion": "2025-11-25", "capabilities": {}, "clientInfo": client});
        assert_eq!(self.ask("initialize", hello)["result"]["protocolVersion"], "2025-11-25");
        self.write(&json!({"jsonrpc": "2.0", "method": "notifications/initialized"}));
    }

    /// One that runs this copy of the program.
    pub fn running(program: &Path, house: &House) -> Proxy {
        let mut command = clean_command(program);
        command.args(["mcp", "--as", "heron"]).env("SYNOD_DATA", house.path()).current_dir(house.path());
        let mut proxy = Proxy::of(command, &[]);
        proxy.greet();
        proxy
    }

    fn of(mut command: Command, words: &[&str]) -> Proxy {
        let mut child = Running::start(command.stdin(Stdio::piped()).stdout(Stdio::piped()));
        Proxy { lines: Lines::of(&mut child), child, groups: calls::groups(words) }
    }

    pub fn write(&mut self, message: &Value) {
        self.lines.write(&synod_core::json::write(message));
    }

    /// Sends a request; its number identifies the response.
    pub fn send(&mut self, method: &str, params: Value) -> u64 {
        let id = self.lines.next_id();
        self.write(&json!({"jsonrpc": "2.0", "id": id, "method": method, "params": params}));
        id
    }

    /// The answer to a request.
    pub fn answer(&mut self, id: u64) -> Value {
        self.lines.answer(id)
    }

    pub fn ask(&mut self, method: &str, params: Value) -> Value {
        let id = self.send(method, params);
        self.answer(id)
    }

    /// Starts a call.
    pub fn begin(&mut self, tool: &str, args: Value) -> u64 {
        self.send("tools/call", json!({"name": tool, "arguments": args}))
    }

    /// The result of a call that was started before.
    pub fn told(&mut self, id: u64) -> Told {
        let answer = self.answer(id);
        let result = &answer["result"];
        let text = result["content"][0]["text"].as_str().unwrap_or_else(|| panic!("{answer}")).to_owned();
        calls::check(&text, &self.groups);
        Told::of(result, text)
    }

    /// Calls a tool.
    pub fn call(&mut self, tool: &str, args: Value) -> Told {
        let id = self.begin(tool, args);
        self.told(id)
    }

    /// Calls a tool that has to work, and gives its structured result.
    pub fn data(&mut self, tool: &str, args: Value) -> Value {
        let told = self.call(tool, args);
        assert!(!told.error, "{tool}: {}", told.text);
        told.data
    }

    /// Closes its standard input, as a client does when it exits.
    pub fn close(&mut self) {
        self.lines.close();
    }

    /// SIGKILL.
    pub fn kill(mut self) {
        self.child.end();
    }
}
