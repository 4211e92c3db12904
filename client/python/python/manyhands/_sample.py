"""Times a few of many calls, so that their job can have units of a good size."""

from __future__ import annotations

import time
from dataclasses import replace
from typing import List, Optional

from ._calls import Call
from ._files import Files
from ._outcomes import Receiver
from ._owner import Owner
from ._parcel import Wishes
from ._progress import Progress
from ._run import Run
from ._sizes import SAMPLE, Plan
from ._source import Bundle

SAMPLE_SECONDS = 60
"""How long the calls wait for their sample."""


def sample_of(
    grid: Owner, bundle: Bundle, calls: List[Call], wishes: Wishes, shows_progress: Optional[bool]
) -> Run:
    """A small job with copies of some calls. Its results are discarded, so it needs no quorum."""
    size = sum(SAMPLE)
    chosen = [calls[index * len(calls) // size] for index in range(size)]
    copies = [Call(call.packet, call.serial) for call in chosen]
    named = replace(bundle, name=f"{bundle.name} (timing sample)")
    progress = Progress(copies, named.name, shows_progress)
    receiver = Receiver(grid, progress, (), Files(), is_sample=True)
    wishes = replace(wishes, confidence=None, quorum=1)
    return Run(grid, copies, lambda: Plan(SAMPLE), receiver).of(named, wishes)


def measured(sample: Run, calls: List[Call]) -> float:
    """How long a call takes. If the sample does not end in time, the calls are long."""
    end = time.monotonic() + SAMPLE_SECONDS
    while sample.is_alive() and time.monotonic() < end and not all(call.done() for call in calls):
        sample.join(0.1)
    for call in sample.calls:
        call.cancel()
    return sample.seconds or SAMPLE_SECONDS / SAMPLE[0]
