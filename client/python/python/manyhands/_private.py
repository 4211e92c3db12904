"""A private grid on this machine: a coordinator and a worker, which end with the process that wanted them.

This file runs as a process of its own between the two and Python. Its standard input is open as long as whoever
started it lives, also if that is killed, so nothing is left behind.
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
from typing import IO, Any, List, Optional

START_SECONDS = 60
STOP_SECONDS = 15
POLL_SECONDS = 1
RUNTIME_BYTES_MIN = 1 << 20
CPU_ATTEMPTS = 5
JOB_MEMORY_MIB_MAX = 4096


class Private:
    """The processes of a private grid, as those see them who use it. Closing it ends them and removes their folder."""

    def __init__(
        self,
        program: str,
        cache: str,
        slots: Optional[int] = None,
        slot_memory: Optional[str] = None,
    ) -> None:
        lent = slot_memory or default_slot_memory()
        wanted = json.dumps({"program": program, "cache": cache, "slots": slots, "memory": lent})
        # A group of its own: Ctrl-C is for the scientist's program, which may want its results still.
        apart: Any = {"creationflags": 0x200} if os.name == "nt" else {"start_new_session": True}
        self.process = subprocess.Popen(
            [sys.executable, "-I", os.path.abspath(__file__), wanted],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            encoding="utf-8",
            **apart,
        )
        assert self.process.stdout is not None
        said = self.process.stdout.readline()
        answer = json.loads(said) if said else {"error": "it ended without a word"}
        if "error" in answer:
            self.close()
            raise RuntimeError(f"the private grid did not start: {answer['error']}")
        self.profile: str = answer["profile"]

    def is_closed(self) -> bool:
        """Whether it was told to end, or ended by itself."""
        assert self.process.stdin is not None
        has_ended = self.process.poll() is not None or not os.path.isdir(self.profile)
        return self.process.stdin.closed or has_ended

    def cpu_seconds(self) -> Optional[float]:
        """The CPU time that its processes have used; None if it is closed or the OS cannot tell."""
        if self.is_closed():
            return None
        for _ in range(CPU_ATTEMPTS):
            try:
                return tree_cpu_seconds(self.process.pid)
            except OSError:  # there is no /proc, or a process ended while it was being read
                pass
        return None

    def close(self) -> None:
        """Ends the processes and waits for that, also if another thread has begun to."""
        assert self.process.stdin is not None and self.process.stdout is not None
        self.process.stdin.close()
        self.process.wait()
        self.process.stdout.close()


def default_slot_memory() -> str:
    """Admits every job that this machine can hold.

    A slot must also have room to compile the runtime, which can take more than the job's limit.
    """
    try:
        installed = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") >> 20
    except (AttributeError, OSError, ValueError):  # Windows has no sysconf
        installed = JOB_MEMORY_MIB_MAX
    return f"{min(installed, JOB_MEMORY_MIB_MAX)} MiB"


def tree_cpu_seconds(process: int) -> float:
    """The CPU time of a process and its descendants, including those that have ended."""
    fields = Path(f"/proc/{process}/stat").read_bytes().rpartition(b")")[2].split()
    own, reaped = (sum(map(int, fields[at:at + 2])) / os.sysconf("SC_CLK_TCK") for at in (11, 13))
    # /proc counts in ticks of 10 ms. This is the clock that clock_getcpuclockid(3) returns.
    with contextlib.suppress(OSError):
        own = time.clock_gettime(~process << 3 | 2)
    threads = Path(f"/proc/{process}/task").iterdir()
    children = [int(pid) for thread in threads for pid in (thread / "children").read_text().split()]
    return own + reaped + sum(map(tree_cpu_seconds, children))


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

    def line(self) -> str:
        """The next line that it prints: it is ready then."""
        assert self.process.stdout is not None
        line = self.process.stdout.readline()
        if not line:
            raise RuntimeError(last_line(self.log))
        return line.strip()

    def stop(self) -> None:
        """Asks it to end, and insists after a while."""
        self.process.terminate()
        try:
            self.process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()


def last_line(log: str) -> str:
    """What a process said last."""
    with open(log, encoding="utf-8", errors="replace") as file:
        lines = file.read().split("\n")
    said = [line for line in lines if line.strip()]
    return said[-1] if said else "it left no message"


def run(program: str, *arguments: str) -> str:
    """What a command answers."""
    ran = subprocess.run(
        [program, *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, encoding="utf-8", timeout=START_SECONDS
    )
    if ran.returncode != 0:
        raise RuntimeError(ran.stderr.strip())
    return ran.stdout.strip()


def settings(invite: str, folder: str, slots: Optional[int], memory: str) -> str:
    """A worker's settings: it has the machine for itself, and speaks to nobody else. JSON's texts are TOML's, too."""
    lines = [
        f"invite = {json.dumps(invite)}",
        f"data_dir = {json.dumps(folder)}",
        'nickname = "this machine"',
        'priority = "inherited"',
        "always = true",
        "lan = false",
        f"slots = {slots or json.dumps('auto')}",
        f"slot_memory = {json.dumps(memory)}",
    ]
    return "\n".join([*lines, "[peers]", 'mode = "off"', ""])


def keep_compiled(worker: str, cache: str) -> None:
    """Lets the worker find what another private grid has compiled: for a large runtime that takes many seconds."""
    if os.name == "nt":  # few may create links, and a slot's container could not follow one
        return
    kept = os.path.join(cache, "compiled")
    try:
        os.makedirs(kept, mode=0o700, exist_ok=True)
        os.mkdir(worker, mode=0o700)
        os.symlink(kept, os.path.join(worker, "modules"), target_is_directory=True)
    except OSError:  # then it is compiled anew
        pass


def link_runtimes(source: Path, target: Path, cache: Path) -> None:
    """Gives the runtimes among the blobs in `source` the same places in `target`, so that nobody has to send them there.

    Blobs are named by their content and never change. Where no links can be made, they are sent as always.
    """
    if os.name == "nt":  # linked files share one access list, and each grid's slots need their own
        return
    with contextlib.suppress(OSError):
        sizes = {file.stat().st_size for file in (cache / "runtimes").iterdir()}
        for blob in [*source.glob("coordinator/blobs/??/*"), *source.glob("worker/blobs/whole/*")]:
            size, link = blob.stat().st_size, target / blob.relative_to(source)
            if size >= RUNTIME_BYTES_MIN and (size in sizes or is_module(blob)) and not link.exists():
                link.parent.mkdir(parents=True, exist_ok=True)
                os.link(blob, link)
                # A coordinator sweeps old blobs that no job names.
                link.touch()


def is_module(path: Path) -> bool:
    """Whether the file is WebAssembly."""
    with path.open("rb") as file:
        return file.read(4) == b"\0asm"


def heritage(program: str, cache: Path) -> Path:
    """Where private grids leave their runtimes for the next one. What another version left is removed."""
    folder = cache / "blobs" / str(int(os.path.getmtime(program)))
    for other in set(folder.parent.glob("*")) - {folder}:
        shutil.rmtree(other, ignore_errors=True)
    return folder


def supervise(children: List[Child]) -> None:
    """Waits for the end of standard input, or of a child: its calls would wait forever."""
    reader = threading.Thread(target=os.read, args=(sys.stdin.fileno(), 1), daemon=True)
    reader.start()
    while reader.is_alive():
        for child in children:
            status = child.process.poll()
            if status is not None:
                problem = f"the private grid's {child.name} ended with status {status}"
                print(f"{problem}; its last message: {last_line(child.log)}", file=sys.stderr)
                return
        reader.join(POLL_SECONDS)


def serve(wanted: Any, place: str, children: List[Child], answers: IO[str]) -> None:
    """Starts the grid, says where it is, and waits until nobody wants it any more."""
    program = wanted["program"]
    data, profile, config = (os.path.join(place, name) for name in ("coordinator", "scientist", "worker.toml"))
    cache = Path(wanted["cache"])
    kept = heritage(program, cache)
    keep_compiled(os.path.join(place, "worker"), wanted["cache"])
    link_runtimes(kept, Path(place), cache)
    coordinator = ["coordinator", "--data", data, "--listen", "127.0.0.1:0"]
    children.append(Child(program, coordinator, os.path.join(place, "coordinator.log")))
    children[0].line()
    run(program, "--profile", profile, "join", run(program, "invite", "--data", data, "--role", "scientist"))
    invite = run(program, "invite", "--data", data, "--role", "worker")
    with open(config, "w", encoding="utf-8") as file:
        file.write(settings(invite, os.path.join(place, "worker"), wanted["slots"], wanted["memory"]))
    children.append(Child(program, ["worker", "--yes", "--config", config], os.path.join(place, "worker.log")))
    children[1].line()
    print(json.dumps({"profile": profile}), file=answers, flush=True)
    supervise(children)
    link_runtimes(Path(place), kept, cache)


def main() -> None:
    """Serves whoever started this process."""
    os.umask(0o077)
    children: List[Child] = []
    with tempfile.TemporaryDirectory(prefix="manyhands-private-") as place:
        try:
            serve(json.loads(sys.argv[1]), place, children, sys.stdout)
        except (OSError, RuntimeError, subprocess.TimeoutExpired) as error:
            print(json.dumps({"error": str(error)}), flush=True)
        finally:
            # `Private.is_closed` checks for the profile, so it must disappear in one step.
            with contextlib.suppress(OSError):
                os.rename(os.path.join(place, "scientist"), os.path.join(place, "ended"))
            # The worker first, so that it can say goodbye.
            for child in reversed(children):
                child.stop()


if __name__ == "__main__":
    main()
