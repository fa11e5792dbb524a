//! The coding agents that Synod can set up.
//!
//! `docs/reference/interfaces/clients.md` lists what each of them reads, writes and runs, with sources.

use std::path::Path;
use synod_client::repository::Repository;

/// A coding agent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Client {
    /// Claude Code.
    ClaudeCode,
    /// The Codex CLI, app and IDE extension, which share one configuration.
    Codex,
    /// The Gemini CLI.
    Gemini,
    /// Antigravity, the successor of the Gemini CLI.
    Antigravity,
    /// Cursor.
    Cursor,
    /// OpenCode, with both versions of its plugin interface.
    OpenCode,
    /// Agents in Visual Studio Code.
    VsCode,
}

/// The name on the command line, the product's name, and the next step after `setup`.
const ABOUT: [(Client, &str, &str, &str); 7] = [
    (
        Client::ClaudeCode,
        "claude-code",
        "Claude Code",
        "start it here and allow the server `synod` when asked; check with /mcp and /hooks",
    ),
    (
        Client::Codex,
        "codex",
        "Codex",
        "start `codex --no-daemon` here, trust the project, and trust the hooks under /hooks; Codex skips untrusted hooks silently",
    ),
    (
        Client::Gemini,
        "gemini",
        "Gemini CLI",
        "start it here and trust the folder; check with /mcp and /hooks",
    ),
    (
        Client::Antigravity,
        "antigravity",
        "Antigravity",
        "start it here; check with /mcp; locks are checked only at commits",
    ),
    (
        Client::Cursor,
        "cursor",
        "Cursor",
        "open the repository and enable the server `synod` under Settings, MCP; hooks work at once",
    ),
    (Client::OpenCode, "opencode", "OpenCode", "start it here; it loads the plugin automatically"),
    (
        Client::VsCode,
        "vscode",
        "VS Code",
        "open the repository, start the server `synod` in .vscode/mcp.json, and trust it when asked; `copilot` uses .github/mcp.json, and is woken if started with --experimental",
    ),
];

impl Client {
    /// All clients.
    pub fn all() -> [Client; 7] {
        ABOUT.map(|(client, ..)| client)
    }

    /// The name on the command line.
    pub fn name(self) -> &'static str {
        ABOUT[self as usize].1
    }

    /// The product's name.
    pub fn title(self) -> &'static str {
        ABOUT[self as usize].2
    }

    /// The next step after `setup`.
    pub fn next(self) -> &'static str {
        ABOUT[self as usize].3
    }

    /// The client with this name on the command line.
    pub fn named(name: &str) -> Option<Client> {
        let name = if name == "copilot" { "vscode" } else { name };
        Client::all().into_iter().find(|client| client.name() == name)
    }

    /// All names, for clap.
    pub fn names() -> [&'static str; 7] {
        Client::all().map(Client::name)
    }
}

/// Whether this process is the daemon of Codex, which keeps a chat for a minute after its window has closed, and gives all chats the variables of the first.
pub fn is_codex_daemon(pid: u32) -> bool {
    let line = synod_host::command_line(pid);
    line.contains("codex app-server") && line.contains("unix://")
}

/// What a model has to tell its person about the way in which the parent of this MCP server was started.
pub fn warning(client: &str) -> Option<String> {
    if client.starts_with("codex") && is_codex_daemon(std::os::unix::process::parent_id()) {
        return Some("tell your person: this chat runs in the daemon of Codex, so mail does not wake it, and it keeps its locks for a minute after its window has closed; `codex --no-daemon` avoids both".to_owned());
    }
    let here = std::env::current_dir().ok().filter(|_| client == "claude-code")?;
    let has_hooks = |dir: &Path| {
        std::fs::read_to_string(dir.join(".claude/settings.json"))
            .is_ok_and(|it| it.contains(" hook pre-edit"))
    };
    let repository = Repository::find(&here).filter(|found| has_hooks(found.root()) && !has_hooks(&here))?;
    Some(format!(
        "tell your person: Claude Code was started below the root of the repository, so no hook checks locks before your edits; start it in {}, and until then edit only files that you have locked",
        repository.root().display()
    ))
}
