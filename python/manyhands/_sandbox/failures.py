"""Describes an exception for the scientist, without the frames of this package."""

from __future__ import annotations

import errno
import os
from typing import Any, Dict, Iterator, Optional

from .._values import CannotTravel, Encoded, encode
from .._values.exceptions import truncate, fields_of, lineage_of, message_of

PACKAGE = os.path.dirname(os.path.dirname(os.path.abspath(__file__))) + os.sep
CAUSES_MAX = 8


def describe(error: BaseException) -> Dict[str, Any]:
    """The exception and its traceback as plain data."""
    import traceback

    trace = error.__traceback__
    while trace is not None and trace.tb_frame.f_code.co_filename.startswith(PACKAGE):
        trace = trace.tb_next
    try:
        lines = traceback.format_exception(type(error), error, trace) if trace else []
    except Exception:  # Python's suggestions for a misspelt name inspect frames, which can fail
        lines = ["Traceback (most recent call last):\n", *traceback.format_tb(trace)]
    description = as_data(error, "".join(lines))
    cause = error if isinstance(error, ImportError) else error.__cause__
    if isinstance(cause, ImportError):
        description["failed_import"] = str(cause.name or "").partition(".")[0]
    for cause in causes(error):
        if isinstance(cause, ModuleNotFoundError) and isinstance(cause.name, str):
            description.setdefault("missing_module", cause.name.partition(".")[0])
    if isinstance(error, OSError) and type(error.errno) is int:
        description["errno"] = errno.errorcode.get(error.errno)  # WASI has other numbers
    return description


def causes(error: Optional[BaseException]) -> Iterator[BaseException]:
    """An exception and those that led to it, even if they are hidden with `from None`."""
    for _ in range(CAUSES_MAX):
        if error is not None:
            yield error
            error = error.__cause__ or error.__context__


def as_data(error: BaseException, traceback_text: str) -> Dict[str, Any]:
    """An exception as data that `encode` accepts. Never fails.

    `state` is encoded separately, so that a part that the receiver cannot read does not
    invalidate the other outcomes of the unit. `lost` lists the parts that cannot be sent.
    """
    description: Dict[str, Any] = {
        "type": type(error).__qualname__,
        "message": message_of(error),
        "traceback": truncate(traceback_text),
        "args": [],
        "lineage": lineage_of(type(error)),
        "lost": [],
    }

    def portable(value: Any, name: str) -> Any:
        try:
            return value, Encoded(encode(value, name=name))
        except BaseException as failure:  # the value's own hooks may raise anything
            path = "" if isinstance(failure, CannotTravel) else f"{name}: "
            description["lost"].append(path + message_of(failure))
            text = f"<{type(value).__module__}.{type(value).__qualname__} object>"
            return text, text

    try:
        pairs = [portable(item, f"args[{index}]") for index, item in enumerate(error.args)]
        description["args"] = [encoded for _, encoded in pairs]
        fields = {name: portable(item, name)[0] for name, item in fields_of(error).items()}
        description["state"] = encode((tuple(value for value, _ in pairs), fields))
    except BaseException as failure:
        description["lost"].append(f"attributes: {message_of(failure)}")
    return description
