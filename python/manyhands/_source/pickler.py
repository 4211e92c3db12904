"""The pickler for the scientist-to-sandbox direction."""

from __future__ import annotations

import copyreg
import functools
import pickle
import sys
import types
from typing import Any, Callable, Dict, List, Optional, Set, Tuple

from .._sandbox import definitions, generators, stand_ins
from .._sandbox.objects import is_array, reduce_view, root_of
from .._values import CannotTravel
from .._values.records import is_library
from . import classes, functions, jit, library, numba, objects, refusals
from .program import NO_GRID, Namespace, Program, Step
from .scheduler import Scheduler, Stage

PROTOCOL = 5

NEEDED_TO_LOAD = {"pandas": "pandas", "zoneinfo": "tzdata"}
"""By a value's package: a module that loading the value imports, but its pickle does not name."""


class Pickler(pickle.Pickler, Scheduler):
    """Pickles a program: every definition by value, with the globals that it uses."""

    def __init__(self, file: Any, program: Program,
                 buffer_callback: Optional[Callable[[Any], Any]] = None) -> None:
        pickle.Pickler.__init__(self, file, PROTOCOL, buffer_callback=buffer_callback)
        Scheduler.__init__(self, program)
        self.generators: List[Any] = []
        self.arrays: List[Any] = []
        self.shared_roots: Set[int] = set()
        """The ids of the arrays whose views stay views."""
        self.step = Step("", None, (None,))
        """The value that is being pickled, for messages."""
        self.latest: Any = None

    def dump_named(self, value: Any, label: str) -> None:
        """Writes one pickle. On failure, `CannotTravel` names the offending part."""
        self.step = outer = Step(label, None, (value,))
        self.latest = None
        try:
            self.dump(value)
        except RecursionError:
            reason = "its objects are nested too deeply to pickle; store them in a flat list"
            raise CannotTravel(reason, self.step.label) from None
        except Exception as error:  # an object's own `__reduce__` may raise anything
            raise refusals.located(error, self.latest, self.step, outer) from None

    def reducer_override(self, value: Any) -> Any:
        """Pickle's hook for everything but the basic types."""
        kind = type(value)
        if kind is Step:
            self.step = value
            return value.function, value.arguments
        if kind is Stage:
            return self.next_stage()
        if is_constructor(value):
            return NotImplemented
        self.latest = value
        if str(kind.__module__).startswith("numba.") and library.locate(value) is None:
            if not self.program.is_native:
                return numba.reduce(self.program, value)
            reduced = jit.reduce(self, value)
            if reduced is not None:
                return reduced
        if kind is Namespace:
            return self.definition(value, functions.reduce_namespace)
        if isinstance(value, types.ModuleType):
            return self.module(value)
        if isinstance(value, type):
            return self.class_object(value)
        if isinstance(value, types.FunctionType):
            return self.function(value)
        return self.instance(value)

    def can_pickle(self, value: Any) -> bool:
        """Whether an optional value can be pickled."""
        if id(value) in IN_PROGRESS:
            return True
        IN_PROGRESS[id(value)] = value
        try:
            Pickler(Discard(), Program(self.program.is_native)).dump_named(value, "")
        except CannotTravel:
            return False
        finally:
            del IN_PROGRESS[id(value)]
        return True

    def library_reference(self, module: str, path: str = "") -> Any:
        """A reference to a library's module or attribute."""
        self.program.require(module, self.step.label.partition(" uses ")[0])
        return definitions.resolve, (module, path)

    def module(self, value: types.ModuleType) -> Any:
        """A library's module by name, or an empty shell for a user module."""
        if is_library(value.__name__):
            return self.library_reference(value.__name__)
        return self.definition(value, functions.reduce_module)

    def class_object(self, kind: type) -> Any:
        """A library's class by name, or a user class by value."""
        if type(kind) in copyreg.dispatch_table:
            self.program.classes.setdefault(kind)
            return NotImplemented
        is_prange = kind.__module__.startswith("numba.") and kind.__name__ == "prange"
        if is_prange and not self.program.is_native:
            return self.library_reference("builtins", "range")
        if kind in (type(None), type(...), type(NotImplemented)):
            return NotImplemented
        location = library.locate(kind) if is_library(kind.__module__) else None
        if kind.__flags__ & classes.HEAP_TYPE:
            self.program.classes.setdefault(kind)
        if location is not None:
            return self.library_reference(*location)
        if not kind.__flags__ & classes.HEAP_TYPE:
            raise CannotTravel(f"the class {kind.__qualname__} is compiled and cannot be imported")
        return self.definition(kind, classes.reduce_class)

    def function(self, value: types.FunctionType) -> Any:
        """A library's function by name, or any other as source."""
        if is_library(str(value.__globals__.get("__name__"))) or is_library(str(value.__module__)):
            location = library.locate(value)
            if location is not None:
                return self.library_reference(*location)
        return self.definition(value, functions.reduce_function)

    def instance(self, value: Any) -> Any:
        """Reduces any other object: by name if a library exports it, otherwise by value."""
        kind = type(value)
        if is_grid(value.__self__ if issubclass(kind, types.MethodType) else value):
            return self.grid_stand_in(value)
        if generators.is_generator(value):
            self.generators.append(value)
        if "cython_function" in kind.__name__ or self.program.is_native and is_binding(value):
            location = library.locate(value)
            return NotImplemented if location is None else self.library_reference(*location)
        if not is_library(kind.__module__):
            if (
                callable(value)
                and hasattr(value, "__wrapped__")
                and library.declared_location(value) is not None
            ):
                return self.definition(value, objects.reduce_wrapper)
            return objects.reduce_descriptor(value)
        if kind.__module__.partition(".")[0] == "manyhands":
            raise CannotTravel(NO_GRID)
        location = self.locate(value)
        if location is not None:
            return self.library_reference(*location)
        if isinstance(value, functools._lru_cache_wrapper):
            return self.definition(value, objects.reduce_cached)
        package = NEEDED_TO_LOAD.get(kind.__module__.partition(".")[0])
        if package is not None:
            self.program.require(package, self.step.label.partition(" uses ")[0])
        return self.library_object(value)

    def grid_stand_in(self, value: Any) -> Any:
        """A stand-in for a grid or its method inside of a global, such as a toolbox."""
        if self.step.global_key() is None or value is self.step.arguments[-1]:
            raise CannotTravel(NO_GRID)
        return stand_ins.MissingGlobal, (f"{self.step.label}: {NO_GRID}",)

    def locate(self, value: Any) -> Optional[Tuple[str, str]]:
        """The library module and path that refer to this exact object."""
        for name, generator in generators.module_level():
            if value is generator:
                return (name, "_inst") if name == "random" else (f"{name}.mtrand", "_rand")
        return library.locate(value)

    def library_object(self, value: Any) -> Any:
        """An object of a library's class. As after a fork, it may be a lock or a view."""
        if is_array(value):
            self.arrays.append(value)
            return reduce_view(value) if id(root_of(value)) in self.shared_roots else NotImplemented
        reduced = objects.reduce_process_state(value)
        return objects.reduce(value) if reduced is NotImplemented else reduced


IN_PROGRESS: Dict[int, Any] = {}
"""The values that `can_pickle` is testing, to stop recursion through cycles."""


class Discard:
    """A file that discards all writes."""

    def write(self, data: Any) -> None:
        """Ignores the data."""


def is_grid(value: Any) -> bool:
    kind = type(value)
    return kind.__name__ in ("Grid", "Pool") and str(kind.__module__).startswith("manyhands")


def is_binding(value: Any) -> bool:
    """Whether the value is a function of Boost.Python or the like, whose type has no module."""
    return callable(value) and type(value).__module__ not in sys.modules


def is_constructor(value: Any) -> bool:
    """Whether the value is one of this package's functions or classes for the sandbox."""
    module = str(value.__module__) if isinstance(value, (types.FunctionType, type)) else ""
    return module.startswith(("manyhands._container.", "manyhands._sandbox.", "manyhands._values."))
