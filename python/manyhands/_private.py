"""A private grid: a coordinator and a worker on this machine, which stop with the client process.

This file also runs as their supervisor process. The supervisor stops them when the client writes to
its standard input or exits, so no process is left behind even if the client is killed. The end of
that input is not enough: a process that the client has forked keeps the pipe open.
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import Any, List, Optional

START_SECONDS = 60
STOP_SECONDS = 15
POLL_SECONDS = 1
RUNTIME_BYTES_MIN = 1 << 20
CPU_ATTEMPTS = 5
JOB_MEMORY_MIB_MAX = 4096

NATIVE_CACHE = "64 GiB"
"""Admits the largest image."""


class PrivateGrid:
    """A handle to a private grid. Closing it stops the processes and removes their folder.

    With `is_native`, its worker runs the native jobs of its own scientist.
    """

    def __init__(self, program: str, cache: str, slots: Optional[int] = None,
                 slot_memory: Optional[str] = None, is_native: bool = False) -> None:
        memory = slot_memory or default_slot_memory(is_native)
        request = json.dumps({"program": program, "cache": cache, "slots": slots, "memory": memory,
                              "is_native": is_native})
        self.owner = os.getpid()
        self.closing = threading.Lock()
        # Use a new process group: the client may still want its results after Ctrl-C.
        group: Any = {"creationflags": 0x200} if os.name == "nt" else {"start_new_session": True}
        self.process = subprocess.Popen(
            [sys.executable, "-I", os.path.abspath(__file__), request],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            encoding="utf-8",
            **group,
        )
        assert self.process.stdout is not None
        line = self.process.stdout.readline()
        reply = json.loads(line) if line else {"error": "its process exited without a message"}
        if "error" in reply:
            self.close()
            raise RuntimeError(f"the private grid did not start: {reply['error']}")
        self.profile: str = reply["profile"]

    def is_closed(self) -> bool:
        """Whether the grid was closed or has stopped by itself."""
        assert self.process.stdin is not None
        has_ended = self.process.poll() is not None or not os.path.isdir(self.profile)
        return self.process.stdin.closed or has_ended

    def cpu_seconds(self) -> Optional[float]:
        """The CPU time of the grid's processes; None if it is closed or the OS does not report it.
        """
        if self.is_closed():
            return None
        for _ in range(CPU_ATTEMPTS):
            try:
                return tree_cpu_seconds(self.process.pid)
            except OSError:  # there is no /proc, or a process ended while it was being read
                pass
        return None

    def close(self) -> None:
        """Stops the processes and waits for them. Safe to call from several threads.

        In a forked process it does nothing, because the grid belongs to the parent.
        """
        assert self.process.stdin is not None and self.process.stdout is not None
        if os.getpid() != self.owner:
            return
        with self.closing:
            if not self.process.stdin.closed:
                with contextlib.suppress(OSError):  # the supervisor has already exited
                    os.write(self.process.stdin.fileno(), b"\n")
                self.process.stdin.close()
        self.process.wait()
        self.process.stdout.close()


def default_slot_memory(is_native: bool = False) -> str:
    """A slot memory limit that admits every job that fits on this machine.

    A slot must also compile the runtime, which can take more memory than the job's limit.
    """
    try:
        installed = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") >> 20
    except (AttributeError, OSError, ValueError):  # Windows has no sysconf
        installed = JOB_MEMORY_MIB_MAX
    return f"{installed if is_native else min(installed, JOB_MEMORY_MIB_MAX)} MiB"


def tree_cpu_seconds(process: int) -> float:
    """The CPU time of a process and its descendants, including those that have ended."""
    fields = Path(f"/proc/{process}/stat").read_bytes().rpartition(b")")[2].split()
    own_seconds, reaped = (sum(map(int, fields[at:at + 2])) / os.sysconf("SC_CLK_TCK")
                           for at in (11, 13))
    # /proc counts in ticks of 10 ms. This is the clock that clock_getcpuclockid(3) returns.
    with contextlib.suppress(OSError):
        own_seconds = time.clock_gettime(~process << 3 | 2)
    threads = Path(f"/proc/{process}/task").iterdir()
    children = [int(pid) for thread in threads for pid in (thread / "children").read_text().split()]
    return own_seconds + reaped + sum(map(tree_cpu_seconds, children))


class Child:
    """A `manyhands` process whose log is a file."""

    def __init__(self, program: str, arguments: List[str], log: str) -> None:
        self.name, self.log = arguments[0], log
        with open(log, "wb") as errors:
            self.process = subprocess.Popen(
                [program, *arguments],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=errors,
                text=True,
                encoding="utf-8",
            )

    def read_line(self) -> str:
        """Reads a line of standard output. The first line signals that the process is ready."""
        assert self.process.stdout is not None
        line = self.process.stdout.readline()
        if not line:
            raise RuntimeError(last_line(self.log))
        return line.strip()

    def stop(self) -> None:
        """Terminates the process, and kills it after a timeout."""
        self.process.terminate()
        try:
            self.process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()


def last_line(log: str) -> str:
    with open(log, encoding="utf-8", errors="replace") as file:
        lines = [line for line in file.read().split("\n") if line.strip()]
    return lines[-1] if lines else "(the log is empty)"


def run(program: str, *arguments: str, timeout: Optional[float] = START_SECONDS) -> str:
    """Runs a command and returns its standard output."""
    process = subprocess.run(
        [program, *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True,
        encoding="utf-8", timeout=timeout
    )
    if process.returncode != 0:
        raise RuntimeError(process.stderr.strip())
    return process.stdout.strip()


def join_as_scientist(program: str, data: str, profile: str) -> None:
    invite = run(program, "invite", "--data", data, "--role", "scientist")
    run(program, "--profile", profile, "join", invite)


def require_isolation(program: str, folder: str) -> None:
    """Raises if this machine cannot run native jobs. A worker would only leave them waiting."""
    command = [program, "worker", "doctor", "--native", "--json", "--data", folder]
    process = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True,
                             encoding="utf-8", timeout=START_SECONDS)
    for finding in json.loads(process.stdout or "[]"):
        if finding["name"] == "native jobs" and not finding["ok"]:
            raise RuntimeError(f"`image` needs native jobs, but {finding['detail']}")


def settings(invite: str, folder: str, slots: Optional[int], memory: str,
             signer: Optional[str] = None) -> str:
    """The settings file of an always-on worker without peers. JSON strings are valid TOML.

    `signer` is the key whose native jobs it runs.
    """
    project = [f"invite = {json.dumps(invite)}"]
    if signer is not None:
        project = [f"cache_max = {json.dumps(NATIVE_CACHE)}", "[[project]]", *project,
                   f"native.signers = [{json.dumps(signer)}]",
                   f"native.images = {json.dumps(NATIVE_CACHE)}"]
    lines = [
        f"data_dir = {json.dumps(folder)}",
        'nickname = "this machine"',
        'priority = "inherited"',
        "always = true",
        "lan = false",
        f"slots = {slots or json.dumps('auto')}",
        f"slot_memory = {json.dumps(memory)}",
    ]
    return "\n".join([*lines, *project, "[peers]", 'mode = "off"', ""])


def link_module_cache(worker: str, cache: str) -> None:
    """Shares compiled modules between private grids, because a large runtime compiles slowly."""
    if os.name == "nt":  # symlinks need privileges, and a slot's container cannot follow them
        return
    compiled = os.path.join(cache, "compiled")
    try:
        os.makedirs(compiled, mode=0o700, exist_ok=True)
        os.mkdir(worker, mode=0o700)
        os.symlink(compiled, os.path.join(worker, "modules"), target_is_directory=True)
    except OSError:  # the worker then compiles the runtime again
        pass


def link_runtimes(source: Path, target: Path, cache: Path) -> None:
    """Hard-links the runtime blobs from `source` into `target`, to avoid transferring them.

    Blobs are content-addressed and immutable. If linking fails, they are transferred as usual.
    """
    if os.name == "nt":  # linked files share one access list, and each grid's slots need their own
        return
    with contextlib.suppress(OSError):
        sizes = {file.stat().st_size for file in (cache / "runtimes").iterdir()}
        for blob in [*source.glob("coordinator/blobs/??/*"), *source.glob("worker/blobs/whole/*")]:
            size, link = blob.stat().st_size, target / blob.relative_to(source)
            is_runtime = size >= RUNTIME_BYTES_MIN and (size in sizes or is_module(blob))
            if is_runtime and not link.exists():
                link.parent.mkdir(parents=True, exist_ok=True)
                os.link(blob, link)
                # The coordinator deletes old blobs that no job references.
                link.touch()


def is_module(path: Path) -> bool:
    """Whether the file is WebAssembly."""
    with path.open("rb") as file:
        return file.read(4) == b"\0asm"


def blob_cache(program: str, cache: Path) -> Path:
    """The folder that caches runtime blobs between private grids. Removes those of other versions.
    """
    folder = cache / "blobs" / str(int(os.path.getmtime(program)))
    for other in set(folder.parent.glob("*")) - {folder}:
        shutil.rmtree(other, ignore_errors=True)
    return folder


def supervise(children: List[Child], client: int) -> None:
    """Returns when the client is done, or when a child exits and calls would hang forever."""
    reader = threading.Thread(target=os.read, args=(sys.stdin.fileno(), 1), daemon=True)
    reader.start()
    while reader.is_alive() and os.getppid() == client:
        for child in children:
            status = child.process.poll()
            if status is not None:
                problem = f"the private grid's {child.name} exited with status {status}"
                print(f"{problem}; its last message: {last_line(child.log)}", file=sys.stderr)
                return
        reader.join(POLL_SECONDS)


def serve(request: Any, folder: str, children: List[Child]) -> None:
    """Starts the grid, prints its profile's path, and supervises it until the client is gone."""
    program, client = request["program"], os.getppid()
    data, profile = os.path.join(folder, "coordinator"), os.path.join(folder, "scientist")
    config, worker_dir = os.path.join(folder, "worker.toml"), os.path.join(folder, "worker")
    cache = Path(request["cache"])
    cached = blob_cache(program, cache)
    if request["is_native"]:
        require_isolation(program, worker_dir)
    link_module_cache(worker_dir, request["cache"])
    link_runtimes(cached, Path(folder), cache)
    coordinator = ["coordinator", "--data", data, "--listen", "127.0.0.1:0"]
    children.append(Child(program, coordinator, os.path.join(folder, "coordinator.log")))
    children[0].read_line()
    join_as_scientist(program, data, profile)
    invite = run(program, "invite", "--data", data, "--role", "worker")
    signer = run(program, "--profile", profile, "key") if request["is_native"] else None
    with open(config, "w", encoding="utf-8") as file:
        file.write(settings(invite, worker_dir, request["slots"], request["memory"], signer))
    children.append(Child(program, ["worker", "--yes", "--config", config],
                          os.path.join(folder, "worker.log")))
    children[1].read_line()
    print(json.dumps({"profile": profile}), flush=True)
    supervise(children, client)
    link_runtimes(Path(folder), cached, cache)


def main() -> None:
    os.umask(0o077)
    children: List[Child] = []
    with tempfile.TemporaryDirectory(prefix="manyhands-private-") as folder:
        try:
            serve(json.loads(sys.argv[1]), folder, children)
        except (OSError, RuntimeError, subprocess.TimeoutExpired) as error:
            print(json.dumps({"error": str(error)}), flush=True)
        finally:
            # `PrivateGrid.is_closed` checks for the profile, so remove it atomically.
            with contextlib.suppress(OSError):
                os.rename(os.path.join(folder, "scientist"), os.path.join(folder, "ended"))
            # Stop the worker first, so that it can disconnect cleanly.
            for child in reversed(children):
                child.stop()


if __name__ == "__main__":
    main()
