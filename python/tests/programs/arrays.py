"""Tests common uses of NumPy. Needs the project's own runtime, whose integers have 64 bits."""

from functools import partial

import numpy as np
from harness import compare_all, expect, grid, warns_about

np.set_printoptions(precision=3)
GRID = np.arange(12).reshape(3, 4)
SIGN = np.vectorize(lambda value: 1 if value > 2 else -1)
SIGN(GRID)


class Length(np.ndarray):
    metres = 1000


def integers():
    counts = np.bincount(np.array([0, 1, 1]))
    return (
        [np.arange(100_000).sum(), np.array([3e9]).astype(int), np.prod(np.arange(1, 20))],
        [counts * 2**31, np.argsort([3, 1, 2]) * 10**10, (GRID > 3).sum() * 2**31, GRID**12],
        [np.repeat([1, 2], counts), np.zeros(2, int), np.nonzero(GRID % 5 == 0), SIGN(GRID)],
    )


def streams():
    rng, legacy = np.random.default_rng(1), np.random.RandomState(2)
    return (
        [rng.integers(0, 2**40, 3), rng.normal(size=2), rng.permutation(5), rng.choice(9, 2)],
        [legacy.randint(0, 9, 3), legacy.poisson(4, 2), legacy.permutation(4), legacy.rand()],
    )


def temporaries():
    return (np.ones(100_000) * 2 + 1).sum()  # NumPy inspects the C stack, to reuse the product


def algebra():
    matrix = GRID[:, :3] + 5 * np.eye(3)
    solved = np.linalg.solve(matrix, [1, 2, 3])
    fitted = np.polyfit([0, 1, 2, 3], [1, 3, 7, 14], 2)
    return (
        solved,
        np.linalg.eigvalsh(matrix @ matrix.T),
        abs(np.fft.fft([1, 2, 5])),
        fitted,
        str(solved),
    )


def hashes():
    return list({(x, y) for x in range(4) for y in range(4)}), hash(2**40), hash(0.1)


def raises_singular():
    return np.linalg.inv(np.zeros((2, 2)))


def describe(array):
    return type(array).__name__, str(array.dtype), array.flags.f_contiguous, array.tolist(), array


def in_metres(length):
    return float(length[0]) * length.metres


def doubled(array):
    array *= 2
    return array.sum()


FIELD = np.zeros((4, 4), order="F")
INNER, EDGE = FIELD[1:-1, 1:-1], FIELD[::-1, 1]


def heat():
    INNER[:] += 1
    return FIELD.sum(), EDGE


def complex_logarithm():
    """The real part cancels near the unit circle. It is scaled so that all its digits count."""
    near = np.exp(1j * np.linspace(0.3, 1.2, 4)).round(12)
    return (np.log(near).real * 1e13).tolist()


def overflow():
    try:
        with np.errstate(all="raise"):
            return np.array([1e308]) * 10
    except FloatingPointError as error:
        return str(error)


if __name__ == "__main__":
    inputs = [
        GRID.T,
        GRID[::2, 1:],
        np.ma.masked_less(GRID, 3),
        np.zeros(2, "i4,f8"),
        np.array(["ab"]),
    ]
    large = np.ones(50_000)
    compare_all(
        *(integers, streams, temporaries, algebra, hashes, raises_singular, complex_logarithm),
        *(partial(describe, array) for array in inputs),
        partial(in_metres, np.array([2.0]).view(Length)),
        *[partial(doubled, large)] * 2,
    )
    compare_all(heat, heat, warns=["changed"])
    compare_all(overflow)
    mapped = np.memmap("table", float, "w+", shape=2)
    with warns_about(), grid() as remote:
        expect("a memory map can be read", remote.submit(np.sum, mapped).result(), np.float64(0))
        error = remote.submit(doubled, mapped).exception()
        expect("but not written", "read-only" in str(error), True)
