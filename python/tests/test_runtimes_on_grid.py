"""The runtimes and the native link on a private grid, without the rest of the package."""

import contextlib
import json
import os
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Any, Iterator, List, Optional

import pytest

from manyhands._private import PrivateGrid
from manyhands._runtime import THIRD_PARTY, Runtime, cache_folder, files_of, program_of, runtimes

if TYPE_CHECKING:
    from manyhands._native import Link

pytestmark = pytest.mark.long

GUEST = """
import json

def warm():
    pass

def step():
    scope = json.load(open("/in/arguments"))
    exec(open("/in/source").read(), scope)
    with open("/out/results", "w") as file:
        json.dump(scope["result"], file)
"""


@pytest.fixture(scope="module")
def processes() -> Iterator[PrivateGrid]:
    if not os.environ.get("MANYHANDS"):
        pytest.skip("set MANYHANDS to the `manyhands` program to test")
    private = PrivateGrid(os.environ["MANYHANDS"], str(cache_folder()), slots=2,
                          slot_memory="3 GiB")
    yield private
    private.close()


@pytest.fixture(scope="module")
def link(processes: PrivateGrid) -> "Link":
    native = pytest.importorskip("manyhands._native", reason="check.sh builds the extension")
    connection: "Link" = native.Link(processes.profile)
    return connection


def submit(link: "Link", folder: Path, runtime: Runtime, source: str, memory: str = "1 GiB",
           **names: Any) -> int:
    """Submits one unit that runs `source` with the variables `names`."""
    texts = {"_guest.py": GUEST, "source": source, "arguments": json.dumps(names)}
    for name, text in texts.items():
        (folder / name).write_text(text)
    module = json.dumps(str(program_of(runtime)))
    lines = ['name = "test"', f"module = {module}", f'memory = "{memory}"', "profile = 3"]
    lines += ['outputs = ["results"]', "quorum.size = 1"]
    for path, file in [*files_of(runtime), *((name, folder / name) for name in texts)]:
        lines += ["[[input]]", f'path = "{path}"', f"file = {json.dumps(str(file))}"]
    (folder / "job.toml").write_text("\n".join(lines))
    return link.submit(folder / "job.toml")[0]


def result(link: "Link", job: int) -> Any:
    """The variable `result` of a job's unit."""
    assert link.wait(job, 0, 1800).is_finished
    results: List[Any] = []

    def on_unit(_unit: int, content: Optional[bytes], failure: Optional[str]) -> None:
        assert content is not None, failure
        results.append(json.loads(content))

    link.results(job, 0, (), on_unit)
    return results[0]


IMPORTS = """
import importlib, sys
failures = {}
for name in modules:
    try:
        importlib.import_module(name)
    except Exception as error:
        failures[name] = repr(error)
versions = {name: getattr(sys.modules.get(name), "__version__", None) for name in libraries}
result = [sys.version_info[:2], failures, versions]
"""


@pytest.mark.parametrize("runtime", runtimes(), ids=lambda runtime: runtime.package)
def test_runtime_can_import_its_listed_modules(link: "Link", tmp_path: Path,
                                               runtime: Runtime) -> None:
    libraries = runtime.versions.keys() & {"numpy", "scipy", "pandas", "sklearn", "sympy"}
    # Matplotlib needs the adaptations of `manyhands._sandbox`, and is tested with those.
    modules = runtime.modules - {"matplotlib", "pylab", "seaborn"}
    names: Any = {"modules": sorted(modules), "libraries": sorted(libraries)}
    version, failures, versions = result(link, submit(link, tmp_path, runtime, IMPORTS, **names))
    assert failures == {}
    assert tuple(version) == runtime.version
    assert versions == {name: runtime.versions[name] for name in libraries}


RECURSIONS = """
import functools, json

@functools.lru_cache(maxsize=None)
def cached(depth):
    return depth and 1 + cached(depth - 1)

def generated(depth):
    return depth and 1 + max(generated(depth - 1) for _ in "1")

def nested(depth):
    return len(repr(json.loads("[" * depth + "]" * depth))) // 2

def attempt(function, depth):
    try:
        return function(depth)
    except RecursionError:
        return "RecursionError"

result = [[attempt(f, depth) for depth in (100_000, 150)] for f in (cached, generated, nested)]
"""


@pytest.mark.parametrize("runtime", runtimes(), ids=lambda runtime: runtime.package)
def test_recursion_works_or_raises(link: "Link", tmp_path: Path, runtime: Runtime) -> None:
    job = submit(link, tmp_path, runtime, RECURSIONS)
    assert result(link, job) == [["RecursionError", 150]] * 3


def test_wait_returns_on_completion_or_timeout(link: "Link", tmp_path: Path) -> None:
    job = submit(link, tmp_path, THIRD_PARTY[0], "result = 1", memory="4 GiB")
    for seconds in (-1, 0, 0.05):
        state = link.wait(job, 0, seconds)
        assert not state.is_finished
        assert "4 GiB" in state.wait_reason and "3 GiB" in state.wait_reason
    link.cancel(job)
    assert link.wait(job, 5, 1800).is_finished
    with pytest.raises(LookupError):
        link.wait(10**6, 0, 1800)


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
def test_cpu_seconds_grow_with_work(processes: PrivateGrid, link: "Link", tmp_path: Path) -> None:
    before = processes.cpu_seconds()
    job = submit(link, tmp_path, THIRD_PARTY[0], "result = sum(range(3_000_000))")
    assert result(link, job) == sum(range(3_000_000))
    after = processes.cpu_seconds()
    assert before is not None and after is not None and after > before


def test_runtime_compiles_despite_small_memory_limit(link: "Link", tmp_path: Path) -> None:
    with contextlib.closing(PrivateGrid(os.environ["MANYHANDS"], str(cache_folder()),
                                        1)) as private:
        new_link = type(link)(private.profile)
        job = submit(new_link, tmp_path, THIRD_PARTY[0], "result = 1", memory="64 MiB")
        assert result(new_link, job) == 1
