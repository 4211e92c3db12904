"""Turns a failure of pickle into a message that names the part of the value and gives advice."""

from __future__ import annotations

import collections
import itertools
from typing import Any, Deque, Iterator, List, Optional, Tuple

from .._values import CannotTravel
from .._values.refusal import reason_of, step_of
from .program import Step

VISITS_MAX = 1_000_000


def located(error: Exception, culprit: Any, step: Step, outer: Step) -> CannotTravel:
    """Converts an error to `CannotTravel`, with the path to `culprit` in `step` or `outer`."""
    inner = step is not outer
    if isinstance(error, CannotTravel) and error.name:
        name, reason, steps = error.name, error.reason, []
    else:
        path = path_to(culprit, step.arguments[-1])
        if path is None and inner:
            step, inner, path = outer, False, path_to(culprit, outer.arguments[-1])
        name, reason, steps = step.label, reason_for(error, culprit), path or []
    if inner and outer.label.startswith("argument"):
        name = f"{outer.label}: {name}"
    result = CannotTravel(reason, name)
    result.steps = steps[::-1]
    return result


def reason_for(error: Exception, culprit: Any) -> str:
    """Why the object cannot be sent."""
    if isinstance(error, CannotTravel):
        return error.reason
    reason = reason_of(culprit)
    if reason.startswith("an object of"):
        kind = type(culprit)
        return f"an object of {kind.__module__}.{kind.__qualname__} cannot be pickled ({error})"
    return reason


def path_to(target: Any, root: Any) -> Optional[List[str]]:
    """The shortest path from `root` to an object inside it, such as `["deep"]`, `[0]`."""
    pending: Deque[Tuple[Any, List[str]]] = collections.deque([(root, [])])
    seen = {id(root)}
    while pending and len(seen) < VISITS_MAX:
        value, steps = pending.popleft()
        if value is target:
            return steps
        for step, part in itertools.islice(parts_of(value), VISITS_MAX):
            if id(part) not in seen and type(part) not in (int, float, str):
                seen.add(id(part))
                pending.append((part, [*steps, step]))
    return None


def parts_of(value: Any) -> Iterator[Tuple[str, Any]]:
    """The items and attributes of a value, each with its accessor in Python syntax."""
    if isinstance(value, dict):
        yield from ((step_of(key), item) for key, item in value.items())
    elif isinstance(value, (list, tuple, collections.deque)):
        yield from ((f"[{index}]", item) for index, item in enumerate(value))
    if hasattr(value, "__self__"):
        yield ".__self__", value.__self__
    elif not callable(value):
        yield from ((f".{name}", item) for name, item in getattr(value, "__dict__", {}).items())
