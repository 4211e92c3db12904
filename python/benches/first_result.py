"""Measures the CPU time and memory that a new host needs for its first SciPy and pandas results.

    XDG_CACHE_HOME=EMPTY_FOLDER MANYHANDS_RUNTIMES=FOLDER python python/benches/first_result.py

Needs Linux, manyhands, pandas and scipy. The time includes the coordinator's. The floor is a
native Python that imports the package and makes the same call.
"""

import concurrent.futures
import contextlib
import os
import re
import time
from pathlib import Path
from typing import Dict

from engines import children, cpu_seconds
from manyhands import Grid


def root() -> float:
    from scipy.optimize import brentq

    return float(brentq(lambda x: x * x - 4, 0, 10))


def mean() -> float:
    import pandas

    return float(pandas.Series([1, 2]).mean())


def peak_mib(process: int) -> float:
    """The largest peak resident memory of a process or any of its descendants."""
    with contextlib.suppress(OSError, IndexError):  # The process has ended.
        own = re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{process}/status").read_text())[0]
        return max([int(own) / 1024, *map(peak_mib, children(process))])
    return 0


def main() -> None:
    with Grid.local(slots=1, progress=False) as grid:
        spent = 0.0
        floors: Dict[object, float] = {}
        for name, function in {"scipy_first": root, "scipy_next_job": root, "pandas": mean}.items():
            started = time.process_time()
            expected = function()
            native = floors.setdefault(function, time.process_time() - started)
            call, peak = grid.submit(function), 0.0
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
