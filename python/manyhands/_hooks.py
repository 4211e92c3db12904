"""What happens to live grids when the program exits or forks."""

from __future__ import annotations

import atexit
import os
import weakref
from typing import TYPE_CHECKING, List, Optional, Protocol

if TYPE_CHECKING:
    from ._native import Link


class Connected(Protocol):
    """What the hooks need of a grid."""

    _link: Optional[Link]

    def detach(self) -> None:
        """Disconnects, and leaves the jobs running."""


GRIDS: "weakref.WeakSet[Connected]" = weakref.WeakSet()
"""All live grids, for the exit and fork hooks."""


@atexit.register
def detach_all() -> None:
    for grid in list(GRIDS):
        grid.detach()


LEAKED_LINKS: "List[Optional[Link]]" = []


def leak_links() -> None:
    """Leaks the connections in a forked child: without their threads, even dropping them fails."""
    for grid in list(GRIDS):
        LEAKED_LINKS.append(grid._link)
        grid._link = None


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=leak_links)
