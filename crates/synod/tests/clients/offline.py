"""Runs a command with only loopback, its own process ids, no variables, and empty home and temporary folders.

A client then finds no settings, credentials, sockets or hosts of the machine. All processes end with the command.
"""

import os
import subprocess
import sys
from collections.abc import Sequence

HIDDEN = ["/tmp", "/var/tmp", "/run", "/root", "/home", "/dev/shm"]
HIDDEN += [f"/etc/{name}" for name in ("claude-code", "codex", "gemini-cli", "opencode", "github-copilot")]
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"


def command(kept: Sequence[str], words: Sequence[str]) -> list[str]:
    """The command that runs `words` in a new namespace, in which the folders `kept` stay visible."""
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    unshare = ["unshare", *user, "--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"]
    return [*unshare, "env", "-i", f"PATH={PATH}", "python3", "-B", os.path.abspath(__file__), *kept, "--", *words]


def _mount(*args: str, handles: Sequence[int] = ()) -> None:
    subprocess.run(["mount", "-n", "--no-canonicalize", *args], check=True, pass_fds=handles)


def _inside(kept: Sequence[str], words: Sequence[str]) -> int:
    if os.getpid() != 1:
        sys.exit("this program runs only as the first process of a namespace; start main.py")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    handles = {folder: os.open(folder, os.O_RDONLY) for folder in kept}
    if os.path.exists("/etc/resolv.conf"):
        _mount("--bind", "/dev/null", "/etc/resolv.conf")
    for folder in filter(os.path.isdir, HIDDEN):
        _mount("-t", "tmpfs", "none", folder)
    for folder, handle in handles.items():
        os.makedirs(folder, exist_ok=True)
        _mount("--bind", f"/proc/self/fd/{handle}", folder, handles=[handle])
    child = subprocess.Popen(words, cwd="/tmp")
    # Process 1 has to collect orphans.
    while (ended := os.wait())[0] != child.pid:
        pass
    return os.waitstatus_to_exitcode(ended[1])


if __name__ == "__main__":
    cut = sys.argv.index("--")
    sys.exit(_inside(sys.argv[1:cut], sys.argv[cut + 1 :]))
