"""What cannot travel, where it is, and what to do instead."""

from __future__ import annotations

import io

from .records import is_library

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, List


CIRCLE = "it contains itself, which an object of its type cannot do on the grid"
STEPS_MAX = 12


class CannotTravel(TypeError):
    """A value or function that can't be sent to another machine; the message says which part of it, and what to do."""

    def __init__(self, reason: str, name: str = "") -> None:
        super().__init__(reason)
        self.reason = reason
        self.name = name
        self.named = bool(name)
        self.steps: List[str] = []

    def within(self, step: str) -> None:
        """Says one step of the way from the whole to the part, innermost first; a part with a name needs none."""
        if not self.named:
            self.steps.append(step)

    def about(self, name: str) -> None:
        """Says what the whole is called, unless the reason is about something else that has a name."""
        if not self.name:
            self.name = name

    @property
    def path(self) -> str:
        """The part as one would write it in Python, such as `result[3]["model"]`."""
        steps = self.steps[::-1]
        return self.name + "".join(steps if len(steps) <= STEPS_MAX else [*steps[:3], "..."])

    def __str__(self) -> str:
        return f"{self.path}: {self.reason}" if self.path else self.reason


def step_of(key: object) -> str:
    """How a dict's key is shown in a path."""
    if isinstance(key, str):
        text = '"' + repr('"' + key)[2:-1].replace('"', '\\"') + '"'
    else:
        simple = isinstance(key, (bytes, int, float, tuple))
        try:
            text = repr(key) if simple else type(key).__name__
        except Exception:  # an integer with too many digits, or a failing `__repr__` in a tuple
            text = type(key).__name__
    return f"[{text}]" if len(text) <= 60 else f"[{text[:57]}...]"


def reason_of(value: Any) -> str:
    """Why a value cannot travel, in plain words."""
    kind = type(value)
    name = f"{kind.__module__}.{kind.__qualname__}"
    if isinstance(value, io.IOBase):
        return "an open file cannot travel; use what is in it"
    if name in ("socket.socket", "_socket.socket", "ssl.SSLSocket"):
        return "a network connection cannot travel, and the sandbox has no network"
    if name.startswith(("_thread.", "threading.", "multiprocessing.")):
        return f"a {kind.__name__} belongs to this process and cannot travel; leave it out"
    if name in ("builtins.generator", "builtins.coroutine", "builtins.async_generator"):
        return f"a {kind.__name__} cannot travel, because it is half done; use list(...) of it"
    if name in ("builtins.function", "builtins.builtin_function_or_method", "builtins.method"):
        return f"the function {getattr(value, '__qualname__', '?')} cannot travel as a value"
    if name == "builtins.module":
        return f"the module {value.__name__} cannot travel as a value"
    if isinstance(value, type):
        return f"the class {value.__qualname__} cannot travel as a value"
    if kind.__module__.startswith("astropy.units"):
        return f"a {kind.__name__} cannot travel; use its .value and str() of its .unit"
    if kind.__module__.startswith(("sklearn.", "statsmodels.")):
        return (
            f"an object of {name} cannot travel, because models from other machines are never "
            "loaded; return its parameters, predictions or scores"
        )
    if name in ("builtins.dict_keys", "builtins.dict_values", "builtins.dict_items"):
        return f"a {kind.__name__} cannot travel; use list(...) of it"
    if hasattr(kind, "__next__"):
        return f"a {kind.__name__} cannot travel, because it is half done; use list(...) of it"
    more = "" if is_library(kind.__module__) else ", or make it a dataclass"
    return f"an object of {name} cannot travel; use its numbers, text, lists, dicts or arrays{more}"
