"""The parts of `manyhands python add` that need no runtime. test_added.py tests the command."""

import dataclasses
import os
import random
import shutil
import subprocess

import pytest

from manyhands import CannotTravel, _runtime
from manyhands._added import projects, store
from manyhands._added.build_log import failure_causes
from manyhands._build import link, symbols
from manyhands._build.package import Package
from manyhands._source.choice import choose
from manyhands._source.program import Program

MODULE = """
#include <stdexcept>
extern int loaded;
int number = %d * ++loaded;
inline int &calls() { static int count; return count; }
extern "C" long PyInit_same() {
    try { throw std::range_error(""); } catch (std::exception &) { return number + ++calls(); }
}
"""
MAIN = """
#include <stdio.h>
extern struct Extension { const char *path; long (*load)(); } runtime_extensions[];
int loaded;
int main() {
    const int order[] = {1, 0, 0};
    for (int index : order) printf("%ld ", runtime_extensions[index].load());
}
"""


@pytest.fixture(scope="module")
def objects(tmp_path_factory):
    if not (os.environ.get("MANYHANDS") and shutil.which("clang-22")):
        pytest.skip("needs MANYHANDS and clang 22")
    folder = tmp_path_factory.mktemp("objects")
    (folder / "lib").mkdir()
    for name, number in ("one", 100), ("two", 20):
        (folder / "same.cc").write_text(MODULE % number)
        manyhands(folder, "c++", "-shared", "-fno-lto", "same.cc", "-o", "same.so")
        linked = link.extension_object(folder, f"{name}.same", (folder / "same.so").read_bytes())
        (folder / f"{name}.o").write_bytes(linked)
    return folder


def manyhands(folder, *arguments):
    return subprocess.check_output([os.environ["MANYHANDS"], *arguments], cwd=folder, text=True)


def test_modules_keep_their_symbols_and_are_constructed_when_loaded(objects):
    (objects / "main.cc").write_text(MAIN)
    table = link.extension_table({f"{it}.same": objects / f"{it}.o" for it in ("one", "two")})
    (objects / "table.c").write_text(table)
    manyhands(objects, "cc", "-c", "table.c")
    manyhands(objects, "c++", "main.cc", "table.o", "one.o", "two.o", "-o", "main")
    assert manyhands(objects, "cc-run", "./main") == "21 201 202 "


def test_damaged_objects_give_value_errors(objects):
    original, generator, failures = (objects / "one.o").read_bytes(), random.Random(1), 0
    for _ in range(2000):
        damaged = bytearray(original)
        damaged[generator.randrange(len(damaged))] = generator.randrange(256)
        try:
            symbols.localised(bytes(damaged), {b"PyInit.one.same": b"renamed"})
        except ValueError:
            failures += 1
    assert 0 < failures < 2000


PLAIN = dataclasses.replace(_runtime.THIRD_PARTY[0], bits=64, source="wheel")
WITH_NUMPY = dataclasses.replace(PLAIN, modules=PLAIN.modules | {"numpy"})


@pytest.fixture
def add(tmp_path, monkeypatch):
    monkeypatch.setattr(_runtime, "cache_folder", lambda: tmp_path)

    def insert(name, **fields):
        staged = store.root() / ".staged"
        staged.mkdir(parents=True)
        store.insert(Package(name, "1", [name], {name: "digest"}, **fields), staged)

    return insert


def runtime_for(module):
    program = Program()
    program.require(module, "work")
    return choose(program, (PLAIN, WITH_NUMPY, *_runtime.THIRD_PARTY)).runtime


def test_call_gets_only_the_added_packages_that_it_needs(add):
    add("first", origin="first", requires=["base"])
    add("base", imports=["numpy"])
    add("second", origin="second")
    assert runtime_for("first").modules - PLAIN.modules == {"first", "base", "numpy"}
    assert runtime_for("second").modules - PLAIN.modules == {"second"}
    assert runtime_for("math") == PLAIN


def test_outdated_build_is_refused(add, tmp_path):
    source = tmp_path / "solver.pyx"
    source.write_text("before")
    add("solver", origin=str(source), sources={str(source): _runtime.digest(source)})
    assert runtime_for("solver").added
    source.write_text("after")
    with pytest.raises(CannotTravel, match="solver.pyx has changed.*python add .*solver.pyx"):
        runtime_for("solver")
    add("pytest", origin="pytest")
    with pytest.raises(CannotTravel, match="but 1 was built for the sandbox"):
        runtime_for("pytest")


def test_native_products_are_not_copied_into_a_build(tmp_path):
    for name in "setup.py a/b.pyx a/b.so build/b.c env/pyvenv.cfg .tox/c.py".split():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).touch()
    (tmp_path / "a/loop").symlink_to(tmp_path)
    assert list(projects.project_files(tmp_path)) == [tmp_path / "setup.py", tmp_path / "a/b.pyx"]


def test_large_file_is_watched_and_safe_from_the_build(tmp_path):
    table = tmp_path / "project/table.h"
    table.parent.mkdir()
    table.with_name("setup.py").touch()
    table.write_bytes(bytes(17 << 20))
    assert table in projects.digests_of(projects.copy_project(table.parent, tmp_path / "copy"))
    (tmp_path / "copy/table.h").write_text("regenerated")
    assert table.stat().st_size == 17 << 20


def test_files_that_a_module_refers_to_are_watched(tmp_path):
    texts = {
        "lab/fast.pyx": '# distutils: sources = c/a.c, c/b.c\ninclude "c/loops.pxi"',
        "lab/c/loops.pxi": "from scipy.linalg cimport cython_blas",
        "lab/c/a.c": '#include <math.h>\n # include "../../shared/table.def"',
        "lab/c/b.c": "",
        "shared/table.def": '#include "table.def"',
        "lab/c/unused.h": "",
    }
    for name, text in texts.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    files = projects.wrap_module(tmp_path / "lab/fast.pyx", tmp_path / "copy")
    assert set(files) == {tmp_path / name for name in texts if "unused" not in name}
    assert (tmp_path / "copy/c/b.c").exists()
    assert "scipy" in (tmp_path / "copy/pyproject.toml").read_text()


def test_failed_build_shows_each_cause_once_and_nothing_else():
    log = """
      ERROR: pip's dependency resolver does not currently take into account all the packages
      a.c:1:2: warning: implicit conversion [-Wno-error]
      a.c:3:4: fatal error: 'gsl.h' file not found
      a.c:3:4: fatal error: 'gsl.h' file not found
      CMake Error at CMakeLists.txt:5 (find_package):
        Could not find Boost
      ERROR: Failed building wheel for a
    """
    assert failure_causes(log) == [
        "a.c:3:4: fatal error: 'gsl.h' file not found",
        "CMake Error at CMakeLists.txt:5 (find_package): Could not find Boost",
    ]
    (cause,) = failure_causes(f"Running `maturin pep517 build-wheel`{log}")
    assert "written in Rust" in cause
