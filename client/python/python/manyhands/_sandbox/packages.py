"""Imports Python packages that travelled with a function; runs in the sandbox, from memory."""

from __future__ import annotations

import importlib.abc
import importlib.machinery
import io
import pathlib
import sys
import types
import zipfile
from importlib import metadata
from typing import Any, Dict, Iterator, Optional, Sequence

ROOT = "site-packages/"


class Carried(importlib.abc.SourceLoader):
    """Finds and loads modules among files in memory."""

    def __init__(self, files: Dict[str, bytes]) -> None:
        self.files = files

    def place(self, name: str) -> Optional[str]:
        """The file of a module."""
        path = name.replace(".", "/")
        return next((file for file in (f"{path}/__init__.py", f"{path}.py") if file in self.files), None)

    def find_spec(
        self, fullname: str, path: Optional[Sequence[str]], target: Optional[types.ModuleType] = None
    ) -> Optional[importlib.machinery.ModuleSpec]:
        """How Python asks for a module."""
        file = self.place(fullname)
        if file is None:
            return None
        package = file.endswith("/__init__.py")
        spec = importlib.machinery.ModuleSpec(fullname, self, origin=ROOT + file, is_package=package)
        spec.has_location = True
        if package:
            spec.submodule_search_locations = [ROOT + file.rpartition("/")[0]]
        return spec

    def get_filename(self, fullname: str) -> str:
        """The name that tracebacks show."""
        file = self.place(fullname)
        if file is None:
            raise ImportError(f"no module named {fullname}")
        return ROOT + file

    def get_data(self, path: "str | bytes") -> bytes:
        """A file's bytes; `pkgutil.get_data` uses it, too."""
        name = str(path).replace("\\", "/")
        name = name[name.rfind(ROOT) + len(ROOT):]
        if name not in self.files:
            raise FileNotFoundError(name)
        return self.files[name]

    def get_resource_reader(self, fullname: str) -> Any:
        """What `importlib.resources` reads a package's other files with."""
        return Resources(self.files, fullname.replace(".", "/") + "/")

    def find_distributions(self, context: Any) -> Iterator[metadata.Distribution]:
        """How `importlib.metadata` asks for a package's version."""
        for name, data in self.files.items():
            project = name.partition("-")[0].lower()
            if name.endswith(".dist-info/METADATA") and (context.name or project).lower().replace("-", "_") == project:
                yield Described(data.decode())


class Described(metadata.Distribution):
    """A package's name and version."""

    def __init__(self, text: str) -> None:
        self.text = text

    def read_text(self, filename: str) -> Optional[str]:
        """The one file that there is."""
        return self.text if filename == "METADATA" else None

    def locate_file(self, path: Any) -> Any:
        """Where a file would be."""
        return pathlib.PurePosixPath(ROOT) / path


class Resources:
    """The files of one package."""

    def __init__(self, files: Dict[str, bytes], folder: str) -> None:
        self.contained = {name: data for name, data in files.items() if name.startswith(folder)}
        self.folder = folder

    def files(self) -> Any:
        """The package's folder, as something like a path."""
        memory = io.BytesIO()
        with zipfile.ZipFile(memory, "w") as archive:
            for name, data in self.contained.items():
                archive.writestr(zipfile.ZipInfo(name), data)
        return zipfile.Path(zipfile.ZipFile(memory), self.folder)


def install(files: Dict[str, bytes]) -> None:
    """Lets `import` find these files; what Python has itself comes first."""
    sys.meta_path.append(Carried(files))
