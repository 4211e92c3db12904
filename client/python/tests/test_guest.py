"""What the sandbox answers: results, errors as the scientist would see them at home, and what was printed."""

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
    [found] = outcomes(broken, 400)
    error = found["error"]
    assert (error["type"], error["message"], error["args"]) == ("ZeroDivisionError", "division by zero", ["division by zero"])
    lines = [line.strip() for line in error["traceback"].splitlines() if set(line) - set(" ^~")]
    assert lines == [
        "Traceback (most recent call last):",
        'File "lab/orbit.py", line 29, in broken',
        "return period(height) / divisor(height)",
        'File "lab/orbit.py", line 34, in divisor',
        "return 1 / (height - height)",
        "ZeroDivisionError: division by zero",
    ]


class Wrong(Exception):
    def __str__(self) -> str:
        return str(self.args[0]["no"])


def fails(how: str) -> Any:
    if how == "exit":
        sys.exit(3)
    if how == "interrupt":
        raise KeyboardInterrupt
    if how == "deep":
        return fails(how)
    if how == "chain":
        try:
            return dict(a=1)["key"]
        except KeyError as error:
            raise ValueError("no such key", how) from error
    if how == "wrong":
        raise Wrong(object())
    if how == "file":
        return {"log": [sys.stdin]}
    return how


def test_whatever_a_call_raises_is_its_outcome_alone() -> None:
    found = outcomes(fails, "exit", "interrupt", "deep", "chain", "wrong", "file", "fine")
    types = [outcome.get("error", {}).get("type") for outcome in found]
    assert types == ["SystemExit", "KeyboardInterrupt", "RecursionError", "ValueError", "Wrong", "CannotTravel", None]
    assert found[0]["error"]["args"] == [3]
    assert "direct cause of the following exception" in found[3]["error"]["traceback"]
    assert found[3]["error"]["args"] == ["no such key", "chain"]
    assert found[4]["error"]["message"] == "(its text could not be made: TypeError)"
    assert found[4]["error"]["args"] == ["<builtins.object object>"]
    assert found[5]["error"]["message"] == 'result["log"][0]: an open file cannot travel; use what is in it'
    assert found[6] == {"ok": "fine", "printed": ""}


def test_a_call_that_does_not_fit_says_so_without_a_traceback() -> None:
    def two(a: int, b: int) -> int:
        return a + b

    [found] = outcomes(two, 1)
    assert found["error"]["message"].endswith("two() missing 1 required positional argument: 'b'")
    assert found["error"]["traceback"] == ""


def prints(size: int) -> None:
    print("first", size)
    sys.stderr.write("é" * size + "\n")
    sys.stdout.buffer.write(b"bytes\n")
    if size == 1:
        warnings.warn("careful")
    print("last")


def test_prints_errors_and_warnings_are_kept_in_order_and_bounded() -> None:
    short, long = outcomes(prints, 1, 100_000)
    assert short["printed"] == "first 1\nbytes\nlast\n"
    lines = short["stderr"].splitlines()
    assert lines[0] == "é"
    assert lines[1].startswith("test_guest.py:") and lines[1].endswith("UserWarning: careful")
    assert lines[2].strip() == 'warnings.warn("careful")'
    assert long["printed"] == "first 100000\nbytes\nlast\n"
    assert long["stderr"].startswith("é") and long["stderr"].endswith("é\n")
    assert "bytes left out" in long["stderr"] and len(long["stderr"].encode()) < 70_000


def chance(_: int) -> List[Any]:
    numbers = [random.random(), GENERATOR.random()]
    try:
        import numpy
    except ImportError:
        return numbers
    return [*numbers, numpy.random.rand(), numpy.random.default_rng().random()]


def test_units_differ_in_their_random_numbers_and_replicas_agree() -> None:
    """The unit's bytes come from a file that stands for the sandbox's device, in a Python of its own."""
    prelude = (
        "import os, random\n"
        "source = random.Random({})\n"
        "random._urandom = os.urandom = lambda size: source.randbytes(size)\n"
    )
    unit = packed(chance, 0, 1)
    found = [[it["ok"] for it in run_unit(*unit, prelude.format(seed))] for seed in (1, 1, 2)]
    assert found[0] == found[1]
    numbers = [number for call in (*found[0], *found[2]) for number in call]
    assert len(set(numbers)) == len(numbers), "no number comes twice, neither in one unit nor in another"


def test_a_function_that_cannot_be_made_there_says_why_in_each_outcome(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "site-packages").mkdir()
    (tmp_path / "site-packages" / "only_here.py").write_text("def value(x):\n    return x\n")
    monkeypatch.syspath_prepend(str(tmp_path / "site-packages"))
    import only_here  # type: ignore[import-not-found]

    found = outcomes(lambda x: only_here.value(x), 1, 2)
    message = "the sandbox's Python cannot import only_here: No module named 'only_here'"
    assert [outcome["error"]["message"] for outcome in found] == [message] * 2
    assert found[0]["error"]["type"] == "CannotRebuild" and found[0]["error"]["traceback"] == ""
