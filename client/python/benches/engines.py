"""What Python computes in a second: natively, in the grid's sandbox, and by the same module in plain wasmtime.

    MANYHANDS=target/release/manyhands PYTHONPATH=client/python/python python3 client/python/benches/engines.py

Needs numpy, and wasmtime in the sandbox's version: `pip install 'wasmtime==48.*' numpy`.
The first run compiles both Pythons for both engines, which takes minutes. Counts processor
time, so that other programs disturb little. Prints `figure NAME VALUE UNIT`.
"""

import os
import shutil
import sys
import tempfile
import time
from importlib import metadata
from pathlib import Path
from typing import Any, Callable, Dict, List

os.environ["OPENBLAS_NUM_THREADS"] = "1"  # one core against one core

import wasmtime  # noqa: E402

from manyhands import Grid  # noqa: E402
from manyhands._guest import FILES  # noqa: E402
from manyhands._parcel import Packed  # noqa: E402
from manyhands._runtime import cache_folder, path_of, program_of  # noqa: E402
from manyhands._values import encode  # noqa: E402


def loops(rounds: int) -> int:
    """Numbers in a loop."""
    total = 0
    for number in range(rounds * 100_000):
        total += number * number % 7
    return total


def texts(rounds: int) -> int:
    """Words in a dictionary."""
    words: Dict[str, int] = {}
    for number in range(rounds * 20_000):
        for word in f"{number % 977} and {number % 31}".split():
            words[word] = words.get(word, 0) + 1
    return len(words)


def arithmetic(rounds: int) -> float:
    """Whole arrays at once."""
    import numpy

    numbers = numpy.linspace(0, 1, 100_000)
    for _ in range(rounds * 120):
        numbers = numpy.sqrt(numbers * 0.5 + 0.25)
    return float(numbers.sum())


def transform(rounds: int) -> float:
    """Fourier transforms."""
    import numpy

    numbers = numpy.linspace(0, 1, 2**16)
    return float(sum(abs(numpy.fft.fft(numbers + step)[1]) for step in range(rounds * 32)))


def equations(rounds: int) -> float:
    """Linear equations with 200 unknowns."""
    import numpy

    matrix = numpy.eye(200) + numpy.linspace(0, 1, 40_000).reshape(200, 200)
    return float(sum(numpy.linalg.solve(matrix, matrix[step % 200])[0] for step in range(rounds * 50)))


KERNELS: List[Callable[[int], Any]] = [loops, texts, arithmetic, transform, equations]
ROUNDS = 60
"""Some seconds in the sandbox: what a job costs beside its calls varies by tenths of one."""
TIMES = 3
"""Other programs only add to what is measured, so the least of some times is the best."""


def native(kernel: Callable[[int], Any]) -> float:
    """Seconds in this process."""
    kernel(1)
    taken = []
    for _ in range(TIMES):
        begun = time.process_time()
        kernel(ROUNDS)
        taken.append(time.process_time() - begun)
    return min(taken)


def spent(process: int) -> float:
    """Processor time of a process and all that it started."""
    fields = Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()
    children = [child for task in Path(f"/proc/{process}/task").iterdir() for child in (task / "children").read_text().split()]
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK") + sum(spent(int(child)) for child in children)


def sandboxed(grid: Grid, kernel: Callable[[int], Any]) -> float:
    """Seconds of the grid's processes for the rounds alone."""
    assert grid._private is not None
    grid.submit(kernel, 0).result()
    taken: Dict[int, List[float]] = {0: [], ROUNDS: []}
    for rounds in [0, ROUNDS] * TIMES:
        begun = spent(grid._private.process.pid)
        assert grid.submit(kernel, rounds).result() is not None
        taken[rounds].append(spent(grid._private.process.pid) - begun)
    return min(taken[ROUNDS]) - min(taken[0])


def compiled(engine: wasmtime.Engine, program: Path) -> wasmtime.Module:
    """The module, compiled once."""
    kept = cache_folder() / "benches" / f"{program.name}.{metadata.version('wasmtime')}"
    if not kept.exists():
        kept.parent.mkdir(parents=True, exist_ok=True)
        kept.write_bytes(wasmtime.Module(engine, program.read_bytes()).serialize())
    return wasmtime.Module.deserialize_file(engine, str(kept))


def plain(root: Path, kernel: Callable[[int], Any]) -> float:
    """Seconds of the same module in wasmtime itself."""
    packed = Packed(kernel, {}, set())
    for name in FILES:
        (root / "in" / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(Path(sys.modules["manyhands"].__path__[0]) / name, root / "in" / name)
    for name, pinned in packed.runtime.files:
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path_of(pinned), root / name)
    (root / "in" / "function").write_bytes(packed.data)
    (root / "out").mkdir(exist_ok=True)
    engine = wasmtime.Engine()
    linker = wasmtime.Linker(engine)
    linker.define_wasi()
    store = wasmtime.Store(engine)
    wasi = wasmtime.WasiConfig()
    wasi.argv = ["python"]
    wasi.preopen_dir(str(root), "/")
    wasi.inherit_stderr()
    store.set_wasi(wasi)
    exports = linker.instantiate(store, compiled(engine, program_of(packed.runtime))).exports(store)
    taken = []
    entries = [("_initialize", 0), ("manyhands_warm", 0), ("manyhands_step", 0), *[("manyhands_step", ROUNDS)] * TIMES]
    for entry, rounds in entries:
        (root / "in" / "calls").write_bytes(encode([((rounds,), {})]))
        begun = time.process_time()
        function = exports[entry]
        assert isinstance(function, wasmtime.Func)
        function(store)
        taken.append(time.process_time() - begun)
    return min(taken[3:]) - taken[2]


def main() -> None:
    """Measures all kernels, or those that are named."""
    with Grid.local(slots=1, progress=False) as grid:
        for kernel in [kernel for kernel in KERNELS if kernel.__name__ in sys.argv[1:] or len(sys.argv) == 1]:
            with tempfile.TemporaryDirectory() as folder:
                at_home, there, engine = native(kernel), sandboxed(grid, kernel), plain(Path(folder), kernel)
            print(f"figure {kernel.__name__}_native_s {at_home:.3g} s")
            print(f"figure {kernel.__name__}_over_native {there / at_home:.3g} ratio")
            print(f"figure {kernel.__name__}_over_wasmtime {there / engine:.3g} ratio", flush=True)


if __name__ == "__main__":
    main()
