"""Measures how much slower Python runs in the sandbox than natively.

    MANYHANDS_RUNTIMES=FOLDER python python/benches/engines.py [--checkpoint] [KERNEL|GROUP...]

Needs Linux, manyhands, pandas and scikit-learn. Pure Python is compared with /usr/bin/python3, or
with the interpreter in NATIVE_PYTHON: a distribution's build is optimised, and pyenv's is not. The
other kernels are compared with the interpreter that runs this script. Measures CPU time, to limit
noise from other programs. Prints each measurement as `figure NAME VALUE UNIT`.
"""

import contextlib
import math
import os
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import Any, Callable, Dict, Iterator, List, Tuple

Kernel = Callable[[int], Any]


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


def orbits(rounds: int) -> float:
    """Floats: five bodies under gravity."""
    bodies = [[math.cos(n), math.sin(n), -math.sin(n), math.cos(n)] for n in range(5)]
    for _ in range(rounds * 1_000):
        for body in bodies:
            for other in bodies:
                dx, dy = other[0] - body[0], other[1] - body[1]
                pull = 0.001 / math.sqrt(dx * dx + dy * dy + 0.1) ** 3
                body[2] += dx * pull
                body[3] += dy * pull
            body[0] += body[2] * 0.001
            body[1] += body[3] * 0.001
    return bodies[0][0]


def calls(rounds: int) -> int:
    """Recursive calls."""

    def fibonacci(number: int) -> int:
        return number if number < 2 else fibonacci(number - 1) + fibonacci(number - 2)

    return sum(fibonacci(24) for _ in range(rounds))


def objects(rounds: int) -> int:
    """Instances, attributes and methods: a binary search tree."""

    class Node:
        def __init__(self, key: int) -> None:
            self.key = key
            self.children: List[Any] = [None, None]

        def insert(self, key: int) -> None:
            side = int(key > self.key)
            if self.children[side] is None:
                self.children[side] = Node(key)
            else:
                self.children[side].insert(key)

        def keys(self) -> Iterator[int]:
            yield self.key
            for child in self.children:
                if child is not None:
                    yield from child.keys()

    total = 0
    for _ in range(rounds):
        root = Node(5_000)
        for number in range(4_000):
            root.insert(number * 7_919 % 10_007)
        total += sum(root.keys())
    return total


def paths(rounds: int) -> int:
    """Tuples, sets and a heap: shortest paths on a lattice."""
    import heapq

    total = 0
    for _ in range(rounds):
        seen = set()
        queue: List[Tuple[int, Tuple[int, int]]] = [(0, (0, 0))]
        while queue:
            distance, (x, y) = heapq.heappop(queue)
            if (x, y) not in seen and 0 <= x < 60 and 0 <= y < 60:
                seen.add((x, y))
                total += distance
                for neighbour in (x + 1, y), (x - 1, y), (x, y + 1), (x, y - 1):
                    heapq.heappush(queue, (distance + 1 + x * y % 5, neighbour))
    return total


def sampling(rounds: int) -> float:
    """Random numbers and sorting: a bootstrap of the median."""
    import random

    generator = random.Random(1)
    data = [generator.gauss(0, 1) for _ in range(500)]
    samples = ([generator.choice(data) for _ in data] for _ in range(rounds * 50))
    return float(sum(sorted(sample)[250] for sample in samples))


def primes(rounds: int) -> int:
    """Large integers: Fermat's test."""
    first = 2**127
    return sum(pow(2, number - 1, number) == 1 for number in range(first, first + rounds * 400))


def arithmetic(rounds: int) -> float:
    """Vectorised arithmetic."""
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
    return float(
        sum(numpy.linalg.solve(matrix, matrix[step % 200])[0] for step in range(rounds * 50))
    )


def product(rounds: int) -> float:
    """Products of 500 x 500 matrices."""
    import numpy

    matrix = numpy.random.default_rng(1).normal(size=(2, 500, 500))
    return float(sum((matrix[0] @ matrix[1])[0, 0] for _ in range(rounds * 2)))


def eigh(rounds: int) -> float:
    """The eigenvectors of a symmetric 400 x 400 matrix."""
    import numpy

    matrix = numpy.random.default_rng(1).normal(size=(400, 400))
    return float(sum(numpy.linalg.eigh(matrix + matrix.T)[0][0] for _ in range(rounds)))


def solve_ivp(rounds: int) -> float:
    """The Lorenz system."""
    from scipy import integrate

    def slope(_: float, at: Any) -> List[float]:
        x, y, z = at
        return [10 * (y - x), x * (28 - z) - y, x * y - 8 / 3 * z]

    runs = (integrate.solve_ivp(slope, (0, 10), [1, 1, n], rtol=1e-8) for n in range(rounds))
    return float(sum(run.y[0, -1] for run in runs))


def minimize(rounds: int) -> float:
    """Rosenbrock's function in ten dimensions, with BFGS."""
    from scipy import optimize

    return float(sum(optimize.minimize(optimize.rosen, [n / 99] * 10).fun for n in range(rounds)))


def groupby(rounds: int) -> float:
    """Statistics of 1,000 groups in a million rows."""
    import numpy
    import pandas

    generator = numpy.random.default_rng(1)
    keys = generator.integers(0, 1000, 10**6)
    table = pandas.DataFrame({"key": keys, "x": generator.random(len(keys))})
    return float(sum(table.groupby("key").x.agg(["mean", "std"]).size for _ in range(rounds)))


def forest(rounds: int) -> float:
    """A random forest on 5,000 samples with 20 features."""
    from sklearn import datasets, ensemble

    data = datasets.make_classification(5000, 20, random_state=1)
    model = ensemble.RandomForestClassifier(1 + rounds * 2, random_state=1)
    return float(model.fit(*data).score(*data))


def logistic(rounds: int) -> float:
    """Logistic regressions on 20,000 samples with 50 features."""
    from sklearn import datasets, linear_model

    data = datasets.make_classification(20_000, 50, random_state=1)
    fits = (linear_model.LogisticRegression().fit(*data) for _ in range(rounds))
    return float(sum(fit.intercept_[0] for fit in fits))


PURE: List[Kernel] = [loops, texts, orbits, calls, objects, paths, sampling, primes]
NUMPY: List[Kernel] = [arithmetic, transform, equations]
GROUPS: Dict[str, List[Kernel]] = {
    "pure_python": PURE,
    "numpy": NUMPY,
    "blas": [product, eigh],
    "science": [solve_ivp, minimize, groupby, forest, logistic],
}
ROUNDS = 60
"""Enough for several seconds in the sandbox, since a job's overhead varies by tenths of a second.
"""
REPETITIONS = 3
"""Repetitions. The minimum is used, because noise only adds time."""


def timed(kernel: Kernel) -> float:
    """Seconds in this process."""
    kernel(1)
    started = time.process_time()
    kernel(ROUNDS)
    middle = time.process_time()
    kernel(0)  # as in the sandbox, preparing the data does not count
    return 2 * middle - started - time.process_time()


def native(kernel: Kernel) -> float:
    """Seconds in a native interpreter."""
    optimised = os.environ.get("NATIVE_PYTHON", "/usr/bin/python3")
    code = f"import engines; print(engines.timed(engines.{kernel.__name__}))"
    command = [optimised if kernel in PURE else sys.executable, "-B", "-c", code]
    one_core = {**os.environ, "OPENBLAS_NUM_THREADS": "1", "OMP_NUM_THREADS": "1"}
    return float(subprocess.check_output(command, cwd=Path(__file__).parent, env=one_core))


def children(process: int) -> List[int]:
    """The processes that any thread of a process has started."""
    result: List[int] = []
    for task in Path(f"/proc/{process}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
            result += map(int, (task / "children").read_text().split())
    return result


def cpu_seconds(process: int) -> float:
    """The CPU seconds of a process and its descendants."""
    fields = Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()
    direct = sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")
    return direct + sum(map(cpu_seconds, children(process)))


def sandboxed(grid: Any, kernel: Kernel, rounds: int) -> float:
    """The CPU seconds that the private grid's processes use for one call."""
    started = sum(map(cpu_seconds, children(os.getpid())))
    assert grid.submit(kernel, rounds).result() is not None
    return sum(map(cpu_seconds, children(os.getpid()))) - started


def slowdown(grid: Any, kernel: Kernel) -> float:
    """Measures one kernel, alternating between native and sandbox, and prints the results."""
    sandboxed(grid, kernel, 0)
    runs = [
        (native(kernel), sandboxed(grid, kernel, 0), sandboxed(grid, kernel, ROUNDS))
        for _ in range(REPETITIONS)
    ]
    native_s, overhead, sandbox_s = (min(column) for column in zip(*runs))
    ratio: float = (sandbox_s - overhead) / native_s
    print(f"figure {kernel.__name__}_native_s {native_s:.3g} s")
    print(f"figure {kernel.__name__}_over_native {ratio:.3g} ratio", flush=True)
    return ratio


def main() -> None:
    """Measures all kernels, or those specified on the command line."""
    from manyhands import Grid  # The native interpreter imports this file, too.

    names = set(sys.argv[1:]) - {"--checkpoint"}
    with Grid.local(slots=1, checkpoint="--checkpoint" in sys.argv, progress=False) as grid:
        for group, kernels in GROUPS.items():
            selected = [each for each in kernels if names & {each.__name__, group} or not names]
            ratios = [slowdown(grid, kernel) for kernel in selected]
            if selected == kernels:
                print(f"figure {group}_over_native {statistics.geometric_mean(ratios):.3g} ratio")


if __name__ == "__main__":
    main()
