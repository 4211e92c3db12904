"""Chooses the runtime for a program, and the pure-Python packages that must travel to it."""

from __future__ import annotations

import ast
import importlib.util
import pickle
import sys
from typing import Dict, FrozenSet, Iterable, NamedTuple, Sequence, Tuple, Union

from .._runtime import Runtime
from .._sandbox.source import Source
from .._values import CannotTravel
from .packages import Packages
from .program import Program

CACHED_MAX = 32


class Choice(NamedTuple):
    """A runtime with what it lacks."""

    runtime: Runtime
    packages: bytes
    """The pickled files of the packages that travel, or nothing."""
    travelling: FrozenSet[str]
    needs: FrozenSet[str]
    """The top-level modules that the program and its packages import."""


Carried = Tuple[bytes, FrozenSet[str], FrozenSet[str]]

CACHE: Dict[Tuple[Tuple[str, ...], FrozenSet[str]], Union[Carried, CannotTravel]] = {}
"""Reading a package takes seconds, and installed packages do not change."""


def choose(program: Program, runtimes: Sequence[Runtime]) -> Choice:
    """The first runtime that has all that the program may import, or else all that it must."""
    required = {top(name): user for name, user in reversed(program.required.items())}
    wanted = {top(name) for name in program.wanted} | (
        {"tzdata"} if "zoneinfo" in required else set()
    )
    known = frozenset().union(*(runtime.modules for runtime in runtimes if wanted))
    wanted = {
        name for name in wanted if is_importable(name) and (name in known or is_pure(name, known))
    }
    refusal = CannotTravel("there is no runtime")
    for needs in ({**dict.fromkeys(sorted(wanted), ""), **required}, required):
        for runtime in runtimes:
            try:
                check_syntax(program.sources, runtime.version)
                packages, travelling, indirect = carried(needs, runtime.modules)
                return Choice(runtime, packages, travelling, frozenset(needs) | indirect)
            except CannotTravel as error:
                refusal = error
    raise refusal


def top(module: str) -> str:
    """The top-level package of a module."""
    return module.partition(".")[0]


def is_importable(name: str) -> bool:
    """Whether an import here would find the module, so that a pool would use it."""
    return name in sys.modules or importlib.util.find_spec(name) is not None


def is_pure(name: str, modules: FrozenSet[str]) -> bool:
    """Whether a package could travel to a runtime with these modules."""
    try:
        carried({name: ""}, modules)
    except CannotTravel:
        return False
    return True


def carried(needs: Dict[str, str], modules: FrozenSet[str]) -> Carried:
    """The files and names of the packages that a runtime lacks, and what these need of it."""
    lacking = frozenset(needs) - modules
    if not lacking:
        return b"", lacking, lacking
    if "tzdata" in lacking and not is_importable("tzdata"):
        reason = "the sandbox's Python knows no time zones by name; convert times to UTC"
        raise CannotTravel(reason, needs["tzdata"])
    return read_packages(tuple((name, needs[name]) for name in sorted(lacking)), modules)


def read_packages(lacking: Tuple[Tuple[str, str], ...], modules: FrozenSet[str]) -> Carried:
    """The packages with these names and users, from the cache if they were read before."""
    key = tuple(name for name, _ in lacking), modules
    if key not in CACHE:
        if len(CACHE) >= CACHED_MAX:
            CACHE.clear()
        packages = Packages(modules)
        try:
            for name, _ in lacking:
                packages.add(name, name)
            files = pickle.dumps(packages.files, 4)
            CACHE[key] = files, frozenset(packages.seen), frozenset(packages.needs)
        except CannotTravel as refusal:
            CACHE[key] = refusal.with_traceback(None)
    found = CACHE[key]
    if isinstance(found, CannotTravel):
        raise CannotTravel(found.reason, dict(lacking).get(found.name, ""))
    return found


def check_syntax(sources: Iterable[Source], version: Tuple[int, int]) -> None:
    """Refuses syntax that is newer than the sandbox's Python."""
    for source in sources if version < sys.version_info[:2] else ():
        text = source.text
        text = f"({text})" if text.lstrip().startswith("lambda") else text
        try:
            ast.parse("if 1:\n" + text if text[0].isspace() else text, feature_version=version)
        except SyntaxError as error:
            python = ".".join(map(str, version))
            reason = f"the sandbox has Python {python}, which doesn't know this syntax: {error.msg}"
            raise CannotTravel(reason, f"{source.file}, line {source.line}") from None
