"""The private grid that tests share: starting Python in it is what takes time."""

import os

import pytest

from manyhands import Grid


@pytest.fixture(scope="session")
def private():
    if not os.environ.get("MANYHANDS"):
        pytest.skip("MANYHANDS does not name a `manyhands` program to test with")
    pytest.importorskip("manyhands._native", reason="client/python/check.sh builds the extension")
    with Grid.local(slots=2) as grid:
        yield grid


@pytest.fixture
def connect(private):
    """Makes further `Grid` objects for the shared grid, each with its own options."""
    return lambda *arguments, **options: Grid(
        *arguments, profile=private.profile, quorum=1, **options
    )
