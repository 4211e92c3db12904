"""Writes exceptions and reads their state, in the sandbox. `remote.py` rebuilds them."""

from __future__ import annotations

import types

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Dict, List, Optional, Tuple

    from .encoder import Encoder, Writing

TEXT_MAX = 2**16
MEMBERS: Dict[type, Tuple[str, ...]] = {
    OSError: ("errno", "strerror", "filename", "filename2"),
    ImportError: ("msg", "name", "path"),
    SyntaxError: ("msg", "filename", "lineno", "offset", "text", "end_lineno", "end_offset"),
    AttributeError: ("name",),
    NameError: ("name",),
}
"""The state that built-in exceptions store outside `args` and `__dict__`."""


def write(enc: Encoder, error: BaseException) -> Optional[Writing]:
    """Writes an exception that is a value."""
    return None if enc.seen(error) else write_state(enc, error)


def write_state(enc: Encoder, error: BaseException) -> Writing:
    """Writes an exception's class, text, arguments and attributes."""
    enc.out += b"x"
    enc.parts(None, (lineage_of(type(error)), message_of(error)))
    enc.unfinished.add(id(error))
    yield from enc.fields({"args": error.args})
    enc.unfinished.discard(id(error))
    yield from enc.fields(fields_of(error))


def message_of(error: BaseException) -> str:
    """`str(error)`, of bounded length."""
    try:
        return truncate(str.__str__(str(error)))
    except BaseException as other:
        return f"(str() of this exception raised {type(other).__name__})"


def lineage_of(kind: type) -> List[Tuple[str, str]]:
    """The module and qualified name of an exception class and its bases, nearest first."""
    bases = [base for base in kind.__mro__ if issubclass(base, BaseException)]
    return [(str(base.__module__), base.__qualname__) for base in bases]


def members_of(kind: type) -> Dict[str, Any]:
    """The descriptors of an exception class's slots and built-in members, by name."""
    return {
        name: member
        for base in reversed(kind.__mro__)
        for name, member in vars(base).items()
        if isinstance(member, types.MemberDescriptorType)
        and name != "_remote"
        and ("__slots__" in vars(base) or name in MEMBERS.get(base, ()))
    }


def fields_of(error: BaseException) -> Dict[str, Any]:
    """An exception's attributes, including its notes."""
    fields = {}
    for name, member in members_of(type(error)).items():
        try:
            value = member.__get__(error)
        except AttributeError:
            continue
        if value is not None or member.__objclass__ not in MEMBERS:
            fields[name] = value
    return {**fields, **vars(error)}


def truncate(text: str) -> str:
    """Truncates the middle of a long text."""
    if len(text) <= TEXT_MAX:
        return text
    gap = f"\n[... {len(text) - TEXT_MAX} characters omitted ...]\n"
    return text[:TEXT_MAX // 2] + gap + text[-TEXT_MAX // 2:]
