"""Failures that only the sandbox has are reported, whatever the script catches or ignores."""

import os
import subprocess
import threading
import urllib.request
import warnings
from dataclasses import replace

import pytest

from manyhands import GridWarning
from manyhands._outcomes import version_notes
from sandbox import packed


def or_none(function):
    try:
        return function()
    except Exception:
        return None


def fill_memory():
    blocks = []
    while True:
        blocks.append(bytearray(1 << 20))


def in_thread_pool():
    from concurrent.futures import ThreadPoolExecutor

    return ThreadPoolExecutor(2).submit(abs, 1).result()


LIMITS = [
    (lambda: len(bytearray(400 << 20)), "ran out of memory"),
    (fill_memory, "ran out of memory"),
    (lambda: threading.Thread().start(), "start a thread"),
    (in_thread_pool, "start a thread"),
    (lambda: subprocess.check_output(["true"]), "start a process"),
    (lambda: os.system("true"), "start a process"),
    (lambda: os.popen("true").read(), "start a process"),
    (lambda: urllib.request.urlopen("http://127.0.0.1:9/").read(), "use the network"),
]


@pytest.mark.parametrize("function, text", LIMITS)
def test_limit_is_named_whether_caught_or_not(connect, function, text):
    with connect() as grid:
        with pytest.warns(GridWarning, match=text):
            assert grid.submit(or_none, function).result() is None
        assert text in " ".join(grid.submit(function).exception().__notes__)


def test_limit_is_blamed_only_on_its_call(connect):
    with connect() as grid, warnings.catch_warnings():
        warnings.simplefilter("error", GridWarning)
        first, second = grid.calls(or_none, [lambda: os.fork(), lambda: 1], chunksize=2)
        assert isinstance(first.exception(), GridWarning)
        assert second.result() == 1


def harmless():
    import platform
    import socket

    platform.processor()  # tries to run `uname`
    failures = [lambda: os.no_such_name, lambda: threading.Thread().join(), lambda: open("absent")]
    return hasattr(os, "fork"), socket.htons(1), [or_none(item) for item in failures]


def test_probes_and_ordinary_errors_are_not_reported(connect):
    with connect() as grid, warnings.catch_warnings():
        warnings.simplefilter("error", GridWarning)
        assert grid.submit(harmless).result() == (False, 256, [None] * 3)


def save():
    with open("trajectory.txt", "w") as file:
        file.write("42")


@pytest.mark.parametrize(
    "filters, count",
    [
        ([{}], 1),
        ([{"category": UserWarning}], 1),
        ([{"category": GridWarning}], 0),
        ([{"category": GridWarning}, {}], 0),
        ([{"message": "save wrote"}], 0),
    ],
)
def test_only_a_specific_filter_hides_a_lost_output(connect, filters, count):
    with connect() as grid, warnings.catch_warnings(record=True) as shown:
        for options in filters:
            warnings.filterwarnings("ignore", **options)
        for _ in range(2):
            grid.submit(save).result()
    assert sum("trajectory.txt" in str(item.message) for item in shown) == count


def strict(function):
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        return function(800.0)


def quiet(function):
    warnings.simplefilter("ignore")
    return function(800.0)


def test_error_filter_is_reported_only_with_numpy():
    exp = pytest.importorskip("numpy").exp
    bundles = [packed(*call)[0] for call in [(strict, exp), (strict, abs), (quiet, exp)]]
    counts = [" ".join(item.warnings).count("floating-point warnings") for item in bundles]
    assert counts == [1, 0, 0]


def test_version_is_not_blamed_for_the_import_of_another_package():
    numpy = pytest.importorskip("numpy")
    bundle, _ = packed(numpy.sqrt)
    runtime = replace(bundle.choice.runtime, versions={"numpy": "0.1"})
    bundle = replace(bundle, choice=bundle.choice._replace(runtime=runtime))
    counts = [len(version_notes(bundle, name)) for name in (None, "numpy", "orbits", "")]
    assert counts == [1, 1, 0, 0]
