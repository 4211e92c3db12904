"""The thread that drives one job from its submission to its last result."""

from __future__ import annotations

import contextlib
import functools
import math
import sys
import threading
import time
from typing import TYPE_CHECKING, Callable, Container, Dict, List, Optional, Sequence, Set, TypeVar

from ._arguments import Locations, has_retried_future, inherit_failure, locate_futures
from ._calls import Call, Location
from ._errors import unit_failure
from ._job_folder import JobOptions, write
from ._outcomes import Receiver
from ._owner import Owner
from ._progress import format_duration
from ._scratch import scratch_folder
from ._sizes import MICRO_CREDITS_PER_SECOND, Plan
from ._source import Bundle, ImageChoice, Packet
from ._values.untrusted import sanitize

if TYPE_CHECKING:
    from ._native import Link, State

T = TypeVar("T")

POLL_SECONDS_MIN, POLL_SECONDS_MAX = 0.05, 2.0
"""The range of the polling interval, which grows with the job's age."""

EXPLAIN_SECONDS = 20.0
"""After this long without any result, a slow runtime compilation is explained to the user."""

LOG_DELAY_SECONDS = 5.0
"""After this long without a result, a script without a progress bar prints why it is waiting."""

BACKOFF_SECONDS_MAX = 15.0
"""The longest backoff between attempts to reach the coordinator."""


EXPLAINED: Set[str] = set()
"""The explanations that this process has already printed."""


class Run(threading.Thread):
    """Runs calls as a job and settles their futures. `plan` splits them into units, and may block.
    """

    def __init__(self, grid: Owner, calls: Sequence[Call], plan: Callable[[], Plan],
                 receiver: Receiver) -> None:
        super().__init__(name=f"manyhands {receiver.progress.name}", daemon=True)
        self.grid, self.calls, self.plan = grid, calls, plan
        self.receiver, self.progress = receiver, receiver.progress
        self.units: List[Sequence[Call]] = []
        self.bundle: Optional[Bundle] = None
        self.options = JobOptions()
        self.job: Optional[int] = None
        self.submitted = threading.Event()
        """Set when the job has been submitted, or its submission has failed."""
        for call in calls:
            call.has_job = self.submitted
        self.budget = calls[0].budget if calls else None
        self.fetched: Set[int] = set()
        self.is_throttled = False
        """Whether results are waiting on the coordinator because the result budget is full."""
        self.retries: Dict[Bundle, List[Call]] = {}
        """Calls to retry individually, because their unit failed or they need another runtime."""
        self.locations: Locations = {}
        self.postponed: List[Callable[[], None]] = []
        """Callbacks that settle units which finished before their argument futures were settled.

        They run after the job releases its `dependent_jobs` permit, because a future may be retried
        in a later job that needs the permit.
        """
        self.packets: Dict[int, List[Packet]] = {}
        """The calls of deferred units, in case they have to be repeated."""
        self.downloading = threading.Lock()
        self.computing = 0
        """The number of running replicas at the last poll."""
        self.last_result_at = time.monotonic()
        self.seconds: Optional[float] = None
        """The mean time per call, once the job has finished."""

    def with_bundle(self, bundle: Bundle, options: JobOptions) -> "Run":
        """Configures the run to submit a new job."""
        self.bundle, self.options = bundle, options
        return self

    def with_job(self, job: int) -> "Run":
        """Configures the run to follow an existing job."""
        self.job = job
        return self

    def run(self) -> None:
        """Settles every call, even if the job or the connection fails."""
        try:
            start, plan = 0, self.plan()
            for count in plan.counts:
                self.units.append(self.calls[start:start + count])
                start += count
            self.locations = locate_futures(self.calls)
            with self.grid.dependent_jobs if self.locations else contextlib.nullcontext():
                if self.job is None:
                    self.submit(plan)
                for unit, calls in enumerate(self.units):
                    for position, call in enumerate(calls):
                        call.location = Location(self.job_number(), unit, len(self.units), position)
                self.submitted.set()
                self.poll_job()
            self.finish()
        except BaseException as error:  # every waiting caller must see the error
            if is_native_error(error):
                error.__traceback__ = None
            for call in self.calls:
                call.settle(error=error)
        finally:
            self.submitted.set()
            self.progress.close()
            self.grid.on_run_finished(self)

    def submit(self, plan: Plan) -> None:
        assert self.bundle is not None
        with scratch_folder("manyhands-job-") as folder:
            path = write(folder, self.bundle, self.units, self.options, plan, self.locations)
            # Submission is idempotent, so retrying after a lost response is safe.
            self.job, wait_reason = self.request(lambda link: link.submit(path))
        for call in self.calls:
            call.job = self.job
        if wait_reason:
            self.show_waiting(wait_reason)

    def show_waiting(self, reason: str) -> None:
        """Shows why the job is waiting: in the bar, or after a delay as a log line."""
        self.progress.show(reason)
        if time.monotonic() > self.last_result_at + LOG_DELAY_SECONDS:
            self.progress.log_once(reason if self.job is None else f"job {self.job}: {reason}")

    def request(self, send: "Callable[[Link], T]") -> T:
        """Sends a request, and retries with backoff for as long as the coordinator is unreachable.
        """
        backoff = POLL_SECONDS_MIN
        while True:
            link = None
            try:
                link = self.grid.link()
                return send(link)
            except Exception as error:
                # A stopped private grid has no profile, so the error may be of any type.
                if self.grid.is_stopped():
                    raise ConnectionError("the private grid has stopped") from error
                if not isinstance(error, ConnectionError):
                    raise
                self.show_waiting(f"waiting for the coordinator: {error}")
                time.sleep(backoff)
                backoff = min(backoff * 2, BACKOFF_SECONDS_MAX)
                self.grid.drop_link(link)

    def poll_job(self) -> None:
        """Polls the job and fetches results until it finishes."""
        job, interval, start_time = self.job_number(), POLL_SECONDS_MIN, time.monotonic()
        cancel_sent, ended, wait = False, len(self.units) - 1, interval
        explain_at = time.monotonic() + EXPLAIN_SECONDS
        while True:
            if not cancel_sent and self.is_cancelled():
                cancel_sent = True
                self.request(lambda link: link.cancel(job))
                if not self.receiver.is_sample:
                    self.grid.log(f"job {job} was cancelled")
            # Returns early when the last unit finishes.
            state = self.request(lambda link: link.wait(job, ended, wait))
            ended, self.computing = max(ended, state.ended), state.computing
            changes = 0 if self.budget is None else self.budget.changes
            # With a confidence, results are final only once the job's audits are complete.
            are_final = state.is_finished or self.options.confidence is None
            if state.ended > len(self.fetched) and are_final:
                self.fetch(job)
            if state.is_finished and not self.is_throttled:
                break
            if state.computing and not state.ended and time.monotonic() > explain_at:
                explain_at = math.inf
                self.explain_delay()
            if state.wait_reason and not self.is_throttled:
                self.show_waiting(state.wait_reason)
            else:
                self.progress.show(status_text(state))
            wait = min(interval, poll_limit(state))
            if self.budget is not None and self.is_throttled:
                self.budget.wait(changes, interval)
                wait = 0
            # Polling adds at most 5 % to the total wait.
            interval = min(max((time.monotonic() - start_time) / 20, POLL_SECONDS_MIN),
                           POLL_SECONDS_MAX)
        self.seconds = self.seconds_per_call(state)
        has_confidence = self.options.confidence is not None
        if has_confidence and self.progress.enabled and not self.is_cancelled():
            self.print_assurance(job)

    def finish(self) -> None:
        """Settles the remaining calls after the job has finished."""
        for settle in self.postponed:
            settle()
        # Calls that still have no result belong to a job that was cancelled elsewhere.
        for call in set(self.calls).difference(*self.retries.values()):
            call.cancel()
        self.run_retries()

    def print_assurance(self, job: int) -> None:
        """Prints the receipt's statement about the confidence of the results."""
        try:
            claim = str(self.grid.receipt(job)["assurance"]["claim"])
        except (OSError, RuntimeError):  # the results are valid without the receipt
            return
        self.progress.print(sanitize(f"{self.progress.name}, job {job}: {claim}"), to=sys.stderr)

    def explain_delay(self) -> None:
        """Prints, once per process, that compiling the runtime may delay the first result."""
        if self.bundle is None or isinstance(self.bundle.choice, ImageChoice):
            return
        reason = self.bundle.choice.runtime.delay_notice
        if reason and reason not in EXPLAINED:
            EXPLAINED.add(reason)
            self.progress.print(reason, to=sys.stderr)

    def fetch(self, job: int) -> None:
        """Settles the calls of all newly finished units."""
        self.is_throttled = False
        skipped, deferred = SkippedUnits(self), DeferredUnits(self)
        self.request(lambda link: link.results(job, self.first_unfetched(), skipped, self.on_unit,
                                               deferred))

    def download(self, unit: int) -> None:
        """Fetches the outcomes of a deferred unit."""
        with self.downloading:
            calls = self.units[unit]
            if all(call.download is None for call in calls):
                return
            clones = [Call(packet, call.serial) for call, packet in zip(calls, self.packets[unit])]
            run = Run(self.grid, clones, self.plan, self.receiver)
            run.units, run.bundle = [clones], self.bundle
            run.options, run.locations = self.options, self.locations
            job, on_unit = self.job_number(), lambda _, *outcome: run.on_unit(0, *outcome)
            self.request(lambda link: link.results(job, unit, (), on_unit, last=unit))
            if not run.fetched:
                raise RuntimeError(f"unit {job}/{unit} is being recomputed; try again later")
            run.finish()
            for call, copy in zip(calls, clones):
                call.adopt(copy)

    def may_download(self, unit: int) -> bool:
        """Whether the result budget allows downloading this unit now."""
        is_full = self.budget is not None and self.budget.is_full()
        return not is_full or any(call.awaited or call.done() for call in self.units[unit])

    def first_unfetched(self) -> int:
        """The first unit that has not been fetched."""
        return next(unit for unit in range(len(self.units) + 1) if unit not in self.fetched)

    def on_unit(self, unit: int, content: Optional[bytes], failure: Optional[str]) -> None:
        """Handles one finished unit. Without content or a failure, its download is deferred."""
        calls = self.units[unit]
        self.fetched.add(unit)
        self.last_result_at = time.monotonic()
        if content is None and failure is None:
            self.packets[unit] = [call.packet for call in calls]
            for call in calls:
                call.download = functools.partial(self.download, unit)
                call.settle()
        elif any(not future.done() for call in calls for future in call.packet.futures):
            self.postponed.append(functools.partial(self.settle, calls, content, failure))
        else:
            self.settle(calls, content, failure)

    def settle(self, calls: Sequence[Call], content: Optional[bytes],
               failure: Optional[str]) -> None:
        """Settles a unit's calls, or queues them for a retry."""
        if content is not None:
            for bundle, call in self.receiver.settle(calls, content, self.bundle,
                                                     self.handle_future_error):
                self.retries.setdefault(bundle, []).append(call)
            return
        remaining = [call for call in calls if not self.handle_future_error(call)]
        if len(calls) > 1 and self.bundle is not None:
            # One call failed the whole unit. Retry each alone to find out which.
            self.retries.setdefault(self.bundle, []).extend(remaining)
        else:
            for call in remaining:
                call.settle(error=self.failure(sanitize(str(failure))))

    def failure(self, reason: str) -> Exception:
        """The exception for a call whose unit failed."""
        image = None if self.bundle is None else self.bundle.image
        error = None if image is None else image.failure(reason)
        return unit_failure(reason, self.options.timeout) if error is None else error

    def handle_future_error(self, call: Call) -> bool:
        """Fails or requeues a call if an argument future is at fault, and returns True if so."""
        if inherit_failure(call):
            return True
        if self.bundle is None or not has_retried_future(call, self.locations):
            return False
        self.retries.setdefault(self.bundle, []).append(call)
        return True

    def run_retries(self) -> None:
        """Runs the queued retries, with one call per unit."""
        for bundle, calls in self.retries.items():
            pending = [call for call in calls if not call.done()]
            if pending:
                run = Run(self.grid, pending, lambda: Plan([1] * len(pending)), self.receiver)
                run.with_bundle(bundle, self.options).run()

    def cancel_pending(self, slots: int) -> None:
        """Cancels all but the running units, which are assumed to be the first unfinished ones.

        At least `slots` units count as running, even if no host has reported that yet.
        """
        running = max(slots, math.ceil(self.computing / self.min_replicas()))
        units = self.units or [[call] for call in self.calls]
        for calls in [unit for unit in units if not all(call.done() for call in unit)][running:]:
            for call in calls:
                call.cancel()

    def min_replicas(self) -> int:
        """The minimum number of replicas per unit."""
        if self.bundle is not None and self.bundle.image is not None:
            return self.options.native_replicas()
        return 1 if self.options.confidence is not None else self.options.quorum or 2

    def is_cancelled(self) -> bool:
        """Whether all calls are done and at least one was cancelled."""
        return any(map(Call.cancelled, self.calls)) and all(map(Call.done, self.calls))

    def job_number(self) -> int:
        assert self.job is not None
        return self.job

    def seconds_per_call(self, state: "State") -> Optional[float]:
        """Estimates the seconds per call on a typical machine from the job's credit.

        Native jobs earn none, so their calls are timed.
        """
        if state.failed or state.cancelled:
            return None
        if not state.credit_micro:
            return self.receiver.timings.mean()
        return state.credit_micro / self.min_replicas() / len(self.calls) / MICRO_CREDITS_PER_SECOND


class SkippedUnits(Container[int]):
    """The units to skip in a fetch: those already fetched, and those over the result budget."""

    def __init__(self, run: Run) -> None:
        self.run = run

    def __contains__(self, unit: object) -> bool:
        if unit in self.run.fetched:
            return True
        if isinstance(unit, int) and self.run.may_download(unit):
            return False
        self.run.is_throttled = True
        return True


class DeferredUnits(Container[int]):
    """The units whose results stay at the coordinator until this program requests them."""

    def __init__(self, run: Run) -> None:
        self.run = run

    def __contains__(self, unit: object) -> bool:
        run = self.run
        can_defer = run.grid.keeps_results() and not run.receiver.files.outputs
        return can_defer and isinstance(unit, int) and all(x.is_argument for x in run.units[unit])


def is_native_error(error: BaseException) -> bool:
    """Whether the extension raised the error. Its message suffices, so the traceback is dropped."""
    trace = error.__traceback__
    while trace is not None and trace.tb_next is not None:
        trace = trace.tb_next
    return trace is not None and trace.tb_frame.f_code.co_filename == __file__


def poll_limit(state: "State") -> float:
    """The longest wait before the next poll. It shrinks as the job nears its end."""
    return math.inf if state.left_ms is None else max(state.left_ms / 2000, POLL_SECONDS_MIN)


def status_text(state: "State") -> str:
    """The status text for the progress bar."""
    eta = "" if state.left_ms is None else f", about {format_duration(state.left_ms / 1000)} left"
    return f"{state.computing} running{eta}"
