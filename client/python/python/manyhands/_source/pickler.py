"""The pickler for the scientist-to-sandbox direction."""

from __future__ import annotations

import copyreg
import functools
import pickle
import types
from typing import Any, Callable, Dict, List, Optional, Set, Tuple

from .._sandbox import definitions, generators
from .._sandbox.objects import is_array, reduce_view, root_of
from .._values import CannotTravel
from .._values.records import is_library
from . import classes, functions, library, objects, refusals
from .program import NO_GRID, Namespace, Program, Step
from .scheduler import Scheduler, Stage

PROTOCOL = 5


class Pickler(pickle.Pickler, Scheduler):
    """Pickles a program: every definition by value, with the globals that it uses."""

    def __init__(
        self, file: Any, program: Program, buffer_callback: Optional[Callable[[Any], Any]] = None
    ) -> None:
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
        """Writes one pickle. `CannotTravel` names the part that is in the way."""
        self.step = outer = Step(label, None, (value,))
        self.latest = None
        try:
            self.dump(value)
        except RecursionError:
            reason = "its objects form a chain that is too long to follow; keep them in a list"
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
        if kind is Namespace:
            return self.definition(value, functions.reduce_namespace)
        if isinstance(value, types.ModuleType):
            return self.module(value)
        if isinstance(value, type):
            return self.a_class(value)
        if isinstance(value, types.FunctionType):
            return self.function(value)
        return self.instance(value)

    def can_travel(self, value: Any) -> bool:
        """Whether a value that may not be needed at all could be pickled."""
        if id(value) in TRIED:
            return True
        TRIED[id(value)] = value
        try:
            Pickler(Discard(), Program()).dump_named(value, "")
        except CannotTravel:
            return False
        finally:
            del TRIED[id(value)]
        return True

    def named(self, module: str, path: str = "") -> Any:
        """A reference to something that a library has."""
        self.program.require(module, self.step.label.partition(" uses ")[0])
        return definitions.resolve, (module, path)

    def module(self, value: types.ModuleType) -> Any:
        """A library's module by name, or an empty one for the scientist's."""
        if is_library(value.__name__):
            return self.named(value.__name__)
        return self.definition(value, functions.reduce_module)

    def a_class(self, kind: type) -> Any:
        """A library's class by name, or the scientist's by value."""
        if type(kind) in copyreg.dispatch_table:
            self.program.classes.setdefault(kind)
            return NotImplemented
        if kind.__module__.startswith("numba.") and kind.__name__ == "prange":
            return self.named("builtins", "range")
        if kind in (type(None), type(...), type(NotImplemented)):
            return NotImplemented
        place = library.place(kind) if is_library(kind.__module__) else None
        if kind.__flags__ & classes.HEAP_TYPE:
            self.program.classes.setdefault(kind)
        if place is not None:
            return self.named(*place)
        if not kind.__flags__ & classes.HEAP_TYPE:
            raise CannotTravel(f"the class {kind.__qualname__} is compiled code and has no name")
        return self.definition(kind, classes.reduce_class)

    def function(self, value: types.FunctionType) -> Any:
        """A library's function by name, or any other as source."""
        if is_library(str(value.__globals__.get("__name__"))) or is_library(str(value.__module__)):
            place = library.place(value)
            if place is not None:
                return self.named(*place)
        return self.definition(value, functions.reduce_function)

    def instance(self, value: Any) -> Any:
        """Any other object: by name if a library has it, else as pickle or `objects` does it."""
        kind = type(value)
        if generators.is_generator(value):
            self.generators.append(value)
        if not is_library(kind.__module__):
            if (
                callable(value)
                and hasattr(value, "__wrapped__")
                and library.declared_place(value) is not None
            ):
                return self.definition(value, objects.reduce_wrapper)
            return objects.reduce_descriptor(value)
        if kind.__module__.partition(".")[0] == "manyhands":
            raise CannotTravel(NO_GRID)
        place = self.place(value)
        if place is not None:
            return self.named(*place)
        if isinstance(value, functools._lru_cache_wrapper):
            return self.definition(value, objects.reduce_cached)
        if kind.__name__ == "ZoneInfo":
            self.program.require("tzdata", self.step.label.partition(" uses ")[0])
        return self.library_object(value)

    def place(self, value: Any) -> Optional[Tuple[str, str]]:
        """Where a library has this very object."""
        for name, generator in generators.module_level():
            if value is generator:
                return (name, "_inst") if name == "random" else (f"{name}.mtrand", "_rand")
        return library.place(value)

    def library_object(self, value: Any) -> Any:
        """An object of a library's class. As after a fork, it may be a lock or a view."""
        if is_array(value):
            self.arrays.append(value)
            return reduce_view(value) if id(root_of(value)) in self.shared_roots else NotImplemented
        reduced = objects.reduce_process_state(value)
        return objects.reduce(value) if reduced is NotImplemented else reduced


TRIED: Dict[int, Any] = {}
"""Values whose trial is under way. They may be reached again from within."""


class Discard:
    """A file that keeps nothing."""

    def write(self, data: Any) -> None:
        """Ignores the data."""


def is_constructor(value: Any) -> bool:
    """Whether the value is one of this package's functions for the sandbox."""
    homes = ("manyhands._sandbox.", "manyhands._values.")
    return isinstance(value, types.FunctionType) and str(value.__module__).startswith(homes)
