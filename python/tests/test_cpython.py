"""CPython's own tests of executors, run on the grid.

They come from the `test` package of this Python, or from the folder `test_concurrent_futures` that
MANYHANDS_EXECUTOR_TESTS specifies. Many Python builds omit them, so CI uses the tests of 3.13.
"""

import importlib
import os
import shutil
import unittest
from pathlib import Path

import pytest

pytestmark = pytest.mark.long

INSTALLED = Path(os.__file__).parent / "test" / "test_concurrent_futures"
FOLDER = Path(os.environ.get("MANYHANDS_EXECUTOR_TESTS", INSTALLED))

SUITES = {
    "executor": "ExecutorTest",
    "test_as_completed": "AsCompletedTests",
    "test_init": "InitializerMixin",
    "test_shutdown": "ExecutorShutdownTest",
    "test_wait": "WaitTests",
}

SLEEPS = "expects time.sleep to take real time; the sandbox's clock is simulated"
SUBPROCESS = "starts a new interpreter that imports the executor from concurrent.futures"

EXCLUDED = {
    "test_map_timeout": SLEEPS,
    "test_timeout": SLEEPS,
    "test_future_times_out": SLEEPS,
    "test_first_completed": SLEEPS,
    "test_first_exception": SLEEPS,
    "test_first_exception_some_already_complete": SLEEPS,
    "test_interpreter_shutdown": SUBPROCESS,
    "test_submit_after_interpreter_shutdown": SUBPROCESS,
    "test_hang_gh83386": SUBPROCESS,
}


class Event:
    """A no-op event. The tests use events only to keep a call pending just after submission."""

    def wait(self):
        pass

    def set(self):
        pass


def cases(suite):
    names = unittest.defaultTestLoader.getTestCaseNames(suite)
    return [suite(name) for name in names if name not in EXCLUDED]


@pytest.mark.skipif(not FOLDER.is_dir(), reason="this Python has no test_concurrent_futures")
@pytest.mark.parametrize("module", SUITES)
def test_suite_passes(module, connect, tmp_path, monkeypatch):
    # Copied outside the standard library, the tests' functions are sent as user code.
    shutil.copytree(FOLDER, tmp_path / "executor_tests")
    monkeypatch.syspath_prepend(str(tmp_path))
    # Helpers that the tests of 3.13 need and older Pythons lack.
    support = importlib.import_module("test.support")
    monkeypatch.setattr(support, "Py_GIL_DISABLED", False, raising=False)
    monkeypatch.setattr(support, "skip_if_sanitizer", lambda *_, **__: lambda x: x, raising=False)
    util = importlib.import_module("executor_tests.util")
    mixin = getattr(importlib.import_module(f"executor_tests.{module}"), SUITES[module])

    class Suite(mixin, util.ExecutorMixin, unittest.TestCase):
        executor_type = staticmethod(connect)
        create_event = Event

    result = unittest.TestResult()
    unittest.TestSuite(cases(Suite)).run(result)
    failures = [f"{case}\n{trace}" for case, trace in result.errors + result.failures]
    assert result.testsRun and not failures, "\n".join(failures)
