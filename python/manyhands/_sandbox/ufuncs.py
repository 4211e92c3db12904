"""What Numba's `vectorize` and `guvectorize` return, as loops in Python."""

from __future__ import annotations

import re
from typing import Any, Callable, Dict, List, Sequence, Tuple

from . import stand_ins

Loop = Sequence[Tuple[str, bool]]
"""A declared signature: the dtype of each operand, and whether the function gets it as an array."""


class Ufunc:
    """A function, and its loops in the order of preference. Without loops, it takes any types."""

    def __init__(self, function: Callable[..., Any], loops: Sequence[Loop]) -> None:
        self.function, self.loops, self.__name__ = function, loops, function.__name__

    def reduce(self, *arguments: Any, **options: Any) -> Any:
        stand_ins.refuse(f"{self.__name__} is a ufunc of Numba, which the sandbox can only call")

    accumulate = at = outer = reduceat = reduce

    def converted(self, inputs: Sequence[Any]) -> Tuple[Loop, List[Any]]:
        """The first loop that fits the inputs, and the inputs in its types."""
        import numpy

        # Beside an array, a Python number takes any precision.
        is_number = [type(it) in (int, float, complex) for it in inputs]
        operands = [it if is_weak and not all(is_number) else numpy.asarray(it)
                    for it, is_weak in zip(inputs, is_number)]
        for loop in self.loops:
            pairs = [(it, dtype) for it, (dtype, _) in zip(operands, loop)]
            if all(numpy.result_type(it, dtype) == dtype for it, dtype in pairs):
                return loop, [numpy.asarray(it, dtype) for it, dtype in pairs]
        if self.loops:
            raise TypeError(f"no signature of {self.__name__} fits its arguments")
        return (), list(map(numpy.asarray, inputs))


class Vectorized(Ufunc):
    """Applies a function to each element."""

    def __call__(self, *arguments: Any, out: Any = None) -> Any:
        import numpy

        count = self.function.__code__.co_argcount
        loop, inputs = self.converted(arguments[:count])
        results = numpy.asarray(numpy.frompyfunc(self.function, count, 1)(*inputs), object)
        result = numpy.array(results.tolist(), loop[count][0] if loop[count:] else None)
        result = result.reshape(results.shape)
        out = arguments[count] if arguments[count:] else out
        if out is not None:
            numpy.copyto(out, result)
            return out
        # A real ufunc gives the result the labels or the mask of an argument, such as a Series.
        for it in arguments:
            if hasattr(it, "__array_ufunc__") and type(it) is not numpy.ndarray:
                return numpy.frompyfunc(lambda _, item: item, 2, 1)(it, result).astype(result.dtype)
        return result[()]


class Generalized(Ufunc):
    """Applies a function to subarrays. `layout` names their dimensions, as in `(n),()->(n)`."""

    def __init__(self, function: Callable[..., Any], loops: Sequence[Loop], layout: str) -> None:
        super().__init__(function, loops)
        self.inputs, self.outputs = (
            [re.findall(r"\w+", operand) for operand in re.findall(r"\(.*?\)", side)]
            for side in layout.split("->")
        )

    def __call__(self, *arguments: Any, out: Any = None) -> Any:
        import numpy

        count, layouts = len(self.inputs), self.inputs + self.outputs
        loop, inputs = self.converted(arguments[:count])
        outputs = [*arguments[count:], *(out if type(out) is tuple else [out] * (out is not None))]
        sizes: Dict[str, int] = {}
        outer = []
        for array, names in zip(inputs + outputs, layouts):
            split = array.ndim - len(names)
            pairs = zip(names, array.shape[split:])
            if split < 0 or any(sizes.setdefault(name, size) != size for name, size in pairs):
                raise ValueError(f"the shapes of the arguments do not fit {self.__name__}")
            outer.append(array.shape[:split])
        shape = numpy.broadcast_shapes(*outer)
        shapes = [(*shape, *(sizes[name] for name in names)) for names in layouts]
        for position in range(count + len(outputs), len(layouts)):
            if not loop:
                raise TypeError(f"{self.__name__} has no signatures, so it needs its outputs")
            outputs.append(numpy.zeros(shapes[position], loop[position][0]))
        inputs = [it if it.shape == full else numpy.broadcast_to(it, full)
                  for it, full in zip(inputs, shapes)]
        # An operand without dimensions is passed as a number, or as an array of one.
        as_arrays = [is_array for _, is_array in loop] or [False] * count + [True] * len(outputs)
        operands = [it[..., None] if is_array and not names else it
                    for it, names, is_array in zip(inputs + outputs, layouts, as_arrays)]
        for index in numpy.ndindex(shape):
            self.function(*(operand[index] for operand in operands))
        results = tuple(it if it.ndim else it[()] for it in outputs)
        return results[0] if len(results) == 1 else results
