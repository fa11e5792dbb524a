"""For each client: how it runs offline, what a person does to trust a project, and the names of its tools."""

import json
from pathlib import Path
from typing import TYPE_CHECKING

from model import Call, Json

if TYPE_CHECKING:
    from world import World


def _patch(*lines: str) -> str:
    return "\n".join(["*** Begin Patch", *lines, "*** End Patch", ""])


def _patches(path: Path) -> list[str]:
    return [
        _patch(f"*** Update File: {path}", "@@", "-old", "+new"),
        _patch(f"*** Delete File: {path}"),
        _patch(f"*** Update File: {path}", f"*** Move to: {path}.moved", "@@", "-old", "+new"),
    ]


class Client:
    """A coding client with one model."""

    name: str
    """Its name for `synod setup` and in a fleet file."""
    title: str
    """Its name in docs/reference/interfaces/clients.md."""
    interactive: str
    ready: str
    """A pattern on its screen when it takes a prompt."""
    leave = "/exit"
    is_woken = True
    hears_at_stop = True

    def offline(self, world: "World") -> None:
        """Makes the scripted model its only one, and turns updates and telemetry off."""
        raise NotImplementedError

    def trust(self, world: "World") -> None:
        """Does what a person does once after `synod setup`."""

    def mcp(self, tool: str, args: Json) -> Call:
        """Calls a tool of Synod."""
        raise NotImplementedError

    def shell(self, line: str) -> Call:
        """Runs a command."""
        return Call("bash", {"command": line, "description": "Run it"})

    def read(self, path: Path) -> list[Call]:
        """The calls that must come before an edit of this file."""
        return []

    def edits(self, path: Path) -> list[Call]:
        """Each way to change a file that contains `old`; the first makes it `new`."""
        raise NotImplementedError

    def write(self, path: Path, text: str) -> Call:
        """Creates or replaces a file."""
        raise NotImplementedError


class _Claude(Client):
    name, title, ready = "claude-code", "Claude Code", "accept edits on"
    interactive = "claude --permission-mode acceptEdits --allowedTools mcp__synod"

    def offline(self, world: "World") -> None:
        world.env.update(ANTHROPIC_BASE_URL=world.model.url, ANTHROPIC_API_KEY="dummy", DISABLE_AUTOUPDATER="1")
        world.env.update(DISABLE_TELEMETRY="1", CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC="1")

    def trust(self, world: "World") -> None:
        projects, keys = {str(world.repo): {"hasTrustDialogAccepted": True}}, {"approved": ["dummy"]}
        world.write(
            "~/.claude.json", {"hasCompletedOnboarding": True, "projects": projects, "customApiKeyResponses": keys}
        )
        world.write("~/.claude/settings.json", {"enabledMcpjsonServers": ["synod"]})

    def mcp(self, tool: str, args: Json) -> Call:
        return Call(f"mcp__synod__{tool}", args)

    def shell(self, line: str) -> Call:
        return Call("Bash", {"command": line})

    def read(self, path: Path) -> list[Call]:
        return [Call("Read", {"file_path": str(path)})] * path.exists()

    def edits(self, path: Path) -> list[Call]:
        if path.suffix == ".ipynb":
            return [Call("NotebookEdit", {"notebook_path": str(path), "cell_id": "a", "new_source": "new"})]
        edit = Call("Edit", {"file_path": str(path), "old_string": "old", "new_string": "new"})
        return [edit, self.write(path, "new\n")]

    def write(self, path: Path, text: str) -> Call:
        return Call("Write", {"file_path": str(path), "content": text})


class _Codex(Client):
    """The default model has one tool, `exec`, whose JavaScript calls the others."""

    name, title, interactive, leave = "codex", "Codex", "codex --no-daemon", "/quit"
    ready, model = "for shortcuts|context left|Ask Codex", ""

    def offline(self, world: "World") -> None:
        world.env.update(MOCK_KEY="dummy")
        lines = [
            self.model,
            'model_provider = "mock"',
            "check_for_update_on_startup = false",
            "analytics.enabled = false",
            "feedback.enabled = false",
            "features = { plugins = false, apps = false, daemon_updates = false }",
            "[model_providers.mock]",
            'name = "mock"',
            f'base_url = "{world.model.url}/v1"',
            'env_key = "MOCK_KEY"',
            'wire_api = "responses"\n',
        ]
        world.write("~/.codex/config.toml", "\n".join(lines))

    def trust(self, world: "World") -> None:
        world.write("~/.codex/config.toml", f'[projects."{world.repo}"]\ntrust_level = "trusted"\n', "a")
        world.write(".codex/config.toml", 'default_tools_approval_mode = "approve"\n', "a")
        world.sh("tmux new-session -d -s trust 'codex --no-daemon'")
        world.see("trust", "Trust all")
        world.press("trust", "Down", until=r"› 2\. Trust all")
        world.press("trust", "Enter", until=self.ready)
        world.until(lambda: "trusted_hash" in (world.home / ".codex/config.toml").read_text(), "the hooks are trusted")
        world.sh("tmux kill-session -t trust")

    def code(self, tool: str, args: Json | str) -> Call:
        return Call("exec", f'// @exec: {{"yield_time_ms": 90000}}\ntext(await tools.{tool}({json.dumps(args)}))')

    def mcp(self, tool: str, args: Json) -> Call:
        return self.code(f"mcp__synod__{tool}", args)

    def shell(self, line: str) -> Call:
        return self.code("exec_command", {"cmd": line})

    def edits(self, path: Path) -> list[Call]:
        in_shell = self.shell(f"apply_patch <<'END'\n{_patches(path)[0]}END")
        return [*(self.code("apply_patch", text) for text in _patches(path)), in_shell]

    def write(self, path: Path, text: str) -> Call:
        return self.code("apply_patch", _patch(f"*** Add File: {path}", *(f"+{line}" for line in text.splitlines())))


class _CodexDirect(_Codex):
    """An older model calls each tool by itself."""

    model = 'model = "gpt-5.5"'

    def code(self, tool: str, args: Json | str) -> Call:
        return Call(tool.replace("synod__", "synod/"), args)


class _CodexDaemon(_Codex):
    """Without an option, all chats run in one daemon."""

    interactive, is_woken = "codex", False


class _OpenCode(Client):
    name, title, interactive, ready, model = "opencode", "OpenCode", "opencode", "Ask anything", "mock"
    hears_at_stop = False

    def offline(self, world: "World") -> None:
        off = ("AUTOUPDATE", "MODELS_FETCH", "LSP_DOWNLOAD", "DEFAULT_PLUGINS")
        world.env.update({f"OPENCODE_DISABLE_{what}": "1" for what in off}, npm_config_offline="true")
        options = {"baseURL": f"{world.model.url}/v1", "apiKey": "dummy"}
        provider = {"npm": "@ai-sdk/openai-compatible", "options": options, "models": {self.model: {}}}
        config = {"model": f"mock/{self.model}", "share": "disabled", "enabled_providers": ["mock"]}
        world.write("~/.config/opencode/opencode.json", {**config, "provider": {"mock": provider}})

    def mcp(self, tool: str, args: Json) -> Call:
        return Call(f"synod_{tool}", args)

    def read(self, path: Path) -> list[Call]:
        return [Call("read", {"filePath": str(path)})] * path.exists()

    def edits(self, path: Path) -> list[Call]:
        return [
            Call("edit", {"filePath": str(path), "oldString": "old", "newString": "new"}),
            self.write(path, "new\n"),
        ]

    def write(self, path: Path, text: str) -> Call:
        return Call("write", {"filePath": str(path), "content": text})


class _OpenCodeGpt(_OpenCode):
    """With a GPT model, it has other tools for edits."""

    model = "gpt-5"

    def edits(self, path: Path) -> list[Call]:
        return [Call("apply_patch", {"patchText": text}) for text in _patches(path)]


class _Gemini(Client):
    name, title, interactive, ready = "gemini", "Gemini CLI", "gemini --approval-mode=yolo", "Type your message"
    is_woken = False

    def offline(self, world: "World") -> None:
        world.env.update(GOOGLE_GEMINI_BASE_URL=world.model.url, GEMINI_API_KEY="dummy", GEMINI_MODEL="gemini-2.5-pro")
        settings = {
            "general": {"enableAutoUpdate": False, "enableAutoUpdateNotification": False},
            "telemetry": {"enabled": False},
            "privacy": {"usageStatisticsEnabled": False},
            "security": {"auth": {"selectedType": "gemini-api-key"}},
        }
        world.write("~/.gemini/settings.json", settings)

    def trust(self, world: "World") -> None:
        world.write("~/.gemini/trustedFolders.json", {str(world.repo): "TRUST_FOLDER"})

    def mcp(self, tool: str, args: Json) -> Call:
        return Call(f"mcp_synod_{tool}", {**args, "wait_for_previous": True})

    def shell(self, line: str) -> Call:
        return Call("run_shell_command", {"command": line})

    def edits(self, path: Path) -> list[Call]:
        replace = {"file_path": str(path), "instruction": "Renew", "old_string": "old", "new_string": "new"}
        return [Call("replace", replace), self.write(path, "new\n")]

    def write(self, path: Path, text: str) -> Call:
        return Call("write_file", {"file_path": str(path), "content": text})


class _Copilot(Client):
    name, title, interactive, ready = "copilot", "Copilot CLI", "copilot --experimental --allow-all-tools", "commands"
    model, wire = "claude-sonnet-4.5", "completions"

    def offline(self, world: "World") -> None:
        world.env.update(COPILOT_OFFLINE="true", COPILOT_AUTO_UPDATE="false", COPILOT_MODEL=self.model)
        world.env.update(COPILOT_PROVIDER_BASE_URL=f"{world.model.url}/v1", COPILOT_PROVIDER_API_KEY="dummy")
        world.env.update(COPILOT_PROVIDER_WIRE_API=self.wire)

    def trust(self, world: "World") -> None:
        world.write("~/.copilot/config.json", {"trustedFolders": [str(world.repo)]})

    def mcp(self, tool: str, args: Json) -> Call:
        return Call(f"synod-{tool}", args)

    def edits(self, path: Path) -> list[Call]:
        return [self.write(path, "new\n")]

    def write(self, path: Path, text: str) -> Call:
        if path.exists():
            return Call("edit", {"path": str(path), "old_str": path.read_text(), "new_str": text})
        return Call("create", {"path": str(path), "file_text": text})


class _CopilotGpt(_Copilot):
    """With a GPT model, it has other tools for edits."""

    model, wire = "gpt-5.4", "responses"

    def edits(self, path: Path) -> list[Call]:
        return [Call("apply_patch", text) for text in _patches(path)]


USUAL = {client.name: client for client in (_Claude(), _Codex(), _Copilot(), _Gemini(), _OpenCode())}
OTHER_MODELS = {"codex-direct": _CodexDirect(), "copilot-gpt": _CopilotGpt(), "opencode-gpt": _OpenCodeGpt()}
CLIENTS = {**USUAL, **OTHER_MODELS, "codex-daemon": _CodexDaemon()}
