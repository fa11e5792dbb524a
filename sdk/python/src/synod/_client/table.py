"""Hash tables: the methods of `kv` over many spaces. The node finds the space of a key."""

from __future__ import annotations

from collections.abc import Coroutine, Sequence
from typing import Any

from .._record import Record, Reply, takes
from .._transport.io import Native
from ..verbs import kv, space
from . import calls as _calls
from . import handles
from .repeats import refuse_key


class TableInfo(Record):
    """A table and its shards."""

    table: str
    """Its name."""

    shards: int
    """The number of its shards."""

    missing: Sequence[int]
    """The shards that do not exist, after an interrupted creation or drop."""


class ShardMember(Record):
    """A member of a cluster that holds a shard."""

    id: int
    """Its number."""

    address: str
    """Its address for other members."""


class KeyPlace(Record):
    """Where a key of a table is stored."""

    _records = {"members": ShardMember}  # noqa: RUF012, declared by the base class

    shard: int
    """The number of its shard, from 0."""

    space: str
    """The space of that shard."""

    members: Sequence[ShardMember]
    """The members of the cluster that hold the space; empty on a single node."""

    leader: int | None = None
    """The member that leads the space, if any does."""


class _Dropped(Record):
    dropped: bool


class Table(handles.Kv):
    """A table whose keys are hashed over a fixed number of spaces, its shards. Made by `Client.dht`.

    Each key is linearizable. There are no transactions, sessions or guards.
    """

    def create(self, shards: int | None = None) -> TableInfo:
        """Create the table unless it exists, with 2 to 1,024 shards; 64 by default. Needs the owner's token."""
        refuse_key(self._client, "dht.create")
        return self._call("create", TableInfo, {}, shards=shards)

    def show(self) -> TableInfo:
        """Show the table."""
        return self._call("show", TableInfo, {})

    def where(self, key: str) -> KeyPlace:
        """Tell where a key is stored, or would be."""
        return self._call("where", KeyPlace, {"key": key})

    def drop(self) -> bool:
        """Delete the table with all keys and grants, and return whether it existed. Needs the owner's token."""
        refuse_key(self._client, "dht.drop")
        return self._call("drop", _Dropped, {}).dropped

    @takes(space.Space.grant)
    def grant(self, *args: Any, **rights: Any) -> Reply:
        """Give a principal rights in the whole table, as `space.grant` does in a space. Repeat it after an error."""
        return self._client.space.grant(*args, **rights)

    def revoke(self, principal: str) -> Reply:
        """Remove a principal's rights in the whole table. Repeat it after an error."""
        return self._client.space.revoke(principal)


class AsyncTable(kv.AsyncKv):
    """A `Table` for asyncio. Made by `AsyncClient.dht`."""

    async def value(self, key: str, default: Any = None) -> Any:
        """Return the value of a key, or the default if the key does not exist."""
        return await _calls.value(Native(self._client.sync), key, default)

    async def create(self, shards: int | None = None) -> TableInfo:
        """Create the table unless it exists: see `Table.create`."""
        refuse_key(self._client.sync, "dht.create")
        return await self._call("create", TableInfo, {}, shards=shards)

    async def show(self) -> TableInfo:
        """Show the table."""
        return await self._call("show", TableInfo, {})

    async def where(self, key: str) -> KeyPlace:
        """Tell where a key is stored, or would be."""
        return await self._call("where", KeyPlace, {"key": key})

    async def drop(self) -> bool:
        """Delete the table: see `Table.drop`."""
        refuse_key(self._client.sync, "dht.drop")
        return (await self._call("drop", _Dropped, {})).dropped

    @takes(space.Space.grant)
    def grant(self, *args: Any, **rights: Any) -> Coroutine[Any, Any, Reply]:
        """Give a principal rights in the whole table: see `Table.grant`."""
        return self._client.space.grant(*args, **rights)

    async def revoke(self, principal: str) -> Reply:
        """Remove a principal's rights in the whole table: see `Table.revoke`."""
        return await self._client.space.revoke(principal)
