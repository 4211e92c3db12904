"""Unserialisable values are rejected before submission, with their name and advice."""

from __future__ import annotations

import datetime
import linecache
import multiprocessing
import socket
import sys
import threading
import types
import zoneinfo
from pathlib import Path
from typing import Any, Callable

import pytest

from manyhands import CannotTravel
from manyhands._source import Packer, Program, choice
from sandbox import packed, results


def unguarded(x: int) -> int:
    import no_such_module  # type: ignore[import-not-found]

    return no_such_module.f(x)  # type: ignore[no-any-return]


def guarded(x: int) -> int:
    try:
        import no_such_module
    except ImportError:
        return x
    return no_such_module.f(x)  # type: ignore[no-any-return]


def test_imports_of_missing_modules_are_refused_unless_guarded() -> None:
    available = ["builtins"]
    message = "unguarded: it needs the module no_such_module, which is not installed"
    with pytest.raises(CannotTravel, match=message):
        packed(unguarded, modules=available)
    assert results(guarded, 1, modules=available) == [1]


FILE = open(__file__)
LOCK = multiprocessing.Lock()
SOCKET = socket.socket()
LINES = (line for line in "ab")
NESTED = {"deep": [LOCK]}
HOLDER = types.SimpleNamespace(lock=LOCK)
SOCKET.close()
FILE.close()


@pytest.mark.parametrize(
    "function, message",
    [
        (lambda x: FILE.read(),
         "<lambda> uses FILE: an open file cannot be sent; send its contents"),
        (lambda x: LOCK, "uses LOCK: a Lock is specific to this machine"),
        (lambda x: SOCKET, "uses SOCKET: a network connection cannot be sent"),
        (lambda x: next(LINES), "uses LINES: a generator cannot be sent"),
        (lambda x: NESTED, r'uses NESTED\["deep"\]\[0\]: a Lock'),
        (lambda x: HOLDER, r"uses HOLDER\.lock: a Lock"),
        (eval("lambda x: x"), "its source is unavailable|its source cannot be found"),
        (lambda x: Packer, "cannot use the grid itself"),
        (lambda x: (yield x), "generator functions are not supported"),
    ],
)
def test_rejected_global_is_named(function: Callable[..., Any], message: str) -> None:
    with pytest.raises(CannotTravel, match=message):
        packed(function)


def test_named_time_zones_need_tzdata(monkeypatch: pytest.MonkeyPatch) -> None:
    noon = datetime.datetime(2024, 1, 1, 12, tzinfo=zoneinfo.ZoneInfo("Europe/Berlin"))
    assert "tzdata" in packed(str, noon)[0].choice.needs
    monkeypatch.setattr(choice, "is_importable", lambda name: False)
    with pytest.raises(CannotTravel, match="work: the sandbox's Python has no named time zones"):
        packed(with_default(noon), modules=["builtins", "datetime", "zoneinfo"])


def with_default(time: Any) -> Callable[..., Any]:
    def work(x: Any = time) -> Any:
        return x

    return work


def test_an_argument_that_cannot_be_sent_is_named() -> None:
    with pytest.raises(CannotTravel, match=r'^argument 2\["a"\]: an open file'):
        Packer(Program(), print).pack((1, {"a": FILE}), {})
    with pytest.raises(CannotTravel, match="^argument log: an open file"):
        Packer(Program(), print).pack((), {"log": FILE})
    with pytest.raises(CannotTravel, match="^argument 1: a lock is specific to this process"):
        packed(print, threading.Lock())
    with pytest.raises(CannotTravel, match="^<lambda> uses LOCK: a Lock"):
        packed(print, lambda: LOCK)


def test_edited_source_is_rejected(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file = tmp_path / "edited.py"
    file.write_text("def work(x):\n    return x + 1\n")
    monkeypatch.syspath_prepend(str(tmp_path))
    import edited  # type: ignore[import-not-found]

    assert results(edited.work, 1) == [2]
    file.write_text("def work(x):\n    return x - 1\n")
    linecache.checkcache()
    with pytest.raises(CannotTravel, match="work: its file has changed since the program started"):
        packed(edited.work)


@pytest.mark.skipif(sys.version_info < (3, 10), reason="needs the `match` statement")
def test_newer_syntax_is_rejected(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    source = "def work(x):\n    match x:\n        case 1:\n            return 2\n"
    (tmp_path / "matching.py").write_text(source)
    monkeypatch.syspath_prepend(str(tmp_path))
    import matching  # type: ignore[import-not-found]

    assert results(matching.work, 1) == [2]
    message = "matching.py, line 1: the sandbox's Python 3.9 does not support this syntax"
    with pytest.raises(CannotTravel, match=message):
        packed(matching.work, python=(3, 9))
