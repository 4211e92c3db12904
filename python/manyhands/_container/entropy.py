"""Replaces Python's sources of entropy, so that all replicas of a unit draw the same numbers."""

from __future__ import annotations

import hashlib
import itertools
import os
import random
from typing import Any

from .._sandbox.generators import WORDS


class Stream:
    """Pseudo-random bytes. Each forked process gets a stream of its own."""

    def __init__(self, key: bytes) -> None:
        self.key, self.draws = key, itertools.count()

    def read(self, size: int) -> bytes:
        """Like `os.urandom`."""
        return hashlib.shake_256(self.key + b"%d" % next(self.draws)).digest(size)

    def branch(self) -> None:
        """Starts a child's stream, from a draw that its parent skips."""
        self.key = self.read(32)
        random.seed()


def install(key: bytes) -> None:
    """Covers `os.urandom`, `random`, and so `secrets`, `uuid`, `tempfile` and NumPy."""
    stream, original = Stream(key), random.Random.seed

    def seed(self: random.Random, a: Any = None, version: int = 2) -> None:
        if a is None:  # a key as long as the state marks the generator as unseeded
            a = int.from_bytes(stream.read(4 * WORDS), "little")
        original(self, a, version)

    setattr(os, "urandom", stream.read)
    setattr(random, "_urandom", stream.read)
    setattr(random.Random, "seed", seed)
    setattr(random, "seed", getattr(random, "_inst").seed)
    random.seed()
    os.register_at_fork(after_in_parent=stream.draws.__next__, after_in_child=stream.branch)
