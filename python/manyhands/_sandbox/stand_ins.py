"""Stand-ins for modules and globals that cannot be sent. They raise when they are used."""

from __future__ import annotations

import opcode
import sys
import types
from typing import Any, Callable, Dict, List, NoReturn, Tuple

from .._values import CannotTravel

SUFFIX = ".stand-in"
"""Ends the name of a package file that replaces a module. The file holds the reason."""

OPERATORS = "add sub mul matmul truediv floordiv mod divmod pow lshift rshift and or xor".split()
USES = """abs array bool bytes call complex contains delitem enter eq exit float format fspath ge
getitem gt index instancecheck int invert iter le len lt ne neg next pos reduce_ex repr round
setitem str subclasscheck""".split()

USED: Dict[str, None] = {}
"""The reasons of the stand-ins that were used. The caller may have caught the exception."""


def refuse(reason: str) -> NoReturn:
    """Records a use, and raises."""
    USED[reason] = None
    raise CannotTravel(reason)


def take_notices() -> List[Tuple[str, str]]:
    """The notices about uses since the last call."""
    notices = [("stand-in", reason) for reason in USED]
    USED.clear()
    return notices


class StandIn:
    """Any attribute of a missing module. It can be stored and subclassed."""

    def __init__(self, reason: str) -> None:
        self.__stand_in__ = reason

    def __getattr__(self, name: str) -> StandIn:
        if name.startswith("__") and name != "__version__":
            raise AttributeError(name)
        return self

    def __mro_entries__(self, bases: object) -> Tuple[type]:
        return (type("StandIn", (), {"__new__": self._use}),)

    def _use(self, /, *arguments: Any, **keywords: Any) -> NoReturn:
        refuse(self.__stand_in__)


for special in (*USES, *OPERATORS, *(f"r{name}" for name in OPERATORS)):
    setattr(StandIn, f"__{special}__", StandIn._use)


class MissingGlobal(StandIn):
    """A global that could not be sent. No import depends on it, so even its attributes raise."""

    def __getattr__(self, name: str) -> NoReturn:
        if name.startswith("__"):
            raise AttributeError(name)
        self._use()


def bind(variables: Dict[str, Any], name: str, reason: str) -> None:
    """Makes a global a stand-in."""
    variables[name] = MissingGlobal(reason)


def replace(module: types.ModuleType, reason: str, has_fallback: Callable[[], bool]) -> None:
    """Empties a module, and makes stand-ins of all its attributes and submodules."""

    def attribute(name: str) -> StandIn:
        frame = sys._getframe(1)
        if frame.f_code.co_code[frame.f_lasti] == opcode.opmap["IMPORT_FROM"] and has_fallback():
            raise ImportError(reason, name=module.__name__)
        return StandIn(reason).__getattr__(name)

    variables = vars(module)
    for name in [name for name in variables if not name.startswith("__")]:
        del variables[name]
    variables.update(__getattr__=attribute, __path__=[], __stand_in__=reason)
