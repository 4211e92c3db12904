"""Pickles one call: its callable and arguments, with references to the program's definitions."""

from __future__ import annotations

import inspect
import pickle
import types
from concurrent.futures import Future
from typing import Any, Callable, Dict, List, NamedTuple, Optional, Sequence, Tuple

from .._parts import PART_BYTES_MIN, Piece, piece_of
from .._sandbox import definitions, futures
from .._values import CannotTravel
from . import library, objects
from .pickler import PROTOCOL, Pickler
from .program import Namespace, Program, Step
from .reach import function_of
from .scheduler import ATOMS


class Packet(NamedTuple):
    """One call's pickles and their out-of-band buffers. Large ones are shared between calls."""

    shares_memo: bool
    """Whether the arguments' pickles continue the callable's, so that identity is preserved."""
    pickles: Tuple[Piece, ...]
    buffers: Tuple[Piece, ...]
    futures: Tuple[Any, ...] = ()
    """The calls whose results the sandbox substitutes into the arguments."""


class Sink:
    """Collects a pickler's output."""

    def __init__(self) -> None:
        self.chunks: List[Any] = []
        self.write = self.chunks.append
        self.buffers: List[Piece] = []

    def take(self) -> Piece:
        """The pickle that was written since the last one."""
        data = b"".join(self.chunks)
        self.chunks.clear()
        return piece_of(data)

    def buffer(self, buffer: pickle.PickleBuffer) -> bool:
        """Stores a large buffer out of band. Returns whether it stays in the pickle."""
        if buffer.raw().nbytes < PART_BYTES_MIN:
            return True
        self.buffers.append(piece_of(buffer.raw()))
        return False


class CallPickler(Pickler):
    """Refers to the definitions that a pool would import, and copies everything else."""

    def __init__(self, sink: Sink, program: Program, is_callable: bool) -> None:
        super().__init__(sink, program, sink.buffer)
        self.is_callable = is_callable
        self.grid: object = None
        """Identifies the coordinator whose futures can be passed by reference."""
        self.futures: List[Any] = []

    def instance(self, value: Any) -> Any:
        """A future of the same grid is sent by reference; other futures as their results."""
        if self.is_callable or not isinstance(value, Future):
            return super().instance(value)
        origin = getattr(value, "origin", None)
        if origin is None or origin.grid != self.grid:
            return futures.copied, (value.result(),)
        for module in sorted(origin.needs):
            self.program.require(module, "a future among the arguments")
        self.futures.append(value)
        return futures.argument, (len(self.futures) - 1, origin.classes)

    def definition(self, value: Any, reducer: Callable[[Any, Any], Any]) -> Any:
        """Only local functions in arguments are copied: there may be a new one for each call."""
        is_local = not isinstance(value, (type, Namespace, types.ModuleType))
        if is_local and not self.is_callable and library.declared_location(value) is None:
            self.program.entries.add(function_of(value))
            return super().definition(value, reducer)
        return definitions.lookup, (self.program.index(value),)

    def bind(self, namespace: Namespace, name: str, user: str) -> None:
        """Globals belong to the program."""
        label = f"{user} uses {name}"
        step = Step(label, definitions.assign, (namespace, name, namespace.variables[name]))
        self.program.globals.setdefault((id(namespace), name), step)

    def locate(self, value: Any) -> Optional[Tuple[str, str]]:
        """NumPy's module-level generator is copied, as a pool does with an argument."""
        return library.locate(value)

    def library_object(self, value: Any) -> Any:
        """Locks in arguments are refused, as by a pool."""
        return objects.reduce(value)


class Packer:
    """Packs calls of one callable, which is pickled once."""

    def __init__(self, program: Program, function: Callable[..., Any], grid: object = None) -> None:
        self.grid = grid
        if not callable(function):
            raise TypeError(f"expected a callable, got {type(function).__name__}")
        self.program, self.name = program, name_of(function)
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise CannotTravel("generator functions are not supported; return a list", self.name)
        if inspect.iscoroutinefunction(function):
            raise CannotTravel(
                "async functions are not supported; use def instead of async def", self.name
            )
        program.entries.add(function_of(function))
        sink = Sink()
        self.pickler = CallPickler(sink, program, is_callable=True)
        self.pickler.dump_named(function, self.name)
        self.function = Packet(False, (sink.take(),), tuple(sink.buffers))
        program.pickles += self.function.pickles

    def pack(self, arguments: Sequence[Any], kwargs: Dict[str, Any]) -> Packet:
        """Snapshots one call. Later changes to the arguments do not affect it."""
        values = (*arguments, *kwargs.values())
        if all(is_small_atom(value) for value in values):
            data = pickle.dumps((arguments, kwargs), PROTOCOL)
            self.program.pickles.append(data)
            return Packet(False, (*self.function.pickles, data), self.function.buffers)
        sink = Sink()
        pickler = CallPickler(sink, self.program, is_callable=False)
        pickler.memo, pickler.grid = self.pickler.memo, self.grid
        pickler.dump((len(arguments), tuple(kwargs)))
        pickles = [*self.function.pickles, sink.take()]
        for label, value in zip((*range(1, len(arguments) + 1), *kwargs), values):
            pickler.dump_named(value, f"argument {label}")
            pickles.append(sink.take())
        self.program.pickles += pickles[len(self.function.pickles):]
        buffers = (*self.function.buffers, *sink.buffers)
        return Packet(True, tuple(pickles), buffers, tuple(pickler.futures))


def is_small_atom(value: Any) -> bool:
    """Whether the value has no identity to preserve, and is not worth sharing between calls."""
    if type(value) in (str, bytes):
        return len(value) < PART_BYTES_MIN
    return type(value) in ATOMS


def name_of(function: Any) -> str:
    """The callable's name in jobs and messages."""
    while not hasattr(function, "__qualname__") and hasattr(function, "func"):
        function = function.func
    name = str(getattr(function, "__qualname__", type(function).__qualname__))
    return name.rpartition("<locals>.")[2]
