"""Reads where uv takes packages from: its variables, `uv.toml` and `[tool.uv]`."""

from __future__ import annotations

import os
import re
import sys
from pathlib import Path
from typing import Any, Dict, Iterator, List, NamedTuple, Optional, Tuple, Union
from urllib.parse import quote

from .._build.package import canonical
from . import addresses, piplib

Table = Dict[str, Any]


class Index(NamedTuple):
    url: str
    is_flat: bool = False
    """Whether it is one page or folder with all files, as for `--find-links`."""
    absent: Tuple[int, ...] = (404,)
    """The HTTP statuses that mean that it lacks a package."""


class Settings(NamedTuple):
    indexes: List[Index]
    """In the order of priority, with the default index last."""
    has_default: bool
    """Whether the public index is replaced or disabled."""
    is_first_index: bool
    """Whether a package comes only from the first index that has its name."""


def absolute(url: str, folder: Path) -> str:
    return url if re.match(r"[\w+]+:", url) else (folder / url).resolve().as_uri()


def index_of(entry: Table, folder: Path) -> Index:
    url = absolute(entry["url"], folder)
    prefix = "UV_INDEX_" + re.sub(r"\W", "_", entry.get("name", "")).upper()
    user, password = (quote(os.environ.get(f"{prefix}_{it}", ""), safe="")
                      for it in ("USERNAME", "PASSWORD"))
    if user or password:
        url = re.sub(r"^(https?://)([^/]*@)?", rf"\g<1>{user}:{password}@", url)
    return Index(url, entry.get("format") == "flat", (404, *entry.get("ignore-error-codes", ())))


def project_table(folder: Path) -> Table:
    return dict(piplib.read_toml(folder / "pyproject.toml").get("tool", {}).get("uv", {}))


def workspace_root(folder: Path) -> Optional[Path]:
    for root in folder.parents:
        workspace = project_table(root).get("workspace", {})
        members, excluded = ({path.resolve() for it in workspace.get(key, ())
                              for path in root.glob(it.strip("./") or "pyproject.toml")}
                             for key in ("members", "exclude"))
        if folder in members - excluded:
            return root
    return None


def project_folders() -> List[Path]:
    """The projects of the working folder and of this environment, with their workspaces."""
    found: List[Path] = []
    for start in Path(os.environ.get("UV_PROJECT", ".")).resolve(), Path(sys.prefix).parent:
        for folder in (start, *start.parents):
            root = workspace_root(folder) if (folder / "pyproject.toml").is_file() else None
            if root or (folder / "uv.toml").is_file() or project_table(folder):
                found += [folder, root] if root else [folder]
                break
    return list(dict.fromkeys(found))


def variables() -> Table:
    """The environment variables, in the form of a settings file."""
    def entry(text: str, is_default: bool) -> Table:
        match = re.fullmatch(r"([\w.-]+)=(.*)", text)
        name, url = match.groups() if match else ("", text)
        return {"name": name, "url": url, "default": is_default}

    def get(name: str) -> str:
        return os.environ.get(f"UV_{name}", "")

    indexes = [entry(it, False) for it in get("INDEX").split()]
    indexes += [entry(it, True) for it in get("DEFAULT_INDEX").split()]
    return {"index": indexes, "index-url": get("INDEX_URL"),
            "extra-index-url": get("EXTRA_INDEX_URL").split(),
            "find-links": list(filter(None, get("FIND_LINKS").split(","))),
            "index-strategy": get("INDEX_STRATEGY")}


def files() -> Iterator[Tuple[Table, Path]]:
    """The settings files in the order of priority, each with its folder."""
    if os.environ.get("UV_CONFIG_FILE"):
        path = Path(os.environ["UV_CONFIG_FILE"]).resolve()
        yield piplib.read_toml(path), path.parent
        return
    if os.environ.get("UV_NO_CONFIG", "").lower() in ("1", "true", "yes", "on"):
        return
    for folder in project_folders():
        yield piplib.read_toml(folder / "uv.toml"), folder
        yield project_table(folder), folder
    user = Path(os.environ.get("XDG_CONFIG_HOME") or Path.home() / ".config", "uv")
    roots = [*(os.environ.get("XDG_CONFIG_DIRS") or "/etc/xdg").split(":"), "/etc"]
    system = [Path(it, "uv") for it in roots if Path(it, "uv/uv.toml").is_file()]
    for folder in (user, *system[:1]):
        yield piplib.read_toml(folder / "uv.toml"), folder


def read() -> Settings:
    tables = [(variables(), Path.cwd())]
    for table, folder in files():
        tables += [(table.get("pip", {}), folder), (table, folder)]
    flat: List[Index] = []
    extra: List[Index] = []
    defaults: List[Index] = []
    for table, folder in tables:
        for entry in table.get("index", ()):
            if not entry.get("explicit"):
                (defaults if entry.get("default") else extra).append(index_of(entry, folder))
        extra += [Index(absolute(it, folder)) for it in table.get("extra-index-url", ())]
        flat += [Index(absolute(it, folder), True) for it in table.get("find-links", ())]
        if table.get("index-url"):
            defaults.append(Index(absolute(table["index-url"], folder)))
    strategy = next(filter(None, (it.get("index-strategy") for it, _ in tables)), "first-index")
    if any(it.get("no-index") for it, _ in tables):
        return Settings(flat, True, strategy == "first-index")
    has_default = bool(defaults) or any(
        entry.get("default") for it, _ in tables for entry in it.get("index", ()))
    return Settings([*flat, *extra, *defaults[:1]], has_default, strategy == "first-index")


def source_of(name: str, projects: List[Path]) -> Union[Index, str, None]:
    """The index or address that `[tool.uv.sources]` of these projects gives a package."""
    folders = [it for project in projects for it in (project, workspace_root(project)) if it]
    for folder in folders:
        for key, value in project_table(folder).get("sources", {}).items():
            for source in value if isinstance(value, list) else [value]:
                if canonical(key) == name and piplib.holds(source.get("marker")):
                    return resolve(name, source, folder, folders)
    return None


def resolve(name: str, source: Table, folder: Path, folders: List[Path]) -> Union[Index, str]:
    subdirectory = source.get("subdirectory", "")
    if "git" in source:
        revision = source.get("rev") or source.get("tag") or source.get("branch") or ""
        url = "git+" + source["git"].removeprefix("git+")
        return addresses.compose(url, revision, subdirectory)
    if "url" in source or "path" in source:
        url = absolute(source.get("url") or source["path"], folder)
        return addresses.compose(url, "", subdirectory)
    if "index" in source:
        tables = [(variables(), Path.cwd()), *((project_table(it), it) for it in folders), *files()]
        for table, base in tables:
            for entry in table.get("index", ()):
                if entry.get("name") == source["index"]:
                    return index_of(entry, base)
    for root in folders if source.get("workspace") else ():
        patterns = project_table(root).get("workspace", {}).get("members", ())
        for member in (root, *(it for text in patterns if text != "." for it in root.glob(text))):
            project = piplib.read_toml(member / "pyproject.toml").get("project", {})
            if canonical(project.get("name", "")) == name:
                return member.resolve().as_uri()
    raise ValueError(f"cannot find the source that {folder / 'pyproject.toml'} gives {name}; "
                     f"install {name}, or add its folder first")
