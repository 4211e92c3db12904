"""The parts of pip that are used as a library.

pip has the only parsers of requirements and TOML that are certain to be installed, and its session
has the user's credentials, certificates and proxy.
"""

from __future__ import annotations

import importlib
import importlib.util
import subprocess
import sys
from pathlib import Path
from typing import Any, Dict, FrozenSet, Iterable, List, NamedTuple, Set, Tuple

from .._build.package import canonical

SANDBOX = {"python_version": "3.13", "python_full_version": "3.13.5"}

IS_INSTALLED = importlib.util.find_spec("pip") is not None


class Requirement(NamedTuple):
    name: str
    extras: FrozenSet[str] = frozenset()
    specifier: str = ""
    url: str = ""

    def allows(self, version: str) -> bool:
        specifier = vendored("packaging.specifiers").SpecifierSet(self.specifier)
        return not self.specifier or bool(specifier.contains(version, prereleases=True))


def load(scratch: Path) -> str:
    """Makes pip importable, and returns a Python that has it. Environments of uv have none."""
    if IS_INSTALLED:
        return sys.executable
    subprocess.run([sys.executable, "-m", "venv", str(scratch / "venv")], check=True)
    # The folder stays off `sys.path`, where its packages would count as installed.
    (path,) = scratch.glob("venv/lib/*/site-packages/pip/__init__.py")
    spec = importlib.util.spec_from_file_location("pip", path)
    assert spec is not None and spec.loader is not None
    sys.modules["pip"] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(sys.modules["pip"])
    return str(scratch / "venv/bin/python")


def vendored(name: str) -> Any:
    return importlib.import_module(f"pip._vendor.{name}")


def parse(text: str) -> Requirement:
    parsed = vendored("packaging.requirements").Requirement(text)
    extras = frozenset(parsed.extras)
    return Requirement(canonical(parsed.name), extras, str(parsed.specifier), parsed.url or "")


def holds(marker: Any, extra: str = "") -> bool:
    """Whether an environment marker is true in the sandbox."""
    if not marker:
        return True
    parsed = vendored("packaging.markers").Marker(str(marker))
    spellings = {extra, canonical(extra), canonical(extra).replace("-", "_")}
    return any(parsed.evaluate({**SANDBOX, "extra": it}) for it in spellings)


def applicable(declared: Iterable[str], extras: Iterable[str] = ("",)) -> List[Requirement]:
    """The entries of `Requires-Dist` that apply in the sandbox with one of these extras."""
    markers = {it: vendored("packaging.requirements").Requirement(it).marker for it in declared}
    return [parse(text) for text, marker in markers.items()
            if any(holds(marker, extra) for extra in extras)]


def is_same_version(one: str, other: str) -> bool:
    version = vendored("packaging.version").Version
    try:
        return bool(version(one) == version(other))
    except ValueError:
        return one == other


def native_tags() -> Set[str]:
    """The tags of the wheels that this Python can install."""
    return set(map(str, vendored("packaging.tags").sys_tags()))


def expand_tag(tag: str) -> Set[str]:
    return set(map(str, vendored("packaging.tags").parse_tag(tag)))


def read_toml(path: Path) -> Dict[str, Any]:
    """A file's tables; empty if it does not exist."""
    if not path.is_file():
        return {}
    has_parser = importlib.util.find_spec("tomllib") is not None
    parser = importlib.import_module("tomllib") if has_parser else vendored("tomli")
    try:
        return dict(parser.loads(path.read_text("utf-8")))
    except ValueError as error:
        raise ValueError(f"{path} is not valid TOML: {error}") from None


def connect() -> Tuple[Any, Any]:
    """The options of `pip download` under the user's settings, and its HTTP session."""
    try:
        command = importlib.import_module("pip._internal.commands").create_command("download")
        arguments = ["--no-cache-dir"] + ([] if sys.stdin.isatty() else ["--no-input"])
        options, _ = command.parse_args(arguments)
        return options, command._build_session(options)
    except (AttributeError, ImportError, TypeError) as error:
        raise RuntimeError(f"cannot read indexes with this version of pip ({error}); add the "
                           "package's source archive by its path") from None
