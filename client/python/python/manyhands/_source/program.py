"""What a job's calls refer to: definitions, the globals that these use, and libraries."""

from __future__ import annotations

import sys
from typing import Any, Dict, List, NamedTuple, Tuple

from .._sandbox.source import Source
from .._values import CannotTravel
from . import text

NO_GRID = "a function on the grid cannot use the grid itself; do this in the program around it"


class Step(NamedTuple):
    """A call that the sandbox makes to fill a definition."""

    label: str
    """Names the value in messages, as in `work uses TABLE`."""
    function: Any
    arguments: Tuple[Any, ...]
    """The last one is the value."""
    rank: int = 0
    """Steps of lower rank come first, if they do not depend on others anyway."""


class Namespace:
    """Stands for the globals of a function. Only the names that are bound to it travel."""

    def __init__(self, variables: Dict[str, Any]) -> None:
        self.variables = variables
        self.name = variables.get("__name__")
        module = sys.modules.get(self.name or "")
        self.module = module if getattr(module, "__dict__", None) is variables else None


class Program:
    """Collects what the picklers meet. Entries are only added, so earlier calls stay valid."""

    def __init__(self) -> None:
        self.definitions: List[Any] = []
        self.indexes: Dict[int, int] = {}
        self.namespaces: Dict[int, Namespace] = {}
        self.globals: Dict[Tuple[int, str], Step] = {}
        """Bindings for the functions in arguments."""
        self.required: Dict[str, str] = {}
        """Modules without which the calls fail, each with who uses it."""
        self.wanted: Dict[str, None] = {}
        """Modules that a function imports in a branch, or can do without."""
        self.classes: Dict[type, None] = {}
        """The classes that results may have."""
        self.sources: Dict[Source, None] = {}
        self.hazards: Dict[str, None] = {}
        self.reads_argv = False
        """The command line may hold secrets, so it travels only if a function asks for it."""
        self.labels: Dict[str, str] = {}

    def index(self, definition: Any) -> int:
        """The position of a definition in the sandbox's table."""
        if id(definition) not in self.indexes:
            self.indexes[id(definition)] = len(self.definitions)
            self.definitions.append(definition)
        return self.indexes[id(definition)]

    def namespace(self, variables: Dict[str, Any]) -> Namespace:
        """The one stand-in for these globals."""
        if id(variables) not in self.namespaces:
            self.namespaces[id(variables)] = Namespace(variables)
        return self.namespaces[id(variables)]

    def require(self, module: str, user: str) -> None:
        """Notes a module that the sandbox must have."""
        if module.partition(".")[0] == "manyhands":
            raise CannotTravel(NO_GRID)
        self.required.setdefault(module, user)

    def label(self, file: str, module: str) -> str:
        """What tracebacks call a file. It reveals no path of this machine."""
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
