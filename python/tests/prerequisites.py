"""Skips test modules that need the compiled program and extension."""

import os

import pytest


def require_grid() -> None:
    if not os.environ.get("MANYHANDS"):
        pytest.skip("set MANYHANDS to the `manyhands` program to test", allow_module_level=True)
    pytest.importorskip("manyhands._native", reason="build the extension with python/check.sh")
