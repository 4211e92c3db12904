"""Type stubs for the Rust extension module in `python/src`, which documents each item."""

import os
from typing import Callable, Container, List, Optional, Tuple, Union

Path = Union[str, "os.PathLike[str]"]

class State:
    name: str
    is_finished: bool
    total: int
    ended: int
    failed: int
    cancelled: int
    computing: int
    credit_micro: int
    left_ms: Optional[int]
    wait_reason: str

class Link:
    def __init__(self, profile: Optional[Path] = None) -> None: ...
    def submit(self, job_file: Path) -> Tuple[int, str]: ...
    def state(self, job: int) -> State: ...
    def wait(self, job: int, ended: int, seconds: float) -> State:
        """Returns once more than `ended` units have ended, the job ends, or `seconds` elapse."""
    def names(self, job: int) -> List[str]: ...
    def cancel(self, job: int) -> State: ...
    def results(
        self,
        job: int,
        first: int,
        skipped: Container[int],
        on_unit: Callable[[int, Optional[bytes], Optional[str]], None],
        deferred: Optional[Container[int]] = None,
        last: int = ...,
    ) -> None: ...

def warm_program(runtime: Path, program: Path) -> None: ...
