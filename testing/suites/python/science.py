"""Runs the test suites of NumPy, SciPy, pandas and scikit-learn natively and in the sandbox.

MANYHANDS_RUNTIMES must have only the wheel of `python/runtime/build.sh tests`, and this Python the
packages of requirements.txt. Results are kept in WORK, and a later run repeats only the failures.
"""

import argparse
import collections
import concurrent.futures
import functools
import importlib
import json
import multiprocessing
import os
import random
import re
import sys
import warnings
from pathlib import Path
from typing import Counter, Dict, List, Tuple

import one_file
from manyhands import Grid, GridWarning
from one_file import PASSED, Outcomes

TESTS_PER_FILE = {"numpy": None, "scipy": 30, "pandas": 30, "sklearn": 40}
"""The limit keeps heavily parametrised tests from dominating a sample. NumPy runs all its tests."""

SAMPLE_SIZE, SAMPLE_MIN = 5300, 5000
PASSED_MIN = 0.99

EXEMPT = ("needs processes, threads or the network",
          "tests the instructions of the native processor")
"""The causes that do not count. NumPy generates the second kind for each x86 extension."""

CAUSES = Path(__file__).with_name("causes.txt")

Results = Dict[str, Outcomes]


def load(path: Path) -> Results:
    results: Results = collections.defaultdict(dict)
    for line in path.read_text().splitlines() if path.exists() else ():
        file, outcomes = json.loads(line)
        results[file].update(outcomes)
    return results


def save(path: Path, file: str, outcomes: Outcomes) -> None:
    with path.open("a") as log:
        print(json.dumps([file, outcomes]), file=log)


def run_and_save(name: str, file: str, log: Path) -> None:
    os.chdir(log.parent)
    save(log, file, one_file.run(sys.modules[name], file, limit=TESTS_PER_FILE[name]))
    os._exit(0)  # a normal exit would wait for the pools that tests have left


def passing_natively(name: str, log: Path) -> Dict[str, List[str]]:
    """Runs files in a seeded order, until the sample is complete."""
    root = Path(importlib.import_module(name).__path__[0])
    files = sorted(str(it.relative_to(root)) for it in root.glob("**/tests/**/test_*.py"))
    random.Random(one_file.SEED).shuffle(files)
    passing: Dict[str, List[str]] = {}
    results = load(log)
    for file in files:
        if TESTS_PER_FILE[name] and sum(map(len, passing.values())) >= SAMPLE_SIZE:
            break
        if file not in results:
            process = multiprocessing.get_context("fork").Process(None, run_and_save, file,
                                                                  (name, file, log))
            process.start()
            process.join()
            results = load(log)
        passing[file] = [test for test, outcome in results[file].items() if outcome == PASSED]
    return passing


def run_in_sandbox(grid: Grid, name: str, tests: Dict[str, List[str]], log: Path) -> None:
    """Runs each file in a unit of its own. If a unit fails, its tests are bisected."""
    grid.submit(getattr, sys.modules[name], "__version__").result()  # else all would be bisected
    earlier = load(log)
    batches = [(file, [it for it in names if earlier[file].get(it) != PASSED])
               for file, names in tests.items()]
    while batches:
        pending = [batch for batch in batches if batch[1]]
        function = functools.partial(one_file.run, sys.modules[name])
        files, wanted = ([batch[part] for batch in pending] for part in (0, 1))
        calls = dict(zip(grid.calls(function, files, wanted, chunksize=1), pending))
        batches = []
        for call in concurrent.futures.as_completed(calls):
            file, names = calls[call]
            error = call.exception()
            if error is None:
                save(log, file, call.result())
            elif len(names) == 1:
                save(log, file, {names[0]: one_file.describe(error)})
            else:
                print(f"bisecting {len(names)} tests of {file}: {error}", file=sys.stderr)
                batches += [(file, names[:len(names) // 2]), (file, names[len(names) // 2:])]


def causes() -> List[Tuple[str, str]]:
    """Each cause, with a pattern for "library/file::test: message"."""
    paragraphs = (it.splitlines() for it in CAUSES.read_text().strip().split("\n\n")[1:])
    return [(cause, "|".join(map(str.strip, patterns))) for cause, *patterns in paragraphs]


def report(name: str, tests: Dict[str, List[str]], results: Results) -> bool:
    """Prints the counts, and returns whether they meet the bounds and explain every failure."""
    counts: Counter[str] = collections.Counter()
    known = causes()
    for file, names in sorted(tests.items()):
        for test in (it for it in names if results[file][it] != PASSED):
            text = f"{name}/{file}::{test}: {results[file][test]}"
            cause = next((cause for cause, pattern in known if re.search(pattern, text)), "")
            counts[cause] += 1
            if not cause:
                print(f"unexplained: {text}")
    for cause, count in counts.most_common():
        print(f"{name}: {count} {cause or 'unexplained'}")
    total = sum(map(len, tests.values()))
    passed, eligible = total - sum(counts.values()), total - sum(counts[it] for it in EXEMPT)
    print(f"figure {name}_tests {eligible} tests\nfigure {name}_passed {passed} tests", flush=True)
    return eligible >= SAMPLE_MIN and passed >= PASSED_MIN * eligible and not counts[""]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("work", type=Path)
    parser.add_argument("libraries", nargs="*", default=list(TESTS_PER_FILE))
    options = parser.parse_args()
    os.environ["JOBLIB_MULTIPROCESSING"] = "0"  # what joblib falls back to in the sandbox
    work, verdicts = options.work.resolve(), []
    work.mkdir(parents=True, exist_ok=True)
    samples = {it: passing_natively(it, work / f"{it}.native") for it in options.libraries}
    warnings.simplefilter("ignore", GridWarning)
    with Grid.local(memory="3 GiB", timeout=900, progress=False) as grid:
        for name, tests in samples.items():
            log = work / f"{name}.sandbox"
            run_in_sandbox(grid, name, tests, log)
            verdicts.append(report(name, tests, load(log)))
    sys.exit(not all(verdicts))


if __name__ == "__main__":
    main()
