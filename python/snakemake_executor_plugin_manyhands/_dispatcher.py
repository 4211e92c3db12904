"""Submits units in batches and collects their results, in two threads.

Building an image or uploading inputs may take minutes, and must not delay other jobs' results.
"""

from __future__ import annotations

import functools
import itertools
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

from snakemake.logging import logger
from snakemake_interface_common.exceptions import WorkflowError

from ._batch import Batch
from ._client import Client, ClientError
from ._delivery import deliver
from ._errors import JobFailure
from ._messages import Warnings, image_name
from ._settings import ExecutorSettings
from ._unit import Shape, Unit
from ._workspace import Workspace

_T = TypeVar("_T")

# Each fetch lists all units of a batch, and its downloads stay until the last one has ended.
_UNITS_MAX = 500
# A grid has at most 1,000 open jobs, for all of its scientists.
_BATCHES_MAX = 100
# After each submission, ready jobs gather for this long for each open batch. So batches grow as
# they become many, and few jobs start at once.
_GATHER_SECONDS = 0.1
_POLL_SECONDS_MIN = 0.1
_POLL_SECONDS_MAX = 5.0
_RETRY_SECONDS = 1.0
# The attempts at a request that a reachable coordinator refuses.
_ATTEMPTS = 3


class Dispatcher:
    def __init__(
        self,
        settings: ExecutorSettings,
        workspace: Workspace,
        on_end: Callable[[Any, str | None], None],
        on_crash: Callable[[Exception], None],
    ) -> None:
        """`on_end` gets each Snakemake job, and the reason if it has failed."""
        try:
            self._client = Client()
            self._client.jobs()
        except (ClientError, OSError) as error:
            raise WorkflowError(f"cannot use the grid: {error}") from None
        self._settings = settings
        self._workspace = workspace
        self._on_end = on_end
        self._on_crash = on_crash
        self._prefix = f"snakemake-{workspace.run}-"
        self._serials = itertools.count(1)
        self._warn = Warnings()
        self._build_image = functools.cache(self._build_image_now)
        self._is_offline = False
        # The names of the batches that may be open on the grid.
        self._unfinished: set[str] = set()
        # It guards the next three.
        self._changed = threading.Condition()
        self._pending: dict[Shape, list[Unit]] = {}
        self._open: list[Batch] = []
        self._is_closed = False
        self._threads = [
            threading.Thread(target=self._guard, args=[loop], daemon=True)
            for loop in (self._submit_all, self._collect_all)
        ]
        for thread in self._threads:
            thread.start()

    def add(self, units: list[Unit]) -> None:
        with self._changed:
            for unit in units:
                self._pending.setdefault(unit.shape, []).append(unit)
            self._changed.notify_all()

    def close(self) -> None:
        """Stops both threads, and cancels the grid jobs that are still open."""
        with self._changed:
            if self._is_closed:
                return
            self._is_closed = True
            self._changed.notify_all()
        self._client.stop()
        for thread in self._threads:
            thread.join()
        if self._unfinished:
            self._cancel()

    def _cancel(self) -> None:
        client = Client()
        try:
            for job in client.jobs():
                if job["name"] in self._unfinished and job["ended_at_ms"] is None:
                    client.cancel(job["id"])
                    logger.info(f"Cancelled grid job {job['id']}.")
        except ClientError as error:
            logger.error(
                f"cannot cancel the grid jobs named {self._prefix}*: {error}\n"
                "Cancel them later with `manyhands jobs` and `manyhands cancel`."
            )

    def _guard(self, loop: Callable[[], None]) -> None:
        try:
            loop()
        except Exception as error:
            if not self._is_closed:
                self._on_crash(error)

    def _wait(self, condition: Callable[[], Any], seconds: float | None = None) -> bool:
        """Waits for a condition, or at most `seconds`. Returns whether to continue."""
        with self._changed:
            self._changed.wait_for(lambda: self._is_closed or condition(), seconds)
            return not self._is_closed

    def _persist(self, request: Callable[[], _T]) -> _T:
        """Repeats a request for as long as the coordinator is unreachable."""
        refusals = 0
        while True:
            try:
                return request()
            except ClientError as error:
                refusals = refusals + 1 if self._is_reachable() else 0
                is_final = refusals == _ATTEMPTS or (refusals > 0 and error.is_invalid)
                if is_final or not self._wait(lambda: False, _RETRY_SECONDS):
                    raise

    def _is_reachable(self) -> bool:
        try:
            self._client.jobs()
        except ClientError as error:
            if not self._is_offline and not self._is_closed:
                logger.warning(f"Waiting for the coordinator: {error}")
            self._is_offline = True
            return False
        self._is_offline = False
        return True

    def _end(self, unit: Unit, failure: str | None) -> None:
        if not self._is_closed:
            self._on_end(unit.job, failure)

    def _submit_all(self) -> None:
        while self._wait(lambda: self._pending and len(self._open) < _BATCHES_MAX):
            with self._changed:
                pending, self._pending = self._pending, {}
            for units in pending.values():
                for start in range(0, len(units), _UNITS_MAX):
                    if not self._wait(lambda: len(self._open) < _BATCHES_MAX):
                        return
                    self._submit(units[start:start + _UNITS_MAX])
            self._wait(lambda: not self._open, _GATHER_SECONDS * len(self._open))

    def _submit(self, units: list[Unit]) -> None:
        serial = next(self._serials)
        batch = Batch(f"{self._prefix}{serial}", self._workspace.path(f"batch-{serial}"), units)
        for unit in units:
            if self._is_closed:
                return
            try:
                batch.add(unit)
            except OSError as error:
                self._end(unit, f"cannot send a file: {error}")
        if not batch.open:
            return
        batch.write(self._settings)
        try:
            self._build_image(batch.open[0].shape.image)
            reply = self._send(batch)
        except ClientError as error:
            self._fail(batch, f"cannot submit the job: {error}")
            batch.remove()
            return
        batch.number = reply["job"]
        logger.info(f"Submitted {batch.size} of the workflow's jobs as grid job {batch.number}.")
        if reply["cannot_end"]:
            self._warn(f"The grid is {reply['cannot_end']}")
        with self._changed:
            self._open.append(batch)
            self._changed.notify_all()

    def _build_image_now(self, source: str | None) -> None:
        logger.info(f"Preparing {image_name(source)}; the first time may take minutes.")
        self._client.build_image(source)

    def _send(self, batch: Batch) -> Any:
        self._unfinished.add(batch.name)
        while True:
            others = len(self._open)
            try:
                # An identical job file returns the same job, so repeating this is safe.
                return self._persist(lambda: self._client.submit(batch.job_file))
            except ClientError as error:
                if error.is_invalid or others == 0:
                    raise
                # The scientist's quota of open jobs may be the reason.
                self._warn(f"Waiting for a grid job to end, because of this refusal: {error}")
                if not self._wait(lambda: len(self._open) < others):
                    raise

    def _fail(self, batch: Batch, failure: str) -> None:
        while batch.open:
            self._end(batch.open.pop(next(iter(batch.open))), failure)

    def _collect_all(self) -> None:
        active = time.monotonic()
        while self._wait(lambda: self._open):
            start = time.monotonic()
            batches = list(self._open)
            for batch in batches:
                if self._collect(batch):
                    active = time.monotonic()
                if not batch.open:
                    batch.remove()
                    with self._changed:
                        self._open.remove(batch)
                        self._changed.notify_all()
            # Polling adds a tenth to a job's time, and takes at most half of this thread's.
            now = time.monotonic()
            pause = max(_POLL_SECONDS_MIN, (now - active) / 10, now - start)
            self._wait(lambda: False, min(pause, _POLL_SECONDS_MAX))

    def _collect(self, batch: Batch) -> bool:
        """Delivers a batch's new results, and returns whether it had any."""
        folder = batch.folder / "results"
        try:
            job = self._persist(lambda: self._client.job(batch.number))
            counts = job["units"]
            is_over = job["ended_at_ms"] is not None
            if job["waits_for"]:
                self._warn(f"The grid is {job['waits_for']}")
            if not is_over and counts["waiting"] + counts["open"] >= len(batch.open):
                return False
            results = self._persist(lambda: self._client.fetch(batch.number, folder))
        except ClientError as error:
            if not self._is_closed:
                self._fail(batch, f"cannot get the results of grid job {batch.number}: {error}")
            return True
        for index, result in results.items():
            if index in batch.open and not self._is_closed:
                unit = batch.open.pop(index)
                self._end(unit, self._deliver(unit, result, f"{batch.number}/{index}"))
        if is_over:
            self._unfinished.discard(batch.name)
            self._fail(batch, f"grid job {batch.number} is {job['state']}, without this result")
        return True

    def _deliver(self, unit: Unit, result: Path | str, name: str) -> str | None:
        try:
            deliver(unit, result, self._warn)
        except JobFailure as failure:
            return f"grid unit {name}: {failure}"
        return None
