"""Packages that are sent with a call. A compiled module refuses it only if the call uses it."""

import warnings

import pytest

from manyhands import CannotTravel, GridWarning
from manyhands._runtime import THIRD_PARTY, runtimes
from manyhands._source import Program, choice

MODEL = """
import contextlib
import probe, solver
from monitor._fast import LIMIT, Base, memory
from solver.deep.deeper import solve

try:
    from monitor._fast import double
except ImportError:
    double = lambda size: 2 * size

half = lambda size: size / 2
with contextlib.suppress(ImportError):
    from monitor._fast import half

class Derived(Base):
    pass

def careful():
    try:
        from monitor import _fast
        return _fast.memory()
    except Exception:
        return 0

def run(expression):
    return eval(expression)
"""

LEDGER = """
def export(name):
    try:
        return __import__(name).__name__
    except ImportError:
        raise ValueError("an optional dependency is missing") from None

def check(name):
    raise ValueError(f"The solver {name} is not installed.")
"""

OBSERVATORY = """
import logging

class Journal(logging.Logger):
    def open(self):
        self.setLevel(logging.INFO)

logging.setLoggerClass(Journal)
log = logging.getLogger("observatory")
logging.setLoggerClass(logging.Logger)
log.open()
"""

ATLAS = """
import os, pathlib
HERE = os.path.dirname(os.path.abspath(__file__))
MAPS = sorted(os.listdir(HERE + "/maps"))

def read(name):
    path = pathlib.Path(HERE, "maps", name)
    return path.read_text() if path.exists() else None
"""

FILES = {
    "atlas/__init__.py": ATLAS,
    "atlas/maps/north.txt": "ice",
    "observatory.py": OBSERVATORY,
    "herd.py": MODEL,
    "monitor/__init__.py": "",
    "monitor/_fast.abi3.so": "",
    "probe/__init__.py": "CORES = 1\nfrom . import _cpu\nCORES = _cpu.count()\n",
    "probe/_cpu.so": "",
    "solver.so": "",
    "orchard/__init__.py": "import numpy\n",
    "orchard/_fast.so": "",
    "ledger.py": LEDGER,
    "ledger-1.dist-info/METADATA": "Name: ledger\nVersion: 1\n"
                                   "Requires-Dist: Sheets>1; extra == 'export'\n",
    "sheets.py": "",
    "unrelated.py": "",
}


@pytest.fixture(autouse=True)
def site(tmp_path, monkeypatch):
    for name, text in FILES.items():
        path = tmp_path / "site-packages" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    monkeypatch.syspath_prepend(str(tmp_path / "site-packages"))


def evaluate(expression):
    import herd

    return herd.run(expression)


def test_unused_imports_and_fallbacks_work(connect):
    with connect() as grid, warnings.catch_warnings():
        warnings.simplefilter("error", GridWarning)
        assert grid.submit(evaluate, "double(21), half(3)").result() == (42, 1.5)


def test_every_use_raises_and_names_the_package(connect):
    uses = ["memory()", "Derived()", "1 + LIMIT", "LIMIT == 1", "not LIMIT", "f'{LIMIT}'"]
    packages = {**dict.fromkeys(uses, "monitor"), "solve(1)": "solver", "-probe.CORES": "probe"}
    with connect() as grid:
        for call, package in zip(grid.calls(evaluate, packages), packages.values()):
            with pytest.raises(CannotTravel, match=f"{package}, a compiled package"):
                call.result()
        with pytest.raises(CannotTravel):
            grid.submit(evaluate, "LIMIT").result()


def test_caught_use_is_reported(connect):
    with connect() as grid, pytest.warns(GridWarning, match="monitor, a compiled package"):
        assert grid.submit(evaluate, "careful()").result() == 0


def test_runtime_with_the_module_is_preferred_to_a_stand_in():
    program = Program()
    program.require("orchard", "work")
    chosen = choice.choose(program, THIRD_PARTY)
    assert "numpy" in chosen.runtime.modules and chosen.bundled_names == {"orchard"}


def test_optional_dependency_is_sent_when_needed_but_no_other_module(connect):
    from ledger import export

    with connect() as grid:
        declared, other = grid.calls(export, ["sheets", "unrelated"])
        assert declared.result() == "sheets"
        assert "unrelated was not sent" in other.exception().__notes__[0]


def test_library_creates_its_own_logger_and_gets_the_local_level(connect):
    import observatory

    observatory.log.setLevel(33)
    with connect() as grid:
        assert grid.submit(lambda: observatory.log.level).result() == 33


@pytest.mark.long
@pytest.mark.skipif(runtimes()[0].bits != 64, reason="needs the project's own runtime")
def test_package_finds_its_data_files_by_path(connect):
    import atlas

    with connect() as grid, warnings.catch_warnings():
        warnings.simplefilter("error", GridWarning)
        calls = grid.calls(lambda name: (atlas.MAPS, atlas.read(name)), ["north.txt", "south.txt"])
        assert [call.result() for call in calls] == [(["north.txt"], "ice"), (["north.txt"], None)]


def test_library_that_reports_a_module_as_not_installed_gets_a_note(connect):
    from ledger import check

    with connect() as grid:
        installed, absent = grid.calls(check, ["UNRELATED", "absent"])
        assert "unrelated was not sent" in installed.exception().__notes__[0]
        assert not hasattr(absent.exception(), "__notes__")
