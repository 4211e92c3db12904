"""Converts the failure of a remote call into a local exception."""

from __future__ import annotations

from typing import Any, Callable, Dict, Iterable, List, Optional, Tuple

from ._values import decode, remote
from ._values.remote import RemoteError
from ._values.untrusted import sanitize

__all__ = ["GridWarning", "RemoteError", "Traceback", "rebuild_error", "unit_failure"]

NO_MEMORY = 'the call ran out of memory; raise the limit, as in Grid(memory="1 GiB")'

CPU_TIME = "exceeded its limit of CPU time"
"""Part of the coordinator's failure reason for a unit that timed out."""


class GridWarning(UserWarning):
    """A call on the grid may behave differently than it would in a process pool."""


class Traceback(Exception):
    """The remote traceback, attached as an exception's `__cause__`."""

    def __init__(self, text: str) -> None:
        super().__init__(text)
        self.text = text

    def __str__(self) -> str:
        return f"\n\non the grid:\n{self.text}"


def rebuild_error(error: Dict[str, Any], classes: Iterable[type] = (),
                  warn: Optional[Callable[[str], None]] = None) -> Exception:
    """The exception that an untrusted outcome describes. Never fails.

    A built-in exception has its exact type. Others are a `RemoteError` that also derives from
    their class, if that is in `classes` or already imported, or else from the nearest known bases.
    Parts that could not be sent are listed below the remote traceback and passed to `warn`.
    """
    classes = list(classes)
    name, message, trace = (text_of(error.get(key)) for key in ("type", "message", "traceback"))
    omitted = [text_of(item) for item in error["lost"]] if type(error.get("lost")) is list else []
    args, fields = state_of(error, message, classes, omitted, warn)
    if name == "MemoryError" and not args:
        args = (NO_MEMORY,)
    try:
        result = typed_exception(error, classes, (name, message, trace), args, fields)
    except Exception:  # the description does not fit the class
        result = RemoteError(name, message, trace)
    warnings = [f"part of this {name} could not be sent back: {reason}" for reason in omitted[:10]]
    if warn is not None:
        for warning in warnings:
            warn(warning)
    if trace or warnings:
        object.__setattr__(result, "__cause__", Traceback(trace + "\n".join(warnings)))
    return result


def text_of(value: Any) -> str:
    """A text field of an untrusted description."""
    return sanitize(value) if isinstance(value, str) else ""


def printable(argument: Any) -> Any:
    """An exception's argument, without control characters if it is text."""
    return sanitize(argument) if isinstance(argument, str) else argument


def state_of(error: Dict[str, Any], message: str, classes: List[type], omitted: List[str],
             warn: Optional[Callable[[str], None]]) -> Tuple[Tuple[Any, ...], Any]:
    """An exception's arguments and attributes. Adds to `omitted` if they cannot be read."""
    args, fields = error.get("args"), {}
    if type(error.get("state")) is bytes:
        try:
            args, fields = decode(error["state"], classes, warn)
        except (TypeError, ValueError) as failure:
            omitted.append(f"attributes: {sanitize(str(failure))}")
    if not isinstance(args, (list, tuple)):
        args = [message]
    return tuple(args), fields


def typed_exception(error: Dict[str, Any], classes: List[type], texts: Tuple[str, str, str],
                    args: Tuple[Any, ...], fields: Any) -> Exception:
    """An exception of the described class; `texts` are its name, message and traceback."""
    lineage = error.get("lineage", [("builtins", texts[0])])
    bases, exact = remote.known_bases(lineage, classes)
    if not bases:
        return RemoteError(*texts)
    kind: Any = bases[0]
    # Unlike a RemoteError, these classes show their arguments, which could control the terminal.
    safe_args = args if kind is KeyError else tuple(map(printable, args))
    if "lineage" not in error:  # written by release 0.2, which sent only the arguments
        result: Exception = kind(*safe_args)
        return result
    if exact and (kind.__module__ == "builtins" or remote.has_subclass_hook(kind)):
        result = remote.instance(kind, safe_args)
        remote.set_fields(result, fields)
        return result
    module, qualname = lineage[0]
    return remote.remote_instance(bases, module, qualname, texts, args, fields)


def unit_failure(reason: str, timeout: Optional[float]) -> Exception:
    """The exception for a call whose unit failed without producing an outcome."""
    if CPU_TIME in reason and timeout is not None:
        return TimeoutError(f"the call exceeded the grid's `timeout` of {timeout:g} s of CPU time")
    return RemoteError("", f"the grid could not compute this call: {reason}")
