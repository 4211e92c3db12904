"""The differences that `grid.check` finds, and the names that `outputs=` accepts."""

import dataclasses
import math
import random

import numpy
import pandas
import pytest

from manyhands._compare import difference
from manyhands._files import Files
from manyhands._sandbox.generators import is_unseeded


@dataclasses.dataclass
class Fit:
    values: object


def cycle(last):
    items = [last]
    items.insert(0, items)
    return items


@pytest.mark.parametrize(
    "local, remote, expected",
    [
        (0.1 + 0.2, 0.3, None),
        ([math.nan, 1e-17], [float("nan"), -1e-17], None),
        (Fit(numpy.float32([0.1])), Fit(numpy.float32([0.10000001])), None),
        (cycle(1), cycle(1), None),
        (cycle(1), cycle(2), "result[1] is 1 here and 2 in the sandbox"),
        (1, 1.0, "result is 1 (int) here and 1.0 (float) in the sandbox"),
        ([1], [1, 2], "len(result) is 1 here and 2"),
        ({"a": 1.0}, {"a": 1.00001}, "result['a'] is 1.0 here and 1.00001"),
        (Fit(numpy.eye(2)), Fit(numpy.ones((2, 2))), "result.values[0, 1] is 0.0 here and 1.0"),
        (numpy.int64([1]), numpy.int32([1]), "result.dtype is 'int64' here and 'int32'"),
        (pandas.DataFrame({"a": [1, 2]}), pandas.DataFrame({"a": [1, 3]}), "result['a'][1] is 2"),
        (pandas.Series([1], ["a"]), pandas.Series([1], ["b"]), "result.index[0] is 'a' here"),
    ],
)
def test_first_difference_is_named(local, remote, expected):
    result = difference(local, remote)
    assert result is None if expected is None else result.startswith(expected)


@pytest.mark.parametrize(
    "pattern, accepted, refused",
    [
        (
            "*",
            ["a.txt", "a/b"],
            ["../a", "/a", ".bashrc", "a/../../b", "a/.git/config", "a.py", "a\\b"],
        ),
        ("out", ["out", "out/a/b"], ["output", "out/../a", "out/a.PTH", "/out/a", "out/\n"]),
        ("**/*.png", ["a.png", "a/b/c.png"], ["../a.png", ".a/b.png", "a.pngx"]),
        ("../up/.*", ["../up/.a"], ["../up/..", "../a", "up/.a"]),
        ("/data/*", ["/data/a"], ["data/a", "/data/../a", "/a"]),
        ("made.py", ["made.py"], ["other.py"]),
    ],
)
def test_outputs_accept_only_matching_names(pattern, accepted, refused):
    files = Files.parse((), pattern)
    assert [name for name in accepted + refused if files.accepts(name)] == accepted


def test_missing_input_is_refused_before_anything_is_sent(tmp_path):
    with pytest.raises(FileNotFoundError, match="inputs: nothing matches"):
        Files.parse(tmp_path / "*.csv", ()).expanded()


def test_seeded_and_unseeded_generators_are_distinguished():
    makers = [random.Random, numpy.random.default_rng, numpy.random.RandomState]
    assert all(is_unseeded(make()) for make in makers for _ in range(20))
    assert not any(is_unseeded(make(seed)) for make in makers for seed in (0, 42, 2**32 - 1))
    assert not any(is_unseeded(random.Random(seed)) for seed in ("text", 2**200, 0.5))
