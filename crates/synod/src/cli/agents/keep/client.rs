//! The command with which a coding client runs one turn unattended: it may use Synod's tools, edit, commit and run the tests, and it prints what it uses.

use crate::cli::agents::clients::Client;
use crate::cli::agents::setup::VARIABLES;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// A client that `synod keep` knows.
#[derive(Debug, PartialEq, Eq)]
pub struct Known {
    /// Its name in a fleet file.
    pub name: &'static str,
    pub program: &'static str,
    /// It for `synod setup`.
    pub client: Client,
    /// It has Synod's tools if one of these files names them.
    files: &'static [&'static str],
    /// Whether it reads its settings only from the folder in which it starts.
    pub needs_root: bool,
    /// Whether it prints a cost, and not only tokens.
    pub has_cost: bool,
}

#[rustfmt::skip]
pub const KNOWN: [Known; 5] = [
    Known { name: "claude-code", program: "claude", client: Client::ClaudeCode, files: &[".mcp.json"], needs_root: true, has_cost: true },
    Known { name: "codex", program: "codex", client: Client::Codex, files: &[".codex/config.toml"], needs_root: false, has_cost: false },
    Known { name: "copilot", program: "copilot", client: Client::VsCode, files: &[".github/mcp.json", ".mcp.json"], needs_root: false, has_cost: false },
    Known { name: "gemini", program: "gemini", client: Client::Gemini, files: &[".gemini/settings.json"], needs_root: true, has_cost: false },
    Known { name: "opencode", program: "opencode", client: Client::OpenCode, files: &["opencode.json", "opencode.jsonc", ".opencode/opencode.json", ".opencode/opencode.jsonc"], needs_root: false, has_cost: true },
];

/// What the command of a turn depends on.
pub struct Setting<'s> {
    /// The root of the worktree, and that of the main checkout.
    pub roots: Vec<PathBuf>,
    /// Git's directories, in which a commit writes.
    pub git_dirs: Vec<PathBuf>,
    /// The test command.
    pub test: &'s str,
    /// What is left of the budgets, in thousandths of a cent.
    pub left: Option<u64>,
    /// A new UUID.
    pub session: &'s str,
    pub prompt: &'s str,
}

/// How to start a client.
#[derive(Default)]
pub struct Invocation {
    pub args: Vec<String>,
    pub env: Vec<(&'static str, &'static str)>,
    /// Whether the prompt is among the arguments, and so not on standard input.
    pub has_prompt: bool,
}

impl Known {
    /// The client with this name, or with a program of this name.
    pub fn named(name: &str) -> Option<&'static Known> {
        KNOWN.iter().find(|known| [known.name, known.program].contains(&name))
    }

    /// Whether `synod setup` has been run for it in this worktree.
    pub fn is_set_up(&self, root: &Path) -> bool {
        self.files
            .iter()
            .any(|file| std::fs::read_to_string(root.join(file)).is_ok_and(|text| text.contains("synod")))
    }

    /// What to do if its turns lack Synod's tools.
    pub fn remedy(&self) -> String {
        format!("run `synod setup {} --write`, and commit the files", self.name)
    }

    pub fn invocation(&self, setting: &Setting<'_>) -> Invocation {
        let words = |line: &str| line.split(' ').map(str::to_owned).collect::<Vec<_>>();
        let programs = || ["git"].into_iter().chain(programs(setting.test));
        let mut it = Invocation::default();
        match self.client {
            Client::ClaudeCode => {
                it.args = words("--allowedTools mcp__synod");
                it.args.extend(programs().map(|program| format!("Bash({program}:*)")));
                it.args.extend(words(
                    "--print --permission-mode acceptEdits --output-format stream-json --verbose",
                ));
                it.args.extend(
                    setting.left.map(|left| format!("--max-budget-usd={}", left.max(1) as f64 / 100_000.0)),
                );
            }
            Client::Codex => {
                let trusted = |root: &PathBuf| {
                    format!("{} = {{ trust_level = \"trusted\" }}", Value::from(root.to_string_lossy()))
                };
                let config = [
                    format!(
                        "projects={{ {} }}",
                        setting.roots.iter().map(trusted).collect::<Vec<_>>().join(", ")
                    ),
                    format!("mcp_servers.synod.env_vars={}", Value::from(&VARIABLES[..])),
                    "mcp_servers.synod.default_tools_approval_mode=\"approve\"".to_owned(),
                    "approval_policy=\"never\"".to_owned(),
                ];
                it.args = words("exec --json --sandbox workspace-write --dangerously-bypass-hook-trust");
                it.args.extend(config.map(|line| format!("--config={line}")));
                it.args.extend(setting.git_dirs.iter().map(|dir| format!("--add-dir={}", dir.display())));
            }
            Client::Gemini => {
                it.args = words("--approval-mode=yolo --output-format stream-json");
                // `--skip-trust` would not load the settings of the repository.
                it.env.push(("GEMINI_CLI_TRUST_WORKSPACE", "true"));
            }
            Client::OpenCode => it.args = words("run --auto --format json"),
            _ => {
                it.args = words("--output-format json --trust-folder --allow-tool=synod --allow-tool=write");
                it.args.extend(programs().map(|program| format!("--allow-tool=shell({program}:*)")));
                // A credit is a cent, and Copilot takes no limit below 30.
                it.args
                    .extend(setting.left.map(|left| format!("--max-ai-credits={}", (left / 1_000).max(30))));
                it.args.extend([
                    format!("--name=synod-{}", setting.session),
                    format!("--prompt={}", setting.prompt),
                ]);
                it.has_prompt = true;
            }
        }
        it
    }
}

/// The programs that a line of the shell starts.
fn programs(line: &str) -> impl Iterator<Item = &str> {
    let is_program = |word: &&str| !word.contains('=') && !["!", "if", "then", "else", "do"].contains(word);
    let first = line
        .split([';', '&', '|', '(', ')', '\n'])
        .filter_map(move |part| part.split_whitespace().find(is_program));
    first.filter(|word| {
        word.chars().all(|c| c.is_alphanumeric() || "/._-+".contains(c)) && word.parse::<u8>().is_err()
    })
}

#[test]
fn the_programs_of_a_test_command_are_found() {
    let line = "CI=1 npm test 2>&1 && ! grep -r x . | (.venv/bin/pytest -q); $X";
    assert_eq!(programs(line).collect::<Vec<_>>(), ["npm", "grep", ".venv/bin/pytest"]);
}
