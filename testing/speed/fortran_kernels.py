"""Compares Fortran's array intrinsics, temporaries, I/O and OpenMP with gfortran's builds."""

import argparse
import subprocess
import sys
from contextlib import ExitStack
from fnmatch import fnmatch
from pathlib import Path
from statistics import geometric_mean
from tempfile import TemporaryDirectory

import lockstep
from benchmark import run_round
from forms import Native, RunError, Sandboxed

SOURCES = Path(__file__).with_name("fortran")
EXTENTS = {"small": 3, "large": 40}
"""Each kernel runs on matrices of these sizes, and on vectors with as many elements."""

NATIVE_S = 0.05
"""The time for which a kernel is repeated natively. The program's start is subtracted."""

KERNEL = """subroutine kernel_{name}
!$ use omp_lib
!$ integer(omp_lock_kind) :: lock
integer :: e, f
real(8) :: total
real(8), allocatable :: work(:)
{statements}
end subroutine
"""

# The callee is chosen at run time, so no compiler can move its work out of the loop.
PROGRAM = """module data
integer, parameter :: n = {extent}
{data}
{procedures}
subroutine repeat_kernel(name, times)
character(*) :: name
integer :: times, e
procedure(), pointer :: kernel
select case (name)
{cases}
end select
do e = 1, times
  call kernel
end do
end subroutine
end module

use data
character(40) :: name, times
call get_command_argument(1, name)
call get_command_argument(2, times)
read (times, *) number
call set_up
call repeat_kernel(name, number)
call print_results
end
"""

Kernels = dict[str, str]


def read_groups() -> dict[str, Kernels]:
    groups: dict[str, Kernels] = {}
    kernels: Kernels = {}
    for line in (SOURCES / "kernels.txt").read_text(encoding="utf-8").splitlines():
        if line.startswith("["):
            kernels = groups[line.strip("[]")] = {}
        elif line.startswith(" "):
            kernels[next(reversed(kernels))] += f"; {line.strip()}"
        elif line and not line.startswith("#"):
            name, statements = line.split(maxsplit=1)
            kernels[name] = statements
    return groups


def source(kernels: Kernels, extent: int) -> str:
    procedures = "".join(KERNEL.format(name=name, statements=text.replace("; ", "\n"))
                         for name, text in kernels.items())
    cases = "\n".join(f"case ('{name}'); kernel => kernel_{name}" for name in kernels)
    data = (SOURCES / "data.inc").read_text(encoding="utf-8")
    return PROGRAM.format(extent=extent, data=data, procedures=procedures, cases=cases)


def build(folder: Path, text: str, manyhands: str) -> None:
    flags = ["-O2", "-fopenmp"] if "!$omp parallel" in text else ["-O2"]
    for name, compiler in {"native": ["gfortran"], "grid": [manyhands, "fc"]}.items():
        (folder / name).mkdir()
        (folder / name / "kernels.f90").write_text(text, encoding="utf-8")
        subprocess.run([*compiler, *flags, "kernels.f90", "-o", "kernels"], cwd=folder / name,
                       check=True)
    (folder / "input").mkdir()
    (folder / "job.toml").write_text('module = "grid/kernels"\n', encoding="utf-8")


def measure(name: str, native: Native, sandbox: Sandboxed) -> float:
    def run(times: int, **forms: Native | Sandboxed) -> dict[str, float]:
        native.further_args = sandbox.further_args = [name, str(times)]
        return {form: task.cpu_s for form, task in run_round(forms, None).items()}

    start = run(0, native=native, sandbox=sandbox)
    times, seconds = 10, 0.0
    while seconds < NATIVE_S / 10:
        times *= 4
        seconds = run(times, native=native)["native"] - start["native"]
    total = run(round(times * NATIVE_S / seconds), native=native, sandbox=sandbox)
    # The start varies by more than the fastest kernels take.
    sandbox_s = max(total["sandbox"] - start["sandbox"], NATIVE_S / 100)
    return sandbox_s / (total["native"] - start["native"])


def measure_program(text: str, names: list[str], args: argparse.Namespace) -> dict[str, float]:
    with ExitStack() as cleanup:
        folder = Path(cleanup.enter_context(TemporaryDirectory()))
        build(folder, text, str(args.manyhands.resolve()))
        sandbox = Sandboxed(cleanup, folder, args.twin, "resumable")
        # The first request compiles the module.
        run_round({"sandbox": sandbox}, None)
        native = Native(cleanup, folder, "native")
        ratios = {name: measure(name, native, sandbox) for name in names}
    return ratios


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("manyhands", type=Path)
    parser.add_argument("twin", type=Path, help="a release build of manyhands-twin")
    parser.add_argument("patterns", nargs="*", default=["*"], help="such as 'io_*' or '*_spread'")
    args = parser.parse_args()
    lockstep.use_one_core()
    for group, kernels in read_groups().items():
        chosen = [name for name in kernels
                  if any(fnmatch(f"{group}_{name}", it) for it in args.patterns)]
        for size, extent in EXTENTS.items() if chosen else ():
            try:
                ratios = measure_program(source(kernels, extent), chosen, args)
            except RunError as error:
                sys.exit(f"{group}: {error}")
            for name, ratio in (ratios | {"mean": geometric_mean(ratios.values())}).items():
                print(f"figure fortran_{group}_{name}_{size} {ratio:.2f} ratio", flush=True)


if __name__ == "__main__":
    main()
