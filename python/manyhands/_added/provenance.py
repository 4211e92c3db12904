"""Records what an added package was made from, because its version does not identify it."""

from __future__ import annotations

import json
from pathlib import Path
from typing import NamedTuple

from .._build.package import Files
from . import addresses, installed, store

FILE = "provenance.json"


class Provenance(NamedTuple):
    address: str = ""
    """The folder, archive or repository, without credentials; empty for an index."""
    fingerprint: str = ""
    """Of the installation that the build stands for; empty if the package was not installed."""
    python_fingerprint: str = ""
    """Of the Python files that calls expect to be installed; empty if they are unknown."""

    def fits(self, local: installed.Installation) -> bool:
        """Whether calls may use the build in place of an installation of the same version."""
        if self.python_fingerprint:
            return self.python_fingerprint == local.python_fingerprint
        return bool(self.address) or not local.address


def write(folder: Path, name: str, address: str, files: Files) -> None:
    local = installed.find(name)
    if local is not None:
        record = Provenance(addresses.redact(address), local.fingerprint, local.python_fingerprint)
    elif address:
        record = Provenance(addresses.redact(address))
    else:
        modules = {path: it for path, it in files.items() if path.endswith(".py")}
        record = Provenance(python_fingerprint=installed.fingerprint("", modules))
    (folder / FILE).write_text(json.dumps(record._asdict(), indent=1))


def read(added: store.Added) -> Provenance:
    try:
        return Provenance(**json.loads((added.folder / FILE).read_bytes()))
    except FileNotFoundError:  # added by an earlier release
        origin = added.package.origin
        if origin.startswith("/"):
            return Provenance(Path(origin).as_uri())
        return Provenance(addresses.redact(origin.partition("@")[2].strip()))
