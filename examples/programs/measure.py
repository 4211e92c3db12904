"""Runs each program natively, in the sandbox and on a grid, and prints a comparison table.

    python3 measure.py MANYHANDS WORK PROGRAM...

`build.sh` calls it after it has built the programs and written a job file for each.
"""

import json
import math
import re
import resource
import shutil
import signal
import statistics
import subprocess
import sys
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from grid import Grid

# Other load only slows a run down, so the fastest of several rounds is the best estimate.
ROUNDS = 5
RUN_S_MAX = 300
NUMBER = re.compile(r"([-+]?\d+(?:\.\d*)?(?:[eE][-+]?\d+)?)")


class MeasureError(Exception):
    """A program could not be measured."""


@dataclass
class Program:
    """A built program and its job."""

    folder: Path

    def __post_init__(self) -> None:
        self.job_file = self.folder / "job.toml"
        self.job: dict[str, Any] = tomllib.loads(self.job_file.read_text(encoding="utf-8"))
        differs = (self.folder / "differs").read_text(encoding="utf-8")
        self.differs = re.compile(differs.encode(), re.MULTILINE) if differs else None

    def run_native(self) -> int:
        """Runs the native build in a copy of the input folder. Returns its CPU time in ms."""
        run_folder = self.folder / "native.run"
        shutil.rmtree(run_folder, ignore_errors=True)
        shutil.copytree(self.folder / "input", run_folder)
        stdin = self.folder / self.job.get("stdin", {}).get("file", "/dev/null")
        binary = self.folder / "native" / Path(self.job["module"]).relative_to("grid")
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        with stdin.open("rb") as source, (run_folder / "stdout").open("wb") as sink:
            command = [str(binary), *self.job.get("args", [])]
            process = subprocess.run(command, cwd=run_folder, stdin=source, stdout=sink,
                                     stderr=subprocess.PIPE, timeout=RUN_S_MAX, check=False)
        used = resource.getrusage(resource.RUSAGE_CHILDREN)
        successes = self.job.get("env", {}).get("MANYHANDS_SUCCESS", "").split()
        if process.returncode != 0 and str(process.returncode) not in successes:
            cause = last_line(process.stderr.decode(errors="replace"))
            raise MeasureError(f"the native run exited with {process.returncode}: {cause}")
        return round(1000 * (used.ru_utime + used.ru_stime - before.ru_utime - before.ru_stime))

    def run_sandboxed(self, manyhands: Path) -> tuple[int, int]:
        """Returns the CPU time in ms with a worker's defaults, and without checkpoints."""
        command = [str(manyhands), "check", str(self.job_file), "--json"]
        checked = subprocess.run(command, capture_output=True, text=True, timeout=2 * RUN_S_MAX)
        if checked.returncode != 0:
            raise MeasureError(f"`manyhands check` failed: {last_line(checked.stderr)}")
        report = json.loads(checked.stdout)
        return report["cpu_ms"], report["checkpoint"]["original_cpu_ms"]

    def outputs(self, folder: Path) -> dict[str, bytes]:
        """The program's stdout and output files, without the text that varies between runs."""
        patterns = ["stdout", *self.job.get("outputs", [])]
        files = {path.name: path.read_bytes() for it in patterns for path in folder.glob(it)}
        if self.differs is None:
            return files
        return {name: self.differs.sub(b"", content) for name, content in files.items()}


def last_line(text: str) -> str:
    return (text.strip().splitlines() or ["nothing"])[-1]


def run_on_grid(grid: Grid, program: Program) -> tuple[str, dict[str, bytes]]:
    """Runs the job on the grid. Returns how many replicas agreed, and the outputs."""
    results = program.folder / "grid.run"
    shutil.rmtree(results, ignore_errors=True)
    try:
        receipt = grid.compute(program.job_file, results, RUN_S_MAX)
    except subprocess.CalledProcessError as error:
        raise MeasureError(f"on the grid: {last_line(error.stderr)}") from error
    except subprocess.TimeoutExpired as error:
        raise MeasureError(f"two volunteers do not agree within {RUN_S_MAX} s") from error
    # A unit's only output is named `0-NAME`; several outputs are in the folder `0`.
    for path in results.glob("0-*"):
        path.rename(results / path.name.removeprefix("0-"))
    folder = results / "0"
    valid, invalid = receipt["replicas"]["valid"], receipt["replicas"]["invalid"]
    return f"{valid} of {valid + invalid}", program.outputs(folder if folder.is_dir() else results)


def difference(native: dict[str, bytes], grid: dict[str, bytes]) -> str:
    """Summarises how the outputs differ."""
    # A program that prints nothing leaves no file on the grid.
    native, grid = ({name: data for name, data in it.items() if data} for it in (native, grid))
    if native == grid:
        return f"identical, {size(sum(map(len, grid.values())))}"
    if native.keys() != grid.keys():
        return f"different files: {', '.join(sorted(native.keys() ^ grid.keys()))}"
    pairs = [(native[name].decode("latin-1"), grid[name].decode("latin-1")) for name in native]
    digits = [equal_digits(one, other) for one, other in pairs if one != other]
    if all(digits):
        return f"equal to {min(digit for digit in digits if digit)} digits"
    lines = [pair for one, other in pairs for pair in zip(one.splitlines(), other.splitlines())]
    return f"{sum(one != other for one, other in lines)} of {len(lines)} lines differ"


def equal_digits(one: str, other: str) -> int | None:
    """For texts that differ only in their numbers, returns how many digits agree in all of them."""
    ours, theirs = NUMBER.split(one), NUMBER.split(other)
    if [text.split() for text in ours[::2]] != [text.split() for text in theirs[::2]]:
        return None
    pairs = [(float(ours), float(theirs)) for ours, theirs in zip(ours[1::2], theirs[1::2])]
    error = max(abs(a - b) / max(abs(a), abs(b)) for a, b in pairs if a != b)
    return max(0, math.floor(-math.log10(error))) or None


def size(count: int) -> str:
    for unit, name in ((1e6, "MB"), (1e3, "kB")):
        if count >= unit:
            return f"{count / unit:.1f} {name}"
    return f"{count} bytes"


def row(grid: Grid, program: Program) -> tuple[float, float]:
    """Prints a program's row, and returns its ratios with and without checkpoints."""
    rounds = [(program.run_native(), *program.run_sandboxed(grid.manyhands)) for _ in range(ROUNDS)]
    native, sandbox, plain = (min(times) for times in zip(*rounds))
    equal, outputs = run_on_grid(grid, program)
    summary = difference(program.outputs(program.folder / "native.run"), outputs)
    times = f"{native / 1000:.2f} s | {sandbox / 1000:.2f} s"
    times += f" | {sandbox / native:.2f} | {plain / native:.2f}"
    about = f"{program.job['name']} | {program.job['description']}"
    print(f"| {about} | {equal} | {summary} | {times} |", flush=True)
    return sandbox / native, plain / native


def main(manyhands: Path, work: Path, names: list[str]) -> int:
    # Turn SIGTERM into an exception, so that the grid is stopped too.
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))
    grid_folder = work / "grid"
    shutil.rmtree(grid_folder, ignore_errors=True)
    ratios = {}
    print("| program | description | agreeing replicas | output vs. native | native | sandbox |"
          " ratio | without checkpoints |\n" + "|---" * 8 + "|", flush=True)
    with Grid(manyhands, grid_folder) as grid:
        for name in names:
            try:
                ratios[name] = row(grid, Program(work / name))
            except (MeasureError, subprocess.TimeoutExpired) as error:
                print(f"{name}: {error}", file=sys.stderr, flush=True)
    for name, (ratio, _) in ratios.items():
        print(f"figure {name}_over_native {ratio:.2f} ratio")
    for name, column in zip(("programs", "programs_without_checkpoints"), zip(*ratios.values())):
        print(f"figure {name}_over_native {statistics.geometric_mean(column):.2f} ratio")
    return 0 if len(ratios) == len(names) else 1


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3:]))
