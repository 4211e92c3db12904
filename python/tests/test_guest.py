"""The outcomes that the sandbox produces: results, exceptions and printed output."""

from __future__ import annotations

import random
import sys
import warnings
from pathlib import Path
from typing import Any, List

import pytest

from lab.orbit import broken
from sandbox import outcomes, packed, run_unit

GENERATOR = random.Random()


def test_an_error_shows_the_users_own_lines() -> None:
    [actual] = outcomes(broken, 400)
    error = actual["error"]
    assert error["type"] == "ZeroDivisionError"
    assert error["message"] == "division by zero" and error["args"] == ["division by zero"]
    lines = [line.strip() for line in error["traceback"].splitlines() if set(line) - set(" ^~")]
    assert lines == [
        "Traceback (most recent call last):",
        'File "lab/orbit.py", line 29, in broken',
        "return period(height) / divisor(height)",
        'File "lab/orbit.py", line 34, in divisor',
        "return 1 / (height - height)",
        "ZeroDivisionError: division by zero",
    ]


class Unprintable(Exception):
    def __str__(self) -> str:
        return str(self.args[0]["no"])


def fails(mode: str) -> Any:
    if mode == "exit":
        sys.exit(3)
    if mode == "interrupt":
        raise KeyboardInterrupt
    if mode == "deep":
        return fails(mode)
    if mode == "chain":
        try:
            return dict(a=1)["key"]
        except KeyError as error:
            raise ValueError("no such key", mode) from error
    if mode == "unprintable":
        raise Unprintable(object())
    if mode == "file":
        return {"log": [sys.stdin]}
    return mode


def test_exception_affects_only_its_call() -> None:
    actual = outcomes(fails, "exit", "interrupt", "deep", "chain", "unprintable", "file", "fine")
    types = [outcome.get("error", {}).get("type") for outcome in actual]
    assert types == ["SystemExit", "KeyboardInterrupt", "RecursionError", "ValueError",
                     "Unprintable", "CannotTravel", None]
    assert actual[0]["error"]["args"] == [3]
    assert "direct cause of the following exception" in actual[3]["error"]["traceback"]
    assert actual[3]["error"]["args"] == ["no such key", "chain"]
    assert actual[4]["error"]["message"] == "(str() of this exception raised TypeError)"
    assert actual[4]["error"]["args"] == ["<builtins.object object>"]
    message = 'result["log"][0]: an open file cannot be sent; send its contents instead'
    assert actual[5]["error"]["message"] == message
    assert actual[6] == {"ok": "fine", "printed": ""}


def test_wrong_argument_count_has_no_traceback() -> None:
    def two(a: int, b: int) -> int:
        return a + b

    [actual] = outcomes(two, 1)
    assert actual["error"]["message"].endswith("two() missing 1 required positional argument: 'b'")
    assert actual["error"]["traceback"] == ""


def prints(size: int) -> None:
    print("first", size)
    sys.stderr.write("é" * size + "\n")
    sys.stdout.buffer.write(b"bytes\n")
    if size == 1:
        warnings.warn("careful")
    print("last")


def test_prints_errors_and_warnings_are_captured_in_order_and_truncated() -> None:
    short, long = outcomes(prints, 1, 100_000)
    assert short["printed"] == "first 1\nbytes\nlast\n"
    lines = short["stderr"].splitlines()
    assert lines[0] == "é"
    assert lines[1].startswith("test_guest.py:") and lines[1].endswith("UserWarning: careful")
    assert lines[2].strip() == 'warnings.warn("careful")'
    assert long["printed"] == "first 100000\nbytes\nlast\n"
    assert long["stderr"].startswith("é") and long["stderr"].endswith("é\n")
    assert "bytes omitted" in long["stderr"] and len(long["stderr"].encode()) < 70_000


def draw_numbers(_: int) -> List[Any]:
    numbers = [random.random(), GENERATOR.random()]
    try:
        import numpy
    except ImportError:
        return numbers
    return [*numbers, numpy.random.rand(), numpy.random.default_rng().random()]


def test_units_differ_in_their_random_numbers_and_replicas_agree() -> None:
    """A seeded generator stands in for the sandbox's entropy source."""
    prelude = (
        "import os, random\n"
        "source = random.Random({})\n"
        "random._urandom = os.urandom = lambda size: source.randbytes(size)\n"
    )
    unit = packed(draw_numbers, 0, 1)
    actual = [[item["ok"] for item in run_unit(*unit, prelude.format(seed))] for seed in (1, 1, 2)]
    assert actual[0] == actual[1]
    numbers = [number for call in (*actual[0], *actual[2]) for number in call]
    assert len(set(numbers)) == len(numbers), "a number repeats within or across units"


def test_load_error_fails_each_call(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "site-packages").mkdir()
    (tmp_path / "site-packages" / "only_here.py").write_text("def value(x):\n    return x\n")
    monkeypatch.syspath_prepend(str(tmp_path / "site-packages"))
    import only_here  # type: ignore[import-not-found]

    actual = outcomes(lambda x: only_here.value(x), 1, 2)
    message = "the sandbox's Python cannot import only_here: No module named 'only_here'"
    assert [outcome["error"]["message"] for outcome in actual] == [message] * 2
    assert actual[0]["error"]["type"] == "CannotRebuild" and actual[0]["error"]["traceback"] == ""
