"""`Grid(image=...)`: calls on the Python and the packages of a conda environment."""

import ctypes
import dataclasses
import itertools
import math
import multiprocessing
import os
import random
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import uuid
import warnings
from concurrent.futures import ThreadPoolExecutor
from contextlib import redirect_stderr
from pathlib import Path

import joblib
import pytest

import manyhands.joblib  # noqa: F401
from lab.tools import constants
from manyhands import CannotTravel, Grid, GridWarning, Pool, RemoteError
from native_lab import IMAGES, Lab, fast_folder, require_native

require_native()

pytestmark = pytest.mark.filterwarnings("error::manyhands.GridWarning")


@pytest.fixture(scope="module")
def lab():
    with Lab("small.yml") as lab:
        yield lab


@pytest.fixture
def grid(lab):
    with lab.grid(hosts="lab") as grid:
        yield grid


def notes(error):
    return "\n".join(getattr(error, "__notes__", ()))


def invoke(function):
    return function()


@dataclasses.dataclass
class Packed:
    data: bytes
    packer: str


def pack(value):
    import msgpack

    return Packed(msgpack.packb(value), msgpack.Packer.__module__)


def test_compiled_package_comes_from_image_and_own_code_with_the_job(grid):
    first = grid.submit(pack, [1, 2])
    second = grid.submit(lambda packed: (packed.data.hex(), constants.__name__), first)
    assert second.result() == ("920102", "lab.tools.constants")
    assert first.result() == Packed(b"\x92\x01\x02", "msgpack._cmsgpack")
    assert [call.result() for call in grid.job(first.job, classes=[Packed])] == [first.result()]


def test_pool_and_joblib_use_the_image(lab):
    expected = [Packed(b"\x07", "msgpack._cmsgpack")]
    options = {"profile": lab.profile, "image": lab.image, "hosts": "lab", "confidential": True}
    with Pool(**options) as pool:
        assert pool.map(pack, [7]) == expected
    with joblib.parallel_config(backend="manyhands", **options):
        assert joblib.Parallel()([joblib.delayed(pack)(7)]) == expected


def draw(_):
    return random.random()


def test_threads_processes_and_cores(lab):
    def work():
        with ThreadPoolExecutor(2) as threads, multiprocessing.Pool(2) as processes:
            roots = list(threads.map(math.isqrt, [4, 9])) + processes.map(math.isqrt, [16])
        return roots, len(os.sched_getaffinity(0)), os.environ["OMP_NUM_THREADS"]

    with lab.grid(hosts="lab", cores=2) as grid:
        assert grid.submit(work).result() == ([2, 3, 4], 2, "2")


def test_output_of_python_c_and_children_belongs_to_its_call(grid, capsys):
    def talk(name):
        print("python", name)
        subprocess.run(f"echo child {name} $LEFT; echo problem {name} >&2", shell=True)
        ctypes.CDLL(None).printf(b"c %s\n", name.encode())
        os.environ["LEFT"] = "over"

    list(grid.map(talk, "ab", chunksize=2))
    output = capsys.readouterr()
    assert output.out == "python a\nchild a\nc a\npython b\nchild b\nc b\n"
    assert "problem a\nproblem b\n" in output.err


def test_files_of_children_are_returned_and_reset(lab, tmp_path, monkeypatch):
    def work(name):
        script = f"ls . out > /tmp/list; echo {name} >> in.txt; cat in.txt /tmp/list > out/{name}"
        subprocess.run(f"{script}; mkdir new; touch new/stray out/both", shell=True, check=True)
        with open("out/log", "a") as log:
            log.write(name)

    monkeypatch.chdir(tmp_path)
    Path("out").mkdir()
    Path("in.txt").write_text("input\n")
    with pytest.warns(GridWarning) as caught:
        with lab.grid(hosts="lab", inputs="in.txt", outputs="out") as grid:
            list(grid.map(work, "ab", chunksize=2))
    named = sorted(str(item.message).split("'")[1] for item in caught)
    assert named == ["in.txt", "new/stray", "out/both"]
    for name in "ab":
        assert Path("out", name).read_text() == f"input\n{name}\n.:\nin.txt\nout\n\nout:\n"
    assert Path("out/log").read_text() == "ab"


def test_replicas_agree_on_unseeded_numbers_which_differ_between_calls(lab, capsys):
    def work(_):
        warnings.warn("a warning")
        print(time.time_ns(), file=sys.stderr)
        with multiprocessing.Pool(1) as one, multiprocessing.Pool(1) as other:
            forked = one.map(draw, [0]) + other.map(draw, [0])
        with tempfile.TemporaryDirectory() as folder:
            numbers = random.random(), random.Random().random(), uuid.uuid4().int
            return [*numbers, *forked, folder], list({"a", "b", "c", "d", "e"})

    with pytest.warns(GridWarning, match="standard error was discarded"), lab.grid() as grid:
        results = list(grid.map(work, range(4), chunksize=2))
    assert len({item for numbers, _ in results for item in numbers}) == 4 * 6
    assert len({tuple(order) for _, order in results}) == 1
    assert "UserWarning: a warning" in capsys.readouterr().err


def test_replicas_that_differ_fail_with_advice(lab):
    with lab.grid() as grid, pytest.raises(RemoteError, match="hosts . and . differ: .* quorum=1"):
        grid.submit(lambda: time.time_ns()).result()


def test_seeded_generator_continues(grid):
    random.seed(5)
    try:
        assert grid.submit(draw, 0).result() == random.random()
    finally:
        random.seed()


def test_process_id_warns(grid):
    with pytest.raises(GridWarning, match="os.getpid: it is the same in all calls"):
        grid.submit(lambda: os.getpid())


def test_short_calls_share_units(grid):
    results = grid.map(abs, range(-2000, 0))
    assert list(results) == list(range(2000, 0, -1))
    assert len(grid.link().names(results.job)) < 64


def test_errors_name_their_cause(grid):
    def divide():
        return 1 / 0

    def import_missing():
        import hypothesis  # noqa: F401

    def crash():
        print("last words")
        os.abort()

    functions = [divide, import_missing, lambda: [threading.Lock()], crash, lambda: 1]
    errors = [call.exception() for call in grid.calls(invoke, functions, chunksize=2)]
    assert type(errors[0]) is ZeroDivisionError and "return 1 / 0" in str(errors[0].__cause__)
    assert "the image small.yml has no module hypothesis; add" in notes(errors[1])
    assert isinstance(errors[2], CannotTravel) and str(errors[2]).startswith("result[0]: ")
    assert "SIGABRT" in str(errors[3]) and "last words" in str(errors[3])
    assert errors[4] is None


def test_library_that_is_missing_or_older_is_named(grid, monkeypatch):
    assert "has no module pytest" in notes(grid.submit(lambda: pytest.approx(1)).exception())

    newer = type(sys)("msgpack")
    vars(newer).update(__file__="site-packages/msgpack.py", __version__="99.0")
    exec("def novelty(): pass", vars(newer))
    monkeypatch.setitem(sys.modules, "msgpack", newer)
    error = grid.submit(newer.novelty).exception()
    assert "msgpack has no novelty" in str(error)
    assert "msgpack is version 99.0 here but 1." in notes(error)


def test_limits(lab):
    with lab.grid(quorum=1, timeout=0.1) as brief, lab.grid(quorum=1, memory="100 MiB") as small:
        endless = brief.submit(lambda: sum(itertools.count()))
        large = small.submit(lambda: (b"x" * (300 << 20), threading.Event().wait()))
        assert type(large.exception()) is MemoryError and "100 MiB" in str(large.exception())
        assert type(endless.exception()) is TimeoutError


def test_image_without_python(lab, tmp_path):
    (tmp_path / "bin").mkdir()
    shutil.copy("/bin/true", tmp_path / "bin")
    with lab.grid(hosts="lab", image=tmp_path) as grid:
        with pytest.raises(RemoteError, match="has no `python3`; add Python"):
            grid.submit(abs, 1).result()


def test_check_starts_a_private_grid_with_the_image(lab, monkeypatch, capsys):
    monkeypatch.setenv("TMPDIR", fast_folder())
    with lab.grid(cores=1000) as grid:
        check = grid.check(lambda: sys.prefix)
    assert "/opt/env" in check.difference and "on the image small.yml" in capsys.readouterr().out


@pytest.mark.parametrize("create", [Grid, Grid.local])
@pytest.mark.parametrize("options, kind, message", [
    ({"confidence": "1e-3 against 20 % colluding"}, ValueError, "`confidence` cannot"),
    ({"checkpoint": True}, ValueError, "`checkpoint` cannot"),
    ({"inputs": "/data"}, ValueError, "use relative paths"),
    ({"cores": 0}, ValueError, "cores is 0"),
    ({"cores": 2, "image": None}, ValueError, "`cores` needs an `image`"),
    ({"image": "absent.yml"}, FileNotFoundError, "'absent.yml' does not exist"),
])
def test_refused_options(create, options, kind, message):
    with pytest.raises(kind, match=message):
        create(**{"image": IMAGES / "small.yml", **options})


def test_failed_build_is_reported(lab, tmp_path):
    with pytest.raises(RuntimeError, match="cannot build the image .* no Linux program"):
        lab.grid(image=tmp_path)


def fake_program(folder, monkeypatch, script):
    program = folder / "manyhands"
    program.write_text(f"#!/bin/sh\n{script}\n")
    program.chmod(0o755)
    monkeypatch.setenv("MANYHANDS", str(program))


def test_slow_build_is_announced(lab, tmp_path, monkeypatch):
    """The build ends when the notice arrives in its pipe."""
    os.mkfifo(tmp_path / "pipe")
    fake_program(tmp_path, monkeypatch, f"head -n 1 {tmp_path}/pipe > {tmp_path}/notice")
    monkeypatch.setattr("manyhands._image.NOTICE_SECONDS", 0)
    with open(os.open(tmp_path / "pipe", os.O_RDWR), "w") as pipe, redirect_stderr(pipe):
        lab.grid().shutdown()
    assert (tmp_path / "notice").read_text().startswith("building the image small.yml; ")


def test_private_grid_says_what_the_machine_lacks(tmp_path, monkeypatch):
    finding = '[{"name": "native jobs", "ok": false, "detail": "bubblewrap is missing"}]'
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    fake_program(tmp_path, monkeypatch, f"echo '{finding}'; exit 1")
    with pytest.raises(RuntimeError, match="`image` needs native jobs, but bubblewrap is missing"):
        Grid.local(image=IMAGES / "small.yml")
