"""Interrupts each program 20 times, resumes it in a new process, and compares the results.

    python3 interrupt.py TWIN WORK [--other COMMAND] PROGRAM...

TWIN is the `manyhands-twin` binary, and WORK the folder in which `build.sh` built the programs.
With --other, every second process runs COMMAND instead, such as a TWIN for another processor under
an emulator.
"""

import argparse
import shlex
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path
from subprocess import check_output

from forms import unit_arguments

INTERRUPTIONS = 20


@dataclass(frozen=True)
class Run:
    steps: int
    work: int
    cpu_ms: int
    result: str


def segment(twin: list[str], folder: Path, state: str, *options: str) -> Run:
    """Runs the job in `folder`, from the checkpoint in `state` if there is one."""
    command = [*twin, "segment", f"--state={state}", *options, *unit_arguments(folder)]
    output = check_output(command, text=True)
    steps, work, cpu_ms, result = output.strip().split("\t", 3)
    return Run(int(steps), int(work), int(cpu_ms), result)


def compare(twins: list[list[str]], folder: Path) -> None:
    """Exits if an interrupted run differs."""
    with tempfile.TemporaryDirectory() as state:
        original = segment(twins[0], folder, state, "--original")
        full = segment(twins[0], folder, state)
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
    print(f"figure {folder.name}_checkpoint_size {size / 1e6:.2f} MB")
    print(f"figure {folder.name}_step {full.cpu_ms / full.steps:.0f} ms", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("twin")
    parser.add_argument("work", type=Path)
    parser.add_argument("programs", nargs="+")
    parser.add_argument("--other")
    args = parser.parse_args()
    twins = [[args.twin], *([shlex.split(args.other)] if args.other else [])]
    for name in args.programs:
        compare(twins, args.work / name)


if __name__ == "__main__":
    main()
