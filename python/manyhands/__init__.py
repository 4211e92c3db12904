"""Python functions on a volunteer computing grid.

    from manyhands import Grid

    with Grid() as grid:
        for result in grid.map(function, items):
            print(result)
"""

from . import _rename  # noqa: F401  # First: it removes old modules, which could hide new ones.
from ._check import Check
from ._errors import GridWarning, RemoteError
from ._grid import Grid
from ._pool import Pool
from ._values import CannotTravel
from ._workflow import Workflow

__all__ = ["CannotTravel", "Check", "Grid", "GridWarning", "Pool", "RemoteError", "Workflow"]
