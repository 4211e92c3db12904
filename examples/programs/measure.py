"""Computes the same with a native program and with its module, here and on a grid, and prints a table of both.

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

# Other programs only make a run longer: the shortest of some says most of the program.
ROUNDS = 5
RUN_S_MAX = 300
NUMBER = re.compile(r"([-+]?\d+(?:\.\d*)?(?:[eE][-+]?\d+)?)")


class Refused(Exception):
    """Why there is no figure for a program."""


@dataclass
class Program:
    """A program that was built, and the job that it is to do."""

    folder: Path

    def __post_init__(self) -> None:
        self.job_file = self.folder / "job.toml"
        self.job: dict[str, Any] = tomllib.loads(self.job_file.read_text(encoding="utf-8"))
        differs = (self.folder / "differs").read_text(encoding="utf-8")
        self.differs = re.compile(differs.encode(), re.MULTILINE) if differs else None

    def natively(self) -> int:
        """Runs it in a folder like that of a unit, and gives its CPU time in milliseconds."""
        room = self.folder / "native.run"
        shutil.rmtree(room, ignore_errors=True)
        shutil.copytree(self.folder / "input", room)
        stdin = self.folder / self.job["stdin"]["file"] if "stdin" in self.job else Path("/dev/null")
        binary = self.folder / "native" / Path(self.job["module"]).relative_to("grid")
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        with stdin.open("rb") as asked, (room / "stdout").open("wb") as said:
            command, pipe = [str(binary), *self.job.get("args", [])], subprocess.PIPE
            ended = subprocess.run(command, cwd=room, stdin=asked, stdout=said, stderr=pipe, timeout=RUN_S_MAX, check=False)
        used = resource.getrusage(resource.RUSAGE_CHILDREN)
        successes = self.job.get("env", {}).get("MANYHANDS_SUCCESS", "").split()
        if ended.returncode != 0 and str(ended.returncode) not in successes:
            raise Refused(f"natively it ends with {ended.returncode}: {last_line(ended.stderr.decode(errors='replace'))}")
        return round(1000 * (used.ru_utime + used.ru_stime - before.ru_utime - before.ru_stime))

    def in_sandbox(self, manyhands: Path) -> tuple[int, int]:
        """Its CPU time in milliseconds as a worker runs it by default, and without checkpoints."""
        command = [str(manyhands), "check", str(self.job_file), "--json"]
        checked = subprocess.run(command, capture_output=True, text=True, timeout=2 * RUN_S_MAX, check=False)
        if checked.returncode != 0:
            raise Refused(f"`manyhands check` says: {last_line(checked.stderr)}")
        report = json.loads(checked.stdout)
        return report["cpu_ms"], report["checkpoint"]["original_cpu_ms"]

    def outputs(self, folder: Path) -> dict[str, bytes]:
        """What the program printed and wrote, without what differs between any two runs."""
        kept = ["stdout", *self.job.get("outputs", [])]
        found = {path.name: path.read_bytes() for pattern in kept for path in folder.glob(pattern)}
        if self.differs is None:
            return found
        return {name: self.differs.sub(b"", content) for name, content in found.items()}


def last_line(text: str) -> str:
    return (text.strip().splitlines() or ["nothing"])[-1]


def on_grid(grid: Grid, program: Program) -> tuple[str, dict[str, bytes]]:
    """How many of the volunteers' answers were equal, and what these are."""
    results = program.folder / "grid.run"
    shutil.rmtree(results, ignore_errors=True)
    try:
        receipt = grid.compute(program.job_file, results, RUN_S_MAX)
    except subprocess.CalledProcessError as error:
        raise Refused(f"on the grid: {last_line(error.stderr)}") from error
    except subprocess.TimeoutExpired as error:
        raise Refused(f"two volunteers do not agree within {RUN_S_MAX} s") from error
    # One file of a unit is `0-NAME`, several are in the folder `0`.
    for path in results.glob("0-*"):
        path.rename(results / path.name.removeprefix("0-"))
    folder = results / "0"
    valid, invalid = receipt["replicas"]["valid"], receipt["replicas"]["invalid"]
    return f"{valid} of {valid + invalid}", program.outputs(folder if folder.is_dir() else results)


def difference(native: dict[str, bytes], grid: dict[str, bytes]) -> str:
    """How the outputs differ, in a few words."""
    # A program that prints nothing leaves no file on the grid.
    native, grid = ({name: content for name, content in all.items() if content} for all in (native, grid))
    if native == grid:
        return f"the same, {size(sum(map(len, grid.values())))}"
    if native.keys() != grid.keys():
        return f"other files: {', '.join(sorted(native.keys() ^ grid.keys()))}"
    pairs = [(native[name].decode("latin-1"), grid[name].decode("latin-1")) for name in native]
    digits = [equal_digits(one, other) for one, other in pairs if one != other]
    if all(digits):
        return f"the same to {min(digit for digit in digits if digit)} digits"
    lines = [pair for one, other in pairs for pair in zip(one.splitlines(), other.splitlines())]
    return f"{sum(one != other for one, other in lines)} of {len(lines)} lines differ"


def equal_digits(one: str, other: str) -> int | None:
    """How many digits of all numbers are equal in two texts that have nothing else that differs."""
    ours, theirs = NUMBER.split(one), NUMBER.split(other)
    if [text.split() for text in ours[::2]] != [text.split() for text in theirs[::2]]:
        return None
    pairs = [(float(ours), float(theirs)) for ours, theirs in zip(ours[1::2], theirs[1::2])]
    apart = max(abs(ours - theirs) / max(abs(ours), abs(theirs)) for ours, theirs in pairs if ours != theirs)
    return max(0, math.floor(-math.log10(apart))) or None


def size(count: int) -> str:
    for unit, name in ((1e6, "MB"), (1e3, "kB")):
        if count >= unit:
            return f"{count / unit:.1f} {name}"
    return f"{count} bytes"


def row(grid: Grid, program: Program) -> tuple[float, float]:
    """Prints a program's row, and returns its ratios with and without checkpoints."""
    rounds = [(program.natively(), *program.in_sandbox(grid.manyhands)) for _ in range(ROUNDS)]
    native, sandbox, plain = (min(times) for times in zip(*rounds))
    equal, outputs = on_grid(grid, program)
    said = difference(program.outputs(program.folder / "native.run"), outputs)
    times = f"{native / 1000:.2f} s | {sandbox / 1000:.2f} s | {sandbox / native:.2f} | {plain / native:.2f}"
    about = f"{program.job['name']} | {program.job['description']}"
    print(f"| {about} | {equal} | {said} | {times} |", flush=True)
    return sandbox / native, plain / native


def main(manyhands: Path, work: Path, names: list[str]) -> int:
    # Whoever ends this ends the grid, too.
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))
    place = work / "grid"
    shutil.rmtree(place, ignore_errors=True)
    ratios = {}
    print("| program | what it computes | equal answers | beside the native program | native | sandbox | ratio |", end="")
    print(" without checkpoints |\n|---|---|---|---|---|---|---|---|", flush=True)
    with Grid(manyhands, place) as grid:
        for name in names:
            try:
                ratios[name] = row(grid, Program(work / name))
            except (Refused, subprocess.TimeoutExpired) as error:
                print(f"{name}: {error}", file=sys.stderr, flush=True)
    for name, (ratio, _) in ratios.items():
        print(f"figure {name}_over_native {ratio:.2f} ratio")
    for name, column in zip(("programs", "programs_without_checkpoints"), zip(*ratios.values())):
        print(f"figure {name}_over_native {statistics.geometric_mean(column):.2f} ratio")
    return 0 if len(ratios) == len(names) else 1


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3:]))
