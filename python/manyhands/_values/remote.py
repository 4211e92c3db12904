"""Rebuilds exceptions from untrusted descriptions without running their constructors."""

from __future__ import annotations

import builtins
import functools

from .exceptions import fields_of, members_of
from .untrusted import imported_class, sanitize

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Dict, Iterable, List, Optional, Tuple

    from .decoder import Decoder, Reading

UNRAISABLE = (StopIteration, StopAsyncIteration, SystemExit, KeyboardInterrupt, GeneratorExit)
"""Raising one of these would end the caller's loop or program."""
LINEAGE_MAX = 32
REMOTE_FIELDS = ("type_name", "message", "remote_traceback")


class RemoteError(Exception):
    """A call raised an exception that is not built into Python, or the grid could not compute it.

    Where possible, the exception is also an instance of its original class or of a base class.
    """

    __module__ = "manyhands"

    def __init__(self, type_name: str, message: str, remote_traceback: str = "") -> None:
        super().__init__(type_name, message, remote_traceback)
        self.type_name = type_name
        """The remote exception's class name; empty if the grid itself failed the call."""
        self.message = message
        self.remote_traceback = remote_traceback

    def __str__(self) -> str:
        return f"{self.type_name}: {self.message}" if self.type_name else self.message


class RemoteField:
    """An attribute of `RemoteError` that an instance attribute of the same name overrides."""

    def __init__(self, index: int) -> None:
        self.index = index

    def __get__(self, error: Any, owner: Any = None) -> Any:
        return self if error is None else error._remote[self.index]


def find(module: str, qualname: str, classes: Iterable[type]) -> Optional[type]:
    """The raisable exception class of this name, among `classes` or the imported modules."""
    matches = [kind
               for kind in classes if (kind.__module__, kind.__qualname__) == (module, qualname)]
    kind = matches[0] if matches else imported_class(module, qualname)
    if kind is None or not issubclass(kind, Exception) or issubclass(kind, UNRAISABLE):
        return None
    # Some library exceptions are also files or responses, whose finalizers act on attributes.
    active = any(hook in vars(base) for base in kind.__mro__ for hook in ("__del__", "__getattr__"))
    return None if active and not matches else kind


def known_bases(lineage: Any, classes: Iterable[type]) -> Tuple[Tuple[type, ...], bool]:
    """The nearest known classes of a lineage, and whether the first is the class itself."""
    if type(lineage) is not list or not lineage:
        raise ValueError("a returned exception does not name its class")
    bases: List[type] = []
    exact = False
    for index, entry in enumerate(lineage[:LINEAGE_MAX]):
        if type(entry) is not tuple or list(map(type, entry)) != [str, str]:
            raise ValueError("a returned exception's class name is malformed")
        kind = find(entry[0], entry[1], classes)
        if kind is None or (index and has_subclass_hook(kind)):
            continue
        if not any(issubclass(base, kind) for base in bases):
            bases.append(kind)
            if index == 0:
                exact = True
                break
    if bases == [Exception] and not exact and lineage[0][0] == "builtins":
        return (), False
    return tuple(bases), exact


def built_in_base(kind: Any) -> Any:
    """The built-in class that determines the memory layout of an exception class."""
    return kind if vars(builtins).get(kind.__name__) is kind else built_in_base(kind.__base__)


def instance(kind: Any, args: Tuple[Any, ...]) -> Exception:
    """An exception with these arguments. Only the constructor of its built-in base runs."""
    base = built_in_base(kind)
    if OSError in base.__mro__:
        result: Exception = base.__new__(kind)  # with arguments, `errno` would select a class
    else:
        if base.__name__.endswith("ExceptionGroup") and type(args[1]) not in (list, tuple):
            raise ValueError("an exception group is malformed")
        result = base.__new__(kind, *args)
        if UnicodeError in base.__mro__:
            base.__init__(result, *args)
    vars(BaseException)["args"].__set__(result, args)
    return result


def set_fields(error: BaseException, fields: Any) -> None:
    """Sets attributes without calling properties or `__setattr__`."""
    if type(fields) is not dict or not all(type(name) is str for name in fields):
        raise ValueError("an exception's attributes are malformed")
    members = members_of(type(error))
    for name, value in fields.items():
        if name == "__notes__":
            notes = value if type(value) is list else []
            value = [sanitize(note) for note in notes if type(note) is str]
        elif name[:2] == name[-2:] == "__" or callable(getattr(type(error), name, None)):
            continue  # must not replace a method, such as `with_traceback`
        if name in members:
            is_shown = name == "msg" or isinstance(error, (OSError, SyntaxError))
            value = sanitize(value) if is_shown and type(value) is str else value
            members[name].__set__(error, value)
        else:
            vars(error)[name] = value


def has_subclass_hook(kind: type) -> bool:
    """Whether deriving from a class runs a metaclass or `__init_subclass__` of its own."""
    bases = [base for base in kind.__mro__ if base.__module__ not in ("builtins", "typing")]
    return type(kind).__module__ not in ("builtins", "abc") or any(
        "__init_subclass__" in vars(base) for base in bases
    )


@functools.lru_cache(maxsize=256)
def remote_class(bases: Tuple[type, ...], module: str, qualname: str) -> type:
    """A subclass of `bases` and `RemoteError` that has the original's name."""
    first: Any = bases[0]

    def text(self: Any) -> str:
        return str(self._remote[1] if self.args is self._remote[3] else first.__str__(self))

    def reduce(self: Any, protocol: int = 0) -> Any:
        parts = (bases, module, qualname, self._remote[:3], self.args, fields_of(self))
        return remote_instance, parts

    namespace: Dict[str, Any] = {
        "__module__": module,
        "__qualname__": qualname,
        "__slots__": ("_remote",),
        "__str__": text,
        "__reduce_ex__": reduce,
        "__new__": lambda cls, *args, **kwargs: first(*args, **kwargs),  # for `type(error)("text")`
    }
    for index, name in enumerate(REMOTE_FIELDS):
        if not any(hasattr(base, name) for base in bases):
            namespace[name] = RemoteField(index)
    parents = tuple(base for base in bases if base is not Exception)
    if not any(issubclass(base, RemoteError) for base in parents):
        parents += (RemoteError,)
    if any(has_subclass_hook(base) for base in parents):
        raise TypeError("cannot safely recreate this exception's class locally")
    return type(qualname.rpartition(".")[2], parents, namespace)


def remote_instance(bases: Tuple[type, ...], module: str, qualname: str,
                    remote: Tuple[str, str, str], args: Tuple[Any, ...], fields: Any) -> Exception:
    """An exception of `remote_class`; `remote` has the values of `REMOTE_FIELDS`."""
    kind = remote_class(bases, sanitize(module[:200]), sanitize(qualname[:200]))
    result = instance(kind, args)
    vars(kind)["_remote"].__set__(result, (*remote, result.args))
    set_fields(result, fields)
    return result


def read(dec: Decoder) -> Reading:
    """Reads an exception that is a value. It has its exact class if that is known."""
    at = dec.at - 1
    lineage, message = dec.parts()
    bases, exact = known_bases(lineage, dec.catalog.provided)
    args = (yield from dec.fields())["args"]
    if type(args) is not tuple or type(message) is not str:
        raise ValueError("a returned exception has a malformed message or arguments")
    dec.charge(sum(len(item) for item in args if isinstance(item, (list, bytearray))))
    module, qualname = lineage[0]
    texts = sanitize(qualname), sanitize(message), ""
    if exact:
        result = instance(bases[0], args)
    else:
        dec.warn(f"an exception of the class {module}.{qualname} was returned as a RemoteError")
        result = remote_instance(bases or (Exception,), module, qualname, texts, args, {})
    dec.memoize(at, result)
    fields = yield from dec.fields()
    if type(fields.get("__notes__")) is list:
        dec.charge(sum(1 + len(note) for note in fields["__notes__"] if type(note) is str))
        dec.charge(len(fields["__notes__"]))
    set_fields(result, fields)
    return result
