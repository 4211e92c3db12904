"""Sends functions and arguments to the sandbox, as pickles with source text in place of bytecode.

As in a process pool, there are two kinds of state. The `Program` has the scientist's functions and
classes with the globals that they use; all calls share it. A `Packet` has one call's callable and
arguments; each call gets its own copy.
"""

from __future__ import annotations

from .._values import CannotTravel
from .bundle import Bundle, Setup, bundled
from .choice import ImageChoice
from .packets import Packer, Packet
from .program import Program
from .seeds import Seeds

__all__ = [
    "Bundle", "CannotTravel", "ImageChoice", "Packer", "Packet", "Program", "Seeds", "Setup",
    "bundled",
]
