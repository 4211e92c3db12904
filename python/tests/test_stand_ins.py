"""A compiled module refuses a call only if the call uses it."""

import warnings

import pytest

from manyhands import CannotTravel, GridWarning
from manyhands._runtime import THIRD_PARTY
from manyhands._source import Program, choice
from sandbox import packed, results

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

FILES = {
    "herd.py": MODEL,
    "monitor/__init__.py": "",
    "monitor/_fast.abi3.so": "",
    "probe/__init__.py": "CORES = 1\nfrom . import _cpu\nCORES = _cpu.count()\n",
    "probe/_cpu.so": "",
    "solver.so": "",
    "orchard/__init__.py": "import numpy\n",
    "orchard/_fast.so": "",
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


def test_numba_functions_run_as_python_with_one_warning():
    numba = pytest.importorskip("numba")
    square = numba.njit(lambda x: x * x)
    total = numba.jit(lambda x: square(x) + 1)
    bundle, _ = packed(lambda x: total(x))
    assert ["slower" in text for text in bundle.warnings] == [True]
    assert "numba" not in bundle.choice.needs
    assert results(lambda x: total(x), 3) == [total(3)]


def compiles_by_itself(count):
    from numba import int64, njit, prange

    @njit(int64(int64), parallel=True)
    def total(count):
        result = 0
        for number in prange(count):
            result += number
        return result

    return total(count)


def test_numba_can_be_imported_in_the_sandbox(connect):
    numba = pytest.importorskip("numba")
    with connect() as grid, pytest.warns(GridWarning, match="no Numba"):
        assert grid.submit(compiles_by_itself, 5).result() == 10
        for function in (lambda: numba.int32(2.5), lambda: numba.get_num_threads()):
            with pytest.raises(CannotTravel, match="a part of Numba"):
                grid.submit(function).result()


@pytest.mark.parametrize("signatures", [[], ["i8(i8)", "f4(f4)", "f8(f8)"]])
def test_vectorized_functions_give_numbas_values_and_types(signatures):
    numba, numpy = pytest.importorskip("numba"), pytest.importorskip("numpy")
    half = numba.vectorize(signatures)(lambda x: 0 if x < 0 else x / 2)
    arguments = [numpy.array([-1, 3]), numpy.array([[-1.0], [3.0]]), numpy.float64(3)]
    actual = results(lambda x: half(x), *arguments)
    assert list(map(repr, actual)) == [repr(half(item)) for item in arguments]


def test_jitclass_is_named():
    numba = pytest.importorskip("numba")

    @numba.experimental.jitclass([("energy", numba.float64)])
    class Lattice:
        def __init__(self, energy):
            self.energy = energy

    with pytest.raises(CannotTravel, match="Lattice is a Numba jitclass"):
        packed(lambda x: Lattice(x).energy)
    with pytest.raises(CannotTravel, match="Lattice"):
        packed(str, Lattice(1.0))
