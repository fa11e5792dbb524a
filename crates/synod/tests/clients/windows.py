"""Checks of interactive sessions, each in a window of tmux. Each plays the model."""

import shlex

from world import World, processes


def _open(w: World, name: str, folder: str = ".") -> str:
    """Opens a session, and returns the reply to its `join`."""
    line = shlex.quote(f"SYNOD_AGENT={name} {w.client.interactive}")
    w.sh(f"tmux new-session -d -s {name} -c {w.repo / folder} -x 150 -y 40 {line}")
    w.see(name, w.client.ready)
    _send(w, name, "Please join")
    return w.join(name)


def _send(w: World, name: str, text: str) -> None:
    w.press(name, f"-l {shlex.quote(text)}", until=text)
    w.until(lambda: w.sh(f"tmux send-keys -t {name} Enter") or w.hears(5), "the client takes the prompt")


def _end_turn(w: World, name: str, words: str) -> None:
    before = set(processes())
    w.answer(words)
    w.see(name, words)
    if w.client.is_woken:
        w.until(lambda: any("hook wake" in line for pid, line in processes().items() if pid not in before), "it waits")


def wake(w: World) -> None:
    """An idle session is woken by mail, twice, and is told once; Gemini gets it with the next prompt."""
    w.shop(trust=True)
    _open(w, "wren")
    for nth in ("first", "second"):
        _end_turn(w, "wren", f"Waiting for the {nth}")
        w.sh(f"""synod mail send wren '"{nth}"' --as heron""")
        if w.client.is_woken:
            assert w.hear().count("1 message") == 1, w.request.news
        else:
            _send(w, "wren", f"Go on with the {nth}")
            assert "1 message" in w.request.news
        assert nth in w.mcp("wait", seconds=1)
        w.mcp("wait", seconds=0)


def pair(w: World) -> None:
    """With two sessions in one checkout, a lock stops the other and not its holder."""
    w.shop(trust=True)
    _open(w, "wren")
    w.mcp("lock", paths=["mine.txt"])
    wren = w.request
    _open(w, "heron")
    assert "wren" in w.edit(w.repo / "mine.txt")
    assert (w.repo / "mine.txt").read_text() == "old\n"
    w.request = wren
    reply = w.edit(w.repo / "mine.txt")
    assert (w.repo / "mine.txt").read_text() == "new\n", reply


def close(w: World) -> None:
    """A closed session is not woken. It holds nothing, unless it is in the daemon of Codex and was warned of that."""
    w.shop(trust=True)
    is_warned = "codex --no-daemon" in _open(w, "wren")
    assert is_warned == (w.client.interactive == "codex")
    w.mcp("lock", paths=["mine.txt"])
    _end_turn(w, "wren", "That is all")
    w.press("wren", f"-l {w.client.leave}", until=w.client.leave)
    w.until(lambda: "open" not in w.sh("tmux send-keys -t wren Enter && echo open; true"), "the window closes")
    w.sh("synod queue push work one")
    assert not w.hears(10), "a task starts a turn of the closed session"
    # Copilot may kill its server, whose session then has to expire.
    w.until(lambda: not w.synod("lock list")["locks"], "its lock is free", 90 if is_warned else 20)


def subfolder(w: World) -> None:
    """A session that was started below the root has the hooks, or its model reads that it has not."""
    w.shop(trust=True)
    w.sh("synod lock acquire 'theirs/**' --ttl-ms 10m --as heron")
    is_warned = "started below the root" in _open(w, "wren", "theirs")
    w.edit(w.repo / "theirs/a.txt")
    assert is_warned == ((w.repo / "theirs/a.txt").read_text() == "new\n")
