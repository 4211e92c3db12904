"""Random number generators of the standard library and NumPy, with their state."""

from __future__ import annotations

import sys

from . import buffers
from .refusal import CannotTravel, reason_of
from .untrusted import imported_class

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Optional, Tuple

    from .decoder import Decoder
    from .encoder import Encoder, Writer

BIT_GENERATORS = ("MT19937", "PCG64", "PCG64DXSM", "Philox", "SFC64")
NUMPY_CLASSES = (*BIT_GENERATORS, "Generator", "RandomState", "SeedSequence")
WORDS_MAX = 1024
"""The longest pool, entropy and spawn key of a SeedSequence; mixing takes quadratic time."""


def writer_for(kind: type) -> Optional[Writer]:
    """The writer for a generator, a bit generator or a seed sequence."""
    name = kind.__name__
    module = "random" if name == "Random" else "numpy.random" if name in NUMPY_CLASSES else ""
    return write if imported_class(module, name) is kind else None


def write(enc: Encoder, value: Any) -> None:
    if not enc.seen(value):
        enc.out += b"W"
        enc.parts(value, plain(value))


def plain(value: Any) -> Tuple[Any, ...]:
    """A generator's class name and state."""
    name = type(value).__name__
    if writer_for(type(value)) is None:
        raise CannotTravel(reason_of(value))
    if name == "Random":
        return name, value.getstate()
    if name == "SeedSequence":
        entropy = list(value.entropy) if type(value.entropy) is range else value.entropy
        return name, entropy, value.spawn_key, value.pool_size, value.n_children_spawned
    if name == "Generator":
        return name, plain(value.bit_generator)
    if name == "RandomState":
        state = value.get_state(legacy=False)
        return name, plain(value._bit_generator), state["has_gauss"], state["gauss"]
    seeds = value._seed_seq
    return name, value.state, None if seeds is None else plain(seeds)


def read(dec: Decoder) -> Any:
    return dec.memoize(dec.at - 1, build(dec, dec.parts(), ("Random", *NUMPY_CLASSES)))


def build(dec: Decoder, parts: Any, allowed: Tuple[str, ...]) -> Any:
    """A generator of one of the allowed classes."""
    if type(parts) is not tuple or parts[0] not in allowed:
        raise ValueError("a random number generator is malformed")
    name, state, *more = parts
    if name == "Random":
        import random

        result = random.Random(0)
        result.setstate(state)
        return result
    module = buffers.load().random
    if name == "SeedSequence":
        key, size, spawned = more
        words = words_in(state) + words_in(key)
        if type(size) is not int or not 0 < size <= WORDS_MAX or words > WORDS_MAX:
            raise ValueError("a SeedSequence is too long")
        dec.charge(size * (size + words) // 16)
        return module.SeedSequence(state, spawn_key=key, pool_size=size, n_children_spawned=spawned)
    if name == "Generator":
        return module.Generator(build(dec, state, BIT_GENERATORS))
    if name == "RandomState":
        bits = build(dec, state, BIT_GENERATORS)
        legacy = module.RandomState(bits)
        legacy.set_state({**bits.state, "has_gauss": more[0], "gauss": more[1]})
        return legacy
    # NumPy uses these positions as indexes without checking them.
    for position, top in ((state["state"].get("pos", 0), 624), (state.get("buffer_pos", 0), 4)):
        if type(state) is not dict or type(position) is not int or not 0 <= position <= top:
            raise ValueError("a random number generator's internal index is out of range")
    if more[0] is None and name == "MT19937":
        bits = module.RandomState(0)._bit_generator  # legacy seeding leaves no seed sequence
    else:
        bits = getattr(module, name)(build(dec, more[0], ("SeedSequence",)))
    bits.state = state
    return bits


def words_in(seed: Any) -> int:
    """An upper bound on the 32-bit words in an integer or a sequence of integers."""
    numpy = sys.modules["numpy"]
    if isinstance(seed, (int, numpy.integer)):
        return int(seed).bit_length() // 32 + 1
    numbers = type(seed) is numpy.ndarray and seed.ndim == 1 and seed.dtype.kind in "iu"
    if not (numbers or type(seed) in (list, tuple)):
        raise ValueError("a SeedSequence has malformed entropy")
    return sum(map(words_in, seed))
