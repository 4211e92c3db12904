"""Batches calls that are submitted in quick succession into one job."""

from __future__ import annotations

import threading
import time
from typing import Callable, Dict, List, Tuple

from ._calls import Call
from ._source import Bundle

DELAY_SECONDS = 0.05
"""A batch is submitted after this long without a new call."""


class Batcher:
    """Collects calls until submissions pause, then starts one job per function."""

    def __init__(self, start: Callable[[Bundle, List[Call]], None]) -> None:
        self.start = start
        self.lock = threading.Lock()
        self.jobs: Dict[Tuple[int, Bundle], List[Call]] = {}
        self.last_added_at = 0.0

    def add(self, bundle: Bundle, call: Call) -> None:
        with self.lock:
            is_first = not self.jobs
            # Calls share a job only if the function and everything it uses are equal.
            # A call goes into a later job than the futures among its arguments.
            self.jobs.setdefault((call.depth, bundle), []).append(call)
            call.flush_batch = self.flush
            self.last_added_at = time.monotonic()
        if is_first:
            threading.Thread(target=self.wait, daemon=True).start()

    def wait(self) -> None:
        """Flushes once no call has arrived for the batch delay."""
        while (remaining := self.last_added_at + DELAY_SECONDS - time.monotonic()) > 0:
            time.sleep(remaining)
        self.flush()

    def flush(self) -> None:
        """Starts all pending calls."""
        # Hold the lock until the jobs have started, so that a shutdown sees all of them.
        with self.lock:
            jobs, self.jobs = self.jobs, {}
            for (_, bundle), calls in sorted(jobs.items(), key=lambda job: job[0][0]):
                for call in calls:
                    call.flush_batch = None
                self.start(bundle, calls)
