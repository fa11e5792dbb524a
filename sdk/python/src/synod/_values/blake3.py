"""The hash function BLAKE3, which names certificates, terms of ballots and states of docs.

Several times faster if the package `blake3` is installed.
"""

from __future__ import annotations

import struct

MASK = 0xFFFFFFFF
IV = (0x6A09E667, 0xBB67AE85, 0x3C6EF372, 0xA54FF53A, 0x510E527F, 0x9B05688C, 0x1F83D9AB, 0x5BE0CD19)
PERMUTATION = (2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8)
COLUMNS_AND_DIAGONALS = (
    (0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15),
    (0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14),
)  # fmt: skip
CHUNK = 1024
CHUNK_START, CHUNK_END, PARENT, ROOT = 1, 2, 4, 8


def _compress(chaining: tuple[int, ...], block: bytes, counter: int, flags: int) -> tuple[int, ...]:
    words = struct.unpack("<16I", block.ljust(64, b"\0"))
    v = [*chaining, *IV[:4], counter & MASK, counter >> 32, len(block), flags]
    for _ in range(7):
        for n, (a, b, c, d) in enumerate(COLUMNS_AND_DIAGONALS):
            for word, right, last in ((words[2 * n], 16, 12), (words[2 * n + 1], 8, 7)):
                v[a] = (v[a] + v[b] + word) & MASK
                x = v[d] ^ v[a]
                v[d] = (x >> right | x << 32 - right) & MASK
                v[c] = (v[c] + v[d]) & MASK
                x = v[b] ^ v[c]
                v[b] = (x >> last | x << 32 - last) & MASK
        words = tuple(words[n] for n in PERMUTATION)
    return tuple(v[n] ^ v[n + 8] for n in range(8))


def _node(data: memoryview, counter: int, root: int) -> tuple[int, ...]:
    if len(data) > CHUNK:
        # The left part has as many chunks as possible: a power of two, and fewer than all.
        left = CHUNK << ((len(data) - 1) // CHUNK).bit_length() - 1
        children = _node(data[:left], counter, 0) + _node(data[left:], counter + left // CHUNK, 0)
        return _compress(IV, struct.pack("<16I", *children), 0, PARENT | root)
    chaining: tuple[int, ...] = IV
    last = max(0, len(data) - 1) // 64
    for n in range(last + 1):
        flags = (CHUNK_START if n == 0 else 0) | (CHUNK_END | root if n == last else 0)
        chaining = _compress(chaining, bytes(data[64 * n : 64 * n + 64]), counter, flags)
    return chaining


def blake3(data: bytes) -> bytes:
    """Return the hash of the data: 32 bytes."""
    return struct.pack("<8I", *_node(memoryview(data), 0, ROOT))


try:
    from blake3 import blake3 as _fast  # type: ignore[import-not-found, unused-ignore]
except ImportError:
    pass
else:

    def blake3(data: bytes) -> bytes:
        """Return the hash of the data: 32 bytes."""
        return bytes(_fast(data).digest())
