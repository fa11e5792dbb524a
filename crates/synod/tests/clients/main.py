"""Runs real coding clients against Synod and a scripted model, each check in a namespace of its own.

Start it with `cargo xtask test clients [core] [CLIENT...] [CHECK...]`. Without names, all checks run.
"""

import os
import shutil
import subprocess
import sys
import time
import traceback
from collections.abc import Callable
from pathlib import Path

import fleets
import offline
import turns
import windows
from clients import CLIENTS, OTHER_MODELS, USUAL
from world import DOCS, World

CHECKS: dict[Callable[[World], None], list[str]] = {
    turns.notices: [*USUAL, "codex-direct"],
    turns.refuse: [*USUAL, *OTHER_MODELS],
    turns.mail: [*USUAL],
    turns.command: [*USUAL],
    turns.approval: [*USUAL],
    turns.cancel: [*USUAL],
    turns.kill: [*USUAL],
    turns.wait: [*USUAL],
    turns.unjoined: [*USUAL],
    windows.wake: [*USUAL],
    windows.pair: [*USUAL, "codex-daemon"],
    windows.close: [*USUAL, "codex-daemon"],
    # Below the root, Gemini has neither tools nor hooks.
    windows.subfolder: [name for name in USUAL if name != "gemini"],
    fleets.guide: [*USUAL],
    fleets.mixed: ["claude-code"],
}
NAMED = {check.__name__: check for check in CHECKS}
# What CI runs, with the only client that it installs.
CORE: dict[Callable[[World], None], list[str]] = {
    check: ["claude-code"] for check in (turns.notices, turns.approval, fleets.guide)
}
LIMIT_S = 1800


def _inside(tools: Path, client: str, check: str) -> None:
    try:
        NAMED[check](World(CLIENTS[client], f"{tools}/bin:/usr/bin:/bin", tools / "logs" / f"{client}-{check}"))
    except Exception:
        traceback.print_exc()
        sys.stderr.flush()
        os._exit(1)
    sys.stdout.flush()
    os._exit(0)


def _link(tools: Path, synod: str) -> None:
    """Fills `bin`. The packages were installed without their scripts, and home folders are hidden later."""
    shutil.rmtree(tools / "bin", ignore_errors=True)
    (tools / "bin").mkdir()
    machine = {"x86_64": "x64", "aarch64": "arm64"}[os.uname().machine]
    native = [f"@anthropic-ai/claude-code-linux-{machine}/claude", f"opencode-linux-{machine}/bin/opencode"]
    for program in [*native, ".bin/codex", ".bin/gemini", ".bin/copilot"]:
        (tools / "bin" / Path(program).name).symlink_to(f"../node_modules/{program}")
    shutil.copy(synod, tools / "bin/synod")
    shutil.copy(subprocess.check_output(["node", "-p", "process.execPath"], text=True).strip(), tools / "bin/node")


def _passes(tools: Path, client: str, check: str) -> bool:
    logs, begun = tools / "logs" / f"{client}-{check}", time.monotonic()
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)
    me = Path(__file__).resolve()
    words = ["timeout", str(LIMIT_S), "python3", "-B", str(me), "--inside", str(tools), client, check]
    has_passed = (
        subprocess.run(offline.command([str(me.parent), str(DOCS), str(tools)], words), input=b"").returncode == 0
    )
    outcome = "ok" if has_passed else f"FAILED, see {logs}"
    print(f"{client} {check}: {outcome} ({time.monotonic() - begun:.0f} s)", flush=True)
    return has_passed


def _main(tools: Path, synod: str, words: list[str]) -> int:
    table = CORE if "core" in words else CHECKS
    words = [word for word in words if word != "core"]
    if unknown := [word for word in words if word not in CLIENTS and word not in NAMED]:
        checks = "".join(f"\n  {name:<10} {check.__doc__}" for name, check in NAMED.items())
        sys.exit(f"unknown argument `{unknown[0]}`; give `core`, some of {', '.join(CLIENTS)}, or of:{checks}")
    clients, chosen = (set(words) & set(names) or set(names) for names in (CLIENTS, NAMED))
    pairs = [(client, check.__name__) for check, able in table.items() for client in able]
    pairs = [(client, name) for client, name in pairs if client in clients and name in chosen]
    if not pairs:
        sys.exit("these checks do not run with these clients; name only one of the two")
    _link(tools, synod)
    results = [_passes(tools, *pair) for pair in pairs]
    print(f"{results.count(True)} passed, {results.count(False)} failed, 0 skipped")
    return int(not all(results))


if __name__ == "__main__":
    if sys.argv[1] == "--inside":
        _inside(Path(sys.argv[2]), *sys.argv[3:5])
    sys.exit(_main(Path(sys.argv[1]).resolve(), sys.argv[2], sys.argv[3:]))
