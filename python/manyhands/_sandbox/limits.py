"""Records failures that only the sandbox has, even if the function catches them."""

from __future__ import annotations

import errno
import os
import sys
from types import CodeType
from typing import Any, Dict, List, Optional, Tuple

from .._values.records import is_library
from .imports import Hook

RUNTIME = sys.modules.get("_manyhands")
"""The built-in module of our 64-bit runtimes."""

MONITORING_TOOL = 4
"""An id of `sys.monitoring` that is not reserved for debuggers and profilers."""

UNSUPPORTED = (OSError, AttributeError, ImportError, RuntimeError)
"""The exceptions that a missing feature of the system causes."""

FREQUENT = frozenset((KeyError, IndexError, StopIteration, TypeError, ValueError, GeneratorExit))
"""Exceptions of ordinary control flow. Looking them up is faster than `isinstance`."""

FEATURES = {
    "subprocess": "processes",
    "multiprocessing": "processes",
    "concurrent.futures.process": "processes",
    "concurrent.futures.thread": "threads",
    "socket": "network",
}
"""The feature that a standard module or package needs."""

PROCESS_FUNCTIONS = ("system", "fork", "popen", "exec", "spawn", "posix_spawn")
"""Prefixes of the functions that `os` lacks here."""

PROBING = ("joblib", "matplotlib", "numpy", "tqdm")
"""Like the standard library, these try a feature, and have a fallback with the same results."""

QUIET_STUBS = ("/proc/", "/sys/", "backtrace", "dladdr", "epoll_", "getaddrinfo", "gethostby",
               "socket")
"""Unsupported C calls: probes of the machine or the stack, and those that `FEATURES` covers."""

WITHOUT_THREADS: Dict[str, Hook] = {
    "scipy.io._fast_matrix_market": lambda module: setattr(module, "PARALLELISM", 1),
    "tqdm": lambda module: setattr(module.tqdm, "monitor_interval", 0),
}
"""Configures the modules that would otherwise start threads by default."""


class Limits:
    """Watches each exception in each frame that it passes through."""

    def __init__(self) -> None:
        self.reached = dict.fromkeys(("memory", "threads", "processes", "network"), False)
        """All keys exist in advance, because there may be no memory left to add one."""
        self.libraries: Dict[str, str] = {}
        """The module of each file; empty for the scientist's own."""
        self.pending: Optional[Tuple[BaseException, str]] = None
        """The latest failure and its feature, while a library may still handle it."""
        if sys.version_info >= (3, 12):
            event = sys.monitoring.events.RAISE
            sys.monitoring.use_tool_id(MONITORING_TOOL, "manyhands")
            callback = self.on_raise
            if RUNTIME is not None:
                callback = RUNTIME.filter_exceptions(callback, (MemoryError, *UNSUPPORTED))
            sys.monitoring.register_callback(MONITORING_TOOL, event, callback)
            sys.monitoring.set_events(MONITORING_TOOL, event)

    def on_raise(self, code: CodeType, _offset: int, error: BaseException) -> None:
        """The callback of `sys.monitoring`."""
        if type(error) in FREQUENT:
            return
        if isinstance(error, MemoryError):
            self.reached["memory"] = True
        elif isinstance(error, UNSUPPORTED) and not isinstance(error, RecursionError):
            if code.co_filename not in self.libraries:
                module = str(sys._getframe(1).f_globals.get("__name__"))
                self.libraries[code.co_filename] = module if is_library(module) else ""
            self.record(error, self.libraries[code.co_filename])

    def record(self, error: BaseException, library: str) -> None:
        """Records the feature behind an exception, once it has left the probing libraries."""
        if self.pending is not None and any(
            self.pending[0] is item for item in (error, error.__context__)
        ):
            feature: Optional[str] = self.pending[1]
        else:
            feature = missing_feature(error, library)
        if feature is not None:
            self.pending = error, feature
            top = library.partition(".")[0]
            if top not in PROBING and top not in getattr(sys, "stdlib_module_names"):
                self.reached[feature] = True

    def reset(self) -> List[Tuple[str, str]]:
        """Returns notices about the limits that were reached since the last reset."""
        notices = [(name, "") for name, is_reached in self.reached.items() if is_reached]
        self.reached, self.pending = dict.fromkeys(self.reached, False), None
        if RUNTIME is not None:
            stubs = iter(RUNTIME.pop_stub, None)
            notices += [("stub", text) for text in stubs if not text.startswith(QUIET_STUBS)]
        return notices


def missing_feature(error: Any, library: str) -> Optional[str]:
    """The feature whose absence explains an exception in a frame of `library`."""
    if type(error) is RuntimeError and library == "threading":
        return "threads" if "start new thread" in str(error) else None
    if type(error) is RuntimeError and error.args == (os.strerror(errno.EAGAIN),):
        return "threads"  # from C++'s std::thread
    if type(error) is AttributeError and getattr(error, "obj") is os:
        return "processes" if str(getattr(error, "name")).startswith(PROCESS_FUNCTIONS) else None
    module = str(error.name) if type(error) is ModuleNotFoundError else library
    return FEATURES.get(module) or FEATURES.get(module.partition(".")[0])
