"""A package within a package."""

from . import constants

__all__ = ["constants"]
