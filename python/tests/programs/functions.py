"""Compares many kinds of function definition between a process pool and the grid."""

import functools
import heapq
import io
import itertools
import json
import math
import operator
import os.path
import re
import statistics
import xml.etree.ElementTree
from datetime import datetime, timezone
from functools import lru_cache, partial
from pathlib import PurePosixPath

from harness import compare_all, expect, grid, pool

LIMIT = 4
PATTERN = re.compile(r"(\d+)")
KEY = operator.itemgetter(1)
LAYERS = {"weights": [1, 2]}
WEIGHTS = LAYERS["weights"]
NAMES = {"a": 1}.keys()


@lru_cache(maxsize=None)
def ways(stairs):
    return 1 if stairs < 2 else ways(stairs - 1) + ways(stairs - 2)


def height(level):
    return 1 + max((height(below) for below in range(level)[-1:]), default=0)


def recursion():
    return ways(150), height(150)


class Doubled:
    def __init__(self, function):
        functools.update_wrapper(self, function)

    def __call__(self, *arguments):
        return 2 * self.__wrapped__(*arguments)


@Doubled
def grown(size):
    return size + LIMIT


def repeated(times):
    def decorate(function):
        @functools.wraps(function)
        def wrapper(value):
            for _ in range(times):
                value = function(value)
            return value

        return wrapper

    return decorate


@repeated(3)
def halved(value, *, by=2):
    """Divides."""
    return value / by


halved.unit = "m"


def decorators():
    return grown(1), grown.__name__, halved(8), halved.__doc__, halved.unit, halved.__wrapped__(8)


def identity():
    return LAYERS["weights"] is WEIGHTS, list(NAMES)


def in_strings():
    return eval("math.floor(LIMIT / 3)"), eval("halved")(16)


def standard_library():
    return (
        statistics.fmean([1, 2, 4]),
        heapq.nsmallest(2, [(1, 5), (2, 3), (3, 4)], key=KEY),
        list(itertools.accumulate(map(int, PATTERN.findall("1 22 333")))),
        json.loads(json.dumps({"a": [1.5, None]})),
        datetime(2024, 2, 29, tzinfo=timezone.utc).timestamp(),
        os.path.splitext("a.csv"),
        PurePosixPath("a") / "b",
        xml.etree.ElementTree.fromstring("<a b='1'/>").attrib,
        math.comb(70, 35),
    )


def inner_definitions():
    class Local:
        def __init__(self):
            self.__value = LIMIT

    def inner():
        pass

    return vars(Local()), inner.__qualname__


def picture():
    file = io.BytesIO(b"header")
    file.seek(2)
    return file, io.StringIO("a\nb")


def raises_from_library():
    return json.loads("{")


class Vertex:
    pass


class Graph:
    def __init__(self, size):
        self.degrees = {Vertex(): degree for degree in range(size)}

    def degree(self, vertex):
        return self.degrees[vertex]


def is_shared(first, second, *, third):
    return first[0] is first[1], first[0] is second, second is third


if __name__ == "__main__":
    compare_all(recursion, decorators, identity, in_strings, standard_library, inner_definitions)
    compare_all(raises_from_library, partial(halved, 2), partial(sorted, [(1, 2), (2, 1)], key=KEY))
    graph, shared = Graph(3), []
    with pool() as local, grid() as remote:
        for name, compute in {
            "files": lambda executor: [file.read() for file in executor.submit(picture).result()],
            "vertices": lambda executor: list(executor.map(graph.degree, graph.degrees)),
            "shared": lambda executor: executor.submit(
                is_shared, [shared, shared], shared, third=shared
            ).result(),
        }.items():
            expect(name, compute(remote), compute(local))
