"""Computes one unit in a container, whose `/in` and `/out` both lead to its working folder."""

from __future__ import annotations

import hashlib
import os
import platform
import sys
import time
import warnings
from typing import Any, Dict, List, Optional, TextIO, Tuple

from .._sandbox import entry
from .._sandbox.entry import Guest, Outcome, Packet
from . import entropy, numba
from .environment import ExportedEnvironment
from .files import ScannedFiles, copy_inputs
from .streams import Relay


def fork_by_default(module: Any) -> None:
    """Only a forked child has the scientist's functions. Python 3.14 has another default."""
    module._default_context._default_context = module._concrete_contexts["fork"]


class NativeGuest(Guest):
    """A program in the image's Python. If replicas are compared, its outcomes have no times."""

    library_hooks = {"multiprocessing.context": fork_by_default}

    def __init__(self, root: str, is_compared: bool) -> None:
        self.is_compared, self.relay = is_compared, Relay()
        self.warnings: List[str] = []
        self.has_dropped_errors = False
        if is_compared:
            warnings.showwarning = self.keep_warning
        super().__init__(root, self.relay.streams, ExportedEnvironment, ScannedFiles)

    def keep_warning(self, message: Any, category: Any, filename: str, lineno: int,
                     file: Optional[TextIO] = None, line: Optional[str] = None) -> None:
        """Separates Python's warnings, which replicas agree on, from the rest of standard error."""
        self.warnings.append(warnings.formatwarning(message, category, filename, lineno, line))

    def finish_loading(self) -> None:
        numba.compile_pending()

    def take_printed(self) -> Tuple[str, str]:
        printed, errors = self.relay.take()
        if not self.is_compared:
            return printed, errors
        self.has_dropped_errors |= bool(errors)
        texts, self.warnings = self.warnings, []
        return printed, "".join(texts)

    def call(self, packet: Packet) -> Outcome:
        started = time.monotonic()
        outcome = super().call(packet)
        if not self.is_compared:
            outcome["seconds"] = time.monotonic() - started
        return outcome

    def run_unit(self, packets: List[Packet]) -> List[Outcome]:
        outcomes = super().run_unit(packets)
        for outcome in outcomes:
            if "error" in outcome:
                outcome["versions"] = self.versions()
        if self.has_dropped_errors:
            outcomes[0].setdefault("notices", []).append(("stderr", ""))
        return outcomes

    def versions(self) -> Dict[str, str]:
        """The versions of Python and of the program's libraries that could be imported."""
        names = sorted({name.partition(".")[0] for name in self.header["imports"]})
        found = {name: str(getattr(sys.modules[name], "__version__", ""))
                 for name in names if name in sys.modules}
        return {"Python": platform.python_version(), **found}


def main() -> None:
    """The only argument is the number of replicas that must agree."""
    is_compared = int(sys.argv[1]) > 1
    # This package stays importable. The job's other folders must not pass for packages.
    work = sys.path.pop(0)
    with open(f"{work}/calls", "rb") as file:
        # The unit's seed has only 31 bits, so it would repeat in a large job.
        entropy.install(hashlib.sha256(os.environb[b"MANYHANDS_SEED"] + file.read()).digest())
    with entry.restoring_runtime():
        entry.GUESTS[:] = [NativeGuest(copy_inputs(work), is_compared)]
    entry.step()
