"""An in-memory importer for the pure-Python packages that are sent with a job."""

from __future__ import annotations

import ast
import functools
import importlib.abc
import importlib.machinery
import io
import pathlib
import sys
import types
import zipfile
from importlib import metadata
from typing import Any, Dict, Iterator, Optional, Sequence

from .._values import CannotTravel
from . import stand_ins
from .bytecode import SITE_PACKAGES

FOLDER = ".sent/"
ROOT = f"{SITE_PACKAGES}/{FOLDER}"

IMPORT_ERRORS = ("ImportError", "ModuleNotFoundError")


class MemoryLoader(importlib.abc.SourceLoader):
    """Finds and loads modules from a mapping of file names to contents."""

    def __init__(self, files: Dict[str, bytes]) -> None:
        self.files = files
        self.missing = {
            name.removesuffix(stand_ins.SUFFIX).replace("/", "."): data.decode()
            for name, data in files.items() if name.endswith(stand_ins.SUFFIX)
        }
        """The modules that could not be sent, each with the reason."""
        self.incomplete = {name.partition(".")[0]: text for name, text in self.missing.items()}

    def file_of(self, name: str) -> Optional[str]:
        path = name.replace(".", "/")
        return next(filter(self.files.__contains__, (f"{path}/__init__.py", f"{path}.py")), None)

    def find_spec(
        self, fullname: str, path: Optional[Sequence[str]],
        target: Optional[types.ModuleType] = None
    ) -> Optional[importlib.machinery.ModuleSpec]:
        file = self.file_of(fullname)
        parent = sys.modules.get(fullname.rpartition(".")[0])
        reason = getattr(parent, "__dict__", {}).get("__stand_in__")
        if reason is None and file is None:
            reason = self.missing.get(fullname)
        if reason is not None and not self.is_import_optional():
            return importlib.machinery.ModuleSpec(fullname, self, loader_state=reason)
        if file is None:
            return None
        package = file.endswith("/__init__.py")
        spec = importlib.machinery.ModuleSpec(fullname, self, origin=ROOT + file,
                                              is_package=package)
        spec.has_location = True
        if package:
            spec.submodule_search_locations = [ROOT + file.rpartition("/")[0]]
        return spec

    def exec_module(self, module: Any) -> None:
        """Runs a module. If it cannot load without one that is missing, it becomes a stand-in."""
        name, reason = module.__name__, module.__spec__.loader_state
        if reason is None:
            used = set(stand_ins.USED)
            try:
                return super().exec_module(module)
            except CannotTravel as error:
                reason = error.reason
            except (MemoryError, RecursionError):
                raise
            except Exception as error:
                reason = self.incomplete.get(name.partition(".")[0])
                if reason is None:
                    raise
                if not isinstance(error, ImportError):
                    reason += f" ({name} raised {error!r})"
            for text in stand_ins.USED.keys() - used:
                del stand_ins.USED[text]
            if self.is_import_optional():
                raise ImportError(reason, name=name)
        stand_ins.replace(module, reason, self.is_import_optional)

    def is_import_optional(self) -> bool:
        """Whether the importing package has a fallback, which only an `ImportError` selects."""
        frame: Any = sys._getframe(2)
        while frame is not None:
            file, is_module = frame.f_code.co_filename, frame.f_code.co_name == "<module>"
            if file.startswith(ROOT):
                if is_guarded(self.get_data(file), frame.f_lineno, is_module):
                    return True
                if not is_module:
                    break
            frame = frame.f_back
        return False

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


@functools.lru_cache(maxsize=None)
def is_guarded(source: bytes, line: int, is_module: bool) -> bool:
    """Whether a line has a handler for import errors. Outside of functions, any handler is one."""
    for node in ast.walk(ast.parse(source)):
        if not isinstance(node, (ast.Try, ast.With)):
            continue
        if node.body[0].lineno <= line <= (node.body[-1].end_lineno or 0):
            if isinstance(node, ast.With):  # as with `contextlib.suppress`
                caught = [item.context_expr for item in node.items]
            elif is_module and node.handlers:
                return True
            else:
                caught = [handler.type for handler in node.handlers if handler.type]
            if any(name in ast.dump(item) for item in caught for name in IMPORT_ERRORS):
                return True
    return False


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
    """Makes these files importable. Our 64-bit runtimes also let packages open them by path."""
    sys.meta_path.insert(sys.meta_path.index(importlib.machinery.PathFinder), MemoryLoader(files))
    index = sys.modules.get("_site_packages")
    if index is not None:
        paths = (FOLDER + name for name in files if not name.endswith(stand_ins.SUFFIX))
        index.add_files(paths, lambda path: files[path.removeprefix(FOLDER)])
