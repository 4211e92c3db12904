"""However calls are divided into units, each starts from the state that was submitted."""

import decimal
import itertools
import os
from functools import partial

from harness import expect, grid, pool, warned

CALLS = 0
SEEN = []
HOLDER = {"seen": SEEN}
NUMBERS = itertools.count()
LARGE = list(range(20_000))
MODEL = None


class Herd:
    born = 0

    def __init__(self):
        self.size = 100

    def grow(self, births):
        self.size += births
        return self.size


def visit(seen, place):
    seen.append(place)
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


def load(size):
    global MODEL
    MODEL = {"weights": [size] * 3, "uses": 0}


def predict(number):
    MODEL["uses"] += 1
    return sum(MODEL["weights"]) * number, MODEL["uses"]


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
    with warned(*warns), grid(**options) as there:
        for chunksize in (1, 3, 8):
            found = list(there.map(function, range(8), chunksize=chunksize))
            expect(f"{function} in chunks of {chunksize}", found, expected)


if __name__ == "__main__":
    compare(Herd().grow)
    compare(partial(visit, []))
    compare(
        count, "changed CALLS", "changed Herd.born", "changed SEEN", "NUMBERS", "default argument"
    )
    compare(change_large, "changed LARGE")
    compare(change_interpreter)
    with warned("MODEL holds an iterator"), grid(initializer=start_stream) as there:
        there.submit(take, 0).result()
    compare(predict, "changed MODEL", initializer=load, initargs=(2,))
