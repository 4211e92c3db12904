"""Values round-trip exactly, encode deterministically, and untrusted bytes decode safely."""

from __future__ import annotations

import array
import asyncio
import collections
import contextlib
import dataclasses
import datetime
import decimal
import enum
import fractions
import math
import pathlib
import random
import struct
import threading
import types
import uuid
import zoneinfo
from typing import Any, List, NamedTuple

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from manyhands._values import CannotTravel, Encoded, Record, decode, encode

UTC = datetime.timezone.utc
KINDS: List[Any] = [
    None, True, False, ..., 0, -1, 127, 128, -129, 2**63, -(2**63) - 1, 10**400, 1.5, -0.0,
    math.inf, 5e-324, 1 - 2j, "", "é\0", "\ud800", "\ud83d\ude00", b"", b"\xff", bytearray(b"ab"),
    [], (), {}, set(), frozenset(), [[]], [None, 1, "a"], [1, 2, 3], [1, 300], [1, 2**40],
    [1, 2**70], [1.5, 2.5], ["", "ab", "\ud800"], [True, False], (1, 2), ((1, "a"),) * 5,
    [[1, 2.0]] * 5, [{"a": 1, "b": None}] * 5, [{"a": 1}, {"b": 1}] * 3, [(), ()] * 3,
    {"b": 1, "a": [2]}, {1: "x", (2, 3): "y"}, {1, "a", None}, {"a", "b"},
    frozenset({(1, 2), (1, 3)}), range(5), range(10**30, 0, -7), slice(1, None, "a"),
    decimal.Decimal("-1.50"), decimal.Decimal("1E+20"), decimal.Decimal("-0"),
    decimal.Decimal("Infinity"), fractions.Fraction(-1, 3), datetime.date(2024, 2, 29),
    datetime.time(23, 59, 59, 999999, fold=1), datetime.datetime(1, 1, 1),
    datetime.datetime(2024, 1, 1, 12, tzinfo=UTC), datetime.timedelta(-1, 5, 7),
    datetime.datetime(2024, 1, 1, tzinfo=datetime.timezone(datetime.timedelta(hours=5), "far")),
    uuid.UUID(int=2**127), pathlib.PurePosixPath("a/b.txt"), collections.Counter("aab"),
    collections.OrderedDict(b=1, a=2), collections.deque([1, 2], 5),
    collections.defaultdict(list, a=[1]), types.SimpleNamespace(a=1), array.array("d", [1.5]),
]


@pytest.mark.parametrize("value", KINDS, ids=lambda value: repr(value)[:40])
def test_value_round_trips(value: Any) -> None:
    data = encode(value)
    decoded = decode(data)
    assert decoded == value and type(decoded) is type(value)
    assert encode(decoded) == data, "unlike ==, the bytes distinguish 1, 1.0 and True"


PLAIN = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False)
    | st.text(st.characters()) | st.binary() | st.dates(),
    lambda inner: st.lists(inner) | st.tuples(inner, inner) | st.dictionaries(st.text(), inner)
    | st.sets(st.integers()),
    max_leaves=12,
)


@settings(derandomize=True, max_examples=100, deadline=None, database=None)
@given(PLAIN)
def test_generated_values_round_trip(value: Any) -> None:
    data = encode(value)
    decoded = decode(data)
    assert decoded == value
    assert encode(decoded) == data


def test_encoding_matches_golden_bytes() -> None:
    value = {"n": [1, -1], "x": (0.5, None), "s": {"b", "a"}, "big": 2**64, "t": ["ab", "c"]}
    parts = [
        "01 64 05",
        "73 01 6e  6c 62 02 01 ff",
        "73 01 78  74 6f 02  66 00 00 00 00 00 00 e0 3f  4e",
        "73 01 73  53 73 62 02 01 01 02 61 62",
        "73 03 62 69 67  69 09 00 00 00 00 00 00 00 00 01",
        "73 01 74  6c 73 62 02 02 01 03 61 62 63",
    ]
    assert encode(value) == bytes.fromhex("".join(parts))


def test_every_nan_has_the_same_bytes() -> None:
    other = struct.unpack("<d", b"\1\0\0\0\0\0\xf8\xff")[0]
    assert encode(other) == encode(math.nan)
    assert encode([1.0, other]) == encode([1.0, math.nan])
    assert encode(complex(other, 1)) == encode(complex(math.nan, 1))
    assert math.isnan(decode(encode([other, 2.0]))[0])


def test_sets_have_one_order_and_dicts_keep_theirs() -> None:
    words = [f"w{number}" for number in range(100)]
    assert encode(set(words)) == encode(set(reversed(words)))
    assert encode({*words, 1}) == encode({1, *reversed(words)})
    assert encode({1: 0, 2: 0}) != encode({2: 0, 1: 0})


def test_datetime_keeps_zone_and_fold() -> None:
    berlin = zoneinfo.ZoneInfo("Europe/Berlin")
    time = datetime.datetime(2024, 10, 27, 2, 30, fold=1, tzinfo=berlin)
    decoded = decode(encode(time))
    assert decoded.tzinfo is berlin and decoded.fold == 1
    assert decoded.utcoffset() == datetime.timedelta(hours=1)


@dataclasses.dataclass(frozen=True)
class Star:
    name: str
    magnitude: float = 1.0


class Pair(NamedTuple):
    left: int
    right: int


class Phase(enum.Enum):
    SOLID = "s"
    LIQUID = "l"


class Access(enum.Flag):
    READ = 1
    WRITE = 2


class Slotted:
    __slots__ = ("a", "b")

    def __init__(self) -> None:
        self.a = 1


class Counter(collections.Counter):  # type: ignore[type-arg]
    pass


def test_provided_classes_are_instantiated() -> None:
    values = [Star("Vega", 0.03), Pair(1, 2), Phase.LIQUID, Access.READ | Access.WRITE,
              Counter("aab")]
    classes_seen: "dict[type, None]" = {}
    data = encode(values, classes=classes_seen)
    assert list(classes_seen) == [Star, Pair, Phase, Access, Counter]
    decoded = decode(data, classes_seen)
    assert decoded == values and [type(value) for value in decoded] == list(classes_seen)
    slotted = decode(encode(Slotted()), [Slotted])
    assert slotted.a == 1 and not hasattr(slotted, "b")


def test_objects_of_unknown_classes_show_their_fields() -> None:
    star, pair, phase, counter = decode(encode([Star("Vega"), Pair(1, 2), Phase.LIQUID,
                                                Counter("aab")]))
    assert isinstance(star, Record) and star.name == "Vega"
    assert repr(star) == "Star(name='Vega', magnitude=1.0)"
    with pytest.raises(AttributeError, match="Star has no field 'moved' .it came back"):
        star.moved()
    assert pair == (1, 2) and pair.right == 2 and repr(pair) == "Pair(left=1, right=2)"
    assert (phase.name, phase.value) == ("LIQUID", "l")
    assert counter["a"] == 2 and counter.a == 2
    with pytest.raises(AttributeError, match="Pair has no field 'top'"):
        pair.top


def test_two_classes_of_one_name_are_refused() -> None:
    other = dataclasses.make_dataclass("Star", ["name"])
    other.__module__ = Star.__module__
    with pytest.raises(ValueError, match="several classes called Star"):
        decode(encode(Star("Vega")), [Star, other])


def test_rejected_part_is_named_by_its_path() -> None:
    with open(__file__) as file:
        cases = [
            ([0, 1, 2, {"model": file}],
             'result[3]["model"]: an open file cannot be sent; send its contents instead'),
            (Star("x", threading.Lock()), "result.magnitude: a lock"),  # type: ignore[arg-type]
            ([(1, file)] * 5, "result[0][1]: an open file"),
            ({"a": iter([1])},
             'result["a"]: a list_iterator cannot be sent; convert it with list(...)'),
            ((number for number in [1]), "result: a generator"),
            ([print], "result[0]: the function print"),
            (collections.defaultdict(list, a=[file]), 'result["a"][0]: an open file'),
            ({}.keys(), "result: a dict_keys cannot be sent; convert it with list(...)"),
            (ValueError(file), "result.args[0]: an open file"),
            (math, "result: the module math"),
            (threading.Thread, "result: the class Thread"),
            (object(), "result: an object of builtins.object"),
        ]
        for value, message in cases:
            with pytest.raises(CannotTravel) as refusal:
                encode(value, name="result")
            assert str(refusal.value).startswith(message)


def test_coroutines_get_advice_to_await() -> None:
    with contextlib.closing(asyncio.sleep(0)) as call, pytest.raises(CannotTravel, match="await"):
        encode(call)


def test_constructor_cycles_and_deep_nesting_are_rejected() -> None:
    cycle = ValueError([])
    cycle.args[0].append(cycle)
    with pytest.raises(CannotTravel, match="contains itself"):
        encode(cycle)
    deep: Any = 0
    for _ in range(999):
        deep = [deep]
    decoded = decode(encode(deep))
    for _ in range(999):
        [decoded] = decoded
    assert decoded == 0
    with pytest.raises(CannotTravel, match="deeper than 1000 levels"):
        encode([[[deep]]])


@pytest.mark.parametrize("value", KINDS, ids=lambda value: repr(value)[:40])
def test_decoder_accepts_every_depth_that_encodes(value: Any) -> None:
    for _ in range(994):
        value = [value]
    encode(value)
    for _ in range(10):
        value = [value]
        try:
            data = encode(value)
        except CannotTravel:
            break
        decode(data)


def test_encoded_message_can_be_embedded() -> None:
    assert encode({"ok": Encoded(encode([1, "a"]))}) == encode({"ok": [1, "a"]})


def message(body: bytes) -> bytes:
    return b"\x01" + body


@pytest.mark.parametrize(
    "data",
    [
        b"", b"\x02N", message(b""), message(b"NN"), message(b"?"), message(b"s\x02\xff\xff"),
        message(b"s\x05ab"), message(b"i\x00"), message(b"r\x01\x01\x01\x01\x01\x00"),
        message(b"s\x80\x00"), message(b"lo\xff\xff\xff\xff\xff\xff\xff\x7f"),
        message(b"ld\xff\xff\xff\xff\x7f"), message(b"B\xff\xff\xff\xff\xff\xff\x7f"),
        message(b"lo\x01" * 3000 + b"N"), message(b"d\x02TNTN"), message(b"So\x02TT"),
        message(b"d\x01lo\x00N"), message(b"XN"), message(b"D\x151E9999999999999999999"),
        message(b"Q\x01\x02\x01\x04"), message(b"R\x01A\x01\x09__class__N"),
        message(b"ls\x62\x02\x7f\x7f\x01a"), message(b"w" + b"\0" * 12), message(b"P\x01"),
    ],
    ids=lambda data: repr(data)[:60],
)
def test_malformed_messages_are_refused(data: bytes) -> None:
    with pytest.raises(ValueError):
        decode(data)


def test_keys_made_to_collide_are_refused() -> None:
    keys = [number * (2**61 - 1) for number in range(1, 5000)]
    data = bytearray(message(b"d\x87\x27"))
    for key in keys:
        data += encode(key)[1:] + b"N"
    with pytest.raises(ValueError, match="same hash"):
        decode(data)


def test_mutated_messages_give_values_or_value_errors() -> None:
    rng = random.Random(1)
    classes = [Star, Pair, Phase, Access, Counter, Slotted]
    records = [Star("a"), Pair(1, 2), Phase.SOLID, Access.READ, Counter("aab"), Slotted()]
    seeds = [encode(value) for value in [*KINDS, KINDS, *records]] + array_seeds()
    for _ in range(10_000):
        data = bytearray(rng.choice(seeds))
        for _ in range(rng.randint(1, 3)):
            offset = rng.randrange(1, len(data) + 1)
            patch = rng.choice([b"", bytes([rng.randrange(256)]), b"\xff\x7f", data[:9]])
            data[offset:offset + rng.randint(0, 2)] = patch
        try:
            decode(data, classes)
        except ValueError:
            pass


def array_seeds() -> List[bytes]:
    try:
        import numpy
        import pandas  # type: ignore[import-untyped,unused-ignore]
    except ImportError:
        return []
    frame = pandas.DataFrame({"a": [1.5, 2.5], "b": ["x", None]},
                             index=pandas.date_range("2024", periods=2, tz="UTC"))
    return [encode(value) for value in (numpy.arange(3), numpy.array(["a", "bc"]),
                                        numpy.zeros(2, "i4,f8,3U2"), frame)]
