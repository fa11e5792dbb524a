"""Synchronises a copy of a doc with the node.

    copy ── doc.delta: the edits that I have ──▶ node
    copy ◀─ the edits that I lack, those that you lack, and your last edit that I have seen
    copy ── doc.merge: the edits that you lack ▶ node

A sync can be interrupted at any point and repeated. A node that was restored from an older backup gets the lost edits
again.
"""

from __future__ import annotations

import json
from itertools import chain
from typing import TYPE_CHECKING, Any, NamedTuple

from .._values.merge import Seen, State
from ..verbs.errors import ConflictError, DeniedError, NotFoundError
from .doc import DocCopy, Tip, _tip

if TYPE_CHECKING:
    from .blocking import Client

PART = 2_000
"""Entries or spans in one command. Larger changes are split into several commands, all or nothing."""

NODE = "@"
"""The actor of edits that were made at the node itself."""


class Synced(NamedTuple):
    """The result of a sync."""

    sent: int
    """How many own edits the node has now that it did not have before."""

    came: int
    """How many entries the copy received."""


def sync(client: Client, copy: DocCopy) -> Synced:
    """Synchronise a copy with the node, in both directions."""
    answer = _ask(client, copy)
    _declare(client, copy, answer)
    was, lacks = _heard(copy, answer), _seen(answer["lacks"])
    # Edits made at the node exist nowhere else, so a node that lacks them has lost them.
    is_older = (was or (0, 0))[0] < (copy.was or (0, 0))[0] or NODE in lacks.of
    missing = State.parse(answer)
    part = _part(copy, missing, lacks)
    copy.state.join(missing)
    copy.id = answer["id"]
    _one_rule(copy)
    tip = copy.traces[-1] if copy.traces else copy.was
    if part.entries or part.seen.of or tip != was:
        _push(client, copy, part, was, tip)
        was = tip
    if copy.was and copy.was != was:
        copy.past = [*copy.past, copy.was][-100:]
    copy.was, copy.traces = was, []
    sent, copy.heard = copy.pending, copy.made
    if is_older:
        _give_back(client, copy, lacks)
        _compare(client, copy)
    return Synced(sent, len(missing.entries))


def _ask(client: Client, copy: DocCopy) -> dict[str, Any]:
    fields = {"doc": copy.doc, "since": _spans(copy.state.seen), "actor": copy.actor, "id": copy.id}
    try:
        return client.call("doc", "delta", fields)
    except NotFoundError:
        if copy.id is not None:
            raise
    rules = [{"key": key, "rule": rule} for key, rule in copy.rules.items()]
    client.call("doc", "create", {"doc": copy.doc, "rule": copy.rule, "rules": rules})
    return client.call("doc", "delta", fields)


def _declare(client: Client, copy: DocCopy, answer: dict[str, Any]) -> None:
    """Send the rules that were declared here, and take over those of the node."""
    theirs = {rule["key"]: rule["rule"] for rule in answer.get("rules", ())}
    for key in sorted(copy.declared - theirs.keys()):
        client.call("doc", "rule", {"doc": copy.doc, "key": key, "rule": copy.rule_of(key)})
        theirs[key] = copy.rule_of(key)
    copy.rule, copy.rules, copy.declared = answer["rule"], theirs, set()


def _heard(copy: DocCopy, answer: dict[str, Any]) -> Tip | None:
    """The last edit of this copy that the node has seen, if the copy recognises it."""
    shown = answer.get("tip")
    tip = (shown["n"], shown["trace"]) if shown else None
    if tip == copy.was or tip in copy.traces:
        return tip
    is_earlier = copy.was is not None and (tip is None or tip[0] < copy.was[0])
    if is_earlier and all(tip is None or past[0] != tip[0] or past == tip for past in copy.past):
        return tip  # The node was restored from an older backup.
    raise ConflictError(
        f"the node has seen edits of `{copy.actor}` that this copy does not know: it was restored from a backup, or "
        "another copy has its name; start a new copy with another place after the `@`, and repeat its edits"
    )


def _one_rule(copy: DocCopy) -> None:
    for (_, n), entry in copy.state.entries.items():
        if entry.rule != copy.rule_of(entry.key):
            raise ConflictError(
                f"`{entry.key}` merges by `{copy.rule_of(entry.key)}` at the node, but edit {n} was written under "
                f"`{entry.rule}`; read the value, remove the key from the copy, write the value again, and sync"
            )


def _part(copy: DocCopy, missing: State, lacks: Seen) -> State:
    """What the node lacks: edits that it has not seen, and removals of entries that it still has."""
    agent = copy.actor.split("@")[0]
    # An agent may not write in the name of another.
    part = copy.state.about(Seen(span for span in lacks if span[0].split("@")[0] == agent))
    # Edits that both have seen and the node did not report as removed still exist there.
    for actor, first, last in copy.state.seen.minus(lacks).minus(missing.seen):
        for n in range(first, last + 1):
            if (actor, n) not in copy.state.entries:
                part.seen.add(actor, n, n)
    return part


def _push(client: Client, copy: DocCopy, part: State, was: Tip | None, tip: Tip | None, relay: bool = False) -> None:
    whole = json.loads(part.text())
    entries, base = whole["entries"], {"doc": copy.doc, "id": copy.id, "relay": relay}
    first = {**base, "actor": copy.actor, "was": _tip(was), "tip": _tip(tip)}
    own = Seen((actor, n, n) for actor, n in part.entries)
    spans = _spans(part.seen.minus(own))
    if len(entries) <= PART and len(spans) <= PART:
        client.call("doc", "merge", {**first, "entries": entries, "seen": spans})
        return
    pieces = chain(
        ({**base, "seen": spans[at : at + PART]} for at in range(0, len(spans), PART)),
        ({**base, "entries": entries[at : at + PART]} for at in range(0, len(entries), PART)),
    )
    client._send("txn", {"commands": [{"doc.merge": command} for command in (first, *pieces)]})


def _give_back(client: Client, copy: DocCopy, lacks: Seen) -> None:
    """Restore edits that were made at the node itself and lost in a restore. Only an admin may do this."""
    lost = Seen(span for span in lacks if span[0] == NODE)
    if not lost.of:
        return
    try:
        _push(client, copy, copy.state.about(lost), copy.was, copy.was, relay=True)
    except DeniedError:
        raise ConflictError(
            f"the node was restored from an older backup and lost edits of `{copy.doc}` that were made there; "
            "let an admin sync this copy, or start a new one"
        ) from None


def _compare(client: Client, copy: DocCopy) -> None:
    """Refuse if a restored node has reused the numbers of lost edits: neither side can tell them apart."""
    fields = {"doc": copy.doc, "since": _spans(copy.state.seen), "id": copy.id, "digest": True}
    answer = client.call("doc", "delta", fields)
    both = copy.state.seen.minus(_seen(answer["lacks"]))
    if not answer["entries"] and answer["digest"] != copy.state.about(both).digest():
        raise ConflictError(
            f"the node was restored from an older backup, and newer edits of `{copy.doc}` have the numbers of lost "
            "ones, which this copy still has; start a new copy, compare the two, and repeat the missing edits"
        )


def _spans(seen: Seen) -> list[dict[str, Any]]:
    return [{"actor": actor, "from": first, "to": last} for actor, first, last in seen]


def _seen(spans: list[dict[str, Any]]) -> Seen:
    return Seen((span["actor"], span["from"], span["to"]) for span in spans)
