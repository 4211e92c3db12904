"""Timeouts, isolation from the developer's releases, and the private grid that tests share."""

import contextlib
import os
import tempfile
from pathlib import Path

import pytest

from manyhands import Grid, _release
from prerequisites import require_grid, write_empty_release

LONG_TIMEOUT_S = 3600

SHARED_CACHES = ("blobs", "cc", "compiled", "images", "programs", "runtimes", "sources")
"""The folders of the developer's cache that take minutes to fill, and do not change results."""


def pytest_configure(config):
    """Hides the developer's downloaded releases and all sources of releases, also from children."""
    folder, patch = tempfile.TemporaryDirectory(prefix="manyhands-tests-"), pytest.MonkeyPatch()
    config.add_cleanup(folder.cleanup)
    config.add_cleanup(patch.undo)
    cache, releases = Path(folder.name, "cache"), Path(folder.name, "releases")
    (cache / "manyhands").mkdir(parents=True)
    write_empty_release(releases)
    real = Path(os.environ.get("XDG_CACHE_HOME") or "~/.cache").expanduser().absolute()
    for name in ("pip", "uv", *(f"manyhands/{it}" for it in SHARED_CACHES)):
        with contextlib.suppress(OSError):  # on Windows, symlinks need privileges
            (real / name).mkdir(mode=0o700, parents=True, exist_ok=True)
            (cache / name).symlink_to(real / name, target_is_directory=True)
    patch.setenv("XDG_CACHE_HOME", str(cache))
    patch.setenv("MANYHANDS_RELEASES", str(releases))
    # Otherwise, whichever test runs first would find the notice in its output.
    for kind in ("release", "modules"):
        _release.claim_notice(kind)


def pytest_collection_modifyitems(items):
    for item in items:
        if item.get_closest_marker("long"):
            item.add_marker(pytest.mark.timeout(LONG_TIMEOUT_S))


@pytest.fixture(scope="session")
def private():
    """Shared, because starting Python in a grid is slow."""
    require_grid()
    with Grid.local(slots=2) as grid:
        yield grid


@pytest.fixture
def connect(private):
    """A factory for more `Grid` objects on the shared grid, each with its own options."""
    return lambda *args, **options: Grid(*args, profile=private.profile, quorum=1, **options)
