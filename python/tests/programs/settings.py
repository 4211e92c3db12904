"""Tests that a script's interpreter settings reach the sandbox, or cause a warning."""

import decimal
import logging
import math
import os
import sys
import time
import warnings

import mpmath
from harness import bits_of, compare_all, expect, grid, warns_about

decimal.getcontext().prec = 60
decimal.getcontext().rounding = decimal.ROUND_DOWN
mpmath.mp.dps = 40
logging.basicConfig(level=logging.DEBUG)
logging.getLogger("noisy").setLevel(logging.ERROR)
sys.setrecursionlimit(5000)
warnings.filterwarnings("error", "too coarse")
sys.argv[1:] = ["--fast"]
math.tau = 6.28
os.environ.update(STEPS="12", TOKEN="secret")


def precision():
    return decimal.Decimal(2).sqrt(), mpmath.sqrt(2), str(mpmath.pi)


def levels():
    return [logging.getLogger(name).getEffectiveLevel() for name in ("", "noisy", "noisy.part")]


def depth(level=3000):
    return level and 1 + depth(level - 1)


def filters():
    try:
        warnings.warn("too coarse")
    except UserWarning:
        return "raised"


def steps():
    return int(os.environ.get("STEPS", 1)), os.getenv("NOT_SET_ANYWHERE")


def command_line():
    return sys.argv[1:]


def circle():
    return math.tau > 0


def token():
    return os.getenv("TOKEN")


def timed():
    return time.perf_counter() > 0 and sys.maxsize > 0


if __name__ == "__main__":
    compare_all(
        precision,
        levels,
        depth,
        filters,
        steps,
        command_line,
        env=["STEPS"],
        tolerated=["sets math.tau"],
    )
    compare_all(circle, warns=["sets math.tau"])
    narrow = ["timed uses sys.maxsize"] if bits_of("sys") == 32 else []
    compare_all(timed, warns=["timed uses time.perf_counter", *narrow])
    with warns_about("environment variable TOKEN"), grid(env={"STEPS": "3"}) as remote:
        expect("a secret is not sent", remote.submit(token).result(), None)
        expect("an explicit value", remote.submit(steps).result(), (3, None))
