"""Exceptions keep their class, arguments, attributes and notes."""

from __future__ import annotations

import builtins
import decimal
import json
import pickle
import statistics
import subprocess
import threading
from typing import Any, Iterable, List

import pytest

from manyhands._errors import RemoteError, rebuild_error
from manyhands._sandbox.failures import as_data
from manyhands._values import decode, encode


class Diverged(ValueError):
    instances = 0

    def __init__(self, step: int, *, state: Any = None) -> None:
        Diverged.instances += 1
        super().__init__(f"at step {step}")
        self.step, self.state = step, state


class Missing(FileNotFoundError, KeyError):
    pass


class Unprintable(Exception):
    def __str__(self) -> str:
        raise SystemExit


def raised(error: BaseException, classes: Iterable[type] = (), warn: Any = pytest.fail) -> Any:
    return rebuild_error(decode(encode(as_data(error, "trace"))), classes, warn)


ERRORS: List[Exception] = [
    KeyError("a\r"), FileNotFoundError(2, "gone", "a.txt"), OSError(1, "no", "a", None, "b"),
    UnicodeDecodeError("utf-8", b"\xff", 0, 1, "bad"), SyntaxError("bad", ("f.py", 1, 2, "a b")),
    ModuleNotFoundError("none", name="x"), json.JSONDecodeError("bad", "a\nb", 2),
    decimal.InvalidOperation([decimal.ConversionSyntax]), statistics.StatisticsError("empty"),
    subprocess.CalledProcessError(1, ["ls"]), Diverged(3, state=[1]), Missing(2, "gone", "a.txt"),
]


@pytest.mark.parametrize("error", ERRORS, ids=lambda error: type(error).__name__)
def test_raised_and_returned_exceptions_round_trip(error: Exception) -> None:
    vars(error)["__notes__"] = ["a note"]
    classes, created = [Diverged, Missing], Diverged.instances
    thrown, returned = raised(error, classes), decode(encode(error), classes, pytest.fail)
    assert Diverged.instances == created and type(returned) is type(error)
    assert isinstance(thrown, RemoteError) == (type(error).__module__ != "builtins")
    for result in (thrown, returned):
        assert isinstance(result, type(error)) and repr(result) == repr(error)
        assert (str(result), result.args, vars(result)) == (str(error), error.args, vars(error))
        for name in ("errno", "filename", "filename2", "lineno", "name"):
            assert getattr(result, name, None) == getattr(error, name, None)


def test_user_exceptions_are_also_remote_errors() -> None:
    error = raised(Diverged(3), [Diverged])
    assert (error.type_name, error.message) == ("Diverged", "at step 3")
    assert error.remote_traceback == "trace"
    copy = pickle.loads(pickle.dumps(error))
    assert isinstance(copy, Diverged) and copy.step == 3
    assert type(error)(4).step == 4


def test_an_unknown_class_derives_from_its_known_bases() -> None:
    error = raised(type("Odd", (ZeroDivisionError, KeyError), {"__module__": "absent"})("text"))
    assert all(isinstance(error, kind) for kind in (ZeroDivisionError, KeyError, RemoteError))
    assert type(error).__name__ == error.type_name == "Odd"


@pytest.mark.parametrize("base", [SystemExit, KeyboardInterrupt, StopIteration, GeneratorExit])
def test_control_flow_exceptions_are_never_raised(base: Any) -> None:
    custom = type("Custom", (base,), {})
    for error in (raised(base()), raised(custom(), [custom]), decode(encode(custom()), [custom])):
        assert isinstance(error, RemoteError) and not isinstance(error, base)


def test_parts_that_cannot_be_sent_are_reported() -> None:
    warnings: List[str] = []
    error = raised(Diverged(3, state=threading.Lock()), [Diverged], warnings.append)
    assert error.step == 3 and "state: a lock" in warnings[0] and "state" in str(error.__cause__)
    assert "exception raised SystemExit" in str(raised(Unprintable()))


def test_exception_groups_keep_their_members() -> None:
    group = getattr(builtins, "ExceptionGroup", None) or pytest.skip("needs Python 3.11")
    error = raised(group("two", [KeyError(1), Diverged(2)]), [Diverged])
    assert type(error) is group and error.subgroup(Diverged).exceptions[0].step == 2


@pytest.mark.parametrize("key", ["type", "message", "args", "lineage", "state", "lost"])
def test_a_malformed_description_still_gives_an_exception(key: str) -> None:
    invalid: List[Any] = [None, 1, b"?", encode(1), encode(((), 1)), [], [1], [("os", "system")]]
    for value in invalid:
        assert isinstance(rebuild_error({**as_data(KeyError(1), ""), key: value}), Exception)
