"""Tests that need no grid: in-process calls, unit sizes, untrusted errors and progress bars."""

import re
import sys
from pathlib import Path
from typing import Any

import pytest

from manyhands import Grid, RemoteError
from manyhands._calls import Call
from manyhands._errors import rebuild_error
from manyhands._outcomes import validated
from manyhands._progress import BARS, LineBar, Progress, format_duration
from manyhands._sizes import UNITS_TARGET, UNITS_MAX, Plan, sizes

ROOT = Path(__file__).parent.parent


def test_in_process_calls_have_local_tracebacks() -> None:
    grid = Grid(in_process=True)
    assert list(grid.map(pow, [2, 3], [3, 2])) == [8, 9]
    with pytest.raises(ZeroDivisionError) as caught:
        grid.submit(lambda: 1 // 0).result()
    assert caught.traceback[-1].name == "<lambda>"


@pytest.mark.parametrize(
    ("calls", "seconds", "units"),
    [(10, None, 10), (UNITS_TARGET, 0.001, 1), (1000, 1, UNITS_TARGET), (1000, 600, 1000),
     (10**6, 600, UNITS_MAX), (1, 0.0, 1)],
)
def test_unit_count_follows_call_time(calls: int, seconds: Any, units: int) -> None:
    counts = sizes(calls, seconds)
    assert len(counts) == units and sum(counts) == calls and max(counts) - min(counts) <= 1


def test_cpu_limit_follows_estimated_call_time() -> None:
    assert Plan([100, 99], 0.01).limit(60) == 70
    assert Plan([100, 99], 100).limit(60) == 6000
    assert Plan([3]).limit(60) == 180


@pytest.mark.parametrize("name", ["SystemExit", "KeyboardInterrupt", "StopIteration",
                                  "GeneratorExit", "print", "object", "Custom"])
def test_unsafe_exception_types_become_remote_errors(name: str) -> None:
    error = rebuild_error({"type": name, "message": "m", "args": ["m"], "traceback": ""})
    assert isinstance(error, RemoteError) and error.type_name == name


def test_control_characters_in_errors_are_replaced() -> None:
    error = rebuild_error({"type": "ValueError", "message": "", "args": ["a\x1b[2J\nb"],
                           "traceback": "\x9b"})
    assert error.args == ("a\ufffd[2J\nb",) and str(error.__cause__).endswith("\ufffd")


def test_invalid_exception_arguments_give_a_remote_error() -> None:
    error = rebuild_error({"type": "UnicodeDecodeError", "message": "m", "args": [1],
                           "traceback": "t"})
    assert isinstance(error, RemoteError) and str(error.__cause__).endswith("t")


@pytest.mark.parametrize("outcome", [None, {}, {"ok": 1}, {"printed": ""},
                                     {"printed": "", "error": "text"}, [1]])
def test_malformed_outcomes_are_rejected(outcome: object) -> None:
    with pytest.raises(ValueError, match="a result"):
        validated(outcome)


def test_bar_fits_the_terminal_width(capsys: pytest.CaptureFixture[str]) -> None:
    line = LineBar(4, "name")
    line.show(1, "x" * 200)
    line.close()
    assert max(map(len, capsys.readouterr().err.split("\r"))) < 100


def test_bar_is_cleared_before_output(capsys: pytest.CaptureFixture[str]) -> None:
    call = Call()
    progress = Progress([call], "name", True)
    progress.bar = LineBar(1, "name")
    BARS.drawn.add(progress)
    BARS.show()
    progress.draw()
    assert "name" in capsys.readouterr().err
    call.settle(1)
    assert call.result() == 1
    print("text", file=sys.stderr)
    assert capsys.readouterr().err.split("\r")[-1] == "text\n"
    progress.close()


def test_durations_use_one_unit() -> None:
    texts = [format_duration(seconds) for seconds in (5, 90, 5400, 172800)]
    assert texts == ["5 s", "1.5 min", "1.5 h", "2.0 d"]


def test_package_version_matches_the_workspace() -> None:
    pattern = re.compile(r'^version = "(.*)"$', re.MULTILINE)
    package = pattern.search((ROOT / "pyproject.toml").read_text())
    workspace = pattern.search((ROOT.parent / "Cargo.toml").read_text())
    assert package is not None and workspace is not None and package[1] == workspace[1]
