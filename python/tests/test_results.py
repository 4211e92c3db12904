"""Results match a pickle round trip: they have the same types, parts and sharing."""

from __future__ import annotations

import argparse
import collections
import copyreg
import dataclasses
import datetime
import enum
import fractions
import http
import importlib
import os
import pathlib
import pickle
import random
import re
import sys
import threading
import types
import urllib.parse
import zoneinfo
from typing import Any, Dict, Generic, List, NamedTuple, Tuple, TypeVar

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from manyhands._values import CannotTravel, Encoded, Record, decode, encode
from manyhands._values.records import fields_of, is_library_file

T = TypeVar("T")


class Node:
    def __init__(self, **fields: Any) -> None:
        vars(self).update(fields)


@dataclasses.dataclass(frozen=True)
class Fork:
    left: Any
    right: Any


class Slotted:
    __slots__ = ("__secret", "unset", "__dict__")

    def __init__(self) -> None:
        self.__secret = [1]
        setattr(self, "not a name", 2)


class Box(Generic[T]):
    pass


class Point(NamedTuple):
    x: int
    y: Any


class Colour(enum.IntEnum):
    RED = 1


class Child:
    def __init__(self) -> None:
        self.parent: Any = None
        self.lock = threading.Lock()

    def __getstate__(self) -> Dict[str, Any]:
        return {"saved": True}


class Parent:
    restored = 0

    def __init__(self) -> None:
        self.children = [Child(), Child()]

    def __setstate__(self, state: Dict[str, Any]) -> None:
        Parent.restored += 1
        vars(self).update(state)
        for child in self.children:
            child.parent = self


class Reduced:
    def __init__(self, number: int) -> None:
        self.number = number

    def __reduce__(self) -> Any:
        return Reduced, (self.number + 1,)


class Registered(Node):
    pass


class Sentinel:
    def __reduce__(self) -> str:
        return "MISSING"


MISSING = Sentinel()
copyreg.pickle(Registered, lambda value: (Node, (), {"registered": True}))
CONTENTS: Dict[type, Tuple[Any, ...]] = {
    list: ([1, [2]],), tuple: ((1, [2]),), set: ({1, "a"},), frozenset: ({1},), dict: ({1: []},),
    str: ("text",), bytes: (b"ab",), bytearray: (b"ab",), int: (7,), float: (1.5,), complex: (1j,),
    collections.OrderedDict: ({"b": 1, "a": 2},), collections.deque: ([1, 2], 3),
    types.SimpleNamespace: (), Point: (1, 2), collections.UserDict: ({1: 2},),
}
SUBCLASSES = {
    base: type(f"My{base.__name__}", (base,), {"__module__": __name__}) for base in CONTENTS
}
globals().update({kind.__name__: kind for kind in SUBCLASSES.values()})
CLASSES = [Node, Fork, Slotted, Box, Point, Colour, Parent, Child, Reduced,
           *SUBCLASSES.values()]
IMMUTABLE = (tuple, frozenset, str, bytes, int, float, complex, type(None), type, enum.Enum)


def round_trip(value: Any) -> Any:
    """The value after a round trip that must not warn."""
    return decode(encode(value), CLASSES, pytest.fail)


def assert_same(left: Any, right: Any) -> None:
    """Compares types, contents, fields, and which mutable parts are one object."""
    pending, pairs, used = [(left, right)], {}, set()
    for one, other in pending:
        assert type(one) is type(other)
        if not isinstance(one, IMMUTABLE) and not type(one).__module__.startswith(VALUES):
            if id(one) in pairs:
                assert pairs[id(one)] is other
                continue
            assert id(other) not in used
            pairs[id(one)] = other
            used.add(id(other))
        if isinstance(one, (type, enum.Enum)) or type(one).__module__.startswith(VALUES):
            assert one == other
            continue
        if isinstance(one, (dict, list, tuple, collections.deque, set, frozenset)):
            assert len(one) == len(other)
            pending += zip(parts_of(one), parts_of(other))
            for name in ("maxlen", "default_factory"):
                assert getattr(one, name, None) == getattr(other, name, None)
        elif isinstance(one, (*IMMUTABLE, bytearray)):
            assert one == other
        assert list(fields_of(one)) == list(fields_of(other))
        pending += zip(fields_of(one).values(), fields_of(other).values())


VALUES = ("datetime", "zoneinfo", "pathlib", "re", "fractions")


def parts_of(value: Any) -> List[Any]:
    if isinstance(value, (set, frozenset)):
        return sorted(value, key=lambda item: repr(getattr(item, "name", item)))
    return [*value, *value.values()] if isinstance(value, dict) else list(value)


def with_attribute(base: type) -> Any:
    value = SUBCLASSES[base](*CONTENTS[base])
    value.unit = ["km"]
    return value


SAMPLES: List[Any] = [
    *map(with_attribute, CONTENTS), Slotted(), Box(), Colour.RED, Parent(), Reduced(1),
    Registered(), Node, [int, ValueError, fractions.Fraction], re.compile("a+[α-ω]", re.I),
    re.compile(b"a"), re.I | re.M, http.HTTPStatus.OK, pathlib.Path("a/b"),
    pathlib.PureWindowsPath("c:/a"), datetime.timezone.utc, zoneinfo.ZoneInfo("Europe/Berlin"),
    collections.defaultdict(Node, a=1), collections.defaultdict(collections.Counter),
    collections.ChainMap({1: 2}, {}), argparse.Namespace(a=1), urllib.parse.urlsplit("x://a/b"),
    [{SUBCLASSES[str]("a"): 1}, *({"a": number} for number in range(4))][::-1],
]


@pytest.mark.parametrize("value", SAMPLES, ids=lambda value: type(value).__name__)
def test_round_trip_matches_pickle(value: Any) -> None:
    twice = [value, value]
    assert_same(round_trip(twice), pickle.loads(pickle.dumps(twice)))


@st.composite
def graphs(draw: Any) -> Any:
    """Containers that refer to each other, some of them in rows of equal shape."""
    makers: List[Any] = [list, list, dict, dict, set, Node, collections.deque, bytearray,
                         collections.OrderedDict, SUBCLASSES[list], SUBCLASSES[dict]]
    nodes = [make() for make in draw(st.lists(st.sampled_from(makers), min_size=1, max_size=8))]
    tables = [
        [[None] if draw(st.booleans()) else [0] for _ in range(4)],
        [{"a": None} for _ in range(4)],
    ]
    rows = [row for table in tables for row in table]
    objects = [node for node in nodes if type(node) is Node]
    for number, node in enumerate(objects):
        node.name = f"node {number}"
    anything = st.sampled_from(range(len(nodes) + 10)).map([*nodes, *tables, *rows].__getitem__)
    part = anything | st.integers(0, 3) | st.tuples(anything, st.just("x"))
    for row in rows:
        row[0 if type(row) is list else "a"] = draw(part)
    for node in nodes:
        for number, item in enumerate(draw(st.lists(part, max_size=4))):
            key = objects[number] if number < len(objects) else number
            if isinstance(node, (list, collections.deque)):
                node.append(item)
            elif isinstance(node, dict):
                node[key] = item
            elif isinstance(node, set):
                node.add(key)
            elif isinstance(node, Node):
                setattr(node, f"field{number}", item)
    return draw(st.permutations([*nodes, *tables]))


@settings(derandomize=True, max_examples=150, deadline=None, database=None)
@given(graphs())
def test_sharing_and_cycles_match_pickle(value: Any) -> None:
    copy = pickle.loads(pickle.dumps(value))
    assert_same(round_trip(value), copy)
    assert encode(copy) == encode(value), "the bytes do not depend on addresses"


def test_identity_of_immutable_values_does_not_change_the_bytes() -> None:
    pair = (1, "ab" * 50)
    assert encode([pair, pair]) == encode([pair, (1, "".join(["ab"] * 50))])


def test_nested_messages_keep_their_own_references() -> None:
    shared: List[int] = []
    first, inner, last = decode(encode([shared, Encoded(encode([shared, shared])), shared]))
    assert first is last and inner[0] is inner[1] and inner[0] is not first


def test_long_chains_round_trip() -> None:
    chain: Any = None
    trie: Any = None
    for _ in range(450):
        chain = Node(neighbours={chain})
        trie = collections.defaultdict(dict, a=(trie,))
    for value in (chain, trie):
        assert encode(round_trip(value)) == encode(value)


def test_keys_with_exponentially_many_parts_are_refused() -> None:
    fork: Any = 0
    for _ in range(60):
        fork = Fork(fork, fork)
    assert round_trip(fork).left is not None
    data = encode([fork])
    with pytest.raises(ValueError, match="take too long"):
        decode(data.replace(b"@lo", b"@So", 1), CLASSES)


def test_constructors_take_no_references() -> None:
    data = b"\x01@lo\x02lb\x01\x07ato\x02s\x01b*\x0b\x00"
    assert decode(data.replace(b"*\x0b\x00", b"lb\x01\x07"))[1].tolist() == [7]
    assert decode(data.replace(b"ato", b"to").replace(b"\x0b", b"\x0a"))[1][1] == [7]
    with pytest.raises(ValueError, match="refers to a missing object"):
        decode(data)


def test_pickle_hooks_run_only_when_encoding() -> None:
    data = encode(Parent())
    before = Parent.restored
    parent = decode(data, CLASSES)
    assert Parent.restored == before and parent.children[1].parent is parent
    with pytest.raises(CannotTravel, match="singleton"):
        encode([MISSING])
    with pytest.raises(CannotTravel, match=r"value\[1\]: a lock"):
        encode([Reduced(1), threading.Lock()])


def test_generators_continue_their_stream() -> None:
    generator = random.Random(1)
    generator.gauss(0, 1)
    copy = round_trip(generator)
    assert [copy.gauss(0, 1), copy.random()] == [generator.gauss(0, 1), generator.random()]


@pytest.mark.parametrize("base", CONTENTS, ids=lambda base: base.__name__)
def test_stand_ins_keep_all_data_and_warn(base: type) -> None:
    value, warnings = with_attribute(base), []  # type: Any, List[str]
    result = decode(encode([value, value]), warn=warnings.append)[0]
    assert result.unit == ["km"] and len(warnings) == 1 and type(value).__name__ in warnings[0]
    assert isinstance(result, Record) or result == value


def test_a_lost_default_factory_is_reported() -> None:
    warnings: List[str] = []
    decoded = decode(encode(collections.defaultdict(lambda: 1, a=2)), warn=warnings.append)
    assert decoded == {"a": 2} and decoded.default_factory is None
    assert "default_factory" in warnings[0]


def test_subclasses_with_hidden_state_are_refused() -> None:
    day, generator = type("Day", (datetime.date,), {}), type("Dice", (random.Random,), {})
    for value in (day(2024, 1, 1), generator(), random.SystemRandom(), Node(__class_getitem__=1)):
        with pytest.raises(CannotTravel):
            encode(value)


LIBRARY_SOURCE = """
import math, os
class Stone:
    def __init__(self): self.radius = float(os.environ.get("NO_SUCH_RADIUS", 2))
    @property
    def area(self): return math.pi * self.radius ** 2
class Cleaner:
    def clean(self): os.remove(self.radius)
class Importer:
    def clean(self): import os
class Finalized:
    def __del__(self): pass
"""


def test_library_objects_are_built_only_if_provided_and_side_effect_free(
    tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    folder = tmp_path / "site-packages"
    folder.mkdir()
    (folder / "gravel.py").write_text(LIBRARY_SOURCE)
    monkeypatch.syspath_prepend(folder)
    gravel = importlib.import_module("gravel")
    data = encode(gravel.Stone())
    assert decode(data, [gravel.Stone], pytest.fail).area == gravel.Stone().area
    assert isinstance(decode(data), Record)
    for kind in (gravel.Cleaner, gravel.Importer, gravel.Finalized):
        with pytest.raises(CannotTravel):
            encode(kind())
        name = kind.__name__.encode()
        header = b"object\n-gravel:" + name
        for forged in (b"O%c%b" % (len(header), header), b"R%c%b" % (len(name), name)):
            assert isinstance(decode(b"\x01" + forged + b"\0", [kind]), Record)
    del sys.modules["gravel"]


@pytest.mark.parametrize("name", ["-os:system", "-builtins:type", "+subprocess:Popen", "-this:s"])
def test_a_message_cannot_name_other_callables(name: str) -> None:
    with pytest.raises(ValueError):
        decode(b"\x01C%c%b" % (len(name), name.encode()), [threading.Thread])
    assert "this" not in sys.modules


def test_the_runtimes_libraries_are_recognized(monkeypatch: pytest.MonkeyPatch) -> None:
    for file in ("os.py", "/os.py", None):
        monkeypatch.setattr(os, "__file__", file)
        assert is_library_file("/usr/local/lib/python313.zip/numpy/__init__.pyc")
        assert not is_library_file("/in/script.py")


def assert_mutations_give_value_errors(values: List[Any], rounds: int) -> None:
    rng = random.Random(2)
    seeds = [encode([value, value]) for value in values]
    for _ in range(rounds):
        data = bytearray(rng.choice(seeds))
        for _ in range(rng.randint(1, 2)):
            at, other = rng.randrange(1, len(data)), rng.randrange(len(data))
            choices = [b"", bytes([rng.randrange(256)]), b"*\x05\0", data[other:other + 6]]
            data[at:at + rng.choice([0, 1, 1, 1, 2])] = rng.choice(choices)
        try:
            decode(data, CLASSES)
        except ValueError:
            pass


@pytest.mark.filterwarnings("ignore")
def test_mutated_messages_give_values_or_value_errors() -> None:
    rows: List[Any] = [{"a": number} for number in range(4)]
    rows[0]["a"] = rows[2]
    assert_mutations_give_value_errors([*SAMPLES, rows, OSError(2, "gone", "file")], 10_000)
