"""The test suites of other projects, and how to compile the tests that apply to the sandbox."""

import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
FETCH = HERE.parents[1] / "deploy/sources/fetch.sh"


@dataclass(frozen=True)
class Test:
    """A program that exits with 0 if it passes."""

    name: str
    # `cc`, `c++` or `fc`, followed by its arguments.
    command: list[str]
    # A native compiler with its arguments. If the test fails with that too, it does not count.
    reference: list[str] | None = None


class Suite:
    """A suite, with its sources unpacked in `root`."""

    name: str

    def __init__(self, work: Path) -> None:
        self.root = work / self.name

    def unpack(self, folder: Path) -> None:
        raise NotImplementedError

    def tests(self) -> Iterator[Test]:
        raise NotImplementedError

    def support(self) -> list[list[str]]:
        """The commands that compile the suite's support library, one for each file."""
        return []


def fetch(name: str) -> Path:
    return Path(subprocess.check_output([FETCH, name], text=True).strip())


def untar(archive: Path, folder: Path, patterns: list[str]) -> None:
    command = ["tar", "-xf", str(archive), "-C", str(folder), "--strip-components=1"]
    subprocess.run([*command, "--wildcards", *patterns], check=True)


def unpack_gcc(folder: Path, patterns: list[str]) -> None:
    archive = fetch("gcc")
    if archive.suffix == ".gz":
        # Debian's archive contains the real one.
        untar(archive, folder, ["*/gcc-*.tar.xz"])
        archive = next(folder.glob("gcc-*.tar.xz"))
    untar(archive, folder, patterns)


def read(path: Path) -> str:
    return path.read_text(encoding="latin-1")


def dejagnu_options(source: str) -> list[str]:
    """The compiler options that a test's DejaGnu directives give for every POSIX target."""
    directive = r'dg-(?:additional-)?options +(?:\{ *)?"([^"]*)"(?: *\})? *(\}|\{ target \w+ \})'
    found = re.findall(directive, source)
    return [option for options, end in found if "pthread" in end or end == "}"
            for option in options.split()]


def is_run(source: str, default: str) -> bool:
    """Whether the test is executed, and not only compiled."""
    action = re.search(r"\{ dg-do +(\w+)", source)
    return (action[1] if action else default) == "run"


class Gcc(Suite):
    """GCC's execution tests: the C torture tests, and those of C++ exceptions."""

    name = "gcc"
    # Each folder with its pattern, and its default action.
    FOLDERS = {
        "gcc.c-torture/execute": ("*.c", "run"),
        "gcc.c-torture/execute/ieee": ("*.c", "run"),
        "g++.dg/eh": ("*.C", "compile"),
        "g++.old-deja/g++.eh": ("*.C", "compile"),
    }

    def unpack(self, folder: Path) -> None:
        names = ("gcc.c-torture/execute", "gcc.dg", "g++.dg/eh", "g++.old-deja/g++.eh")
        unpack_gcc(folder, [f"*/gcc/testsuite/{name}" for name in names])

    def tests(self) -> Iterator[Test]:
        base = self.root / "gcc/testsuite"
        for folder, (pattern, default) in self.FOLDERS.items():
            for path in sorted((base / folder).glob(pattern)):
                source = read(path)
                if is_run(source, default):
                    compiler = ["cc"] if pattern == "*.c" else ["c++", "-std=gnu++14"]
                    options = ["-O2", "-w", *dejagnu_options(source)]
                    name = f"{Path(folder).name}/{path.stem}"
                    yield Test(name, [*compiler, *options, str(path), "-lm"])


class Gfortran(Suite):
    """gfortran's execution tests, as far as native flang passes them."""

    name = "gfortran"
    FOLDERS = {"gfortran.fortran-torture/execute": "run", "gfortran.dg": "compile",
               "gfortran.dg/ieee": "compile"}
    # Tests that must fail, that have several files, or that need coarrays.
    UNSUPPORTED = re.compile(r"dg-(shouldfail|additional-(sources|files)|compile-aux)|fcoarray")
    # The options that flang spells as gfortran does. Most others tune GCC's optimiser.
    SHARED = re.compile(r"-cpp|-D.*|-f(backslash|convert=.*|default-\w+-8|no-automatic|openmp|wrapv"
                        r"|(fixed|free)-form|fixed-line-length.*|no-realloc-lhs|d-lines.*)")
    OWN = re.compile(r"-std=legacy|-f(cray-pointer|init-.*|record-.*|max-subrecord.*|recursive)")

    def unpack(self, folder: Path) -> None:
        unpack_gcc(folder, ["*/gcc/testsuite/gfortran.*"])

    def tests(self) -> Iterator[Test]:
        for folder, default in self.FOLDERS.items():
            for path in sorted((self.root / "gcc/testsuite" / folder).glob("*.[fF]*")):
                source = read(path)
                if is_run(source, default) and not self.UNSUPPORTED.search(source):
                    options = dejagnu_options(source)
                    shared = ["-O2", "-w", *filter(self.SHARED.fullmatch, options), str(path)]
                    own = filter(self.OWN.fullmatch, options)
                    name = f"{Path(folder).name.removeprefix('gfortran.')}/{path.name}"
                    yield Test(name, ["fc", *own, *shared], ["flang-22", *shared])


class Libstdcxx(Suite):
    """The parts of libstdc++'s tests that depend on our port: its runtime, threads and files."""

    name = "libstdc++"
    FOLDERS = (
        "18_support", "19_diagnostics", "20_util/from_chars", "20_util/to_chars",
        "26_numerics/random/*_distribution/operators", "26_numerics/random/random_device",
        "27_io/basic_fstream", "27_io/basic_ifstream", "27_io/basic_ofstream", "27_io/filesystem",
        "27_io/print", "28_regex/algorithms/regex_search", "29_atomics/atomic", "30_threads",
        "std/format",
    )
    # Features that the sandbox lacks by design, and data files.
    UNSUPPORTED = re.compile(
        r"dg-require-(namedlocale|fork|mkfifo|sharedlib|effective-target (dfp|static))"
        r"|__cpp_lib_stacktrace|dg-additional-files|dg-do run \{ xfail|_GLIBCXX_USE_CXX11_ABI=0"
        r"|_GLIBCXX_DEBUG|\.(tst|txt)\"")
    # These compare or print the parameters of a distribution, without any of our code.
    TRIVIAL = {"equal", "inequal", "serialize"}

    def unpack(self, folder: Path) -> None:
        unpack_gcc(folder, ["*/libstdc++-v3/testsuite"])

    @property
    def base(self) -> Path:
        return self.root / "libstdc++-v3/testsuite"

    def support(self) -> list[list[str]]:
        names = ("allocator", "character", "hooks")
        return [["c++", "-w", f"-I{self.base}/util", f"{self.base}/util/testsuite_{name}.cc"]
                for name in names]

    def tests(self) -> Iterator[Test]:
        for folder in self.FOLDERS:
            for path in sorted(self.base.glob(f"{folder}/**/*.cc")):
                source = read(path)
                if not is_run(source, "run") or self.UNSUPPORTED.search(source):
                    continue
                if path.stem in self.TRIVIAL:
                    continue
                standard = max([17, *map(int, re.findall(r"target \{? ?c\+\+(2\d)", source))])
                only = re.search(r"target \{? ?c\+\+(\d\d)_(only|down)", source)
                options = [f"-std=gnu++{only[1] if only else standard}", *dejagnu_options(source)]
                yield Test(str(path.relative_to(self.base).with_suffix("")),
                           ["c++", "-O2", "-w", f"-I{self.base}/util", *options, str(path)])


class Glibc(Suite):
    """glibc's tests of the functions that scientific programs use."""

    name = "glibc"
    FOLDERS = ("ctype", "dirent", "io", "libio", "setjmp", "stdio-common", "stdlib", "string",
               "time", "wcsmbs", "sysdeps/pthread")
    NAME = re.compile(r"(tst|test|bug).*")
    # Tests of glibc's assembly code and internals, parts of other tests, variants for 32-bit
    # systems and for static linking, security tests, and features that the sandbox lacks.
    SKIPPED = re.compile(r"(string|wcsmbs)/test-.*|.*(-main|skeleton|common|helper|mod|-lib|time64"
                         r"|static|(context|cancel|robust|vtables|fts|stall|_res1|chk|cve).*)")
    # The internal headers that tests may include.
    HEADERS = ("array_length.h", "intprops.h", "libc-diag.h", "libc-pointer-arith.h")
    # Other processes, the dynamic loader and named locales are not available by design.
    UNSUPPORTED = re.compile(
        r"\b(x?fork|vfork|popen|system|posix_spawnp?|exec[lv]p?e?|x?dlopen|support_isolate_in_sub"
        r"process|support_capture_sub\w+|support_become_root) \(|\b[a-z]{2}_[A-Z]{2}\b|CVE-")

    def unpack(self, folder: Path) -> None:
        patterns = [f"*/{name}" for name in (*self.FOLDERS, "support", "test-skeleton.c")]
        patterns += [f"*/include/{name}" for name in self.HEADERS]
        untar(fetch("glibc"), folder, ["--no-wildcards-match-slash", *patterns])

    def compiler(self) -> list[str]:
        return ["cc", "-O2", "-w", "-std=gnu11", "-fno-builtin", "-pthread", f"-I{HERE}/glibc",
                f"-I{self.root}", f"-I{self.root}/include", "-include", "config.h"]

    def support(self) -> list[list[str]]:
        paths = [path for path in sorted(self.root.glob("support/*.c"))
                 if not re.search(r"\n(support_test_)?main \(|test-driver\.c", read(path))]
        return [[*self.compiler(), f"-I{self.root}/support", str(path)]
                for path in [*paths, HERE / "glibc/driver.c"]]

    def tests(self) -> Iterator[Test]:
        for folder in self.FOLDERS:
            for path in sorted((self.root / folder).glob("*.c")):
                name = f"{Path(folder).name}/{path.stem}"
                is_test = self.NAME.fullmatch(path.stem) and not self.SKIPPED.fullmatch(name)
                if is_test and not self.UNSUPPORTED.search(read(path)):
                    arguments = [f"-idirafter{path.parent}", str(path), "-lm"]
                    yield Test(name, [*self.compiler(), *arguments])


SUITES = {suite.name: suite for suite in (Gcc, Gfortran, Glibc, Libstdcxx)}
