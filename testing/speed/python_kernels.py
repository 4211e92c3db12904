"""Measures checkpoints and the optimising tier in Python, on the pure kernels of `engines.py`."""

import argparse
import json
import shutil
import subprocess
import zipfile
from contextlib import ExitStack
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

import lockstep
from benchmark import run_round
from forms import Native, Sandboxed

KERNELS = Path(__file__).resolve().parents[2] / "python/benches/engines.py"
ROUNDS = 3
NATIVE_S = 0.25
"""The native time of each kernel, so that all weigh the same."""

CALIBRATE = f"""
import engines, timeit
seconds = [min(timeit.repeat(lambda: kernel(1), number=1)) for kernel in engines.PURE]
print([max(1, round({NATIVE_S} / it)) for it in seconds])
"""
GUEST = """
import engines
def warm(): pass
def step(): print([kernel(rounds) for kernel, rounds in zip(engines.PURE, {rounds})])
"""
FIGURES = {
    "total": ("metered", "native"),
    "tier": ("optimised", "native"),
    "checkpoints": ("resumable", "metered"),
}


def write_job(wheel: Path, python: Path, folder: Path) -> None:
    with zipfile.ZipFile(wheel) as archive:
        archive.extractall(folder)
    [description] = folder.glob("*/runtime.json")
    runtime = json.loads(description.read_bytes())
    for file in runtime["files"]:
        target = folder / "input" / file["path"]
        target.parent.mkdir(parents=True, exist_ok=True)
        description.with_name(file["member"]).rename(target)
    for build in "grid", "native":
        (folder / build).mkdir()
    description.with_name(runtime["module"]["member"]).rename(folder / "grid/python")
    (folder / "native/python").symlink_to(python)
    shutil.copy(KERNELS, folder / "input")
    rounds = subprocess.check_output([python, "-B", "-c", CALIBRATE], cwd=KERNELS.parent, text=True)
    (folder / "input/_guest.py").write_text(GUEST.format(rounds=rounds), encoding="utf-8")
    (folder / "job.toml").write_text('module = "grid/python"', encoding="utf-8")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("twin", type=Path, help="a release build of manyhands-twin")
    parser.add_argument("wheel", type=Path, help="a wheel of python/runtime/build.sh")
    parser.add_argument("--python", type=Path, default=Path("/usr/bin/python3"),
                        help="the native interpreter")
    args = parser.parse_args()
    lockstep.use_one_core()
    with TemporaryDirectory() as name, ExitStack() as cleanup:
        folder = Path(name)
        write_job(args.wheel, args.python, folder)
        forms: dict[str, Native | Sandboxed] = {
            it: Sandboxed(cleanup, folder, args.twin, it) for it in ("metered", "resumable")}
        compiled = run_round(forms, None)
        forms["optimised"] = tier = Sandboxed(cleanup, folder, args.twin, "optimised")
        tier_compile_s = tier.compile_alone()
        forms["native"] = native = Native(cleanup, folder, "native")
        native.further_args = ["-c", "import _guest; _guest.step()"]
        # The first round only sets the rates.
        rounds = [run_round(forms, None)]
        for _ in range(ROUNDS):
            rounds.append(run_round(forms, rounds[-1]))
    for figure, (form, base) in FIGURES.items():
        ratios = [it[form].cost() / it[base].cost() for it in rounds[1:]]
        print(f"figure python_{figure} {median(ratios):.3f} ratio")
        print(f"figure python_{figure}_spread {max(ratios) / min(ratios):.3f} ratio")
    ratio = compiled["resumable"].cost() / compiled["metered"].cost()
    print(f"figure python_checkpoints_compile {ratio:.3f} ratio")
    print(f"figure python_tier_compile_s {tier_compile_s:.1f} s")


if __name__ == "__main__":
    main()
