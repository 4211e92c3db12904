"""Measures the CPU time and memory that a new host needs for its first SciPy result.

    XDG_CACHE_HOME=EMPTY_FOLDER MANYHANDS_RUNTIMES=FOLDER python python/benches/first_result.py

Needs Linux, manyhands and scipy. The time includes the coordinator's. The floor is a native Python
that imports SciPy and makes the same call.
"""

import concurrent.futures
import contextlib
import os
import re
import time
from pathlib import Path

from engines import children, cpu_seconds
from manyhands import Grid


def root() -> float:
    from scipy.optimize import brentq

    return float(brentq(lambda x: x * x - 4, 0, 10))


def peak_mib(process: int) -> float:
    """The largest peak resident memory of a process or any of its descendants."""
    with contextlib.suppress(OSError, IndexError):  # The process has ended.
        own = re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{process}/status").read_text())[0]
        return max([int(own) / 1024, *map(peak_mib, children(process))])
    return 0


def main() -> None:
    started = time.process_time()
    expected = root()
    native = time.process_time() - started
    with Grid.local(slots=1, progress=False) as grid:
        spent = 0.0
        for name in ("scipy_first", "scipy_next_job"):
            call, peak = grid.submit(root), 0.0
            while not call.done():
                concurrent.futures.wait([call], timeout=0.2)
                peak = max(peak, *map(peak_mib, children(os.getpid())))
            assert call.result() == expected
            seconds = sum(map(cpu_seconds, children(os.getpid()))) - spent
            spent += seconds
            print(f"figure {name}_cpu {seconds:.3g} s")
            print(f"figure {name}_over_native {seconds / native:.3g} ratio")
            print(f"figure {name}_memory {peak:.0f} MiB", flush=True)


if __name__ == "__main__":
    main()
