"""`grid.check`: runs one call in this process and in the sandbox, and compares the results."""

from __future__ import annotations

import copy
import time
from dataclasses import dataclass
from typing import Any, Callable, Dict, Optional, Sequence

from ._calls import Call, run_locally
from ._compare import difference
from ._source import Bundle, ImageChoice, Packer, Program, Setup

MEASURABLE_SECONDS = 0.05
"""Shorter calls cannot be measured, because the overhead of a job dominates."""

LONG_SECONDS = 60
"""Longer calls should have checkpoints."""


@dataclass(frozen=True)
class Check:
    """The report of `grid.check`. It is truthy if the two calls agree."""

    name: str
    runtime: str
    difference: Optional[str]
    """The first difference, apart from the last digits of floats."""
    local_seconds: float
    sandbox_seconds: float

    def __bool__(self) -> bool:
        return self.difference is None

    @property
    def slowdown(self) -> Optional[float]:
        """The ratio of sandbox to local CPU time; None if the call is too short to measure."""
        if self.local_seconds < MEASURABLE_SECONDS:
            return None
        return self.sandbox_seconds / self.local_seconds

    def __str__(self) -> str:
        verdict = "same result here and in the sandbox" if self else f"DIFFERENT: {self.difference}"
        speed = "the call is too short to measure the sandbox's slowdown"
        if self.slowdown is not None:
            times = f"{self.sandbox_seconds:.2f} s vs. {self.local_seconds:.2f} s"
            speed = f"the sandbox took {self.slowdown:.1f} times the local CPU time ({times})"
        return f"{self.name}: {verdict}\n{self.name}: {speed}, on {self.runtime}"


def run_check(function: Callable[..., Any], arguments: Sequence[Any], kwargs: Dict[str, Any],
              setup: Setup, bundle_of: Callable[[Program, str, Sequence[Call]], Bundle],
              timed: Callable[[Bundle, Call], float], has_checkpoints: bool = False) -> Check:
    """Runs the call with `timed`, on a private grid that is otherwise idle, then locally."""
    packer = Packer(setup.new_program(), function)
    remote = Call(packer.pack(arguments, kwargs))
    bundle = bundle_of(packer.program, packer.name, [remote])
    remote.serial = 0
    # The first empty call compiles and warms the runtime. The second shows the cost of a job.
    empty = Packer(packer.program, int).pack((), {})
    overhead = [timed(bundle, Call(empty)) for _ in range(2)][-1]
    sandbox_seconds = max(timed(bundle, remote) - overhead, 0.0)

    if setup.initializer is not None:
        setup.initializer(*setup.initargs)
    copies = copy.deepcopy((function, arguments, kwargs))
    started = time.process_time()
    local = run_locally(*copies)
    local_seconds = time.process_time() - started

    check = Check(packer.name, runtime_name(bundle), first_difference(local, remote), local_seconds,
                  sandbox_seconds)
    print(check)
    if sandbox_seconds > LONG_SECONDS and not has_checkpoints and setup.image is None:
        print(f"{packer.name}: long calls restart if interrupted; use Grid(checkpoint=True)")
    return check


def runtime_name(bundle: Bundle) -> str:
    if isinstance(bundle.choice, ImageChoice):
        return bundle.choice.image.name
    runtime = bundle.choice.runtime
    return f"Python {runtime.version[0]}.{runtime.version[1]} ({runtime.name})"


def first_difference(local: Call, remote: Call) -> Optional[str]:
    """The first difference of two finished calls."""
    errors = local.exception(), remote.exception()
    if errors == (None, None):
        return difference(local.result(), remote.result())
    if None not in errors:
        return difference(*errors, name="exception")
    texts = ["returns a result" if error is None else f"raises {error!r}" for error in errors]
    notes = "".join(f"; {note}" for note in getattr(errors[1], "__notes__", ()))
    return f"it {texts[0]} here, but {texts[1]} in the sandbox{notes}"
