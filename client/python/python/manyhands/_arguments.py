"""Futures as arguments: the job reads their results from the jobs that compute them."""

from __future__ import annotations

import json
from typing import Dict, Iterable, List, Optional, Sequence, Set, Tuple

from ._calls import Call, Place

OPEN_MAX = 64
"""Jobs with futures among their arguments that one `Grid` has open. Later ones wait here."""

Places = Dict[Call, Place]
"""Where each future was when the job was submitted."""


def futures_of(calls: Iterable[Call]) -> List[Call]:
    """The futures among the arguments of these calls, each once."""
    return list(dict.fromkeys(future for call in calls for future in call.packet.futures))


def located(calls: Sequence[Call]) -> Places:
    """Waits until the futures among the arguments have jobs. Omits those that never got one."""
    futures = futures_of(calls)
    for future in futures:
        future.submitted()
    return {future: future.place for future in futures if future.place is not None}


def file_of(place: Place) -> Tuple[str, int]:
    """The path of a future's outcome in the sandbox, and its position in that file."""
    digits = len(str(place.units - 1))
    return f"futures/{place.job}/{place.unit:0{digits}}/results", place.position


def inputs(units: Sequence[Sequence[Call]], places: Places) -> List[str]:
    """The lines of a job file that make each unit read the units of its futures."""
    pairs: Dict[int, Set[Tuple[int, int]]] = {}
    for unit, calls in enumerate(units):
        for place in (places[future] for future in futures_of(calls) if future in places):
            pairs.setdefault(place.job, set()).add((unit, place.unit))
    return [
        f'[[input]]\njob = {job}\noutput = "results"\npath = "futures/{job}"\n'
        f"pairs = {json.dumps(sorted(read), separators=(',', ':'))}"
        for job, read in pairs.items()
    ]


def inherit_failure(call: Call) -> bool:
    """Waits for a call's futures. If one failed or was cancelled, so is the call."""
    for future in call.packet.futures:
        future.wait()
        error: Optional[BaseException] = None if future.cancelled() else future.exception()
        if future.cancelled():
            return call.cancel()
        if error is not None:
            call.settle(error=error)
            return True
    return False


def has_moved(call: Call, places: Places) -> bool:
    """Whether one of a call's futures was computed again in another job."""
    return any(future.place != places.get(future) for future in call.packet.futures)
