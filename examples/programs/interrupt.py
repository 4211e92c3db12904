"""Interrupts each program 20 times, resumes it in a new process, and compares the results.

    python3 interrupt.py TWIN WORK [--other COMMAND] PROGRAM...

TWIN is the `manyhands-twin` binary, and WORK the folder in which `build.sh` built the programs.
With --other, every second process runs COMMAND instead, such as a TWIN for another processor under
an emulator. It also measures the CPU time of the resumable program over that of the original.
"""

import argparse
import math
import shlex
import sys
import tempfile
import tomllib
from dataclasses import dataclass
from pathlib import Path
from subprocess import check_output

INTERRUPTIONS = 20


@dataclass(frozen=True)
class Run:
    steps: int
    work: int
    cpu_ms: int
    result: str


def segment(twin: list[str], folder: Path, state: str, *options: str) -> Run:
    """Runs the job in `folder`, from the checkpoint in `state` if there is one."""
    job = tomllib.loads((folder / "job.toml").read_text(encoding="utf-8"))
    command = [*twin, "segment", str(folder / job["module"]), f"--state={state}", *options]
    command += [f"--input={path}" for path in sorted((folder / "input").iterdir())]
    command += [f"--stdin={folder / job['stdin']['file']}"] if "stdin" in job else []
    command += [f"--env={name}={value}" for name, value in job.get("env", {}).items()]
    command += [f"--output={pattern}" for pattern in job.get("outputs", [])]
    output = check_output([*command, "--", *job.get("args", [])], text=True)
    steps, work, cpu_ms, result = output.strip().split("\t", 3)
    return Run(int(steps), int(work), int(cpu_ms), result)


def overhead(twins: list[list[str]], folder: Path, rounds: int) -> float:
    """Exits if an interrupted run differs. Returns the ratio of the shortest CPU times."""
    with tempfile.TemporaryDirectory() as state:
        forms: list[list[str]] = [["--original"], []]
        runs = [[segment(twins[0], folder, state, *form) for form in forms] for _ in range(rounds)]
        original, full = runs[0]
        for number in range(1, INTERRUPTIONS + 1):
            until = full.steps * number // (INTERRUPTIONS + 1)
            part = segment(twins[number % len(twins)], folder, state, f"--until={until}")
            if (part.result, part.steps) != ("halted", until):
                sys.exit(f"{folder.name}: it did not stop at step {until}: {part}")
        size = (Path(state) / "checkpoint").stat().st_size
        last = segment(twins[0], folder, state)
    is_same = original.result == full.result == last.result and full.work == last.work
    if not is_same or not last.result.startswith("success"):
        sys.exit(f"{folder.name}: the runs differ:\n{original}\n{full}\n{last}")
    before, after = (min(run.cpu_ms for run in form) for form in zip(*runs))
    print(f"figure {folder.name}_checkpoint_size {size / 1e6:.2f} MB")
    print(f"figure {folder.name}_step {after / full.steps:.0f} ms")
    print(f"figure {folder.name}_resumable_over_original {after / before:.2f} ratio", flush=True)
    return float(after / before)


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("twin")
    parser.add_argument("work", type=Path)
    parser.add_argument("programs", nargs="+")
    parser.add_argument("--other")
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    twins = [[args.twin], *([shlex.split(args.other)] if args.other else [])]
    ratios = [overhead(twins, args.work / name, args.rounds) for name in args.programs]
    print(f"figure resumable_over_original {math.prod(ratios) ** (1 / len(ratios)):.2f} ratio")


if __name__ == "__main__":
    main()
