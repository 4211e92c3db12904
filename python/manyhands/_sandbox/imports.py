"""Runs hooks around the import of a library, whenever a function first needs it."""

from __future__ import annotations

import sys
import types
from typing import Any, Callable, Dict, Optional

Hook = Callable[[types.ModuleType], None]


class ImportHooks:
    """A finder and loader for `sys.meta_path` that delegates to the real ones."""

    def __init__(self, before: Dict[str, Hook], after: Dict[str, Hook]) -> None:
        self.before, self.after = before, after
        self.loaders: Dict[str, Any] = {}
        for name in after.keys() & sys.modules.keys():
            after[name](sys.modules[name])
        sys.meta_path.insert(0, self)

    def find_spec(self, name: str, path: Any, target: Optional[types.ModuleType] = None) -> Any:
        """The real specification, with this object as its loader."""
        if name not in self.before and name not in self.after:
            return None
        finders = (finder for finder in sys.meta_path if finder is not self)
        spec = next(
            filter(None, (finder.find_spec(name, path, target) for finder in finders)), None
        )
        if spec is not None:
            self.loaders[name], spec.loader = spec.loader, self  # type: ignore[assignment]
        return spec

    def create_module(self, spec: Any) -> Any:
        """Leaves the creation to the real loader."""
        return self.loaders[spec.name].create_module(spec)

    def exec_module(self, module: Any) -> None:
        """Runs the module between its hooks."""
        name = module.__spec__.name
        module.__loader__ = module.__spec__.loader = self.loaders[name]
        if name in self.before:
            self.before[name](module)
        self.loaders[name].exec_module(module)
        if name in self.after:
            self.after[name](module)
