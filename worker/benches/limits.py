#!/usr/bin/env python3
"""Measures a worker's shares and limits from outside: limits.py MANYHANDS [NAME...]

The names are those in MEASUREMENTS. Each of the two on shares takes ten minutes, on one core.
"""

import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from pathlib import Path

MERSENNE = Path(__file__).resolve().parents[2] / "tasks/wasm/mersenne.wasm"
MIB = 1 << 20
# Exponents whose units take about 0.2 s and 60 s.
SHORT, LONG = 5_501, 90_001


def figure(name: str, value: float, unit: str) -> None:
    print(f"figure {name} {value:.3f} {unit}", flush=True)


def samples(read: Callable[[], int], seconds: float) -> Iterator[int]:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        with suppress(FileNotFoundError, ProcessLookupError):
            yield read()
        time.sleep(0.01)


def process_tree(pid: int) -> list[int]:
    lists = Path(f"/proc/{pid}/task").glob("*/children")
    children = [int(child) for path in lists for child in path.read_text().split()]
    return [pid] + [it for child in children for it in process_tree(child)]


class Relay:
    """Counts the bytes of all connections to a port."""

    def __init__(self, port: int) -> None:
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.chunks: list[int] = []
        threading.Thread(target=self.accept, args=[port], daemon=True).start()

    def accept(self, port: int) -> None:
        while True:
            ends = self.listener.accept()[0], socket.create_connection(("127.0.0.1", port))
            for pair in ends, ends[::-1]:
                threading.Thread(target=self.copy, args=pair, daemon=True).start()

    def copy(self, source: socket.socket, target: socket.socket) -> None:
        with suppress(OSError):
            while chunk := source.recv(1 << 16):
                self.chunks.append(len(chunk))
                target.sendall(chunk)
            target.shutdown(socket.SHUT_WR)


class Lab:
    """Projects and one worker in the current folder."""

    def __init__(self, program: str, stack: ExitStack) -> None:
        self.program, self.stack, self.tables = program, stack, ""
        self.relays: list[Relay] = []

    def call(self, *args: str) -> str:
        command = [self.program, *args]
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()

    def serve(self, name: str, settings: str, ready: str, *args: str) -> int:
        Path(f"{name}.toml").write_text(f"lan = false\n{settings}")
        with open(f"{name}.log", "w") as log:
            command = [self.program, *args, "--config", f"{name}.toml", "--data", name]
            process = self.stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
        self.stack.callback(process.terminate)
        if not any(samples(lambda: ready in Path(log.name).read_text(), 60)):
            raise TimeoutError(Path(log.name).read_text())
        return process.pid

    def add_project(self, name: str, share: int, exponent: int, units: int, mib: int = 0) -> None:
        """Starts a project with one job. Each unit has an input of its own if `mib` is set."""
        self.serve(name, "listen = '127.0.0.1:0'", "manyhands://", "coordinator")
        profile = ["--profile", f"{name}-profile"]
        self.call(*profile, "join", self.call("invite", "--data", name, "--role", "scientist"))
        axis = f"axis = [{{ name = 'n', range = {{ start = 1, end = {units} }} }}]"
        if mib:
            axis = f"axis = [{{ name = 'n', files = '{name}-*.bin' }}]\n"
            axis += "input = [{ path = 'data', axis = 'n' }]"
            for unit in range(units):
                Path(f"{name}-{unit}.bin").write_bytes(os.urandom(mib * MIB))
        Path("job.toml").write_text(
            f"name = 'search'\nmodule = '{MERSENNE}'\nkind = 'step'\nargs = ['{exponent}']\n"
            f"outputs = ['result.txt']\nmemory = '16 MiB'\nquorum.size = 1\n{axis}"
        )
        self.call(*profile, "submit", "job.toml")
        invite = self.call("invite", "--data", name)
        port = invite.split(":")[2].partition("/")[0]
        self.relays.append(Relay(int(port)))
        invite = invite.replace(f":{port}/", f":{self.relays[-1].listener.getsockname()[1]}/")
        self.tables += f"[[project]]\nname = '{name}'\ninvite = '{invite}'\nshare = {share}\n"

    def start_worker(self, slots: int, settings: str = "") -> int:
        head = f"slots = {slots}\nalways = true\npriority = 'inherited'\npeers.mode = 'off'\n"
        text = f"{head}{settings}\n{self.tables}"
        return self.serve("worker", text, "connect", "worker", "--yes")

    def add_projects_with_inputs(self, units: int, mib: int) -> None:
        for name in "primes", "stars":
            self.add_project(name, 1, SHORT, units, mib)


def shares(lab: Lab, name: str, exponent: int) -> None:
    lab.add_project("primes", 3, SHORT, 20_000)
    lab.add_project("stars", 1, exponent, 20_000)
    lab.start_worker(1)
    time.sleep(600)
    status = json.loads(lab.call("worker", "status", "--json", "--data", "worker"))
    used = {project["name"]: project["computed_ms"] for project in status["projects"]}
    if work := status["slots"][0]["work"]:
        used[work["project"]] += work["cpu_ms"]
    figure(f"share_ratio_{name}", used["primes"] / used["stars"], "x")
    figure(f"share_computing_{name}", sum(used.values()) / 6_000, "%")


def traffic(lab: Lab) -> None:
    lab.add_projects_with_inputs(30, 1)
    lab.start_worker(2, "limits.network_per_day = '20 MiB'")
    time.sleep(30)
    figure("traffic_of_20_mib", sum(sum(relay.chunks) for relay in lab.relays) / MIB, "MiB")


def disk(lab: Lab) -> None:
    lab.add_projects_with_inputs(20, 8)
    lab.start_worker(2, "disk_max = '64 MiB'\ncheckpoint_interval = '1 s'")

    def used() -> int:
        return sum({it.st_ino: it.st_blocks * 512 for it in map(os.lstat, files())}.values())

    def files() -> Iterator[Path]:
        return Path("worker").rglob("*")

    figure("disk_of_64_mib", max(samples(used, 30)) / MIB, "MiB")


def memory(lab: Lab) -> None:
    for name in "primes", "stars":
        lab.add_project(name, 1, 21_701, 4, 150)
    worker = lab.start_worker(4, "limits.idle.memory = '400 MiB'")

    def used() -> int:
        texts = [Path(f"/proc/{pid}/status").read_text() for pid in process_tree(worker)]
        lines = [line.split() for text in texts for line in text.splitlines()]
        return sum(int(line[1]) << 10 for line in lines if line[0] in ("RssAnon:", "RssShmem:"))

    figure("memory_of_400_mib", max(samples(used, 30)) / MIB, "MiB")


def cpu(lab: Lab) -> None:
    for name in "primes", "stars":
        lab.add_project(name, 1, SHORT, 2_000)
    worker = lab.start_worker(2, "limits.idle.cpu = 25")

    def seconds() -> float:
        texts = [Path(f"/proc/{pid}/stat").read_text() for pid in process_tree(worker)]
        ticks = sum(int(it) for text in texts for it in text.rpartition(") ")[2].split()[11:15])
        return ticks / os.sysconf("SC_CLK_TCK")

    before = seconds()
    time.sleep(60)
    figure("cpu_of_25_percent", (seconds() - before) / 60 / 2 * 100, "%")


MEASUREMENTS: dict[str, Callable[[Lab], None]] = {
    "short": lambda lab: shares(lab, "short", SHORT),
    "long": lambda lab: shares(lab, "long", LONG),
    "traffic": traffic,
    "disk": disk,
    "memory": memory,
    "cpu": cpu,
}


def main() -> None:
    program = os.path.abspath(sys.argv[1])
    for name in sys.argv[2:] or MEASUREMENTS:
        with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
            os.chdir(folder)
            MEASUREMENTS[name](Lab(program, stack))


if __name__ == "__main__":
    main()
