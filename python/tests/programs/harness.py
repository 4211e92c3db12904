"""Helpers with which the scripts in this folder compare a forked process pool and the grid."""

import atexit
import collections
import enum
import multiprocessing
import os
import sys
import types
import warnings
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager

COMPARED = []
FAILURES = []

INT32 = "default integer has 32 bits"


def outline(value, digits=17, seen=None):
    """A value's types, content and sharing as nested lists, independent of the product's code."""
    seen = {} if seen is None else seen
    kind = type(value).__qualname__
    if isinstance(value, float):
        return [kind, f"{value:.{digits}g}"]
    if isinstance(value, (set, frozenset)):
        return [kind, sorted(repr(outline(item, digits)) for item in value)]
    if isinstance(value, (type, enum.Enum, types.FunctionType)):
        return [kind, getattr(value, "__qualname__", None) or value.name]
    if isinstance(value, BaseException):
        return [kind, str(value)]
    if hasattr(value, "dtype") and hasattr(value, "tolist"):
        return [kind, str(value.dtype), outline(value.tolist(), digits)]
    slots = [name for name in getattr(value, "__slots__", ()) if hasattr(value, name)]
    fields = {**getattr(value, "__dict__", {}), **{name: getattr(value, name) for name in slots}}
    is_container = isinstance(value, (list, tuple, dict, collections.deque))
    if not is_container and type(value).__module__ not in ("__main__", "test_differential"):
        return [kind, repr(value)]
    if not isinstance(value, tuple):
        if id(value) in seen:
            return ["same as", seen[id(value)][0]]
        seen[id(value)] = len(seen), value
    items = list(value.items()) if isinstance(value, dict) else value if is_container else []
    return [kind, [outline(item, digits, seen) for item in (*items, *sorted(fields.items()))]]


def pool(**options):
    """A pool with one worker, forked now."""
    return ProcessPoolExecutor(1, multiprocessing.get_context("fork"), **options)


def grid(**options):
    """The grid that the test has started."""
    from manyhands import Grid

    return Grid(profile=os.environ["PROFILE"], quorum=1, **options)


def bits_of(module):
    """The word size of the runtime that a call with this module gets."""
    from manyhands._runtime import runtimes

    return next(runtime.bits for runtime in runtimes() if module in runtime.modules)


def expect(name, actual, expected, digits=9):
    """Records whether two values agree, ignoring the last digits of floats."""
    COMPARED.append(name)
    actual, expected = outline(actual, digits), outline(expected, digits)
    if actual != expected:
        FAILURES.append(f"{name}:\n  grid: {str(actual)[:700]}\n  pool: {str(expected)[:700]}")


@contextmanager
def warns_about(*expected, tolerated=()):
    """Checks that there is a `GridWarning` with each of these texts, and no other."""
    with warnings.catch_warnings(record=True) as caught:
        yield
    texts = [str(item.message) for item in caught if item.category.__name__ == "GridWarning"]
    missing = [item for item in expected if not any(item in text for text in texts)]
    FAILURES.extend(f"no warning: {item}" for item in missing)
    known = (*expected, *tolerated)
    FAILURES.extend(f"warning: {text}" for text in texts if not any(item in text for item in known))


def invoke(function):
    return function()


def outcome(future):
    error = future.exception()
    if error is not None and not isinstance(error, (ValueError, LookupError)):
        print(error, *getattr(error, "__notes__", ()), error.__cause__, file=sys.stderr)
    return future.result() if error is None else error


def compare_all(*functions, warns=(), tolerated=(), digits=9, **options):
    """Calls each function on a separate pool, and all of them as one unit on the grid."""
    with warns_about(*warns, tolerated=tolerated), grid(**options) as remote:
        actual = list(map(outcome, remote.calls(invoke, functions, chunksize=len(functions))))
    options = {key: options[key] for key in ("initializer", "initargs") if key in options}
    for function, result in zip(functions, actual):
        with pool(**options) as local:
            expected = outcome(local.submit(function))
        name = getattr(function, "__name__", repr(function))
        if isinstance(expected, Exception) and not name.startswith("raises"):
            FAILURES.append(f"{name} fails on the pool: {expected!r}")
        expect(name, result, expected, digits)


@atexit.register
def report():
    if "PROFILE" in os.environ:
        print(*FAILURES, sep="\n")
        print("" if FAILURES or not COMPARED else f"{len(COMPARED)} compared")
