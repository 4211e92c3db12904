"""Measures `dgemm` in the sandbox, against the SSE and AVX2 kernels of the system's OpenBLAS."""

import argparse
import subprocess
from contextlib import ExitStack
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

import lockstep
from benchmark import run_round
from forms import Native, Sandboxed

SIZE, COUNT, ROUNDS = 1000, 15, 3
KERNELS = {"sse": "Nehalem", "avx2": "Haswell"}


def build(folder: Path, manyhands: str) -> None:
    source = str(Path(__file__).with_name("dgemm.c"))
    for name, compiler in {"native": ["cc"], "grid": [manyhands, "cc"]}.items():
        (folder / name).mkdir()
        output = str(folder / name / "dgemm")
        subprocess.run([*compiler, "-O2", source, "-o", output, "-lopenblas"], check=True)
    (folder / "input").mkdir()
    (folder / "job.toml").write_text(f'module = "grid/dgemm"\nargs = ["{SIZE}", "{COUNT}"]\n')


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("manyhands")
    parser.add_argument("twin", type=Path, help="a release build of manyhands-twin")
    args = parser.parse_args()
    with ExitStack() as cleanup:
        folder = Path(cleanup.enter_context(TemporaryDirectory()))
        build(folder, args.manyhands)
        lockstep.use_one_core()
        forms: dict[str, Native | Sandboxed] = {
            "sandbox": Sandboxed(cleanup, folder, args.twin, "resumable")}
        # This compiles the module, and the next round only sets the rates.
        run_round(forms, None)
        for name, kernel in KERNELS.items():
            forms[name] = Native(cleanup, folder, "native", OPENBLAS_CORETYPE=kernel)
        rates = run_round(forms, None)
        rounds = [run_round(forms, rates) for _ in range(ROUNDS)]
    for name in forms:
        speed = 2 * SIZE**3 * COUNT / median(it[name].cpu_s for it in rounds) / 1e9
        print(f"figure dgemm_{name} {speed:.1f} GFLOP/s")
    for name in KERNELS:
        ratio = median(it[name].cost() / it["sandbox"].cost() for it in rounds)
        print(f"figure dgemm_speed_over_{name} {ratio:.3f} ratio")


if __name__ == "__main__":
    main()
