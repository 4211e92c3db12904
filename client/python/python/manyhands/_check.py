"""`grid.check`: one call in this process and in the sandbox, compared."""

from __future__ import annotations

import copy
import time
from dataclasses import dataclass
from typing import Any, Callable, Dict, Optional, Sequence

from ._calls import Call, here
from ._compare import difference
from ._source import Bundle, Packer, Program, Setup

MEASURABLE_SECONDS = 0.05
"""Shorter calls disappear in the cost of a job."""

LONG_SECONDS = 60
"""Longer calls should have checkpoints."""


@dataclass(frozen=True)
class Check:
    """What `grid.check` found. It is true if the two calls agree."""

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
        """Processor time in the sandbox over that here; None if the call is too short to tell."""
        if self.local_seconds < MEASURABLE_SECONDS:
            return None
        return self.sandbox_seconds / self.local_seconds

    def __str__(self) -> str:
        verdict = "same result here and in the sandbox" if self else f"DIFFERENT: {self.difference}"
        speed = "too short to measure the slowdown"
        if self.slowdown is not None:
            times = f"{self.sandbox_seconds:.2f} s against {self.local_seconds:.2f} s"
            speed = f"{self.slowdown:.1f} times the processor time ({times})"
        return f"{self.name}: {verdict}\n{self.name}: {speed}, on {self.runtime}"


def compared(
    function: Callable[..., Any],
    arguments: Sequence[Any],
    named: Dict[str, Any],
    setup: Setup,
    bundle_of: Callable[[Program, str, Sequence[Call]], Bundle],
    timed: Callable[[Bundle, Call], float],
    has_checkpoints: bool = False,
) -> Check:
    """Runs the call with `timed`, on a private grid that is otherwise idle, then here."""
    packer = Packer(Program(), function)
    remote = Call(packer.pack(arguments, named))
    bundle = bundle_of(packer.program, packer.name, [remote])
    remote.serial = 0
    # The first empty call compiles and warms the runtime. The second shows the cost of a job.
    empty = Packer(packer.program, int).pack((), {})
    overhead = [timed(bundle, Call(empty)) for _ in range(2)][-1]
    sandbox_seconds = max(timed(bundle, remote) - overhead, 0.0)

    if setup.initializer is not None:
        setup.initializer(*setup.initargs)
    copies = copy.deepcopy((function, arguments, named))
    begun = time.process_time()
    local = here(*copies)
    local_seconds = time.process_time() - begun

    runtime = bundle.choice.runtime
    python = f"Python {runtime.version[0]}.{runtime.version[1]} ({runtime.name})"
    check = Check(packer.name, python, between(local, remote), local_seconds, sandbox_seconds)
    print(check)
    if sandbox_seconds > LONG_SECONDS and not has_checkpoints:
        print(f"{packer.name}: it restarts if interrupted; use Grid(checkpoint=True)")
    return check


def between(local: Call, remote: Call) -> Optional[str]:
    """The first difference of two finished calls."""
    errors = local.exception(), remote.exception()
    if errors == (None, None):
        return difference(local.result(), remote.result())
    if None not in errors:
        return difference(*errors, name="exception")
    here_, there = (f"raises {it!r}" if it is not None else "returns a result" for it in errors)
    notes = "".join(f"; {note}" for note in getattr(errors[1], "__notes__", ()))
    return f"it {here_} here, but {there} in the sandbox{notes}"
