"""Results that release 0.2 (commit 22599bd) wrote still decode to the same values."""

from __future__ import annotations

import array
import base64
import collections
import dataclasses
import datetime
import decimal
import enum
import pathlib
import types
from typing import Any, Dict, List, NamedTuple

import pytest

from manyhands._values import decode

STANDARD = """
AWxvGk5pCQAAAAAAAAAAQGYAAAAAAAD4P2MAAAAAAAAAAAAAAAAAAPA/cwLDqWIBYUIBYXIBAAEDAQE6TmkBAU5TbwJpAQFz
AWFac2ICAQECYWJscmRzYgIBAQJhYmIEAQEBAXJsAWQEAAAAAAAA4D8AAAAAAADgPwAAAAAAAOA/AAAAAAAA4D9scnQCYgQB
AQEBc2IEAQEBAQRhYWFhSxNjb2xsZWN0aW9ucy5Db3VudGVyZAJzAWFpAQJzAWJpAQFLF2NvbGxlY3Rpb25zLk9yZGVyZWRE
aWN0ZAJzAWJpAQFzAWFpAQJLEWNvbGxlY3Rpb25zLmRlcXVldG8CaQECbGIBAUsLYXJyYXkuYXJyYXl0bwJzAWRsZAEAAAAA
AADwP0sXY29sbGVjdGlvbnMuZGVmYXVsdGRpY3R0bwJzBGxpc3RkAXMBYWxiAQFuAQFhaQEBRAYxNTBFLTJQA2EvYnfoBwEB
AAAAAAAAAAB0bwFlAAAAAAAAAAAAAAAAUgRTdGFyAQRuYW1lcwRWZWdhVQRQYWlydHNiAgQFCWxlZnRyaWdodHRiAgECRQVQ
aGFzZXMFU09MSURzAXNNBVRhbGx5AXMBYWkBAQ==
"""
LIBRARIES = """
AWxvCEFhbG8CdG8DcwJmMHMDPGk0dG8AdG8DcwJmMXMDPGY4dG8AQ3RiAQEMAQAAAAAAAAAAAPA/QWFPdGIBAmxvAmkBAXMB
YUFtcwM8aThDdGIBAhABAAAAAAAAAAIAAAAAAAAAcwN8YjFDdGIBAgIAAUF0cwM8ZjRsbnMDPGY0Q3RiAQEEAACAP1l0bwVz
CmNzcl9tYXRyaXh0YgIBAkFhcwM8ZjhDdGIBAQgAAAAAAAD4P0FhcwM8aThDdGIBAQgBAAAAAAAAAEFhcwM8aThDdGIBAhAA
AAAAAAAAAAEAAAAAAAAAR3RvBHMFZnJhbWV0bwRzBnZhbHVlc050bwNzBHpvbmVBYXMHPE04W25zXUN0YgECEABgrNDQDKYX
AGD7YWVbphdoAAAAAAAAAABzDUV1cm9wZS9CZXJsaW5zAUR0bwRzBnZhbHVlc050bwJzA3N0cmxzYgIBAQJhYk5sbwJ0bwRz
Bm1hc2tlZHMFSW50NjRBYXMDPGk4Q3RiAQIQAQAAAAAAAAAAAAAAAAAAAEFhcwN8YjFDdGIBAgIAAXRvBHMIY2F0ZWdvcnl0
bwRzBnZhbHVlc05BYXMDPGk4Q3RiAQIQAQAAAAAAAAACAAAAAAAAAE5BYXMDPGk4Q3RiAQIQAAAAAAAAAAABAAAAAAAAAEZH
dG8CcwZzY2FsYXJ0bwRzCGludGVydmFsdG8EcwZ2YWx1ZXNOQWFzAzxpOEN0YgEBCAAAAAAAAAAATnRvBHMGdmFsdWVzTkFh
cwM8aThDdGIBAQgBAAAAAAAAAE5zBXJpZ2h0
"""


@dataclasses.dataclass
class Star:
    name: str


class Pair(NamedTuple):
    left: int
    right: int


class Phase(enum.Enum):
    SOLID = "s"


class Tally(Dict[str, int]):
    pass


def standard_values() -> List[Any]:
    return [
        None, 2**70, 1.5, 1j, "é", b"a", bytearray(b"a"), range(3), slice(1), {1, "a"},
        frozenset("ab"), [{"a": 1, "b": [0.5]}] * 4, [(1, "a")] * 4, collections.Counter("aab"),
        collections.OrderedDict(b=1, a=2), collections.deque([1], 2), array.array("d", [1]),
        collections.defaultdict(list, a=[1]), types.SimpleNamespace(a=1), decimal.Decimal("1.50"),
        pathlib.PurePosixPath("a/b"), datetime.datetime(2024, 1, 1, tzinfo=datetime.timezone.utc),
        Star("Vega"), Pair(1, 2), Phase.SOLID, Tally(a=1),
    ]


def library_values() -> List[Any]:
    numpy, pandas, sparse = map(pytest.importorskip, ("numpy", "pandas", "scipy.sparse"))
    days = pandas.DatetimeIndex(numpy.array(["2024-01-01", "2024-01-02"], "M8[ns]"), freq="D")
    columns = {"a": pandas.array([1, None], "Int64"), "b": pandas.Categorical([1, 2])}
    return [
        numpy.ones(1, "i4,f8"), numpy.array([1, "a"], object), numpy.ma.array([1, 2], mask=[0, 1]),
        numpy.dtype("f4"), [numpy.float32(1)], sparse.csr_matrix([[0, 1.5]]),
        pandas.DataFrame(columns, days.tz_localize("Europe/Berlin")), pandas.Interval(0, 1),
    ]


def test_standard_values_are_read() -> None:
    result = decode(base64.b64decode(STANDARD), [Star, Pair, Phase, Tally], pytest.fail)
    assert result == standard_values()
    assert list(map(type, result)) == list(map(type, standard_values()))


def test_arrays_and_tables_are_read() -> None:
    expected = library_values()
    assert repr(decode(base64.b64decode(LIBRARIES), warn=pytest.fail)) == repr(expected)
