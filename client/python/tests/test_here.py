"""What needs no grid: calls in this process, sizes of units, errors from strangers."""

import re
import sys
from pathlib import Path
from typing import Any

import pytest

from manyhands import Grid, RemoteError
from manyhands._calls import Call
from manyhands._errors import rebuilt
from manyhands._outcomes import checked
from manyhands._progress import BARS, Line, Progress, span
from manyhands._sizes import SPREAD, UNITS_MAX, Plan, sizes

ROOT = Path(__file__).parent.parent


def test_debuggers_get_the_function_itself() -> None:
    grid = Grid(in_process=True)
    assert list(grid.map(pow, [2, 3], [3, 2])) == [8, 9]
    with pytest.raises(ZeroDivisionError) as caught:
        grid.submit(lambda: 1 // 0).result()
    assert caught.traceback[-1].name == "<lambda>"


@pytest.mark.parametrize(
    ("calls", "seconds", "units"),
    [(10, None, 10), (SPREAD, 0.001, 1), (1000, 1, SPREAD), (1000, 600, 1000), (10**6, 600, UNITS_MAX), (1, 0.0, 1)],
)
def test_units_are_worth_the_way(calls: int, seconds: Any, units: int) -> None:
    found = sizes(calls, seconds)
    assert len(found) == units and sum(found) == calls and max(found) - min(found) <= 1


def test_an_endless_call_among_quick_ones_is_noticed_soon() -> None:
    assert Plan([100, 99], 0.01).limit(60) == 70
    assert Plan([100, 99], 100).limit(60) == 6000
    assert Plan([3]).limit(60) == 180


@pytest.mark.parametrize("name", ["SystemExit", "KeyboardInterrupt", "StopIteration", "GeneratorExit", "print", "object", "Own"])
def test_an_answer_cannot_choose_what_is_raised(name: str) -> None:
    error = rebuilt({"type": name, "message": "m", "args": ["m"], "traceback": ""})
    assert isinstance(error, RemoteError) and error.type_name == name


def test_an_answer_cannot_steer_the_terminal() -> None:
    error = rebuilt({"type": "ValueError", "message": "", "args": ["a\x1b[2J\nb"], "traceback": "\x9b"})
    assert error.args == ("a\ufffd[2J\nb",) and str(error.__cause__).endswith("\ufffd")


def test_arguments_that_do_not_fit_are_no_trouble() -> None:
    error = rebuilt({"type": "UnicodeDecodeError", "message": "m", "args": [1], "traceback": "t"})
    assert isinstance(error, RemoteError) and str(error.__cause__).endswith("t")


@pytest.mark.parametrize("outcome", [None, {}, {"ok": 1}, {"printed": ""}, {"printed": "", "error": "text"}, [1]])
def test_results_of_another_form_are_refused(outcome: object) -> None:
    with pytest.raises(ValueError, match="a result"):
        checked(outcome)


def test_a_bar_fits_its_line(capsys: pytest.CaptureFixture[str]) -> None:
    line = Line(4, "name")
    line.show(1, "x" * 200)
    line.close()
    assert max(map(len, capsys.readouterr().err.split("\r"))) < 100


def test_a_bar_makes_room_for_what_is_printed(capsys: pytest.CaptureFixture[str]) -> None:
    call = Call()
    progress = Progress([call], "name", True)
    progress.bar = Line(1, "name")
    BARS.drawn.add(progress)
    BARS.show()
    progress.draw()
    assert "name" in capsys.readouterr().err
    call.settle(1)
    assert call.result() == 1
    print("text", file=sys.stderr)
    assert capsys.readouterr().err.split("\r")[-1] == "text\n"
    progress.close()


def test_times_are_said_in_one_unit() -> None:
    assert [span(seconds) for seconds in (5, 90, 5400, 172800)] == ["5 s", "1.5 min", "1.5 h", "2.0 d"]


def test_the_version_is_that_of_the_program() -> None:
    pattern = re.compile(r'^version = "(.*)"$', re.MULTILINE)
    own, workspace = (pattern.search(path.read_text()) for path in (ROOT / "pyproject.toml", ROOT.parent.parent / "Cargo.toml"))
    assert own is not None and workspace is not None and own[1] == workspace[1]
