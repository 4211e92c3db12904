"""However calls are divided into units, each starts from the state that was submitted."""

import decimal
import io
import itertools
import os
import random
from contextlib import redirect_stdout
from functools import cache, lru_cache, partial

import mpmath
from harness import expect, grid, pool, warns_about
from mpmath import iv, mp

CALLS = 0
SEEN = []
HOLDER = {"seen": SEEN}
NUMBERS = itertools.count()
LARGE = list(range(20_000))
MODEL = None
CONTEXT = decimal.getcontext()
iv.dps = 25


class Herd:
    born = 0

    def __init__(self):
        self.size = 100

    def grow(self, births):
        self.size += births
        return self.size


def visit(seen, item):
    seen.append(item)
    return len(seen)


def count(number, memo={}):
    global CALLS
    CALLS += 1
    Herd.born += 1
    SEEN.append(number)
    memo[number] = True
    return CALLS, Herd.born, len(HOLDER["seen"]), len(memo), next(NUMBERS)


def change_large(number):
    if number == 3:
        LARGE[0] += 1
    return LARGE[0]


def change_interpreter(number):
    before = (
        decimal.getcontext().prec,
        "SET_BY_CALL" in os.environ,
        os.path.basename(os.getcwd()) == "",
    )
    decimal.getcontext().prec = 5
    os.environ["SET_BY_CALL"] = "1"
    os.chdir("/")
    return before


def change_through_aliases(number):
    was_inexact = bool(CONTEXT.flags[decimal.Inexact])
    CONTEXT.prec += number
    mp.dps += number
    iv.dps += number
    return was_inexact, [str(kind(1) / 3) for kind in (decimal.Decimal, mpmath.mpf, mpmath.iv.mpf)]


def load(size):
    global MODEL
    MODEL = {"weights": [size] * 3, "uses": 0}


def predict(number):
    MODEL["uses"] += 1
    return sum(MODEL["weights"]) * number, MODEL["uses"]


@cache
def get_generator():
    return random.Random(1)


@lru_cache(maxsize=2)
def get_buffer(size):
    return [0] * size


@cache
def register():
    HOLDER["registered"] = True


@cache
def get_table():
    print("loaded")
    return {"squares": [number * number for number in range(8)]}


def use_caches(number):
    get_buffer(2)[0] += 1
    return get_generator().random(), list(get_buffer(2))


def use_registered(number):
    register()
    return sorted(HOLDER)


def use_table(number):
    return get_table()["squares"][number]


def start_stream():
    global MODEL
    MODEL = (number for number in range(99))


def take(_):
    return next(MODEL)


def compare(function, *warns, **options):
    expected = []
    for item in range(8):
        with pool(**options) as fresh:
            expected.append(fresh.submit(function, item).result())
    with warns_about(*warns), grid(**options) as remote:
        for chunksize in (1, 3, 8):
            actual = list(remote.map(function, range(8), chunksize=chunksize))
            expect(f"{function} in chunks of {chunksize}", actual, expected)


if __name__ == "__main__":
    compare(Herd().grow)
    compare(partial(visit, []))
    compare(
        count, "changed CALLS", "changed Herd.born", "changed SEEN", "NUMBERS", "default argument"
    )
    compare(change_large, "changed LARGE")
    compare(change_interpreter)
    compare(change_through_aliases)
    with warns_about("MODEL holds an iterator"), grid(initializer=start_stream) as remote:
        remote.submit(take, 0).result()
    compare(use_caches, "cached result of get_generator", "cached result of get_buffer")
    compare(use_registered, "changed HOLDER", "cached result of register")
    with warns_about(), grid() as remote, redirect_stdout(io.StringIO()) as printed:
        list(remote.map(use_table, range(8), chunksize=8))
    expect("a pure cache is kept", printed.getvalue(), "loaded\n")
    compare(predict, "changed MODEL", initializer=load, initargs=(2,))
