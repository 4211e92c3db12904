"""What happens to live grids when the program exits or forks."""

from __future__ import annotations

import atexit
import os
import weakref
from typing import TYPE_CHECKING, Optional, Protocol

if TYPE_CHECKING:
    from ._native import Link


class Connected(Protocol):
    """What the hooks need of a grid."""

    _link: Optional[Link]

    def _reset(self) -> None:
        """Starts without a connection or calls."""

    def detach(self) -> None:
        """Disconnects, and leaves the jobs running."""


GRIDS: "weakref.WeakSet[Connected]" = weakref.WeakSet()
"""All live grids, for the exit and fork hooks."""


@atexit.register
def detach_all() -> None:
    for grid in list(GRIDS):
        grid.detach()


def reset_in_child() -> None:
    """Leaves the calls to the parent. Leaks the connections: without their threads, even dropping
    them would wait for ever, also when the interpreter exits."""
    for grid in list(GRIDS):
        import ctypes  # some builds of Python lack it

        ctypes.pythonapi.Py_IncRef(ctypes.py_object(grid._link))
        grid._reset()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=reset_in_child)
