"""Compiles and runs other projects' tests in the sandbox, and compares with the expected failures.

Fails if a test fails that `expected/SUITE.txt` does not list, or if a listed one passes.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from fnmatch import fnmatch
from pathlib import Path

from suites import HERE, SUITES, Suite, Test

TIMEOUT_S = 120
# The result for (is listed, has passed).
RESULTS = {
    (False, True): "passed",
    (True, False): "failed as expected",
    (False, False): "failed",
    (True, True): "passed unexpectedly",
}
SURPRISES = {RESULTS[False, False], RESULTS[True, True]}


@dataclass
class Toolchain:
    """Builds and runs tests, for the sandbox or natively."""

    # The words that precede `cc` or `c++`, and those that precede a program.
    compile_with: list[str]
    run_with: list[str]
    # The folder for the support library and the logs of failures.
    folder: Path

    def build_support(self, suite: Suite, pool: ThreadPoolExecutor) -> None:
        """Archives the support files that compile. A test that needs another one fails to link."""
        def compile_file(command: list[str]) -> None:
            subprocess.run([*self.compile_with, *command, "-c"], cwd=self.folder,
                           capture_output=True, check=False)

        self.folder.mkdir(exist_ok=True)
        list(pool.map(compile_file, suite.support()))
        archiver = [*self.compile_with, "cc", "--run", "ar"] if self.compile_with else ["ar"]
        objects = sorted(self.folder.glob("*.o"))
        subprocess.run([*archiver, "rcs", "support.a", *objects], cwd=self.folder, check=True)

    def passes(self, test: Test) -> bool:
        """Runs a test in an empty folder, and keeps its log if it fails."""
        arguments = test.command if self.compile_with else test.reference or test.command
        build = [*self.compile_with, *arguments, str(self.folder / "support.a"), "-o", "test"]
        log = self.folder / f"{test.name}.log"
        log.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory() as scratch, log.open("wb", buffering=0) as output:
            for command in (build, [*self.run_with, "./test"]):
                code = subprocess.run(
                    ["timeout", "-k1", str(TIMEOUT_S), *command], cwd=scratch, check=False,
                    stdin=subprocess.DEVNULL, stdout=output, stderr=output).returncode
                if code != 0:
                    output.write(f"exit code {code}\n".encode())
                    return False
        log.unlink()
        return True


def expected_failures(suite: Suite) -> set[str]:
    lines = (HERE / f"expected/{suite.name}.txt").read_text(encoding="utf-8").splitlines()
    return {name for line in lines if not line.startswith("#") for name in line.split()}


def unpack_once(suite: Suite) -> None:
    if not suite.root.exists():
        staging = suite.root.with_suffix(".partial")
        shutil.rmtree(staging, ignore_errors=True)
        staging.mkdir(parents=True)
        suite.unpack(staging)
        staging.rename(suite.root)


def run_suite(suite: Suite, toolchain: Toolchain, patterns: list[str]) -> bool:
    """Prints each surprise and a summary. Returns whether there was no surprise."""
    unpack_once(suite)
    expected, tests = expected_failures(suite), list(suite.tests())
    unknown = expected - {test.name for test in tests}
    if unknown:
        sys.exit(f"expected/{suite.name}.txt names unknown tests: {' '.join(sorted(unknown))}")

    def judge(test: Test) -> str:
        has_passed = toolchain.passes(test)
        if not has_passed and test.reference:
            reference = Test(f"{test.name}.native", test.reference)
            if not Toolchain([], [], toolchain.folder).passes(reference):
                return "failed natively too"
        result = RESULTS[test.name in expected, has_passed]
        if result in SURPRISES:
            sys.stdout.write(f"{suite.name}: {test.name} {result}\n")
            sys.stdout.flush()
        return result

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        toolchain.build_support(suite, pool)
        chosen = [test for test in tests if any(fnmatch(test.name, it) for it in patterns)]
        counts = Counter(pool.map(judge, chosen))
    summary = ", ".join(f"{count} {result}" for result, count in counts.most_common())
    print(f"{suite.name}: {summary or 'no tests'}; the logs are in {toolchain.folder}")
    return bool(counts) and SURPRISES.isdisjoint(counts)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("manyhands", help="the executable, or `native` for the system's compiler")
    parser.add_argument("work", type=Path, help="the folder for sources and logs")
    parser.add_argument("suite", nargs="?", choices=SUITES)
    parser.add_argument("patterns", nargs="*", default=["*"], help="such as 'time/*'")
    options = parser.parse_args()
    manyhands, results = os.path.abspath(options.manyhands), []
    for name in [options.suite] if options.suite else SUITES:
        suite = SUITES[name](options.work.resolve())
        if options.manyhands == "native":
            toolchain = Toolchain([], [], suite.root.with_suffix(".native"))
        else:
            folder = suite.root.with_suffix(".sandbox")
            toolchain = Toolchain([manyhands], [manyhands, "cc-run"], folder)
        results.append(run_suite(suite, toolchain, options.patterns))
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
