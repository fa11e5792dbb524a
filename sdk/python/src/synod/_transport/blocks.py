"""The `hold` and `lead` blocks around the running code.

A block re-enters what its enclosing blocks hold, and excludes all other blocks. Blocks are kept in a context variable:
a coroutine inherits those of the code that started it, a thread only with `contextvars.copy_context`.
"""

from __future__ import annotations

import threading
import time
from contextvars import ContextVar
from typing import TYPE_CHECKING
from weakref import WeakValueDictionary

if TYPE_CHECKING:
    from .._client.blocking import Client
    from .io import Blocking

INSIDE_MAX = 64
"""How many enclosing locks the node takes."""
LOOK = 0.005
"""How often a block that waits for its turn looks whether it has come, in seconds."""

_blocks: ContextVar[tuple[Block, ...]] = ContextVar("synod_blocks", default=())
_turns: WeakValueDictionary[object, threading.Lock] = WeakValueDictionary()
_turns_lock = threading.Lock()


class Block:
    """A block that holds a lock, by its number, or leads an election, by the handle of the agent and its name."""

    def __init__(self, client: Client, holds: int | tuple[str, str], term: int = 0, names: str = "") -> None:
        self.client, self.holds, self.term, self.names = client, holds, term, names
        self.has_ended = False
        """A coroutine can outlive the block that started it."""

    def enter(self) -> None:
        """Make it the innermost block of the running code."""
        _blocks.set((*(block for block in _blocks.get() if not block.has_ended), self))


def lock_names() -> list[str]:
    """Return what the enclosing blocks have locked."""
    return [block.names for block in _blocks.get() if block.names and not block.has_ended]


def around(client: Client) -> list[Block]:
    """Return the enclosing blocks in the node and space of this client, the innermost last."""
    return [
        block
        for block in _blocks.get()
        if not block.has_ended and block.client.space_name == client.space_name and block.client._node.is_(client._node)
    ]


def locks_around(client: Client) -> list[int]:
    """Return the numbers of the enclosing locks."""
    return [block.holds for block in around(client) if isinstance(block.holds, int)][-INSIDE_MAX:]


async def take_turn(io: Blocking, key: object, wait: float) -> threading.Lock | None:
    """Wait until no other block of this process has the turn with this key. Release the result to pass it on."""
    with _turns_lock:
        turn = _turns.setdefault(key, threading.Lock())
    end = time.monotonic() + wait
    while not turn.acquire(blocking=False):
        if time.monotonic() >= end:
            return None
        await io.sleep(LOOK)
    return turn
