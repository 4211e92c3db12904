"""Makes one job of calls that are submitted one by one within a moment."""

from __future__ import annotations

import threading
import time
from typing import Callable, Dict, List, Tuple

from ._calls import Call
from ._source import Bundle

MOMENT_SECONDS = 0.05
"""How long to wait for another call."""


class Gatherer:
    """Holds calls back until no more have come for a moment, and starts those of each function together."""

    def __init__(self, start: Callable[[Bundle, List[Call]], None]) -> None:
        self.start = start
        self.lock = threading.Lock()
        self.jobs: Dict[Tuple[int, Bundle], List[Call]] = {}
        self.latest = 0.0

    def add(self, bundle: Bundle, call: Call) -> None:
        """Takes a call up."""
        with self.lock:
            is_first = not self.jobs
            # A function is the same one as long as all is the same that it uses.
            # A call comes in a later job than the futures among its arguments.
            self.jobs.setdefault((call.depth, bundle), []).append(call)
            call.hurry = self.flush
            self.latest = time.monotonic()
        if is_first:
            threading.Thread(target=self.wait, daemon=True).start()

    def wait(self) -> None:
        """Starts what is held back when its moment is over."""
        while (left := self.latest + MOMENT_SECONDS - time.monotonic()) > 0:
            time.sleep(left)
        self.flush()

    def flush(self) -> None:
        """Starts all that is held back."""
        # The lock is held until they have started, so that a shutdown finds every one of them.
        with self.lock:
            jobs, self.jobs = self.jobs, {}
            for (_, bundle), calls in sorted(jobs.items(), key=lambda job: job[0][0]):
                for call in calls:
                    call.hurry = None
                self.start(bundle, calls)
