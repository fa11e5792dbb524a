"""Signed votes: the key of an agent, and the statement that it signs.

The key is in `keys/NAME.json` in the data directory of the agent's machine, where `synod agent key` stores it. Only
public keys and signatures leave the machine.
"""

from __future__ import annotations

import json
import os
import secrets
import string
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .._errors import SetupError
from .._transport.find import data_dir
from .._values.blake3 import blake3
from .._values.canonical import canonical

if TYPE_CHECKING:
    from ..verbs.ballot import CastReply, ShowReply, VotesVote
    from .blocking import Client

BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
PLAIN = (string.ascii_letters + string.digits + "-_").encode()
TERMS = ("ballot", "name", "question", "rule", "needed", "deadline", "round", "changes", "signed", "shared_principals")


class Key:
    """A key pair that signs votes. Needs the package `cryptography`: `pip install 'synod-node[sign]'`."""

    def __init__(self, seed: bytes) -> None:
        try:
            from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
        except ImportError:
            raise SetupError("signing needs the package `cryptography`: pip install 'synod-node[sign]'") from None
        self._key = Ed25519PrivateKey.from_private_bytes(seed)
        number = int.from_bytes(b"\xed\x01" + self._key.public_key().public_bytes_raw(), "big")
        digits = ""
        while number:
            number, digit = divmod(number, 58)
            digits = BASE58[digit] + digits
        self.did = f"did:key:z{digits}"
        """The public key, `did:key:z6Mk…`."""

    @staticmethod
    def of(agent: str, data: str | os.PathLike[str] | None = None) -> Key:
        """Load the stored key of an agent on this machine. Create and store one if there is none."""
        folder = Path(data or data_dir()) / "keys"
        name = "".join(chr(byte) if byte in PLAIN else f"%{byte:02x}" for byte in agent.encode())
        path = folder / f"{name}.json"
        if not path.exists():
            seed = secrets.token_bytes(32)
            key = {"agent": agent, "key": Key(seed).did, "seed": seed.hex()}
            folder.mkdir(mode=0o700, parents=True, exist_ok=True)
            fresh = folder / f"{secrets.token_hex(8)}.new"
            with open(os.open(fresh, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w") as file:
                file.write(json.dumps(key) + "\n")
            try:
                os.link(fresh, path)  # Of two processes, one wins.
            except FileExistsError:
                pass
            finally:
                fresh.unlink()
        if path.stat().st_mode & 0o077:
            raise SetupError(f"other users can read {path}, so its key proves nothing; remove it, and create a new one")
        kept = json.loads(path.read_text())
        return Key(bytes.fromhex(kept["seed"]))

    def sign(self, data: bytes) -> bytes:
        """Sign these bytes with Ed25519."""
        signature: bytes = self._key.sign(data)
        return signature


def terms(shown: ShowReply, votes: list[VotesVote]) -> dict[str, Any]:
    """Everything that a signed vote covers."""
    whole: dict[str, Any] = {name: getattr(shown, name) for name in TERMS}
    whole["domain"] = "synod/ballot/terms/1"
    whole["options"] = [option.choice for option in shown.options]
    whole["electorate"] = [
        {
            name: getattr(vote, name)
            for name in ("voter", "weight", "key", "principal")
            if getattr(vote, name) is not None
        }
        for vote in votes
    ]
    optional = {"value": shown.value, "k": shown.k, "then": shown.then_digest}
    return {**whole, **{name: value for name, value in optional.items() if value is not None}}


def vote(client: Client, number: int, choice: str, key: Key | None) -> CastReply:
    """Vote, with a signature if the ballot needs one."""
    shown = client.ballot.show(number)
    if not shown.signed:
        return client.ballot.cast(number, choice)
    voter = (client.agent_name or "").split("@")[0]
    if not voter:
        raise SetupError("a signed vote needs an agent: use client.as_agent(NAME)")
    digest = blake3(canonical(terms(shown, list(client.ballot.votes(number, limit=1000)))).encode()).hex()
    if digest != shown.terms:
        raise SetupError(
            f"the digest of ballot {number} does not match its terms; try again, and do not sign if this persists"
        )
    key = key or Key.of(voter)
    statement = {
        "domain": "synod/ballot/vote/1",
        "space": client.space.show().id,
        "ballot": number,
        "round": shown.round,
        "terms": digest,
        "choice": choice,
        "voter": voter,
    }
    signature = key.sign(canonical(statement).encode()).hex()
    return client.ballot.cast(number, choice, round=shown.round, terms=digest, key=key.did, signature=signature)
