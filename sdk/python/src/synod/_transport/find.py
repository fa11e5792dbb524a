"""Find the address of the node and the token for it.

    $SYNOD_URL + $SYNOD_TOKEN                  given explicitly: one address, or several separated by commas
    $SYNOD_DATA, else the state directory      DIR/node.json (address, certificate) and DIR/token

The token of a directory is sent only to the node that the directory names.
It is the owner's, so it never replaces a token that was given, also not with the argument `data`.
"""

from __future__ import annotations

import json
import os
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import urlsplit

from .._errors import SetupError, UnavailableError


@dataclass(frozen=True)
class Target:
    """The addresses of a node, and the token for it."""

    urls: tuple[str, ...]
    token: str = field(repr=False)
    certificate: str | None = None
    """The BLAKE3 hash of the certificate, if the data directory names it."""


def data_dir() -> Path:
    """Return the default data directory: that of `synod serve` without arguments."""
    if data := os.environ.get("SYNOD_DATA"):
        return Path(data)
    state = os.environ.get("XDG_STATE_HOME", "")
    return Path(state if os.path.isabs(state) else Path.home() / ".local/state") / "synod"


def find(url: str | None, token: str | None, data: str | os.PathLike[str] | None) -> Target:
    """Look up addresses and token. Arguments take precedence over the environment."""
    folder = Path(data) if data else data_dir()
    if not data:
        url = url or os.environ.get("SYNOD_URL")
    token = token or os.environ.get("SYNOD_TOKEN") or token
    certificate = None
    if url is None or token is None:
        try:
            own, certificate = _node(folder)
        except UnavailableError:
            if url is None:
                raise
            raise SetupError(f"no token for {url}; set SYNOD_TOKEN to a token of that node") from None
        if url is not None and (_origin(url) != _origin(own) or urlsplit(url).path.strip("/")):
            raise SetupError(
                f"no token for {url}: the token in {folder} belongs to {own}; "
                f"set SYNOD_TOKEN to a token of the node at {url}"
            )
        url, token = own, _read(folder / "token") if token is None else token
    urls = tuple(address.strip().rstrip("/") for address in url.split(",") if address.strip())
    for address in urls or (url,):
        if urlsplit(address).scheme not in ("http", "https") or not urlsplit(address).hostname:
            raise SetupError(f"`{address}` is not a valid address; use one like http://127.0.0.1:7171")
    token = token.strip()
    if not token or not token.isascii() or not token.isprintable() or " " in token:
        raise SetupError("the token is empty or has invalid characters; set SYNOD_TOKEN")
    return Target(urls, token, certificate)


def _node(folder: Path) -> tuple[str, str | None]:
    try:
        about = json.loads((folder / "node.json").read_text())
        return about["http"], about.get("certificate")
    except FileNotFoundError:
        raise UnavailableError(
            f"no node is running here ({folder / 'node.json'} does not exist); start one with: synod serve, "
            "or let a worker start it: synod.run(start_node=True)"
        ) from None
    except (OSError, ValueError, KeyError) as error:
        raise SetupError(f"cannot read {folder / 'node.json'}: {error!r}") from None


def _read(path: Path) -> str:
    try:
        return path.read_text()
    except OSError as error:
        raise SetupError(f"cannot read the token: {error}; set SYNOD_TOKEN") from None


def _origin(url: str) -> tuple[str, str | None, int | None]:
    parts = urlsplit(url)
    host = "127.0.0.1" if parts.hostname == "localhost" else parts.hostname
    return parts.scheme, host, parts.port or {"http": 80, "https": 443}.get(parts.scheme)
