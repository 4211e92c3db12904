"""Describes an exception for the scientist, without the frames of this package."""

from __future__ import annotations

import errno
import os
from typing import Any, Dict

from .._values import exceptions

PACKAGE = os.path.dirname(os.path.dirname(os.path.abspath(__file__))) + os.sep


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
    described = exceptions.describe(error, "".join(lines))
    cause = error if isinstance(error, ModuleNotFoundError) else error.__cause__
    if isinstance(cause, ModuleNotFoundError) and isinstance(cause.name, str):
        described["missing_module"] = cause.name.partition(".")[0]
    if isinstance(error, OSError) and type(error.errno) is int:
        described["errno"] = errno.errorcode.get(error.errno)  # WASI has other numbers
    return described
