"""Timeouts, and the private grid that tests share, because starting Python in it is slow."""

import pytest

from manyhands import Grid
from prerequisites import require_grid

LONG_TIMEOUT_S = 3600


def pytest_collection_modifyitems(items):
    for item in items:
        if item.get_closest_marker("long"):
            item.add_marker(pytest.mark.timeout(LONG_TIMEOUT_S))


@pytest.fixture(scope="session")
def private():
    require_grid()
    with Grid.local(slots=2) as grid:
        yield grid


@pytest.fixture
def connect(private):
    """A factory for more `Grid` objects on the shared grid, each with its own options."""
    return lambda *args, **options: Grid(*args, profile=private.profile, quorum=1, **options)
