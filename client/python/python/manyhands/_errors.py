"""What went wrong in a call on the grid, as an exception here."""

from __future__ import annotations

from typing import Any, Callable, Dict, Iterable, List, Optional, Tuple

from ._values import decode, remote
from ._values.remote import RemoteError
from ._values.untrusted import plain

__all__ = ["GridWarning", "RemoteError", "Traceback", "given_up", "plain", "rebuilt"]

NO_MEMORY = 'a call has no more memory; the option `memory` of the grid gives it more, as in memory="1 GiB"'

CPU_TIME = "exceeded its limit of CPU time"
"""What the grid says of a unit that computed for too long."""


class GridWarning(UserWarning):
    """A call on the grid may behave differently than it would in a process pool."""


class Traceback(Exception):
    """Where on the grid an exception came from: shown as its cause."""

    def __init__(self, text: str) -> None:
        super().__init__(text)
        self.text = text

    def __str__(self) -> str:
        return f"\n\non the grid:\n{self.text}"


def rebuilt(
    error: Dict[str, Any],
    classes: Iterable[type] = (),
    warn: Optional[Callable[[str], None]] = None,
) -> Exception:
    """The exception that an untrusted outcome describes. Never fails.

    A built-in exception has its exact type. Any other is a `RemoteError` that also derives from
    its class, if that is in `classes` or already imported, or else from the nearest known bases.
    Parts that did not travel are listed below the remote traceback and passed to `warn`.
    """
    classes = list(classes)
    name, message, trace = (text_of(error.get(key)) for key in ("type", "message", "traceback"))
    lost = [text_of(one) for one in error["lost"]] if type(error.get("lost")) is list else []
    args, fields = state_of(error, message, classes, lost, warn)
    if name == "MemoryError" and not args:
        args = (NO_MEMORY,)
    try:
        made = typed(error, classes, (name, message, trace), args, fields)
    except Exception:  # the description does not fit the class
        made = RemoteError(name, message, trace)
    remarks = [f"a part of this {name} did not come back: {reason}" for reason in lost[:10]]
    if warn is not None:
        for remark in remarks:
            warn(remark)
    if trace or remarks:
        object.__setattr__(made, "__cause__", Traceback(trace + "\n".join(remarks)))
    return made


def text_of(value: Any) -> str:
    """A text field of an untrusted description."""
    return plain(value) if isinstance(value, str) else ""


def printable(argument: Any) -> Any:
    """An exception's argument, without control characters if it is text."""
    return plain(argument) if isinstance(argument, str) else argument


def state_of(
    error: Dict[str, Any],
    message: str,
    classes: List[type],
    lost: List[str],
    warn: Optional[Callable[[str], None]],
) -> Tuple[Tuple[Any, ...], Any]:
    """An exception's arguments and attributes. Adds to `lost` if they cannot be read."""
    args, fields = error.get("args"), {}
    if type(error.get("state")) is bytes:
        try:
            args, fields = decode(error["state"], classes, warn)
        except (TypeError, ValueError) as failure:
            lost.append(f"attributes: {plain(str(failure))}")
    if not isinstance(args, (list, tuple)):
        args = [message]
    return tuple(args), fields


def typed(
    error: Dict[str, Any],
    classes: List[type],
    texts: Tuple[str, str, str],
    args: Tuple[Any, ...],
    fields: Any,
) -> Exception:
    """An exception of the described class; `texts` are its name, message and traceback."""
    lineage = error.get("lineage", [("builtins", texts[0])])
    bases, exact = remote.known_bases(lineage, classes)
    if not bases:
        return RemoteError(*texts)
    kind: Any = bases[0]
    # Unlike a RemoteError, these classes show their arguments, which could control the terminal.
    shown = args if kind is KeyError else tuple(map(printable, args))
    if "lineage" not in error:  # written by release 0.2, which sent only the arguments
        made: Exception = kind(*shown)
        return made
    if exact and (kind.__module__ == "builtins" or remote.has_subclass_hook(kind)):
        made = remote.instance(kind, shown)
        remote.set_fields(made, fields)
        return made
    module, qualname = lineage[0]
    return remote.remote_instance(bases, module, qualname, texts, args, fields)


def given_up(reason: str, timeout: Optional[float]) -> Exception:
    """Why the grid has no outcome of a call, not even an error."""
    if CPU_TIME in reason and timeout is not None:
        return TimeoutError(f"the call took more than {timeout:g} s of processor time, which is the option `timeout` of the grid")
    return RemoteError("", f"the grid could not compute this call: {reason}")
