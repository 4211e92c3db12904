"""Collects the definitions, globals and libraries that a job's calls refer to."""

from __future__ import annotations

import sys
from typing import Any, Dict, List, NamedTuple, Optional, Set, Tuple

from .._added.use import own_modules
from .._parts import Piece
from .._sandbox.source import Source
from .._values import CannotTravel
from .._values.records import BUILT_FOR_SANDBOX
from . import text

NO_GRID = "a function on the grid cannot use the grid itself; submit calls from the main program"


class Step(NamedTuple):
    """A call that the sandbox makes to fill a definition."""

    label: str
    """Names the value in messages, as in `work uses TABLE`."""
    function: Any
    arguments: Tuple[Any, ...]
    """The last argument is the value."""
    rank: int = 0
    """Steps of lower rank come first, if they do not depend on others anyway."""

    def global_key(self) -> Optional[Tuple[int, str]]:
        """If it sets a global: the id of the dict, and the name."""
        owner = self.arguments[0]
        return (id(owner.variables), self.arguments[1]) if isinstance(owner, Namespace) else None


class Namespace:
    """Represents a function's globals. Only the names that are bound to it are sent."""

    def __init__(self, variables: Dict[str, Any]) -> None:
        self.variables = variables
        self.name = variables.get("__name__")
        module = sys.modules.get(self.name or "")
        self.module = module if getattr(module, "__dict__", None) is variables else None


class Program:
    """Collects what the picklers encounter. Entries are only added, so earlier calls stay valid."""

    def __init__(self, is_native: bool = False) -> None:
        BUILT_FOR_SANDBOX.update(own_modules())
        self.is_native = is_native
        """Whether it runs in an image, which has the real libraries."""
        self.definitions: List[Any] = []
        self.indexes: Dict[int, int] = {}
        self.namespaces: Dict[int, Namespace] = {}
        self.globals: Dict[Tuple[int, str], Step] = {}
        """Bindings for the functions in arguments."""
        self.required: Dict[str, str] = {}
        """Modules that the calls require, each with the function that uses it."""
        self.optional: Dict[str, None] = {}
        """Modules that are imported conditionally or optionally."""
        self.imported: Dict[str, None] = {}
        """The top-level libraries that are imported inside functions."""
        self.entries: Set[Any] = set()
        """The functions that are certain to run, such as the calls' own; None where unknown."""
        self.stand_ins: Dict[Tuple[int, str], str] = {}
        """The globals that cannot be sent but may not be needed, each with the reason."""
        self.pickles: List[Piece] = []
        """The calls' pickles that have not been searched for formulas yet."""
        self.texts: Set[str] = set()
        """The functions' string constants."""
        self.attributes: Set[str] = set()
        """The names that follow a dot in the functions."""
        self.classes: Dict[type, None] = {}
        """The classes that results may have."""
        self.sources: Dict[Source, None] = {}
        self.hazards: Dict[str, None] = {}
        self.labels: Dict[str, str] = {}

    def index(self, definition: Any) -> int:
        """The position of a definition in the sandbox's table."""
        if id(definition) not in self.indexes:
            self.indexes[id(definition)] = len(self.definitions)
            self.definitions.append(definition)
        return self.indexes[id(definition)]

    def namespace(self, variables: Dict[str, Any]) -> Namespace:
        """The unique `Namespace` for these globals."""
        if id(variables) not in self.namespaces:
            self.namespaces[id(variables)] = Namespace(variables)
        return self.namespaces[id(variables)]

    def require(self, module: str, user: str) -> None:
        """Notes a module that the sandbox must have."""
        if module.partition(".")[0] == "manyhands":
            raise CannotTravel(NO_GRID)
        self.required.setdefault(module, user)

    def label(self, file: str, module: str) -> str:
        """The file's name in tracebacks. It reveals no local path."""
        if file not in self.labels:
            label = file.replace("\\", "/").rpartition("/")[2]
            if text.is_cell(file):
                label = "notebook" if "ipy" in file else "prompt"
            elif "." in module:
                ending = "/__init__.py" if label == "__init__.py" else ".py"
                label = module.replace(".", "/") + ending
            same = sum(1 for other in self.labels.values() if other.partition(" (")[0] == label)
            self.labels[file] = f"{label} ({same + 1})" if same else label
        return self.labels[file]
