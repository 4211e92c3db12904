"""Packages, loopback indexes and environments for testing where `python add` takes packages from.

Run as a script, this is `manyhands python` with stand-ins for the SDK and the compilers.
"""

from __future__ import annotations

import base64
import functools
import io
import json
import os
import subprocess
import sys
import sysconfig
import tarfile
import threading
import zipfile
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Sequence

PURE = "py3-none-any"
NATIVE = "py3-none-" + sysconfig.get_platform().replace("-", "_")
PUBLISHED = NATIVE.replace("linux", "manylinux2014")

BACKEND = '''
import json, os, pathlib, zipfile

def build_wheel(folder, config_settings=None, metadata_directory=None, editable=False):
    name, files = json.loads(pathlib.Path("wheel.json").read_text())
    if editable:
        files = {path: text for path, text in files.items() if ".dist-info" in path}
        files["editable.pth"] = os.getcwd()
    with zipfile.ZipFile(os.path.join(folder, name), "w") as wheel:
        for path, text in files.items():
            source = pathlib.Path(path)
            wheel.writestr(path, source.read_text() if source.exists() else text)
    return name

def build_editable(folder, config_settings=None, metadata_directory=None):
    return build_wheel(folder, editable=True)
'''


class Release:
    """A package whose module says whose it is. Its build backend leaves a trace when it runs."""

    def __init__(self, name: str, whose: str, requires: Sequence[str] = (), version: str = "1",
                 tag: str = PURE, binary: str = "", tools: Sequence[str] = ()) -> None:
        self.name, self.whose, self.tools = name, whose, list(tools)
        self.stem, self.wheel_name = f"{name}-{version}", f"{name}-{version}-{tag}.whl"
        self.metadata = f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n"
        self.metadata += "".join(f"Requires-Dist: {it}\n" for it in requires)
        info = f"{self.stem}.dist-info"
        self.files = {
            f"{name}/__init__.py": f"# {whose}",
            f"{info}/METADATA": self.metadata,
            f"{info}/WHEEL": f"Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: {tag}\n",
        }
        if tag != PURE:
            self.files[f"{name}/fast.so"] = binary or whose
        record = f"{info}/RECORD"
        self.files[record] = "".join(f"{it},,\n" for it in [*self.files, record])

    def wheel(self, folder: Path) -> Path:
        folder.mkdir(parents=True, exist_ok=True)
        with zipfile.ZipFile(folder / self.wheel_name, "w") as wheel:
            for name, text in self.files.items():
                wheel.writestr(name, text)
        return folder / self.wheel_name

    def sources(self) -> dict[str, str]:
        trace = f"open(os.environ['BUILDS'], 'a').write({self.whose + chr(10)!r})"
        return {
            "pyproject.toml": f"[build-system]\nrequires = {self.tools}\n"
                              "build-backend = 'backend'\nbackend-path = ['.']\n",
            "backend.py": "\n".join([BACKEND, trace, *(f"import {it}" for it in self.tools)]),
            "wheel.json": json.dumps([self.wheel_name, self.files]),
            "PKG-INFO": self.metadata,
            f"{self.name}/__init__.py": f"# {self.whose}",
        }

    def project(self, folder: Path) -> Path:
        for name, text in self.sources().items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
        return folder

    def sdist(self, folder: Path) -> Path:
        folder.mkdir(parents=True, exist_ok=True)
        with tarfile.open(folder / f"{self.stem}.tar.gz", "w:gz") as tar:
            for name, text in self.sources().items():
                member = tarfile.TarInfo(f"{self.stem}/{name}")
                member.size = len(text)
                tar.addfile(member, io.BytesIO(text.encode()))
        return folder / f"{self.stem}.tar.gz"


class Handler(SimpleHTTPRequestHandler):
    server: Server

    def do_GET(self) -> None:
        expected = "Basic " + base64.b64encode(self.server.login.encode()).decode()
        if self.server.login and self.headers["Authorization"] != expected:
            return self.send_error(401)
        super().do_GET()

    def log_message(self, format: str, *args: Any) -> None:
        pass


class Server(ThreadingHTTPServer):
    """An index: the listing of each package's folder is its page."""

    def __init__(self, folder: Path) -> None:
        folder.mkdir()
        super().__init__(("127.0.0.1", 0), functools.partial(Handler, directory=str(folder)))
        self.folder, self.login = folder, ""
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def publish(self, release: Release, wheel: bool = True, sdist: bool = True) -> None:
        if wheel:
            release.wheel(self.folder / release.name)
        if sdist:
            release.sdist(self.folder / release.name)


class Lab:
    """A scientist's environment, whose default index is `public`."""

    def __init__(self, folder: Path, tools: Path) -> None:
        self.folder = folder
        self.public, self.private = Server(folder / "public"), Server(folder / "private")
        self.python = str(folder / "venv/bin/python")
        self.store = folder / "cache/manyhands/python-packages"
        self.environment = {
            "PATH": os.environ["PATH"], "HOME": str(folder), "BUILDS": str(folder / "builds"),
            "PYTHONPATH": os.pathsep.join([str(Path(__file__).parents[1]), str(tools)]),
            "XDG_CACHE_HOME": str(folder / "cache"), "XDG_CONFIG_DIRS": str(folder),
            "PIP_INDEX_URL": self.public.url, "PIP_CONFIG_FILE": os.devnull, "PIP_RETRIES": "0",
            "PIP_DISABLE_PIP_VERSION_CHECK": "1",
        }
        self.uv("venv", "--python", sys.executable, "venv")
        self.settings = folder / "venv/pyvenv.cfg"
        self.uv_settings = self.settings.read_text()
        self.settings.write_text(self.uv_settings.replace("\nuv =", "\nother ="))

    def close(self) -> None:
        for server in self.public, self.private:
            server.shutdown()
            server.server_close()

    def use_uv(self) -> None:
        self.settings.write_text(self.uv_settings)

    def run(self, *command: object, status: int = 0) -> str:
        process = subprocess.run(list(map(str, command)), cwd=self.folder, env=self.environment,
                                 text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                 stderr=subprocess.STDOUT)
        assert process.returncode == status, process.stdout
        return process.stdout

    def uv(self, *arguments: object) -> None:
        import uv  # the environment under test, which runs this file, lacks it

        self.run(uv.find_uv_bin(), *arguments)

    def install(self, *arguments: object, installer: str = "pip") -> None:
        if installer == "uv":
            self.uv("pip", "install", "--python", self.python, "--no-deps", "--default-index",
                    self.public.url, *arguments)
        else:
            self.run(self.python, "-m", "pip", "install", "--no-deps", "--no-cache-dir",
                     "--force-reinstall", *arguments)
        Path(self.environment["BUILDS"]).write_text("")

    def add(self, *arguments: object, status: int = 0) -> str:
        return self.run(self.python, __file__, "add", *arguments, status=status)

    def added(self) -> dict[str, str]:
        """Whose each package in the store is."""
        found = {}
        for library in self.store.glob("[!.]*/library.zip"):
            name = library.parent.stem
            with zipfile.ZipFile(library) as files:
                found[name] = files.read(f"{name}/__init__.py").decode().removeprefix("# ")
        return found

    def builds(self) -> set[str]:
        """Whose build backends have run since the last installation."""
        path = Path(self.environment["BUILDS"])
        return set(path.read_text().split()) if path.exists() else set()


def main() -> int:
    from unittest import mock

    from manyhands._added import __main__ as command, builder, sdk
    from manyhands._build import cross, hdf5, link, package

    def pip_wheel(python: str, *_: object) -> list[str]:
        return [python, "-m", "pip", "wheel", "--no-deps", "--no-cache-dir"]

    for owner, name, value in [
        (sdk, "find", lambda: Path("sdk")),
        (cross, "pip_wheel", pip_wheel),
        (hdf5, "prefix", lambda: None),
        (package, "extension_object", lambda root, module, content: content),
        (link, "link_program", lambda *_: b""),
        (builder.Builder, "bytecode", lambda self, sources: sources),
        (command, "runtimes", lambda: [mock.Mock(bits=64)]),
    ]:
        setattr(owner, name, value)
    return command.main(*sys.argv[1:])


if __name__ == "__main__":
    sys.exit(main())
