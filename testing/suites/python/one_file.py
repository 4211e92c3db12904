"""Runs tests of one file with pytest. The same code runs natively and in the sandbox."""

import collections
import contextlib
import io
import os
import platform
import random
import sys
from types import ModuleType
from typing import Any, Counter, Dict, List, Optional

import hypothesis
import pytest

PASSED = "passed"
SEED = 1
MESSAGE_MAX = 400

Outcomes = Dict[str, str]
"""`PASSED` or a message, by test. Tests are numbered, because their ids may contain addresses."""


class Recorder:
    """A plugin that runs the `wanted` tests, or else a sample of at most `limit`."""

    def __init__(self, file: str, limit: Optional[int], wanted: Optional[List[str]]) -> None:
        self.file, self.limit, self.wanted = file, limit, wanted
        self.names: Dict[str, str] = {}
        self.outcomes: Outcomes = {}

    def pytest_collection_modifyitems(self, items: List[Any]) -> None:
        counts: Counter[str] = collections.Counter()
        for item in items:
            function = item.nodeid.partition("::")[2].partition("[")[0]
            self.names[item.nodeid] = f"{function}[{counts[function]}]"
            counts[function] += 1
        if self.wanted is not None:
            chosen = set(self.wanted)
        elif self.limit is not None:
            fast = [self.names[it.nodeid] for it in items if not it.get_closest_marker("slow")]
            generator = random.Random(f"{SEED}{self.file}")
            chosen = set(generator.sample(fast, min(len(fast), self.limit)))
        else:
            return
        items[:] = [item for item in items if self.names[item.nodeid] in chosen]

    def pytest_runtest_makereport(self, item: Any, call: Any) -> None:
        name = self.names[item.nodeid]
        if call.excinfo is not None:
            self.outcomes[name] = describe(call.excinfo.value)
        elif call.when == "call":
            self.outcomes.setdefault(name, PASSED)


def describe(error: BaseException) -> str:
    """The exception, after the first one that led to it."""
    first = error
    while first.__context__ is not None:
        first = first.__context__
    texts = (f"{type(it).__name__}: {' '.join(str(it).split())[:MESSAGE_MAX]}"
             for it in ([error] if first is error else [first, error]))
    return ", then ".join(texts)


def run(library: ModuleType, file: str, wanted: Optional[List[str]] = None,
        limit: Optional[int] = None) -> Outcomes:
    """Runs a file, whose path is relative to the library. It needs a process of its own."""
    # Without compilers, tests that build extensions are skipped natively too.
    os.environ.update(PATH="", NPY_AVAILABLE_MEM="2 GB", PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
    if sys.platform == "wasi":
        # The suites skip tests that fail in other WebAssembly builds. Those should run here.
        platform.machine = lambda: "generic"
        for module in list(sys.modules.values()):
            vars(module).update({it: False for it in ("IS_WASM", "_IS_WASM") if it in vars(module)})
    hypothesis.settings.register_profile("default", derandomize=True, database=None, deadline=None)
    root, recorder, printed = library.__path__[0], Recorder(file, limit, wanted), io.StringIO()
    options = ["-q", "--assert=plain", "--tb=line", "--capture=sys", f"--confcutdir={root}"]
    options += ["-pno:cacheprovider", "-pno:faulthandler", f"--rootdir={root}"]
    with contextlib.redirect_stdout(printed), contextlib.redirect_stderr(printed):
        with contextlib.suppress(pytest.skip.Exception):  # from a conftest.py
            pytest.main([*options, "--disable-warnings", f"{root}/{file}"], [recorder])
    absent = f"not run: {' '.join(printed.getvalue().split())[-MESSAGE_MAX:]}"
    return {**dict.fromkeys(wanted or (), absent), **recorder.outcomes}
