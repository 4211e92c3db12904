"""Reads dicts, and bounds the time that hashing untrusted keys and set items takes."""

from __future__ import annotations

from .records import fields_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Dict, Iterable, List

    from .decoder import Decoder, Reading

SAME_HASH_MIN = 1000
COMPARISONS_PER_KEY = 256
VISIT_COST = 16
FLAT = frozenset((str, bytes, int, float, bool, type(None)))
SELF_CONTAINED = ("enum", "mpmath", "sympy")
"""Packages whose objects contain no references."""


def read_pairs(dec: Decoder, into: Dict[Any, Any]) -> Reading:
    """Fills an empty dict and returns it."""
    items = yield from dec.items(2 * dec.length(2), [])
    keys = items[::2]
    check_keys(dec, keys)
    into.update(zip(keys, items[1::2]))
    if len(into) != len(keys):
        raise ValueError("a dict has duplicate keys")
    return into


def check_keys(dec: Decoder, keys: List[Any]) -> None:
    """Refuses keys that are unhashable, slow to hash, or crafted to collide."""
    charge_hashing(dec, keys)
    if len(keys) <= 16:
        return
    hashes = list(map(hash, keys))
    if len(set(hashes)) == len(keys):
        return
    counts: Dict[int, int] = {}
    for number in hashes:
        counts[number] = counts.get(number, 0) + 1
    comparisons = sum(count * count for count in counts.values())
    if comparisons > SAME_HASH_MIN**2 + COMPARISONS_PER_KEY * len(keys):
        raise ValueError("a dict or set was rejected: too many keys have the same hash")


def charge_hashing(dec: Decoder, keys: Iterable[Any]) -> None:
    """Charges for each part that hashing visits: references allow exponentially many."""
    if dec.memo is None:
        return
    pending = [key for key in keys if type(key) not in FLAT and type(key).__hash__ is not None]
    while pending:
        parts = hashed_parts(pending.pop())
        dec.charge(VISIT_COST + len(parts))
        for part in parts:
            if type(part) is int:
                dec.charge(part.bit_length() >> 9)
            elif type(part) not in FLAT:
                pending.append(part)


def hashed_parts(value: Any) -> List[Any]:
    """The parts on which a value's hash may depend."""
    kind: Any = type(value)
    if kind.__hash__ is object.__hash__:
        return []
    parts: List[Any] = []
    if isinstance(value, (tuple, list, set, frozenset)):
        parts += value
    elif isinstance(value, dict):
        parts += [*dict.keys(value), *dict.values(value)]
    elif isinstance(value, slice):
        parts += [value.start, value.stop, value.step]
    code = getattr(kind.__hash__, "__code__", None)
    package = (getattr(kind.__hash__, "__module__", None) or "").partition(".")[0]
    if code is not None and package not in SELF_CONTAINED:
        fields = fields_of(value)
        named = [fields[name] for name in code.co_names if name in fields]
        parts += named or ([] if "id" in code.co_names else fields.values())
    return parts
