"""Random generators that calls share: module-level ones, and those in the program's state.

An unseeded generator gets fresh entropy for each call. A seeded one continues its stream in the
first call. Calls run in parallel, so each later one gets a stream that depends only on the seed and
the call's serial number.
"""

from __future__ import annotations

import hashlib
import os
import random
import sys
from functools import lru_cache
from typing import Any, List, Tuple

WORDS = 624
"""The size of the Mersenne Twister's state."""

MASK = 2**32 - 1

ENTROPY_MIN = 2**96
"""NumPy draws 128 bits for an unseeded generator. User seeds are smaller."""


def is_generator(value: Any) -> bool:
    """Whether the value is a pseudo-random generator of Python or NumPy."""
    if isinstance(value, random.Random):
        return not isinstance(value, random.SystemRandom)
    numpy: Any = sys.modules.get("numpy.random")
    return bool(numpy) and isinstance(
        value, (numpy.Generator, numpy.RandomState, numpy.BitGenerator)
    )


def bits_of(generator: Any) -> Any:
    """The `BitGenerator` behind one of NumPy's generators."""
    return getattr(generator, "_bit_generator", generator)


def get_state(generator: Any) -> Any:
    """The state as plain data that can be compared."""
    if isinstance(generator, random.Random):
        return random.Random.getstate(generator)
    if hasattr(generator, "get_state"):
        return plain(generator.get_state(legacy=False))
    return plain(bits_of(generator).state)


def plain(state: Any) -> Any:
    """NumPy's state with lists in place of arrays."""
    if isinstance(state, dict):
        return {key: plain(part) for key, part in state.items()}
    return state.tolist() if hasattr(state, "tolist") else state


def set_state(generator: Any, state: Any) -> None:
    """Restores what `get_state` returned."""
    if isinstance(generator, random.Random):
        random.Random.setstate(generator, state)
    elif hasattr(generator, "set_state"):
        generator.set_state(state)
    else:
        bits_of(generator).state = state


def is_fresh(generator: random.Random) -> bool:
    """Whether no number was drawn since the generator was seeded, by a seed or by entropy."""
    state = get_state(generator)[1]
    return bool(state[0] == 2**31 and state[WORDS] == WORDS)


def is_unseeded(generator: Any) -> bool:
    """Whether the generator is known to have been seeded from the system's entropy."""
    if not isinstance(generator, random.Random):
        entropy = getattr(bits_of(generator)._seed_seq, "entropy", None)
        return isinstance(entropy, int) and entropy >= ENTROPY_MIN
    return is_fresh(generator) and has_long_key(get_state(generator)[1])


@lru_cache(maxsize=16)
def has_long_key(state: Tuple[int, ...]) -> bool:
    """Undoes the two passes of the Twister's `init_by_array`, to recover its key.

    A seed is a short key that repeats. Entropy is a key as long as the state.
    """
    initial = [19650218]
    for at in range(1, WORDS):
        initial.append((mix(initial[-1], 1812433253) + at) & MASK)
    first = [((state[at] + at) ^ mix(state[at - 1], 1566083941)) & MASK for at in range(WORDS)]
    key = {
        (first[at] - (initial[at] ^ mix(first[at - 1], 1664525))) & MASK for at in range(4, WORDS)
    }
    return len(key) > WORDS // 2


def mix(word: int, factor: int) -> int:
    """One step of the Twister's seeding."""
    return (word ^ (word >> 30)) * factor & MASK


def reseed(generator: Any, seed: bytes) -> None:
    """Starts a new stream in place, so that everything that refers to the generator sees it."""
    number = int.from_bytes(seed, "little")
    if isinstance(generator, random.Random):
        random.Random.seed(generator, number)
        return
    bits = bits_of(generator)
    type(bits).__init__(bits, number)
    if hasattr(generator, "set_state"):
        generator.set_state({**bits.state, "has_gauss": 0, "gauss": 0.0})


class Shared:
    """A generator that all calls see."""

    def __init__(self, name: str, generator: Any, seeded: bool) -> None:
        self.name, self.generator, self.seeded = name, generator, seeded
        self.initial = get_state(generator) if seeded else None
        self.digest = hashlib.sha256(repr(self.initial).encode()).digest()
        self.derived: Any = None

    def prepare(self, serial: int) -> None:
        """Sets the stream for the call with this serial number."""
        self.derived = None
        if not self.seeded and type(bits_of(self.generator)).__name__ == "MT19937":
            self.reseed_quickly()
        elif not self.seeded:
            reseed(self.generator, os.urandom(32))
        elif serial == 0:
            set_state(self.generator, self.initial)
        else:
            reseed(self.generator, hashlib.sha256(self.digest + str(serial).encode()).digest())
            self.derived = get_state(self.generator)

    def reseed_quickly(self) -> None:
        """Uses NumPy's legacy seeding, which takes a tenth of the time of a `SeedSequence`."""
        if hasattr(self.generator, "seed"):
            self.generator.seed(sys.modules["numpy"].frombuffer(os.urandom(32), "<u4"))
        else:
            reseed(self.generator, os.urandom(32))

    def diverged(self) -> bool:
        """Whether the call drew from a derived stream, without seeding the generator itself."""
        if self.derived is None or getattr(bits_of(self.generator), "_seed_seq", True) is None:
            return False
        return bool(get_state(self.generator) != self.derived)


def module_level() -> List[Any]:
    """The names and generators behind `random.random` and, if NumPy is loaded, `numpy.random`."""
    result = [("random", random._inst)]  # type: ignore[attr-defined,unused-ignore]
    if "numpy.random" in sys.modules:
        result.append(("numpy.random", sys.modules["numpy.random"].mtrand._rand))
    return result
