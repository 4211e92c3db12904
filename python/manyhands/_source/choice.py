"""Chooses the runtime for a program, and the pure-Python packages that must be sent with it."""

from __future__ import annotations

import ast
import functools
import importlib.util
import itertools
import pickle
import sys
from typing import Dict, FrozenSet, Iterable, NamedTuple, Optional, Sequence, Tuple, Union

from .._added import store
from .._added.use import extended, offered_modules
from .._image import Image
from .._runtime import Runtime
from .._sandbox.source import Source
from .._values import CannotTravel
from .library import is_standard
from .packages import Packages
from .program import Program
from .reach import reached_from

CACHED_MAX = 64

OPTIONALLY_COMPILED = set("charset_normalizer fontTools markupsafe reportlab wrapt yaml".split())
"""Some runtime has these, but they work without their compiled modules, so any runtime will do."""


class Choice(NamedTuple):
    """A runtime, and the packages that it lacks."""

    runtime: Runtime
    packages: bytes
    """The pickled files of the packages to send; empty if there are none."""
    bundled_names: FrozenSet[str]
    needs: FrozenSet[str]
    """The top-level modules that the program and its packages import."""


class ImageChoice(NamedTuple):
    """An image, which must have all the libraries of a program."""

    image: Image
    needs: FrozenSet[str]
    """The top-level modules that the program imports."""


def in_image(program: Program, image: Image) -> ImageChoice:
    """Any package may draw from NumPy's generator, so it counts as needed if it is loaded here."""
    needs = frozenset(map(top, (*program.required, *program.optional)))
    if "numpy.random" in sys.modules and not all(map(is_standard, needs)):
        needs |= {"numpy"}
    return ImageChoice(image, needs)


PackageSet = Tuple[bytes, FrozenSet[str], FrozenSet[str]]

Known = Optional[FrozenSet[str]]
"""The modules of all runtimes, if any other may become a stand-in; None forbids stand-ins."""

CACHE: Dict[Tuple[Tuple[str, ...], FrozenSet[str], Known], Union[PackageSet, CannotTravel]] = {}
"""Reading a package takes seconds, and installed packages do not change."""


def choose(program: Program, runtimes: Sequence[Runtime]) -> Choice:
    """The first runtime that supports all the program's imports, or else all required ones.

    Stand-ins for compiled modules are used only if none of our runtimes has them.
    """
    required = {top(name): user for name, user in reversed(program.required.items())}
    optional = {top(name) for name in program.optional}
    optional |= {"tzdata"} if "zoneinfo" in required else set()
    added = store.listing()
    offered = {runtime: offered_modules(runtime, added) for runtime in runtimes}
    known = union(*offered.values())
    optional = {
        name for name in optional if is_importable(name) and (name in known or is_pure(name, known))
    }
    missing = {name for name in program.imported if name not in known and not is_importable(name)}
    if missing:  # as in a pool, importing them raises if it happens
        missing -= reached_from(program.entries).modules
        required = {name: user for name, user in required.items() if name not in missing}
    failure = CannotTravel("no Python runtime is available")
    everything = {**dict.fromkeys(sorted(optional), ""), **required}
    irreplaceable = without_optionally_compiled(known)
    passes = itertools.product((everything, required), (True, False), (None, irreplaceable))
    for needs, is_first_party, others in passes:
        for runtime in (it for it in runtimes if it.is_first_party == is_first_party):
            try:
                check_syntax(program.sources, runtime.version)
                packages, bundled, indirect = missing_packages(needs, offered[runtime], others)
            except CannotTravel as error:
                failure = error
                continue
            used = frozenset(needs) | indirect
            runtime = extended(runtime, (used & offered[runtime]) - runtime.modules)
            return Choice(runtime, packages, bundled, used)
    raise failure


@functools.lru_cache(maxsize=CACHED_MAX)
def union(*modules: FrozenSet[str]) -> FrozenSet[str]:
    """The modules of several runtimes. Cached, because every `submit` needs them."""
    return frozenset().union(*modules)


@functools.lru_cache(maxsize=CACHED_MAX)
def without_optionally_compiled(modules: FrozenSet[str]) -> FrozenSet[str]:
    return modules - OPTIONALLY_COMPILED


def top(module: str) -> str:
    """The top-level package of a module."""
    return module.partition(".")[0]


def is_importable(name: str) -> bool:
    """Whether the module can be imported locally, so that a process pool would use it."""
    return name in sys.modules or importlib.util.find_spec(name) is not None


def is_pure(name: str, modules: FrozenSet[str]) -> bool:
    """Whether a package could be sent to a runtime with these modules."""
    try:
        missing_packages({name: ""}, modules)
    except CannotTravel:
        return False
    return True


def missing_packages(needs: Dict[str, str], modules: FrozenSet[str],
                     known: Known = None) -> PackageSet:
    """The files and names of the packages that a runtime lacks, and the modules that they import.
    """
    missing = frozenset(needs) - modules
    if not missing:
        return b"", missing, missing
    if "tzdata" in missing and not is_importable("tzdata"):
        reason = "the sandbox's Python has no named time zones; convert times to UTC"
        raise CannotTravel(reason, needs["tzdata"])
    return read_packages(tuple((name, needs[name]) for name in sorted(missing)), modules, known)


def read_packages(missing: Tuple[Tuple[str, str], ...], modules: FrozenSet[str],
                  known: Known) -> PackageSet:
    """Reads and caches packages. `missing` pairs each name with the function that imports it."""
    key = tuple(name for name, _ in missing), modules, known
    if key not in CACHE:
        if len(CACHE) >= CACHED_MAX:
            CACHE.clear()
        packages = Packages(modules, known)
        try:
            for name, _ in missing:
                add = packages.add_dependency if is_importable(name) else packages.add
                add(name, name)
            files = pickle.dumps(packages.files, 4)
            CACHE[key] = files, frozenset(packages.seen), frozenset(packages.needs)
        except CannotTravel as failure:
            CACHE[key] = failure.with_traceback(None)
    cached = CACHE[key]
    if isinstance(cached, CannotTravel):
        raise CannotTravel(cached.reason, dict(missing).get(cached.name, ""))
    return cached


def check_syntax(sources: Iterable[Source], version: Tuple[int, int]) -> None:
    """Refuses syntax that is newer than the sandbox's Python."""
    for source in sources if version < sys.version_info[:2] else ():
        text = source.text
        text = f"({text})" if text.lstrip().startswith("lambda") else text
        try:
            ast.parse("if 1:\n" + text if text[0].isspace() else text, feature_version=version)
        except SyntaxError as error:
            python = ".".join(map(str, version))
            reason = f"the sandbox's Python {python} does not support this syntax: {error.msg}"
            raise CannotTravel(reason, f"{source.file}, line {source.line}") from None
