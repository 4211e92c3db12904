"""Reducers for functions, and for the modules whose globals they use."""

from __future__ import annotations

import copyreg
import importlib
import re
import sys
import types
from typing import Any, Dict, Iterator, Set, Tuple

from .._sandbox import definitions, objects
from .._values.records import is_library
from . import hazards, hints, names, text
from .library import is_installed
from .program import Namespace
from .scheduler import Scheduler

Paths = Set[Tuple[str, ...]]

PREDEFINED = "__name__ __file__ __package__ __spec__ __loader__ __builtins__ __path__".split()
"""Globals that the sandbox defines for every module."""

EVALUATING = {"eval", "exec", "globals"}
"""Built-ins with which a function reaches globals through strings."""

IDENTIFIER = re.compile(r"(?<![\w.])[^\W\d]\w*")
IN_QUERY = re.compile(r"(?<!\w)@([^\W\d]\w*)")
FORMULA = re.compile(r"[^\n~]*~[^\n/~]+")


def reduce_module(pickler: Scheduler, module: types.ModuleType) -> Any:
    """One of the scientist's modules, without its content."""
    name = module.__name__
    file = str(getattr(module, "__file__", None) or name).replace("\\", "/").rpartition("/")[2]
    package = name if hasattr(module, "__path__") else name.rpartition(".")[0]
    return definitions.new_module, (name, file, getattr(module, "__package__", None) or package)


def reduce_namespace(pickler: Scheduler, namespace: Namespace) -> Any:
    """The globals of a module, or a dict that stands in for others."""
    if namespace.module is not None:
        return vars, (namespace.module,)
    return definitions.new_namespace, (namespace.name,)


def reduce_function(pickler: Scheduler, function: types.FunctionType) -> Any:
    """A function as source. Its closure, defaults, attributes and globals follow as steps."""
    if function.__globals__.get("__name__") == "functools" and hasattr(function, "registry"):
        return objects.dispatched, (dict(function.registry),)
    name = function.__qualname__.rpartition("<locals>.")[2]
    piece, namespace = text.source_of(function), pickler.program.namespace(function.__globals__)
    source = piece.source._replace(
        file=pickler.program.label(piece.source.file, str(namespace.name))
    )
    pickler.program.sources.setdefault(source)
    cells = function.__closure__ or ()
    for variable, cell in zip(source.free, cells):
        fill_cell(pickler, cell, variable, names.usage(piece).parts.get(variable, set()), name)
    for key in ("__defaults__", "__kwdefaults__"):
        if getattr(function, key):
            pickler.add(f"the defaults of {name}", function, key, getattr(function, key))
    for key, value in vars(function).items():
        if key == "__wrapped__" or pickler.can_pickle(value):
            pickler.add(f"{name}.{key}", function, key, value)
    # A closure that a library's decorator created runs with the globals of the sandbox's library.
    if namespace.module is None or not is_library(str(namespace.name)):
        send_globals(pickler, function, names.usage(piece), name)
        table = hazards.NATIVE if pickler.program.is_native else hazards.HAZARDS
        pickler.program.hazards.update(
            dict.fromkeys(hazards.warnings_of(function, names.usage(piece), name, table))
        )
    keys = ("__name__", "__qualname__", "__module__", "__doc__")
    attributes = {key: getattr(function, key) for key in keys}
    attributes["__annotations__"] = hints.portable(function)
    return definitions.new_function, (tuple(source), namespace, cells, attributes)


def fill_cell(pickler: Scheduler, cell: types.CellType, name: str, paths: Paths, user: str) -> None:
    """Sends the value of a closure variable, once for all functions that share it."""
    try:
        value = cell.cell_contents
    except ValueError:
        return  # the variable has no value yet
    send_parts(pickler, value, name, paths, user)
    if (id(cell), "") not in pickler.bound:
        pickler.bound[id(cell), ""] = None
        pickler.add(f"{user} uses {name}", cell, "cell_contents", value)


def send_globals(pickler: Scheduler, function: Any, usage: names.Usage, user: str) -> None:
    """Sends the globals that a function refers to, and records its imports."""
    variables = function.__globals__
    namespace = pickler.program.namespace(variables)
    pickler.program.attributes.update(usage.attributes)
    pickler.program.texts.update(usage.texts)
    for statement in usage.imports:
        send_import(pickler, statement, variables, usage.parts, user)
    for name in usage.names:
        if name in variables and name not in PREDEFINED:
            send_parts(pickler, variables[name], name, usage.parts.get(name, {()}), user)
            pickler.bind(namespace, name, user)
    for name in dict.fromkeys(in_strings(function, usage)):
        if name in variables and name not in PREDEFINED and pickler.can_pickle(variables[name]):
            pickler.bind(namespace, name, user)


def in_strings(function: Any, usage: names.Usage) -> Iterator[str]:
    """Names in formulas, queries and evaluated strings.

    Other strings are not searched: a word in a message must not send a secret of the same name.
    """
    variables, evaluates = function.__globals__, not EVALUATING.isdisjoint(usage.names)
    values = [*(function.__defaults__ or ()), *map(variables.get, usage.names)]
    for string in (*usage.texts, *(value for value in values if type(value) is str)):
        if evaluates or FORMULA.fullmatch(string):
            yield from IDENTIFIER.findall(string)
        else:
            yield from IN_QUERY.findall(string)
    if evaluates:
        for name, value in variables.items():
            if isinstance(value, types.ModuleType) and value.__name__ in ("math", "cmath", "numpy"):
                yield name


def send_parts(pickler: Scheduler, value: Any, name: str, paths: Paths, user: str) -> None:
    """If the value is one of the scientist's modules, sends the names that the paths lead to."""
    if not isinstance(value, types.ModuleType):
        return
    if is_library(value.__name__):
        note_submodules(pickler, value, paths, user)
        return
    if () in paths:  # the module is used as a value, as in `getattr(config, name)`
        paths = (paths - {()}) | {
            (key,)
            for key, item in vars(value).items()
            if not key.startswith("__") and not isinstance(item, types.ModuleType)
        }
    namespace = pickler.program.namespace(vars(value))
    pickler.bind(namespace, "__name__", user)
    for first in sorted({path[0] for path in paths} & vars(value).keys() - set(PREDEFINED)):
        rest = {path[1:] for path in paths if path[0] == first}
        send_parts(pickler, vars(value)[first], first, rest, user)
        pickler.bind(namespace, first, user)


def note_submodules(pickler: Scheduler, module: types.ModuleType, paths: Paths, user: str) -> None:
    """Makes the sandbox import `a.b` for `a.b.c`, as `import a.b` at the top of the script did."""
    if module.__name__.partition(".")[0] == "manyhands":
        return  # the module itself is refused, or becomes a stand-in
    for path in sorted(paths):
        # A class that a library has created on request, as DEAP's `creator` does, pickles itself.
        if path and type(vars(module).get(path[0])) in copyreg.dispatch_table:
            if isinstance(vars(module)[path[0]], type):
                pickler.bind(pickler.program.namespace(vars(module)), path[0], user)
        for length in range(1, len(path) + 1):
            name = ".".join((module.__name__, *path[:length]))
            if name in sys.modules:
                pickler.program.require(name, user)


def send_import(pickler: Scheduler, statement: names.Import, variables: Dict[str, Any],
                parts: Dict[str, Paths], user: str) -> None:
    """Prepares an import that a function executes when it runs."""
    name = statement.module
    if statement.level:
        package = str(variables.get("__package__") or "").split(".")
        name = ".".join([*package[: len(package) - statement.level + 1], *([name] if name else [])])
    if is_installed(name):
        pickler.program.imported.setdefault(name.partition(".")[0])
        if name.partition(".")[0] == "manyhands":
            return  # `bundled` refuses it if every call would run it
        if statement.certain:
            pickler.program.require(name, user)
        else:
            pickler.program.optional.setdefault(name)
        return
    try:
        module = importlib.import_module(name)
        for key, _ in statement.names:
            if not hasattr(module, key) and hasattr(module, "__path__"):
                importlib.import_module(f"{name}.{key}")
    except ImportError:
        return  # as in a pool, the statement raises if it runs
    if statement.names:
        paths = {(key, *rest) for key, alias in statement.names for rest in parts.get(alias, {()})}
        send_parts(pickler, module, name, paths, user)
    elif statement.alias_name:
        send_parts(pickler, module, name, parts.get(statement.alias_name, set()), user)
    else:
        top = name.partition(".")[0]
        send_parts(pickler, module, name, set(), user)
        send_parts(pickler, sys.modules[top], top, parts.get(top, set()), user)
