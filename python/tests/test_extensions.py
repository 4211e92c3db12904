"""What a script adds to a library is sent, or causes a warning."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

import manyhands

END = """
from sandbox import packed, results
print(results(work, 2), *packed(work, 2)[0].warnings, sep="\\n")
"""


def printed(folder, script):
    """The results of `work(2)`, and the warnings about changes to libraries."""
    (folder / "script.py").write_text(script + END)
    paths = [str(Path(__file__).parent), str(Path(manyhands.__file__).parents[1])]
    environment = dict(os.environ, PYTHONPATH=os.pathsep.join(paths))
    output = subprocess.check_output([sys.executable, "script.py"], cwd=folder, text=True,
                                     env=environment)
    result, *warnings = output.splitlines()
    return result, [text.partition(",")[0] for text in warnings if "initializer" in text]


PANDAS = """
import pandas as pd

@pd.api.extensions.register_series_accessor("mass")
class Mass:
    def __init__(self, series):
        self.series = series

    def doubled(self):
        return 2 * self.series

@pd.api.extensions.register_dataframe_accessor("lab")
class Lab:
    def __init__(self, frame):
        self.frame = frame

    def total(self):
        return float(self.frame["kg"].mass.doubled().sum())

pd.DataFrame.weighed = lambda frame: frame.lab.total()

def work(kg):
    return pd.DataFrame({"kg": [kg, 1]}).weighed()
"""

XARRAY = """
import xarray

@xarray.register_dataarray_accessor("lab")
class Lab:
    def __init__(self, array):
        self.total = 2.0 * int(array.sum())

def work(kg):
    return xarray.DataArray([kg, 1]).lab.total
"""


@pytest.mark.parametrize("script", [PANDAS, XARRAY], ids=["pandas", "xarray"])
def test_accessors_and_methods_are_sent(tmp_path, script):
    assert printed(tmp_path, script) == ("[6.0]", [])


def test_other_registrations_and_assignments_cause_a_warning(tmp_path):
    script = """
import atexit, csv, selectors, string
from codecs import register_error

csv.register_dialect("lab", delimiter=";")
register_error("lab", repr)
string.digits = "01"
atexit.register(int)
own = selectors.DefaultSelector()
if False:
    own.register(0, 1)

def work(x):
    import codecs
    return len([csv, string, atexit, codecs])
"""
    assert printed(tmp_path, script) == ("[4]", [
        "this script calls csv.register_dialect", "this script calls register_error",
        "this script sets string.digits"])


@pytest.mark.parametrize("pool", [
    "manyhands.Pool.local", "Pool", "functools.partial(Pool, memory='1 GiB')",
    "lambda *args: Pool()", "make_pool",
])
def test_replacing_a_pool_by_ours_causes_no_warning(tmp_path, pool):
    script = f"""
import functools, multiprocessing, manyhands
from manyhands import Pool

def make_pool(processes=None):
    return Pool()

multiprocessing.Pool = {pool}

def work(x):
    return multiprocessing.__name__
"""
    assert printed(tmp_path, script) == ("['multiprocessing']", [])
