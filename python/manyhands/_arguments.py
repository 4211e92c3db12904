"""Futures as arguments: the job reads their results from the jobs that compute them."""

from __future__ import annotations

import json
from typing import Dict, Iterable, List, Optional, Sequence, Set, Tuple

from ._calls import Call, Location

DEPENDENT_JOBS_MAX = 64
"""The limit of concurrent jobs with future arguments per `Grid`. Further jobs wait locally."""

Locations = Dict[Call, Location]
"""The location of each future's outcome at the time the job was submitted."""


def futures_of(calls: Iterable[Call]) -> List[Call]:
    """The futures among the arguments of these calls, each once."""
    return list(dict.fromkeys(future for call in calls for future in call.packet.futures))


def locate_futures(calls: Sequence[Call]) -> Locations:
    """Waits until the futures among the arguments have jobs. Omits unsubmitted futures."""
    futures = futures_of(calls)
    for future in futures:
        future.wait_for_job()
    return {future: future.location for future in futures if future.location is not None}


def file_of(location: Location) -> Tuple[str, int]:
    """The path of a future's outcome in the sandbox, and its position in that file."""
    digits = len(str(location.units - 1))
    return f"futures/{location.job}/{location.unit:0{digits}}/results", location.position


def future_inputs(units: Sequence[Sequence[Call]], locations: Locations) -> List[str]:
    """The lines of a job file that give each unit its futures' results as inputs."""
    pairs: Dict[int, Set[Tuple[int, int]]] = {}
    for unit, calls in enumerate(units):
        for location in (locations[future] for future in futures_of(calls) if future in locations):
            pairs.setdefault(location.job, set()).add((unit, location.unit))
    return [
        f'[[input]]\njob = {job}\noutput = "results"\npath = "futures/{job}"\n'
        f"pairs = {json.dumps(sorted(unit_pairs), separators=(',', ':'))}"
        for job, unit_pairs in pairs.items()
    ]


def inherit_failure(call: Call) -> bool:
    """Waits for a call's futures, and propagates a failure or cancellation to the call."""
    for future in call.packet.futures:
        future.wait()
        error: Optional[BaseException] = None if future.cancelled() else future.exception()
        if future.cancelled():
            return call.cancel()
        if error is not None:
            call.settle(error=error)
            return True
    return False


def has_retried_future(call: Call, locations: Locations) -> bool:
    """Whether one of a call's futures was computed again in another job."""
    return any(future.location != locations.get(future) for future in call.packet.futures)
