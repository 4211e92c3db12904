"""An in-memory importer for the pure-Python packages that are sent with a job."""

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


class MemoryLoader(importlib.abc.SourceLoader):
    """Finds and loads modules from a mapping of file names to contents."""

    def __init__(self, files: Dict[str, bytes]) -> None:
        self.files = files

    def file_of(self, name: str) -> Optional[str]:
        path = name.replace(".", "/")
        return next(filter(self.files.__contains__, (f"{path}/__init__.py", f"{path}.py")), None)

    def find_spec(
        self, fullname: str, path: Optional[Sequence[str]],
        target: Optional[types.ModuleType] = None
    ) -> Optional[importlib.machinery.ModuleSpec]:
        file = self.file_of(fullname)
        if file is None:
            return None
        package = file.endswith("/__init__.py")
        spec = importlib.machinery.ModuleSpec(fullname, self, origin=ROOT + file,
                                              is_package=package)
        spec.has_location = True
        if package:
            spec.submodule_search_locations = [ROOT + file.rpartition("/")[0]]
        return spec

    def get_filename(self, fullname: str) -> str:
        file = self.file_of(fullname)
        if file is None:
            raise ImportError(f"no module named {fullname}")
        return ROOT + file

    def get_data(self, path: "str | bytes") -> bytes:
        """Returns a file's bytes. `pkgutil.get_data` uses it too."""
        name = str(path).replace("\\", "/")
        name = name[name.rfind(ROOT) + len(ROOT):]
        if name not in self.files:
            raise FileNotFoundError(name)
        return self.files[name]

    def get_resource_reader(self, fullname: str) -> Any:
        """Supports `importlib.resources`."""
        return Resources(self.files, fullname.replace(".", "/") + "/")

    def find_distributions(self, context: Any) -> Iterator[metadata.Distribution]:
        """Supports version lookups through `importlib.metadata`."""
        for name, data in self.files.items():
            project = name.partition("-")[0].lower()
            requested = (context.name or project).lower().replace("-", "_")
            if name.endswith(".dist-info/METADATA") and requested == project:
                yield MemoryDistribution(data.decode())


class MemoryDistribution(metadata.Distribution):
    """A distribution's metadata: only its name and version."""

    def __init__(self, text: str) -> None:
        self.text = text

    def read_text(self, filename: str) -> Optional[str]:
        return self.text if filename == "METADATA" else None

    def locate_file(self, path: Any) -> Any:
        return pathlib.PurePosixPath(ROOT) / path


class Resources:
    """The files of one package."""

    def __init__(self, files: Dict[str, bytes], folder: str) -> None:
        self.contained = {name: data for name, data in files.items() if name.startswith(folder)}
        self.folder = folder

    def files(self) -> Any:
        """The package's folder as a `Traversable`."""
        memory = io.BytesIO()
        with zipfile.ZipFile(memory, "w") as archive:
            for name, data in self.contained.items():
                archive.writestr(zipfile.ZipInfo(name), data)
        return zipfile.Path(zipfile.ZipFile(memory), self.folder)


def install(files: Dict[str, bytes]) -> None:
    """Makes these files importable. The runtime's own modules take precedence."""
    sys.meta_path.append(MemoryLoader(files))
