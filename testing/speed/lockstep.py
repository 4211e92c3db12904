"""Runs tasks in alternating time slices, and measures what each consumes.

The speed of a shared machine changes from second to second. Tasks that advance together see the
same changes, so the ratio of their costs is far more stable than the costs themselves.
"""

import ctypes
import os
import platform
import select
import signal
import struct
import time
from collections.abc import Iterable

# Long enough to make refilling the caches after a switch negligible.
SLICE_S = 0.02
RUN_S_MAX = 1_800

PERF_EVENT_OPEN = {"x86_64": 298, "aarch64": 241}
# The `type` and `config` of a `perf_event_attr`.
CYCLES = (0, 0)


def use_one_core() -> None:
    """Pins this process and its future children."""
    os.sched_setaffinity(0, [max(os.sched_getaffinity(0))])


def open_counter(pid: int) -> int | None:
    """Counts the cycles of a process and its future threads, if the machine allows that."""
    size, inherit = 64, 2
    attributes = struct.pack("=IIQ24xQ16x", CYCLES[0], size, CYCLES[1], inherit)
    number = PERF_EVENT_OPEN.get(platform.machine(), -1)
    descriptor: int = ctypes.CDLL(None).syscall(number, attributes, pid, -1, -1, 0)
    return descriptor if descriptor >= 0 else None


class Task:
    """The work of a child process, from now until the descriptor `done` becomes readable."""

    def __init__(self, pid: int, done: int, weight: float) -> None:
        """Stops the process. Its time slices will be proportional to `weight`."""
        self.pid, self.done, self.weight = pid, done, weight
        os.kill(pid, signal.SIGSTOP)
        self.counter = open_counter(pid)
        self.started_s = self.clock()
        self.cpu_s = 0.0
        self.cycles = 0

    def clock(self) -> float:
        # This is Linux's `clock_getcpuclockid`, which Python lacks.
        return time.clock_gettime(~self.pid << 3 | 2)

    def cost(self) -> float:
        return self.cycles or self.cpu_s

    def advance(self, seconds: float) -> bool:
        """Runs one time slice. Returns whether the task has finished."""
        os.kill(self.pid, signal.SIGCONT)
        if not select.select([self.done], [], [], seconds)[0]:
            os.kill(self.pid, signal.SIGSTOP)
            return False
        self.cpu_s = self.clock() - self.started_s
        if self.counter is not None:
            self.cycles = struct.unpack("=Q", os.read(self.counter, 8))[0]
            os.close(self.counter)
        return True


def run(tasks: Iterable[Task]) -> None:
    pending = list(tasks)
    weight_min = min(task.weight for task in pending)
    deadline = time.monotonic() + RUN_S_MAX
    while pending:
        if time.monotonic() > deadline:
            raise TimeoutError(f"a round took longer than {RUN_S_MAX} s")
        pending = [it for it in pending if not it.advance(SLICE_S * it.weight / weight_min)]
