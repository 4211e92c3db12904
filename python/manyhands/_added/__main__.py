"""`manyhands python`, whose arguments the program has already parsed."""

from __future__ import annotations

import contextlib
import shutil
import subprocess
import sys
from typing import List

from .._build.package import canonical
from .._release import ADVICE, runtimes
from .._runtime import PLAIN_PACKAGE
from . import addresses, store
from .builder import Builder

FAILED, BAD_INPUT = 1, 2


def lock(resources: contextlib.ExitStack) -> None:
    """Waits until no other command changes the store, and removes what a killed one has left."""
    if sys.platform != "linux":
        raise RuntimeError("building packages needs Linux; on Windows, use WSL")
    import fcntl

    store.root().mkdir(parents=True, exist_ok=True)
    file = resources.enter_context((store.root() / ".lock").open("w"))
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        print("waiting for another `manyhands python` command", flush=True)
        fcntl.flock(file, fcntl.LOCK_EX)
    for path in store.root().glob(".*"):
        if path.is_dir():
            shutil.rmtree(path, ignore_errors=True)


def add(arguments: List[str], resources: contextlib.ExitStack) -> None:
    lock(resources)
    runtime = runtimes()[0]
    if runtime.bits != 64:
        raise RuntimeError(f"compiled packages need the wheel {PLAIN_PACKAGE} of this release; "
                           + ("upgrade it" if runtime.is_first_party else ADVICE))
    scratch = store.root() / ".scratch"
    scratch.mkdir(exist_ok=True)
    resources.callback(shutil.rmtree, scratch, ignore_errors=True)
    Builder(scratch, resources).add(*arguments)


def remove(arguments: List[str], resources: contextlib.ExitStack) -> None:
    """Removes packages, and the dependencies that no other package has."""
    lock(resources)
    entries, names = store.packages(), set(map(canonical, arguments))
    for name in sorted(names - entries.keys()):
        raise ValueError(f"{name} is not added; see `manyhands python list`")
    others = [name for name, it in entries.items() if it.package.origin and name not in names]
    for other in others:
        for name in sorted(names & store.closure([other], entries).keys()):
            raise ValueError(f"{other} needs {name}; remove both")
    for name in sorted(store.closure(names, entries).keys() - store.closure(others, entries)):
        store.delete(store.folders_of(name))
        print(f"removed {name}")


def show(arguments: List[str], resources: contextlib.ExitStack) -> None:
    packages = (it.package for it in store.packages().values())
    rows = [(it.name, it.version, addresses.redact(it.origin) or "(dependency)")
            for it in packages]
    if not rows:
        return print("no packages are added; see `manyhands python add --help`")
    rows = [("NAME", "VERSION", "SOURCE"), *sorted(rows)]
    widths = [max(map(len, column)) for column in zip(*rows)]
    for row in rows:
        print("  ".join(map(str.ljust, row, widths)).rstrip())


def main(action: str, *arguments: str) -> int:
    try:
        with contextlib.ExitStack() as resources:
            {"add": add, "list": show, "remove": remove}[action](list(arguments), resources)
    except (KeyboardInterrupt, subprocess.CalledProcessError):  # the tool has shown its errors
        return FAILED
    except (OSError, RuntimeError, ValueError) as error:
        print(addresses.redact(f"error: {error}"), file=sys.stderr)
        return BAD_INPUT if isinstance(error, ValueError) else FAILED
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
