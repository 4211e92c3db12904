"""NumPy reports the floating-point errors that it reports natively."""

import itertools
import operator

import numpy as np
from harness import expect, grid, warns_about

UNARY = """arccos arccosh arcsin arctanh cos cosh exp exp2 expm1 log log10 log1p log2 negative
    reciprocal sin sinh sqrt square tan tanh""".split()
BINARY = "add divide fmod hypot maximum multiply subtract".split()


def errors(function, *arguments, under="ignore", **options):
    found = []
    with np.errstate(all="call", under=under, call=lambda name, _: found.append(name)):
        function(*arguments, **options)
    return found


def survey(kind):
    large, tiny = np.finfo(kind).max, np.finfo(kind).tiny
    values = [kind(it) for it in (0, 1, -1, 2, large, -large, np.inf, np.nan)]

    def array(last, fill=1):
        """Longer than the blocks in which results are checked."""
        return np.append(np.full(5000, fill, kind), kind(last))

    found = {(name, str(x)): errors(getattr(np, name), array(x, x))
             for name in UNARY for x in values}
    for x, y in itertools.product(values, values):
        for name in BINARY:
            ufunc, target = getattr(np, name), array(x)
            found[name, str(x), str(y)] = [
                errors(ufunc, array(x)[::-2], y), errors(ufunc, target, array(y), out=target),
                errors(ufunc.reduce, np.array([x, y])), errors(ufunc.accumulate, np.array([x, y])),
            ]
        scalar = (operator.add, operator.mul, operator.truediv)
        found["scalar", str(x), str(y)] = [errors(function, x, y) for function in scalar]
    for x, target in itertools.product(values, ("i4", "i8", "f4", "c8")):
        found["cast", str(x), target] = errors(array(x).astype, target)
    matrix = np.full((3, 3), large)
    found["products"] = [errors(it, matrix, matrix) for it in (np.dot, np.matmul)]
    found["complex"] = [errors(np.divide, array(1) + 0j, 0), errors(np.log, array(0) + 0j)]
    found["underflow"] = [errors(np.multiply, array(x), tiny, under="call") for x in (0, tiny)]
    return found


if __name__ == "__main__":
    with warns_about(), grid() as remote:
        for kind in (np.float32, np.float64):
            actual = remote.submit(survey, kind).result()
            for key, expected in survey(kind).items():
                expect(f"{kind.__name__} {key}", actual[key], expected)
