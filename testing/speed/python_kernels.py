"""Measures the cost of checkpoints in Python, on the pure-Python kernels of `engines.py`."""

import argparse
import json
import shutil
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
GUEST = """
import engines
def warm(): pass
def step(): print([kernel(10) for kernel in engines.PURE])
"""


def write_job(wheel: Path, folder: Path) -> None:
    with zipfile.ZipFile(wheel) as archive:
        archive.extractall(folder)
    [description] = folder.glob("*/runtime.json")
    runtime = json.loads(description.read_bytes())
    for file in runtime["files"]:
        target = folder / "input" / file["path"]
        target.parent.mkdir(parents=True, exist_ok=True)
        description.with_name(file["member"]).rename(target)
    description.with_name(runtime["module"]["member"]).rename(folder / "python.wasm")
    shutil.copy(KERNELS, folder / "input")
    (folder / "input/_guest.py").write_text(GUEST, encoding="utf-8")
    (folder / "job.toml").write_text('module = "python.wasm"', encoding="utf-8")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("twin", type=Path, help="a release build of manyhands-twin")
    parser.add_argument("wheel", type=Path, help="a wheel of python/runtime/build.sh")
    args = parser.parse_args()
    lockstep.use_one_core()
    with TemporaryDirectory() as folder, ExitStack() as cleanup:
        write_job(args.wheel, Path(folder))
        forms: dict[str, Native | Sandboxed] = {
            it: Sandboxed(cleanup, Path(folder), args.twin, it) for it in ("metered", "resumable")}
        # The first round compiles, and the second sets the rates.
        rounds = [run_round(forms, None), run_round(forms, None)]
        for _ in range(ROUNDS):
            rounds.append(run_round(forms, rounds[-1]))
    compiling, _, *ratios = (it["resumable"].cost() / it["metered"].cost() for it in rounds)
    print(f"figure python_checkpoints {median(ratios):.3f} ratio")
    print(f"figure python_checkpoints_spread {max(ratios) / min(ratios):.3f} ratio")
    print(f"figure python_checkpoints_compile {compiling:.3f} ratio")


if __name__ == "__main__":
    main()
