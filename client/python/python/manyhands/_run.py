"""One job, from its submission to its last result; in a thread of its own."""

from __future__ import annotations

import contextlib
import functools
import math
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import TYPE_CHECKING, Callable, Container, Dict, List, Optional, Sequence, Set, TypeVar

from ._arguments import Places, has_moved, inherit_failure, located
from ._calls import Call, Place
from ._errors import given_up, plain
from ._outcomes import Receiver
from ._owner import Owner
from ._parcel import Wishes, write
from ._progress import span
from ._sizes import MICRO_CREDITS_PER_SECOND, Plan
from ._source import Bundle, Packet

if TYPE_CHECKING:
    from ._native import Link, State

T = TypeVar("T")

LOOK_SECONDS_MIN, LOOK_SECONDS_MAX = 0.05, 2.0
"""A young job is looked at often, an old one seldom."""

PATIENCE_SECONDS = 20.0
"""Who has waited for so long without any result wants to know why."""

SILENCE_SECONDS = 5.0
"""After so long without a result, a script without a progress bar says what it waits for."""

REST_SECONDS_MAX = 15.0
"""Longest time between two attempts to reach a coordinator that is away."""


EXPLAINED: Set[str] = set()
"""Reasons for long waits that this program's user knows."""


class Run(threading.Thread):
    """Computes calls on the grid and settles them. `plan` says how they are divided, when it is time for that."""

    def __init__(
        self, grid: Owner, calls: Sequence[Call], plan: Callable[[], Plan], receiver: Receiver
    ) -> None:
        super().__init__(name=f"manyhands {receiver.progress.name}", daemon=True)
        self.grid, self.calls, self.plan = grid, calls, plan
        self.receiver, self.progress = receiver, receiver.progress
        self.units: List[Sequence[Call]] = []
        self.bundle: Optional[Bundle] = None
        self.wishes = Wishes()
        self.job: Optional[int] = None
        self.submitted = threading.Event()
        """Set when it has a number, or will get none."""
        for call in calls:
            call.has_job = self.submitted
        self.room = calls[0].room if calls else None
        self.known: Set[int] = set()
        self.held_back = False
        """Whether there are results for which there is no room here."""
        self.again: Dict[Bundle, List[Call]] = {}
        """Calls to repeat singly: those of failed units, and those that need another runtime."""
        self.places: Places = {}
        self.postponed: List[Callable[[], None]] = []
        """Settles units that ended before their futures had ended here.

        A future may be repeated in a later job, which must not wait for this one's place among the
        open jobs.
        """
        self.packets: Dict[int, List[Packet]] = {}
        """The calls of deferred units, in case they have to be repeated."""
        self.downloading = threading.Lock()
        self.computing = 0
        """Replicas that were being computed at the last look."""
        self.heard_at = time.monotonic()
        self.seconds: Optional[float] = None
        """How long a call took, when all have ended."""

    def of(self, bundle: Bundle, wishes: Wishes) -> "Run":
        """A job that is still to be submitted."""
        self.bundle, self.wishes = bundle, wishes
        return self

    def found(self, job: int) -> "Run":
        """A job that somebody submitted before."""
        self.job = job
        return self

    def run(self) -> None:
        """Settles every call, whatever happens."""
        try:
            at, plan = 0, self.plan()
            for count in plan.counts:
                self.units.append(self.calls[at:at + count])
                at += count
            self.places = located(self.calls)
            with self.grid.dependent_jobs if self.places else contextlib.nullcontext():
                if self.job is None:
                    self.submit(plan)
                for unit, calls in enumerate(self.units):
                    for position, call in enumerate(calls):
                        call.place = Place(self.number(), unit, len(self.units), position)
                self.submitted.set()
                self.follow()
            self.conclude()
        except BaseException as error:  # whoever waits for a call must hear of it
            if is_refusal(error):
                error.__traceback__ = None
            for call in self.calls:
                call.settle(error=error)
        finally:
            self.submitted.set()
            self.progress.close()
            self.grid.ended(self)

    def submit(self, plan: Plan) -> None:
        """Brings the job to the coordinator."""
        assert self.bundle is not None
        with tempfile.TemporaryDirectory(prefix="manyhands-job-") as folder:
            path = write(Path(folder), self.bundle, self.units, self.wishes, plan, self.places)
            # The same file again is the same job, so nothing is computed twice if an answer was lost.
            self.job, waits_for = self.reach(lambda link: link.submit(path))
        for call in self.calls:
            call.job = self.job
        if waits_for:
            self.waits(waits_for)

    def waits(self, reason: str) -> None:
        """Shows what the job waits for: in the bar, or after a while as a line of its own."""
        self.progress.show(reason)
        if time.monotonic() > self.heard_at + SILENCE_SECONDS:
            self.progress.tell(reason if self.job is None else f"job {self.job}: {reason}")

    def reach(self, ask: "Callable[[Link], T]") -> T:
        """What the coordinator answers, however long it is away."""
        rest = LOOK_SECONDS_MIN
        while True:
            link = None
            try:
                link = self.grid.link()
                return ask(link)
            except Exception as error:
                # Its profile is removed with it, so the error may be of any kind.
                if self.grid.is_gone():
                    raise ConnectionError("the private grid has ended") from error
                if not isinstance(error, ConnectionError):
                    raise
                self.waits(f"waits for the coordinator: {error}")
                time.sleep(rest)
                rest = min(rest * 2, REST_SECONDS_MAX)
                self.grid.forget(link)

    def follow(self) -> None:
        """Takes results as they come, until the job is over."""
        job, rest, begun = self.number(), LOOK_SECONDS_MIN, time.monotonic()
        told, ended, wait = False, len(self.units) - 1, rest
        explain_at = time.monotonic() + PATIENCE_SECONDS
        while True:
            if not told and self.is_unwanted():
                told = True
                self.reach(lambda link: link.cancel(job))
                if not self.receiver.is_sample:
                    self.grid.say(f"job {job} was cancelled")
            # This returns at once when the last unit ends.
            state = self.reach(lambda link: link.wait(job, ended, wait))
            ended, self.computing = max(ended, state.ended), state.computing
            changes = 0 if self.room is None else self.room.changes
            # What a confidence rests on is checked at the end: until then an answer may be taken back.
            if state.ended > len(self.known) and (state.over or self.wishes.confidence is None):
                self.fetch(job)
            if state.over and not self.held_back:
                break
            if state.computing and not state.ended and time.monotonic() > explain_at:
                explain_at = math.inf
                self.explain()
            if state.waits_for and not self.held_back:
                self.waits(state.waits_for)
            else:
                self.progress.show(note(state))
            wait = min(rest, soon(state))
            if self.room is not None and self.held_back:
                self.room.wait(changes, rest)
                wait = 0
            # Looking late adds a twentieth to the wait at most.
            rest = min(max((time.monotonic() - begun) / 20, LOOK_SECONDS_MIN), LOOK_SECONDS_MAX)
        self.seconds = self.pace(state)
        if self.wishes.confidence is not None and self.progress.wanted and not self.is_unwanted():
            self.assure(job)

    def conclude(self) -> None:
        """Settles the calls that are left when the job is over."""
        for settle in self.postponed:
            settle()
        # What has no result by now will get none: somebody cancelled the job elsewhere.
        for call in set(self.calls).difference(*self.again.values()):
            call.cancel()
        self.repeat()

    def assure(self, job: int) -> None:
        """Says how sure the results are, to who asked for it."""
        try:
            claim = str(self.grid.receipt(job)["assurance"]["claim"])
        except (OSError, RuntimeError):  # the results are there all the same
            return
        self.progress.print(plain(f"{self.progress.name}, job {job}: {claim}"), to=sys.stderr)

    def explain(self) -> None:
        """Says why there is no result yet, if the Python of this job may be the reason. Once is enough for a program."""
        reason = "" if self.bundle is None else self.bundle.choice.runtime.preparation
        if reason and reason not in EXPLAINED:
            EXPLAINED.add(reason)
            self.progress.print(reason, to=sys.stderr)

    def fetch(self, job: int) -> None:
        """Settles the calls of all units that have ended since."""
        self.held_back = False
        self.reach(lambda link: link.results(job, self.first(), Unwanted(self), self.take, Deferred(self)))

    def download(self, unit: int) -> None:
        """Fetches the outcomes of a deferred unit."""
        with self.downloading:
            calls = self.units[unit]
            if all(call.download is None for call in calls):
                return
            copies = [Call(packet, call.serial) for call, packet in zip(calls, self.packets[unit])]
            run = Run(self.grid, copies, self.plan, self.receiver)
            run.units, run.bundle, run.wishes, run.places = [copies], self.bundle, self.wishes, self.places
            job, take = self.number(), lambda _, content, failure: run.take(0, content, failure)
            self.reach(lambda link: link.results(job, unit, (), take, last=unit))
            if not run.known:
                raise RuntimeError(f"unit {job}/{unit} is being computed again; ask again later")
            run.conclude()
            for call, copy in zip(calls, copies):
                call.adopt(copy)

    def has_room(self, unit: int) -> bool:
        """Whether the results of a unit may come, or must wait until others were read."""
        return self.room is None or not self.room.is_full() or any(call.awaited or call.done() for call in self.units[unit])

    def first(self) -> int:
        """The first unit without results."""
        return next((unit for unit in range(len(self.units)) if unit not in self.known), len(self.units))

    def take(self, unit: int, content: Optional[bytes], failure: Optional[str]) -> None:
        """Settles the calls of one unit."""
        calls = self.units[unit]
        self.known.add(unit)
        self.heard_at = time.monotonic()
        if content is None and failure is None:
            self.packets[unit] = [call.packet for call in calls]
            for call in calls:
                call.download = functools.partial(self.download, unit)
                call.settle()
        elif any(not future.done() for call in calls for future in call.packet.futures):
            self.postponed.append(functools.partial(self.settle, calls, content, failure))
        else:
            self.settle(calls, content, failure)

    def settle(
        self, calls: Sequence[Call], content: Optional[bytes], failure: Optional[str]
    ) -> None:
        """Gives the calls of a unit their outcomes, or has them repeated."""
        if content is not None:
            for bundle, call in self.receiver.settle(calls, content, self.bundle, self.is_explained):
                self.again.setdefault(bundle, []).append(call)
            return
        left = [call for call in calls if not self.is_explained(call)]
        if len(calls) > 1 and self.bundle is not None:
            # One of them took the others along. Alone, each says for itself what is wrong.
            self.again.setdefault(self.bundle, []).extend(left)
        else:
            for call in left:
                call.settle(error=given_up(plain(str(failure)), self.wishes.timeout))

    def is_explained(self, call: Call) -> bool:
        """Deals with a call that failed because of a future among its arguments."""
        if inherit_failure(call):
            return True
        if self.bundle is None or not has_moved(call, self.places):
            return False
        self.again.setdefault(self.bundle, []).append(call)
        return True

    def repeat(self) -> None:
        """Computes the calls of `again`, each as a unit."""
        for bundle, calls in self.again.items():
            wanted = [call for call in calls if not call.done()]
            if wanted:
                run = Run(self.grid, wanted, lambda: Plan([1] * len(wanted)), self.receiver)
                run.of(bundle, self.wishes).run()

    def cancel_pending(self, slots: int) -> None:
        """Cancels all but the units that are being computed, which are the first open ones.

        `slots` units count as started even if no machine has said so yet.
        """
        started = max(slots, math.ceil(self.computing / self.copies()))
        units = self.units or [[call] for call in self.calls]
        for calls in [it for it in units if not all(call.done() for call in it)][started:]:
            for call in calls:
                call.cancel()

    def copies(self) -> int:
        """How often each unit is computed at least."""
        return 1 if self.wishes.confidence is not None else self.wishes.quorum or 2

    def is_unwanted(self) -> bool:
        """Whether every call that has no result was cancelled."""
        return any(call.cancelled() for call in self.calls) and all(call.done() for call in self.calls)

    def number(self) -> int:
        """The job's number."""
        assert self.job is not None
        return self.job

    def pace(self, state: "State") -> Optional[float]:
        """Seconds that a call took on an ordinary machine, by the work that was counted."""
        if state.failed or state.cancelled or not state.credit_micro:
            return None
        return state.credit_micro / self.copies() / len(self.calls) / MICRO_CREDITS_PER_SECOND


class Unwanted(Container[int]):
    """The units whose results are not to be fetched now: they were, or there is no room."""

    def __init__(self, run: Run) -> None:
        self.run = run

    def __contains__(self, unit: object) -> bool:
        if unit in self.run.known:
            return True
        if isinstance(unit, int) and self.run.has_room(unit):
            return False
        self.run.held_back = True
        return True


class Deferred(Container[int]):
    """The units whose results stay at the coordinator until this program asks for them."""

    def __init__(self, run: Run) -> None:
        self.run = run

    def __contains__(self, unit: object) -> bool:
        run = self.run
        may_stay = run.grid.keeps_results() and not run.receiver.files.outputs
        return may_stay and isinstance(unit, int) and all(it.is_argument for it in run.units[unit])


def is_refusal(error: BaseException) -> bool:
    """Whether the client's library raised it: the message says what to do, and the lines that led there say nothing."""
    trace = error.__traceback__
    while trace is not None and trace.tb_next is not None:
        trace = trace.tb_next
    return trace is not None and trace.tb_frame.f_code.co_filename == __file__


def soon(state: "State") -> float:
    """When to look again at the latest: more often towards the job's end, which somebody waits for."""
    return math.inf if state.left_ms is None else max(state.left_ms / 2000, LOOK_SECONDS_MIN)


def note(state: "State") -> str:
    """What goes on, in a few words."""
    left = "" if state.left_ms is None else f", about {span(state.left_ms / 1000)} left"
    return f"{state.computing} being computed{left}"
