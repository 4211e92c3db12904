"""Numba and RDKit in an image, with this Python or the same environment as the reference."""

import json
import os
import subprocess
import sys
from pathlib import Path

import numba
import numpy
import pytest
from numba.experimental import jitclass

import manyhands
from manyhands import CannotTravel
from native_lab import Lab, fast_folder, require_native

require_native()

pytestmark = [pytest.mark.long, pytest.mark.filterwarnings("error::manyhands.GridWarning")]

WEIGHTS = numpy.arange(5.0)


@pytest.fixture(scope="module")
def lab():
    with Lab("chemistry.yml") as lab:
        yield lab


@numba.njit("int32(int32)")
def narrow(number):
    return number * 3


@numba.njit("float64(int64)", fastmath=True)
def weighted(number):
    return narrow(number) * WEIGHTS.sum()


@numba.njit(parallel=True)
def total(count, step=2):
    result = 0
    for index in numba.prange(count):
        result += index * step
    return result


@numba.njit
def overflowing(depth):
    return 1 if depth == 0 else 1_000_003 * overflowing(depth - 1)


@numba.vectorize(["float32(float32, float32)"], identity=0)
def add(a, b):
    return a + b


@numba.vectorize
def double(a):
    return 2 * a


@numba.guvectorize(["void(int64[:], int64[:])"], "(n)->()")
def row_sum(row, out):
    out[0] = row.sum()


@jitclass([("values", numba.float32[:])])
class Bag:
    scale: int

    def __init__(self, count, scale=3):
        self.values, self.scale = numpy.ones(count, numpy.float32), scale

    @property
    def size(self):
        return self.values.size * self.scale


TABLE = numba.typed.Dict.empty(numba.types.unicode_type, numba.int8)
TABLE["a"] = numpy.int8(1)


@numba.njit
def look_up(table, keys):
    return table[keys[0]]


def everything(number):
    added = add(numpy.float32(0.1), numpy.arange(number, dtype=numpy.int8))
    return [
        weighted(2**32 + number), total(number), overflowing(number), Bag(number).size,
        str(added.dtype), float(add.reduce(added)), int(double(number)),
        row_sum(numpy.ones((2, number), numpy.int32)).tolist(),
        look_up(TABLE, numba.typed.List(["a"])), list(map(str, narrow.signatures)),
    ]


def test_numba_compiles_as_it_does_here(lab):
    with lab.grid(cores=2) as grid:
        remote = grid.map(everything, [5, 9], chunksize=2)
        direct = grid.submit(look_up, TABLE, numba.typed.List(["a"]))
        assert list(remote) == [everything(5), everything(9)]
        assert direct.result() == 1
        with pytest.raises(CannotTravel, match="an instance of a jitclass; create it inside"):
            grid.submit(str, Bag(1))


def test_numpy_generators_are_seeded_or_equal_in_replicas(lab):
    def draw():
        return numpy.random.random(), numpy.random.default_rng().random()

    numpy.random.seed(3)
    with lab.grid() as grid:
        assert grid.submit(draw).result()[0] == numpy.random.random()


def test_rdkit_survives_a_killed_worker(tmp_path):
    script, package = Path(__file__).parent / "images/molecules.py", Path(manyhands.__file__)
    with Lab("chemistry.yml") as lab:
        prefix = lab.path("environment")
        subprocess.run(["micromamba", "create", "-yqp", prefix, "-f", lab.image], check=True)
        victim = lab.children["first"].process
        process = subprocess.run(
            [f"{prefix}/bin/python", "-B", script, lab.image, str(victim.pid)],
            env={**os.environ, "PYTHONPATH": str(package.parents[1]),
                 "MANYHANDS_PROFILE": lab.profile},
            stdout=subprocess.PIPE, text=True, check=True,
        )
        assert victim.poll() == -9
    report = json.loads(process.stdout)
    assert report["grid"] == report["here"] and report["unfinished at the kill"] > 0
    assert "return Chem.MolToSmiles(mol)" in report["refusal"]


@pytest.mark.parametrize("version, outcome", [("3.8", "Python 3.8, but calls need 3.9"),
                                              ("3.9", "Python is version"), ("3.14", "[1]")])
def test_other_versions_of_python(version, outcome, tmp_path, monkeypatch):
    source = "def work():\n    match 1:\n        case 1: return Pool(1).map(same, [1])\n"
    (tmp_path / "modern.py").write_text(f"from multiprocessing import Pool\n{source}"
                                        "def same(value): return value\n")
    (tmp_path / "python.yml").write_text(
        f"channels: [conda-forge]\ndependencies: [python={version}]\n")
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.delitem(sys.modules, "modern", raising=False)
    monkeypatch.setenv("TMPDIR", fast_folder())
    with manyhands.Grid.local(image=tmp_path / "python.yml") as grid:
        call = grid.submit(__import__("modern").work)
        error = call.exception()
    assert outcome in str(call.result() if error is None else [error, vars(error)])
