"""The interface through which a running job calls back into its `Grid`."""

from __future__ import annotations

import threading
from typing import TYPE_CHECKING, Any, Dict, Optional, Protocol

from ._notices import Warner

if TYPE_CHECKING:
    from ._native import Link


class Owner(Protocol):
    """The connection and the callbacks of a job. `Grid` implements and documents them."""

    warner: Warner
    dependent_jobs: threading.Semaphore

    def link(self) -> Link: ...

    def drop_link(self, broken: Optional[Link]) -> None: ...

    def is_stopped(self) -> bool: ...

    def keeps_results(self) -> bool: ...

    def receipt(self, job: int) -> Dict[str, Any]: ...

    def log(self, text: str) -> None: ...

    def mark_broken(self, error: BaseException) -> None: ...

    def on_run_finished(self, run: Any) -> None: ...
