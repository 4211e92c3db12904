"""Units of one shape, as one job of the grid."""

from __future__ import annotations

import collections
import csv
import json
import os
import shlex
import shutil
from collections.abc import Iterator
from pathlib import Path

from . import _archive
from ._files import Selection
from ._mirror import remote
from ._settings import ExecutorSettings, quorum
from ._unit import Unit

# A file of this size is its own blob, which is uploaded once and stays in the hosts' caches.
_LARGE_BYTES = 1 << 20
# Each needs a column of the job's table, which has at most 256.
_LARGE_FILES_MAX = 250
# The limit of a job without `runtime`.
_WEEK_MINUTES = 7 * 24 * 60
_YEAR_MINUTES = 365 * 24 * 60


class Batch:
    def __init__(self, name: str, folder: Path, units: list[Unit]) -> None:
        """Prepares for the `units`, each of which must then be added."""
        self.name = name
        self.folder = folder
        self.job_file = folder / "job.toml"
        # The grid's number for it, once it is submitted.
        self.number = 0
        # The units without a result, by their numbers in the grid's job.
        self.open: dict[int, Unit] = {}
        self.size = 0
        self._large: list[list[str]] = []
        self._links: dict[str, str] = {}
        self._common = _common_files(units)
        self._archives: dict[str, str] = {}
        folder.mkdir()

    def add(self, unit: Unit) -> None:
        """Packs a unit's files.

        Raises:
            OSError: if one cannot be read. The batch then does not have the unit.
        """
        sizes = {path: _size(path) for path in sorted(unit.selection.files)}
        by_size = sorted(sizes, key=sizes.__getitem__, reverse=True)[:_LARGE_FILES_MAX]
        large = [path for path in by_size if sizes[path] >= _LARGE_BYTES]
        links = [self._link(path) for path in large]
        places = [shlex.join(["place", link, remote(path)]) for link, path in zip(links, large)]
        small = unit.selection.files.difference(large)
        if common := self._common.get(unit.job.name):
            links.append(self._common_archive(unit.job.name))
            places.append(f"tar -xf {links[-1]}")
            small -= common
        folders = unit.selection.folders | {os.path.dirname(path) for path in large}
        _archive.write(
            self.folder / f"unit-{self.size}.tar",
            Selection(small, folders),
            {**unit.generated, "large.sh": os.fsencode("\n".join(places))},
        )
        self._large.append(links)
        self.open[self.size] = unit
        self.size += 1

    def _common_archive(self, rule: str) -> str:
        if rule not in self._archives:
            name = f"common-{len(self._archives)}.tar"
            _archive.write(self.folder / name, Selection(self._common[rule]), {})
            self._archives[rule] = name
        return self._archives[rule]

    def _link(self, path: str) -> str:
        """Gives a file a plain name, which needs no escaping in a table."""
        if path not in self._links:
            name = f"large-{len(self._links)}"
            open(path, "rb").close()
            try:
                # Unlike a symbolic link, this outlasts the removal of a temporary output.
                os.link(os.path.realpath(path), self.folder / name)
            except OSError:
                os.symlink(path, self.folder / name)
            self._links[path] = name
        return self._links[path]

    def write(self, settings: ExecutorSettings) -> None:
        """Writes the job file and its table."""
        common = set(self._large[0]).intersection(*self._large)
        rows = [[link for link in links if link not in common] for links in self._large]
        columns = [f"f{index}" for index in range(max(map(len, rows)))]
        with open(self.folder / "units.csv", "w", newline="", encoding="utf-8") as file:
            table = csv.writer(file)
            table.writerow(["archive", *columns])
            for index, row in enumerate(rows):
                table.writerow([f"unit-{index}.tar", *row, *[""] * (len(columns) - len(row))])
        lines = self._keys(settings, sorted(common), columns)
        self.job_file.write_text("\n".join(lines) + "\n", encoding="utf-8")

    def _keys(
        self, settings: ExecutorSettings, common: list[str], columns: list[str]
    ) -> Iterator[str]:
        shape = self.open[0].shape
        rules = sorted({job.name for unit in self.open.values() for job in unit.members})
        yield "edition = 2"
        yield f"name = {_quote(self.name)}"
        yield f"description = {_quote('Snakemake rules: ' + ', '.join(rules)[:1_000])}"
        yield 'command = ["bash", "runner.sh"]'
        yield 'outputs = ["result.tar"]'
        yield f"cores = {shape.cores}"
        if shape.image is not None:
            yield f"image = {_quote(shape.image)}"
        if shape.memory_mb is not None:
            yield f'memory = "{shape.memory_mb} MB"'
        if settings.hosts is not None:
            yield f"hosts = {_quote(settings.hosts)}"
        yield f"quorum.size = {quorum(settings)}"
        minutes = shape.minutes or _WEEK_MINUTES
        yield f'limits.cpu = "{min(minutes * shape.cores, _YEAR_MINUTES)} min"'
        yield f'limits.deadline = "{min(max(2 * minutes, _WEEK_MINUTES), _YEAR_MINUTES)} min"'
        yield 'limits.output = "4 GiB"'
        yield 'axis = [{ table = "units.csv" }]'
        yield 'input = [\n  { axis = "archive", path = "unit.tar" },'
        for file in [Path(__file__).with_name("runner.sh"), *shape.shared, *common]:
            yield f"  {{ file = {_quote(str(file))} }},"
        for column in columns:
            yield f'  {{ axis = "{column}", path = "{{{column}}}", optional = true }},'
        yield "]"

    def remove(self) -> None:
        shutil.rmtree(self.folder, ignore_errors=True)


def _common_files(units: list[Unit]) -> dict[str, set[str]]:
    """The small files that all jobs of a rule get, which are packed once."""
    common: dict[str, set[str]] = {}
    for unit in units:
        files = unit.selection.files
        common[unit.job.name] = common.get(unit.job.name, files) & files
    counts = collections.Counter(unit.job.name for unit in units)
    return {
        rule: {path for path in files if _size(path) < _LARGE_BYTES}
        for rule, files in common.items() if counts[rule] > 1
    }


def _quote(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)


def _size(path: str) -> int:
    try:
        return os.path.getsize(path)
    except FileNotFoundError:
        return 0
