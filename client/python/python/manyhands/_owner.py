"""What a running job needs from the executor that started it."""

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

    def link(self) -> Link:
        ...

    def forget(self, broken: Optional[Link]) -> None:
        ...

    def is_gone(self) -> bool:
        ...

    def keeps_results(self) -> bool:
        ...

    def receipt(self, job: int) -> Dict[str, Any]:
        ...

    def say(self, text: str) -> None:
        ...

    def broke(self, error: BaseException) -> None:
        ...

    def ended(self, run: Any) -> None:
        ...
