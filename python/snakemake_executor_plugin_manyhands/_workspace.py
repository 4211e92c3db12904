"""The folder with one run's job files and downloads."""

from __future__ import annotations

import shutil
import uuid
from pathlib import Path


class Workspace:
    def __init__(self) -> None:
        # It is in the names of the run's grid jobs.
        self.run = uuid.uuid4().hex[:12]
        self.folder = Path(".snakemake", "manyhands", self.run).absolute()

    def path(self, name: str) -> Path:
        self.folder.mkdir(parents=True, exist_ok=True)
        return self.folder / name

    def remove(self) -> None:
        shutil.rmtree(self.folder, ignore_errors=True)
