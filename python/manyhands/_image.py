"""`Grid(image=...)`: checks the options, builds the image, and explains what it lacks."""

from __future__ import annotations

import os
import platform
import sys
import threading
from dataclasses import dataclass
from typing import Any, Dict, List, Optional, Union

from ._files import Files
from ._private import run
from ._program import find_program
from ._values.remote import RemoteError
from ._values.untrusted import sanitize

Source = Union[str, "os.PathLike[str]"]

PYTHON = "python3"
CORES_MAX = 1024
VERSION_LENGTH_MAX = 40

NOTICE_SECONDS = 2.0
"""Finding an image in the cache takes less time than this."""

DISAGREEMENT = (
    "the call depends on the machine, the clock or an unseeded generator of compiled code; seed "
    "it and print no times, or trust one result with quorum=1 or hosts=GROUP"
)


@dataclass(frozen=True)
class Image:
    """The software that calls run in, by the absolute path of its source."""

    path: str

    @property
    def name(self) -> str:
        return f"the image {os.path.basename(self.path)}"

    def build(self) -> None:
        """Builds the image unless it is cached. A job would do that too, but silently."""
        text = f"building {self.name}; this can take minutes, and is done once"
        notice = threading.Timer(NOTICE_SECONDS, print, [text], {"file": sys.stderr, "flush": True})
        notice.start()
        try:
            run(find_program(), "image", self.path, timeout=None)
        except RuntimeError as error:
            problem = str(error).partition("error: ")[2] or error
            raise RuntimeError(f"cannot build {self.name}: {problem}") from None
        finally:
            notice.cancel()

    def failure(self, reason: str) -> Optional[Exception]:
        """The exception for a unit that failed in one of the ways that only native units can."""
        if f"`{PYTHON}` cannot start" in reason:
            return RemoteError("", f"{self.name} has no `{PYTHON}`; add Python to it ({reason})")
        if "exceeded its limit of" in reason and " of memory " in reason:
            return MemoryError(f"{reason.partition(' (')[0]}; raise it with Grid(memory=...)")
        if reason.startswith("the results of hosts "):
            return RemoteError("", f"{reason.partition(' in `')[0]}: {DISAGREEMENT}")
        return None

    def notes(self, outcome: Dict[str, Any], error: Exception) -> List[str]:
        """Notes on missing packages and other versions, for a call's untrusted outcome."""
        versions, module = outcome.get("versions"), outcome["error"].get("missing_module")
        if type(versions) is not dict:
            return []
        if isinstance(module, str) and module.isidentifier() and module not in versions:
            return [f"{self.name} has no module {module}; add its package to the image"]
        if not outcome.get("loading") and not isinstance(error, (AttributeError, ImportError)):
            return []
        return [
            f"{name} is version {local_version(name)} here but "
            f"{sanitize(version[:VERSION_LENGTH_MAX])} in {self.name}; use the same in both"
            for name, version in versions.items()
            if type(version) is str and differs(name, version)
        ]


def local_version(name: str) -> str:
    """The version of Python or of a loaded library; empty if it is unknown."""
    if name == "Python":
        return platform.python_version()
    return str(getattr(sys.modules.get(name), "__version__", ""))


def differs(name: str, version: str) -> bool:
    """Whether both versions are known, and differ in their first two numbers."""
    local = local_version(name)
    return bool(local and version) and local.split(".")[:2] != version.split(".")[:2]


def parse(source: Optional[Source], cores: Optional[int], confidence: Optional[str],
          checkpoint: bool, files: Files) -> Optional[Image]:
    """The image of these options of a `Grid`. Raises if they do not go together."""
    if source is None:
        if cores is not None:
            raise ValueError("`cores` needs an `image`, because the sandbox has one core")
        return None
    if cores is not None and not (type(cores) is int and 0 < cores <= CORES_MAX):
        raise ValueError(f"cores is {cores!r}; it must be a whole number from 1 to {CORES_MAX}")
    if confidence is not None:
        raise ValueError(
            "`confidence` cannot be used with `image`, because honest hosts may get different "
            "native results; use `quorum`, or `hosts` with a group that you trust"
        )
    if checkpoint:
        raise ValueError("`checkpoint` cannot be used with `image`: an interrupted call restarts")
    for pattern in filter(os.path.isabs, (*files.inputs, *files.outputs)):
        raise ValueError(
            f"{pattern!r} is an absolute path, but an image is read-only; use relative paths in "
            "`inputs`, `outputs` and your function"
        )
    if not os.path.exists(source):
        raise FileNotFoundError(f"image: {os.fspath(source)!r} does not exist in {os.getcwd()}")
    return Image(os.path.abspath(source))
