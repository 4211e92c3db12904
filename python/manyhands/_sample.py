"""Times a sample of a large job's calls, to choose the size of its units."""

from __future__ import annotations

import time
from dataclasses import replace
from typing import List, Optional

from ._calls import Call
from ._files import Files
from ._job_folder import JobOptions
from ._outcomes import Receiver
from ._owner import Owner
from ._progress import Progress
from ._run import Run
from ._sizes import SAMPLE, Plan
from ._source import Bundle

SAMPLE_SECONDS = 60
"""How long to wait for the sample."""


def sample_job(grid: Owner, bundle: Bundle, calls: List[Call], options: JobOptions,
               shows_progress: Optional[bool]) -> Run:
    """A small job with copies of some calls. Its results are discarded, so it needs no quorum."""
    size = sum(SAMPLE)
    selected = [calls[index * len(calls) // size] for index in range(size)]
    copies = [Call(call.packet, call.serial) for call in selected]
    renamed = replace(bundle, name=f"{bundle.name} (timing sample)")
    progress = Progress(copies, renamed.name, shows_progress)
    receiver = Receiver(grid, progress, (), Files(), is_sample=True)
    options = replace(options, confidence=None, quorum=1)
    return Run(grid, copies, lambda: Plan(SAMPLE), receiver).with_bundle(renamed, options)


def await_sample(sample: Run, calls: List[Call]) -> float:
    """Returns the seconds per call. If the sample times out, calls are assumed to be long."""
    end = time.monotonic() + SAMPLE_SECONDS
    while sample.is_alive() and time.monotonic() < end and not all(call.done() for call in calls):
        sample.join(0.1)
    for call in sample.calls:
        call.cancel()
    return sample.seconds or SAMPLE_SECONDS / SAMPLE[0]
