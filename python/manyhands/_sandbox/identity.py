"""The process id and the host name. Both are often used as seeds, so each call gets its own."""

from __future__ import annotations

import contextlib
import importlib
import os
import sys
from typing import Any

PROCESS_IDS = 10**9
"""With Linux's 22 bits, two of 2,000 calls would share an id in every third job."""


class Identity:
    """Replaces the functions that report them, before the program imports those."""

    def __init__(self) -> None:
        self.pid, self.host = 1, "localhost"
        setattr(os, "getpid", lambda: self.pid)
        if hasattr(os, "uname"):
            self.system = os.uname()
            setattr(os, "uname", self.uname)
        for module, name, function in [
            ("_thread", "get_native_id", lambda: self.pid),
            ("threading", "get_native_id", lambda: self.pid),
            ("_socket", "gethostname", lambda: self.host),
            ("socket", "gethostname", lambda: self.host),
        ]:
            # The public modules copy these functions, unless they are imported already.
            if module.startswith("_") or module in sys.modules:
                with contextlib.suppress(ImportError):
                    setattr(importlib.import_module(module), name, function)

    def uname(self) -> Any:
        """`os.uname`, with this call's host name."""
        return os.uname_result((self.system[0], self.host, *self.system[2:]))

    def renew(self) -> None:
        """Draws the ids for the next call."""
        number = int.from_bytes(os.urandom(12), "little")
        self.pid, self.host = 2 + number % PROCESS_IDS, f"node{(number >> 48) % 10**12:012}"
        if "platform" in sys.modules:
            setattr(sys.modules["platform"], "_uname_cache", None)
