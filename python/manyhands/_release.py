"""Fetches the runtimes that are not on this machine from the release, with `manyhands download`.

The program finds the sources, verifies the files and caches them. The release's index describes
every runtime, so only the wheel that a call needs is downloaded.
"""

from __future__ import annotations

import contextlib
import functools
import json
import os
import subprocess
import sys
import threading
from dataclasses import replace
from importlib import metadata
from pathlib import Path
from typing import Dict, List, Optional, Sequence, Set, Tuple

from . import _runtime
from ._program import find_program
from ._runtime import Runtime

INDEX_PREFIX = "manyhands-runtimes-"

ADVICE = ("run `manyhands download runtimes --from URL-OR-FOLDER` with the location of the release "
          "files, or ask your grid's operator to run `manyhands coordinator release`")

INDEX_LOCK = threading.Lock()
"""Keeps concurrent calls from each asking for the index."""


class DownloadError(RuntimeError):
    """The release has a file, but it could not be put on this machine."""


def runtimes(profile: Optional[str] = None) -> Tuple[Runtime, ...]:
    """Like `_runtime.runtimes`, with the release's runtimes in place of the missing packages."""
    found: List[Runtime] = []
    for package in _runtime.PACKAGES:
        local = _runtime.find_first_party(package)
        if not local:
            with INDEX_LOCK:
                local = index(profile).get(package, ())
        found += local
    return (*found, *_runtime.THIRD_PARTY)


@functools.lru_cache(maxsize=None)
def index(profile: Optional[str]) -> Dict[str, Tuple[Runtime, ...]]:
    """The release's runtimes by package; empty if no source offers them."""
    path = download("runtime-index", profile)
    if path is None:
        return {}
    release = path.stem.removeprefix(INDEX_PREFIX)

    def described(package: str) -> Tuple[Runtime, ...]:
        wheel = path.with_name(f"{package}-{release}-py3-none-any.whl")
        found = _runtime.parse_manifest(package, release, wheel, manifests[package])
        return tuple(replace(runtime, is_on_demand=True) for runtime in found)

    try:
        manifests = json.loads(path.read_bytes())
        return {name: described(name) for name in _runtime.PACKAGES if name in manifests}
    except (OSError, LookupError, TypeError, ValueError) as error:
        raise DownloadError(f"the index of runtimes {path} is unreadable ({error!r})") from None


def is_unpacked(runtime: Runtime) -> bool:
    """Whether the cache has all files of the runtime, so that its wheel is not needed."""
    return all(map(_runtime.is_cached, runtime.pinned))


def is_present(runtime: Runtime) -> bool:
    """Whether a first-party runtime is on this machine."""
    has_source = runtime.source is not None and runtime.source.exists()
    return runtime.is_first_party and (has_source or is_unpacked(runtime))


def install(runtime: Runtime, profile: Optional[str]) -> bool:
    """Downloads and unpacks a runtime if necessary. Returns False if no source has it now."""
    if not runtime.is_on_demand or is_unpacked(runtime):
        return True
    with _runtime.FETCH_LOCK:
        wheel = download_wheel(runtime.package, profile)
        if wheel is None:
            return False
        try:
            for pinned in runtime.pinned:
                _runtime.path_of(replace(runtime, source=wheel), pinned)
        except OSError as error:
            raise DownloadError(f"cannot unpack {wheel.name} into {_runtime.runtimes_folder()}: "
                                f"{error.strerror or error}") from None
    return True


def download_wheel(package: str, profile: Optional[str]) -> Optional[Path]:
    """Like `download`, for the wheel of a package."""
    return download(package.removeprefix("manyhands_").replace("_", "-"), profile)


def download(name: str, profile: Optional[str]) -> Optional[Path]:
    """A verified file of the release. None if it is not offered, or the program cannot download."""
    options = [] if profile is None else ["--profile", profile]
    try:
        process = subprocess.Popen(
            [find_program(), *options, "download", name, "--if-available"],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            env={**os.environ, "NO_COLOR": "1"})
    except FileNotFoundError:
        return None
    with process:
        assert process.stdout is not None
        try:
            message = relay_progress(process)
            path = process.stdout.read().decode(errors="surrogateescape").rstrip("\r\n")
        except BaseException:
            process.kill()  # the next download resumes this one
            raise
    if process.returncode == 0:
        return Path(path) if path else None
    if message.startswith("unrecognized subcommand"):  # a program of an earlier release
        return None
    status = process.returncode
    ending = f"was killed by signal {-status}" if status < 0 else f"exited with status {status}"
    raise DownloadError(f"`manyhands download {name}` failed: {message or f'it {ending}'}")


def relay_progress(process: "subprocess.Popen[bytes]") -> str:
    """Copies the program's progress to `sys.stderr`, which notebooks show. Returns its error."""
    assert process.stderr is not None
    with open(process.stderr.fileno(), encoding="utf-8", errors="replace", newline="",
              closefd=False) as lines:
        for line in lines:
            if line.startswith("error: "):
                return (line.removeprefix("error: ") + lines.read()).strip()
            print(line, end="", file=sys.stderr, flush=True)
    return ""


def announce_third_party(runtime: Runtime, candidates: Sequence[Runtime]) -> None:
    """Tells the user, once, that calls run on a third-party runtime, and how to avoid that."""
    if {it.package for it in candidates}.issuperset(_runtime.PACKAGES):
        kind = "modules"
        advice = ("Manyhands' own runtimes cannot run this function. If they lack a compiled "
                  "package, build it for them with `manyhands python add NAME`.")
    else:
        kind = "release"
        advice = f"To get Manyhands' own faster, 64-bit runtimes, {ADVICE}."
    if claim_notice(kind):
        print(f"note: using the third-party Python runtime {runtime.name}, a 32-bit build whose "
              f"results can differ from this machine's.\n{advice}", file=sys.stderr)


NOTICED: Set[str] = set()
"""The notices that this process has considered, which suffices if the cache is read-only."""


def claim_notice(kind: str) -> bool:
    """Records that the user gets a notice. Returns False if this version has given it before."""
    if kind in NOTICED:
        return False
    NOTICED.add(kind)
    try:
        version = metadata.version("manyhands-grid")
    except metadata.PackageNotFoundError:
        version = "source"
    marker = _runtime.cache_folder() / "notices" / f"third-party-{kind}-{version}"
    with contextlib.suppress(OSError):
        marker.parent.mkdir(parents=True, exist_ok=True)
        try:
            marker.touch(exist_ok=False)
        except FileExistsError:
            return False
    return True
