"""`manyhands python add`, with real builds. Results are compared with those of native builds."""

import os
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest

import manyhands
from manyhands import _runtime

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(not _runtime.local_wheels("manyhands_runtime_sdk"), reason="needs the SDK"),
]

# `shared` and the COMMON block exist in several modules, each of which must keep its own.
FORTRAN = """
    function total(x, n)
        double precision :: x(n), total, factor, ddot
        common /state/ factor
        if (factor == 0) factor = %d
        total = factor * ddot(n, x, 1, x, 1)
    end
"""
SOURCES = {
    "kernels.pyx": """
        cdef public long shared = 1
        def total(double[:] values):
            return shared + sum([values[i] ** 2 for i in range(len(values))])
        cdef class Counter:
            cdef public long count
    """,
    "plain.c": """
        #include <Python.h>
        long shared = 1L << 40;
        static PyObject *get(PyObject *self, PyObject *none) { return PyLong_FromLong(shared); }
        static PyObject *shell(PyObject *self, PyObject *none) {
            return PyBool_FromLong(system("uname"));
        }
        static PyMethodDef methods[] = {{"get", get, METH_NOARGS},
                                        {"shell", shell, METH_NOARGS}, {0}};
        static PyModuleDef module = {PyModuleDef_HEAD_INIT, "plain", NULL, -1, methods};
        PyMODINIT_FUNC PyInit_plain(void) { return PyModule_Create(&module); }
    """,
    "bound.cpp": """
        #include <pybind11/stl.h>
        PYBIND11_MODULE(bound, module) {
            module.def("at", [](std::vector<long> items, int index) { return items.at(index); });
        }
    """,
    "twice.f90": FORTRAN % 2,
    "thrice.f90": FORTRAN % 3,
    "project/setup.py": """
        from Cython.Build import cythonize
        from setuptools import setup
        setup(name="lab", packages=["lab"], package_data={"lab": ["*.txt"]},
              ext_modules=cythonize("lab/_fast.pyx"))
    """,
    "project/lab/__init__.py": """
        from pathlib import Path
        from ._fast import cube
        def answer():
            return cube(int(Path(__file__).with_name("number.txt").read_text()))
    """,
    "project/lab/_fast.pyx": "def cube(long n): return n * n * n",
    "project/lab/number.txt": "100000",
}

PRELUDE = """
import os, warnings, pytest, manyhands
warnings.simplefilter("error", manyhands.GridWarning)
grid = manyhands.Grid(profile=os.environ["PROFILE"], quorum=1, memory="1 GiB")
"""


class Lab:
    """A scientist's folder, with a store of its own."""

    def __init__(self, folder, profile):
        self.folder = folder
        for name, text in SOURCES.items():
            (folder / name).parent.mkdir(exist_ok=True)
            (folder / name).write_text(textwrap.dedent(text))
        cache = folder / ".cache/manyhands"
        cache.mkdir(parents=True)
        for name in ("cc", "compiled"):
            (cache / name).symlink_to(_runtime.cache_folder() / name)
        paths = [Path(manyhands.__file__).parents[1], folder / "site-packages", folder / "project"]
        self.environment = dict(os.environ, XDG_CACHE_HOME=str(cache.parent), PROFILE=profile,
                                PYTHONPATH=os.pathsep.join(map(str, paths)))

    def run(self, *command, status=0):
        process = subprocess.run(command, cwd=self.folder, env=self.environment, text=True,
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert process.returncode == status, process.stdout
        return process.stdout

    def command(self, *arguments, status=0):
        return self.run(os.environ["MANYHANDS"], "python", *arguments, status=status)

    def install(self, *packages):
        self.run(sys.executable, "-m", "pip", "install", "--no-deps", "-tsite-packages", *packages)

    def script(self, text):
        (self.folder / "script.py").write_text(PRELUDE + textwrap.dedent(text))
        return self.run(sys.executable, "script.py")


@pytest.fixture
def lab(private, tmp_path):
    return Lab(tmp_path, private.profile)


def test_own_modules_work_until_their_source_changes(lab):
    lab.install("cython", "setuptools")
    lab.run(sys.executable, "-m", "Cython.Build.Cythonize", "-i", "kernels.pyx",
            "project/lab/_fast.pyx")
    refused = """
        import kernels
        with pytest.raises(manyhands.CannotTravel, match=%r):
            grid.submit(kernels.total, None).result()
    """
    lab.script(refused % "manyhands python add PATH")
    before = sorted(lab.folder.glob("project/**/*"))
    lab.command("add", *(name for name in SOURCES if "/" not in name), "./project")
    assert sorted(lab.folder.glob("project/**/*")) == before
    lab.script("""
        import numpy, lab
        from kernels import Counter, total

        def work(x, counter, action=None):
            import bound, plain, twice, thrice
            if action:
                return plain.shell() if action == "shell" else bound.at([], 0)
            fortran = twice.total(x), thrice.total(x)
            return total(x), counter.count, lab.answer(), plain.get(), bound.at([7], 0), fortran

        x, counter = numpy.arange(4.0), Counter()
        counter.count = 5
        result = grid.submit(work, x, counter).result()
        assert result == (total(x), 5, lab.answer(), 2**40, 7, (28, 42)), result
        assert isinstance(grid.submit(work, x, counter, "throw").exception(), IndexError)
        assert "does not support: system" in str(grid.submit(work, x, counter, "shell").exception())
    """)
    (lab.folder / "kernels.pyx").write_text("def total(x): return y")
    assert "undeclared name" in lab.command("add", "kernels.pyx", status=1)
    lab.script(refused % "kernels.pyx has changed")
    assert "kernels" in lab.command("list")
    lab.command("remove", "kernels")
    assert "kernels" not in lab.command("list") and (lab.folder / "kernels.pyx").exists()


def test_biopython_aligns_as_it_does_natively(lab):
    lab.install("biopython")
    script = """
        from Bio import Align

        def align(one, other):
            aligner = Align.PairwiseAligner(scoring="blastp")
            return aligner.score(one, other), str(aligner.align(one, other)[0])

        call = grid.submit(align, "MKTAYIAKQR", "MKAYIAQR")
        print(call.exception() or call.result() == align("MKTAYIAKQR", "MKAYIAQR"))
    """
    assert "`manyhands python add biopython`" in lab.script(script)
    lab.command("add", "biopython")
    assert lab.script(script).endswith("True\n")


def link_all_but_hdf5(compiler_cache, copy):
    copy.mkdir()
    for entry in compiler_cache.iterdir():
        if entry.name.startswith("libraries-"):
            link_all_but_hdf5(entry, copy / entry.name)
        elif not entry.name.startswith("hdf5"):
            (copy / entry.name).symlink_to(entry)


def test_h5py_exchanges_files_with_the_native_one(lab):
    # The shared cache may have HDF5 from an earlier run.
    (lab.folder / ".cache/manyhands/cc").unlink()
    link_all_but_hdf5(_runtime.cache_folder() / "cc", lab.folder / ".cache/manyhands/cc")
    lab.install("h5py")
    script = """
        import io, h5py, numpy

        def write(scale):
            with h5py.File("made.h5", "w") as file:
                grid = file.create_dataset("run/grid", data=numpy.arange(600.0).reshape(20, 30),
                                           chunks=(5, 5), compression="gzip", fletcher32=True)
                grid[3, ::2] *= scale
                file["names"], file.attrs["grid"] = ["α", "beta"], grid.ref
                file["names"].make_scale("name")
                rows = numpy.array([(1, 0.5), (2, 1e300)], [("n", ">i2"), ("x", "f8")])
                file.create_dataset("rows", data=rows, compression="lzf")
            return open("made.h5", "rb").read()

        def read(content):
            with h5py.File(io.BytesIO(content)) as file:
                names = file["names"]
                return (file[file.attrs["grid"]][3].astype("f4").tolist(), names.is_scale,
                        list(names.asstr()), file["rows"][:].tolist())

        made = grid.submit(write, 3)
        if made.exception():
            raise SystemExit(print(made.exception()))
        native = write(3)
        assert read(made.result()) == grid.submit(read, native).result() == read(native)
        assert "signature not found" in str(grid.submit(read, b"not HDF5" * 99).exception())
        print("equal")
    """
    assert "`manyhands cc --install hdf5` first" in lab.script(script)
    lab.run(os.environ["MANYHANDS"], "cc", "--install", "hdf5")
    lab.environment.update(HDF5_LIBDIR="/opt/native/lib", HDF5_MPI="ON")
    lab.command("add", "h5py")
    assert lab.script(script).endswith("equal\n")
    (record,) = lab.folder.glob(".cache/manyhands/python-packages/h5py.*/hdf5.txt")
    record.write_text(record.read_text() + "-earlier")
    for program in lab.folder.glob(".cache/manyhands/runtimes/linked.*"):
        program.unlink()
    assert "no longer installed" in lab.script("""
        import h5py
        with pytest.raises(RuntimeError) as caught:
            grid.submit(h5py.is_hdf5, "missing.h5").result()
        print(caught.value)
    """)


def test_astropy_computes_as_it_does_natively(lab):
    lab.command("add", "astropy")
    lab.script("""
        import io, numpy
        from astropy import convolution, coordinates, time, timeseries, units as u, wcs
        from astropy.cosmology import Planck18
        from astropy.io import fits

        def work(star, when):
            x, file = numpy.linspace(0, 9, 300) ** 1.1, io.BytesIO()
            fits.CompImageHDU(numpy.arange(16, dtype="i4").reshape(4, 4)).writeto(file)
            return [
                star.galactic.l, when.tdb.jd2, Planck18.luminosity_distance(1),
                timeseries.LombScargle(x, numpy.sin(x)).autopower()[1].max(),
                convolution.convolve(x, [1, 2, 1]), fits.getdata(io.BytesIO(file.getvalue())),
                wcs.WCS(naxis=2).all_pix2world([[1, 2]], 0), u.Unit("km/h").to("m/s"),
            ]

        arguments = coordinates.SkyCoord(10 * u.deg, 41 * u.deg), time.Time("2020-02-03")
        for remote, local in zip(grid.submit(work, *arguments).result(), work(*arguments)):
            assert u.allclose(remote, local, rtol=1e-12), (remote, local)
    """)
    assert "astropy needs pyerfa" in lab.command("remove", "pyerfa", status=2)
    lab.command("remove", "astropy")
    assert lab.command("list").startswith("no packages")
