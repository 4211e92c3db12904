"""Large arguments that calls have in common: they travel once a job, and not with each call."""

from __future__ import annotations

import hashlib
from collections import Counter
from typing import Collection, Dict, Iterable, List, Union
from weakref import WeakValueDictionary

PART_BYTES_MIN = 2**16
"""What is smaller travels with each call."""

SHARED_MAX = 32
"""Every machine fetches the shared ones, so there are few, and each is for many calls."""


class Part:
    """A pickle or buffer, which is here only once however many calls have it."""

    __slots__ = ("__weakref__", "data", "key")

    def __init__(self, key: str, data: bytes) -> None:
        self.key, self.data = key, data


Piece = Union[bytes, Part]

KNOWN: "WeakValueDictionary[str, Part]" = WeakValueDictionary()


def piece_of(data: Union[bytes, memoryview]) -> Piece:
    """Small data as it is; large data as the part that other calls have, too."""
    if len(data) < PART_BYTES_MIN:
        return bytes(data)
    key = hashlib.sha256(data).hexdigest()[:32]
    return KNOWN.get(key) or KNOWN.setdefault(key, Part(key, bytes(data)))


def shared(calls: Collection[Iterable[Piece]]) -> Dict[str, Part]:
    """Those parts that are worth a file for all machines, where each call has these pieces."""
    uses = Counter(piece for pieces in calls for piece in pieces if isinstance(piece, Part))
    often = [part for part, count in uses.items() if count > 1 and count * SHARED_MAX >= len(calls)]
    often.sort(key=lambda part: (-uses[part] * len(part.data), part.key))
    return {part.key: part for part in often[:SHARED_MAX]}


def inlined(pieces: Iterable[Piece], apart: Collection[str]) -> List[Union[bytes, str]]:
    """The bytes of each piece, or its key if it is in a file of its own."""
    return [
        it if isinstance(it, bytes) else it.key if it.key in apart else it.data for it in pieces
    ]
