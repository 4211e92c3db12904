"""Applies `__getstate__`, `__setstate__` and `__reduce__` in the sandbox.

The decoder must not pass untrusted data to these methods. So a value whose classes have them is
first copied with pickle, as a process pool would, and the copy's fields are sent.
"""

from __future__ import annotations

import copyreg
import io
import types

from .refusal import CannotTravel

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Dict, List, Tuple

HOOKS = ("__getstate__", "__setstate__", "__reduce__", "__reduce_ex__")
TRANSPARENT = ("builtins", "collections", "dataclasses", "types", "numpy", "pandas")
"""Packages whose hooks only save and restore the state that this format sends anyway."""


class HookFound(Exception):
    """The value has an object with pickle hooks, so encoding restarts with `round_trip`."""


def has_hooks(kind: type) -> bool:
    """Whether a class customizes pickling."""
    for base in kind.__mro__:
        for name in HOOKS:
            if name in vars(base):
                module = getattr(vars(base)[name], "__module__", None) or base.__module__
                if module.partition(".")[0] not in TRANSPARENT:
                    return True
    return kind in copyreg.dispatch_table


def round_trip(value: object) -> Tuple[Any, Dict[int, Any]]:
    """A copy made by pickle, and the original objects that have hooks, by `id`."""
    import pickle

    definitions: List[Any] = []
    originals: Dict[int, Any] = {}
    hooked: Dict[type, bool] = {}

    class Pickler(pickle.Pickler):
        def persistent_id(self, part: Any) -> Any:
            if isinstance(part, (type, types.FunctionType, types.ModuleType)):
                definitions.append(part)
                return len(definitions) - 1
            kind = type(part)
            if kind not in hooked:
                hooked[kind] = has_hooks(kind)
            if hooked[kind]:
                originals[id(part)] = part
            return None

    class Unpickler(pickle.Unpickler):
        def persistent_load(self, index: Any) -> Any:
            return definitions[index]

    file = io.BytesIO()
    try:
        Pickler(file, 4).dump(value)
        file.seek(0)
        return Unpickler(file).load(), originals
    except Exception as error:
        raise CannotTravel(f"it cannot be pickled: {type(error).__name__}: {error}") from None
