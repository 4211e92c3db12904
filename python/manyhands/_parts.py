"""Deduplicates large arguments, so that they are sent once per job instead of with each call."""

from __future__ import annotations

import hashlib
from collections import Counter
from typing import Collection, Dict, Iterable, List, Union
from weakref import WeakValueDictionary

PART_BYTES_MIN = 2**16
"""Smaller data is sent with each call."""

SHARED_MAX = 32
"""Every host downloads the shared parts, so there must be few, each used by many calls."""


class Part:
    """A large pickle or buffer, interned by its hash."""

    __slots__ = ("__weakref__", "data", "key")

    def __init__(self, key: str, data: bytes) -> None:
        self.key, self.data = key, data


Piece = Union[bytes, Part]

INTERNED: "WeakValueDictionary[str, Part]" = WeakValueDictionary()


def piece_of(data: Union[bytes, memoryview]) -> Piece:
    """Returns small data as bytes, and large data as an interned `Part`."""
    if len(data) < PART_BYTES_MIN:
        return bytes(data)
    key = hashlib.sha256(data).hexdigest()[:32]
    return INTERNED.get(key) or INTERNED.setdefault(key, Part(key, bytes(data)))


def shared(calls: Collection[Iterable[Piece]]) -> Dict[str, Part]:
    """Selects the parts to send as shared files, given the pieces of each call."""
    uses = Counter(piece for pieces in calls for piece in pieces if isinstance(piece, Part))
    common = [part
              for part, count in uses.items() if count > 1 and count * SHARED_MAX >= len(calls)]
    common.sort(key=lambda part: (-uses[part] * len(part.data), part.key))
    return {part.key: part for part in common[:SHARED_MAX]}


def inlined(pieces: Iterable[Piece], shared_keys: Collection[str]) -> List[Union[bytes, str]]:
    """The bytes of each piece, or its key if it is sent as a shared file."""
    return [
        item if isinstance(item, bytes) else item.key if item.key in shared_keys else item.data
        for item in pieces
    ]
