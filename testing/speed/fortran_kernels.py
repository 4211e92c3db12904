"""Compares Fortran's array intrinsics, temporaries, I/O and OpenMP with gfortran's builds."""

import argparse
import subprocess
import sys
from contextlib import ExitStack
from fnmatch import fnmatch
from pathlib import Path
from statistics import geometric_mean, median
from tempfile import TemporaryDirectory

import lockstep
from benchmark import run_round
from forms import Native, RunError, Sandboxed

SOURCES = Path(__file__).with_name("fortran")
LAYOUTS = {"small": (3, False), "large": (40, False), "allocatable": (40, True)}
"""The extent `n` of the arrays, and whether it is known only at run time."""

SHAPES = {
    "n": "x y shifts words points z found flags moved",
    "n * n": "v w k reversed m u",
    "2 * n * n": "bits",
    "n, n": "a b j mm wave_a c wave_c",
    "5 * n, 5 * n": "big_a big_c",
    "n, n, 3": "cube",
}

NATIVE_S = 0.05
"""The time for which a kernel is repeated natively. The program's start is subtracted."""

ROUNDS = 3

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


def data(extent: int, is_allocatable: bool) -> str:
    arrays = [(name, shape) for shape, names in SHAPES.items() for name in names.split()]
    if is_allocatable:
        declarations = [f"integer :: n = {extent}"]
        declarations += [f"allocatable :: {name}(:{', :' * shape.count(',')})"
                         for name, shape in arrays]
        allocations = [f"allocate ({name}({shape}))" for name, shape in arrays]
    else:
        declarations = [f"integer, parameter :: n = {extent}"]
        declarations += [f"dimension :: {name}({shape})" for name, shape in arrays]
        allocations = []
    return (SOURCES / "data.inc").read_text(encoding="utf-8").format(
        extent=extent, declaration="\n".join(declarations), allocation="\n".join(allocations))


def source(kernels: Kernels, layout: str) -> str:
    procedures = "".join(KERNEL.format(name=name, statements=text.replace("; ", "\n"))
                         for name, text in kernels.items())
    cases = "\n".join(f"case ('{name}'); kernel => kernel_{name}" for name in kernels)
    return PROGRAM.format(data=data(*LAYOUTS[layout]), procedures=procedures, cases=cases)


def build(folder: Path, text: str, manyhands: str) -> None:
    flags = ["-O2", "-fopenmp"] if "!$omp parallel" in text else ["-O2"]
    for name, compiler in {"native": ["gfortran"], "grid": [manyhands, "fc"]}.items():
        (folder / name).mkdir()
        (folder / name / "kernels.f90").write_text(text, encoding="utf-8")
        subprocess.run([*compiler, *flags, "kernels.f90", "-o", "kernels"], cwd=folder / name,
                       check=True)
    (folder / "input").mkdir()
    (folder / "job.toml").write_text('module = "grid/kernels"\n', encoding="utf-8")


def measure(name: str, native: Native, sandbox: Sandboxed, retries: int = 3) -> float:
    def run(times: int, **forms: Native | Sandboxed) -> dict[str, float]:
        native.further_args = sandbox.further_args = [name, str(times)]
        return {form: task.cpu_s for form, task in run_round(forms, None).items()}

    starts = [run(0, native=native, sandbox=sandbox) for _ in range(ROUNDS)]
    start = {form: median(it[form] for it in starts) for form in starts[0]}
    times, seconds = 10, 0.0
    while seconds < NATIVE_S / 4:
        times *= 4
        seconds = min(run(times, native=native)["native"] for _ in range(2)) - start["native"]
    times = round(times * NATIVE_S / seconds)
    totals = [run(times, native=native, sandbox=sandbox) for _ in range(ROUNDS)]
    net = {form: median(it[form] for it in totals) - start[form] for form in start}
    if net["native"] < NATIVE_S / 4:
        if retries == 0:
            raise RunError(f"{name}: the machine's speed varies too much")
        return measure(name, native, sandbox, retries - 1)
    # The start varies by more than the fastest kernels take.
    return max(net["sandbox"], NATIVE_S / 100) / net["native"]


def measure_program(text: str, names: list[str], args: argparse.Namespace) -> dict[str, float]:
    with ExitStack() as cleanup:
        folder = Path(cleanup.enter_context(TemporaryDirectory()))
        build(folder, text, str(args.manyhands.resolve()))
        sandbox = Sandboxed(cleanup, folder, args.twin, "resumable")
        # The first request compiles the module.
        run_round({"sandbox": sandbox}, None)
        ratios = {}
        for name in names:
            # Each native run keeps a descriptor open.
            with ExitStack() as runs:
                ratios[name] = measure(name, Native(runs, folder, "native"), sandbox)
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
        for layout in LAYOUTS if chosen else ():
            try:
                ratios = measure_program(source(kernels, layout), chosen, args)
            except RunError as error:
                sys.exit(f"{group}: {error}")
            for name, ratio in (ratios | {"mean": geometric_mean(ratios.values())}).items():
                print(f"figure fortran_{group}_{name}_{layout} {ratio:.2f} ratio", flush=True)


if __name__ == "__main__":
    main()
