"""Numba's functions run as Python, and give what Numba gives."""

import pytest

from manyhands import CannotTravel, GridWarning
from manyhands._sandbox import numba as replacement
from sandbox import outcomes, packed, results

numba, numpy, pandas = map(pytest.importorskip, ("numba", "numpy", "pandas"))

ROWS = numpy.arange(6.0).reshape(2, 3)


def test_numba_functions_run_as_python_with_one_warning():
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
    with connect() as grid, pytest.warns(GridWarning, match="no Numba"):
        assert grid.submit(compiles_by_itself, 5).result() == 10
        assert grid.submit(lambda: numba.get_num_threads()).result() == 1
        with pytest.raises(CannotTravel, match="a part of Numba"):
            grid.submit(lambda: numba.typeof(1)).result()


@pytest.mark.parametrize("signatures", [[], ["i8(i8)", "f4(f4)", "f8(f8)"]])
def test_vectorized_functions_give_numbas_values_and_types(signatures):
    half = numba.vectorize(signatures)(lambda x: 0 if x < 0 else x / 2)
    arguments = [numpy.array([-1, 3]), numpy.array([[-1.0], [3.0]]), numpy.float64(3)]
    actual = results(lambda x: half(x), *arguments)
    assert list(map(repr, actual)) == [repr(half(item)) for item in arguments]


def test_jitclass_is_named():
    @numba.experimental.jitclass([("energy", numba.float64)])
    class Lattice:
        def __init__(self, energy):
            self.energy = energy

    with pytest.raises(CannotTravel, match="Lattice is a Numba jitclass"):
        packed(lambda x: Lattice(x).energy)
    with pytest.raises(CannotTravel, match="Lattice"):
        packed(str, Lattice(1.0))


def larger(one, other):
    return one if one > other else other


def shift(row, offset, shifted, total):
    shifted[:] = row + offset
    total[0] = row.sum()


def use_ufuncs(ufuncs):
    larger, shift = ufuncs
    singles, out = ROWS.astype("f4"), numpy.zeros((2, 3))
    shift(ROWS, 1, out, numpy.zeros(2))
    return repr([
        larger(singles, 2.0), larger(1, 2.0), larger(singles[:0], singles[:0]), larger(ROWS, 2),
        larger(ROWS, 2, out=numpy.zeros((2, 3))), larger(pandas.Series([1.0, 3.0], ["a", "b"]), 2),
        larger(numpy.ma.masked_equal(ROWS, 1), 2).tolist(),
        shift(ROWS, [1, 2]), shift([1, 2], 1), shift(ROWS[0], [[1], [2]]), out,
    ])


def test_ufuncs_give_numbas_results_wherever_they_are_defined():
    def defined_with(module, types):
        return (module.vectorize(["f4(f4, f4)", types["f8"](types["f8"], types["f8"])])(larger),
                module.guvectorize("f8[:], int64, f8[:], f8[:]", "(n),()->(n),()")(shift))

    compiled = defined_with(numba, vars(numba))
    assert results(use_ufuncs, compiled) == [use_ufuncs(compiled)]
    assert use_ufuncs(defined_with(replacement, replacement.TYPES)) == use_ufuncs(compiled)


def test_typed_containers_and_conversions_work(connect):
    @numba.njit
    def count(words):
        counts = numba.typed.Dict.empty(numba.types.unicode_type, numba.int64)
        for word in words:
            counts[word] = counts.get(word, 0) + 1
        return counts

    words, vector = numba.typed.List(["a", "b", "a"]), numba.float64[:]
    with connect() as grid, pytest.warns(GridWarning, match="no Numba"):
        assert grid.submit(count, words).result() == dict(count(words))
        assert grid.submit(numba.typed.List, [1]).result() == [1]
        assert grid.submit(lambda: numba.njit(vector(vector))(lambda x: x)(1)).result() == 1
    assert repr(replacement.TYPES["int32"](2.5)) == repr(numba.int32(2.5))
    assert eval("Array(f8, 1, 'C') == f8[:]", dict(replacement.TYPES))


def test_other_parts_are_named_only_when_they_are_used():
    smooth, largest = numba.stencil(lambda a: a[-1] + a[1]), numba.vectorize(larger)
    actions = [lambda: 1, lambda: smooth(ROWS[0]), lambda: largest.reduce(ROWS)]
    unused, stencil, method = outcomes(lambda index: actions[index](), 0, 1, 2)
    assert unused["ok"] == 1 and "notices" not in unused
    assert "StencilFunc of Numba" in stencil["error"]["message"]
    assert "larger is a ufunc of Numba" in method["error"]["message"]
