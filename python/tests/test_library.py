"""Objects of libraries are named by the module that defines them, whatever else is loaded."""

import collections
import datetime
import decimal
import functools
import http
import importlib
import io
import operator
import os
import random
import re
import sys
import types
from typing import List

import numpy
import pandas
import pytest
import scipy.optimize
import scipy.special
import scipy.stats
import sklearn.svm

from manyhands._source.library import get, is_private, locate

IMPORTER = """
import http, re, numpy, typing
from functools import reduce
from operator import or_
from types import MethodType
from scipy.optimize import brentq
from scipy.special import erf
from scipy.stats import norm
from zoo_definer import MISSING

DTYPE, PATTERN, STATUS = numpy.dtype("f8"), re.compile("a+b"), http.HTTPStatus.OK
HINT = typing.List[complex]
__all__ = ["reduce", "or_", "MethodType", "brentq", "erf", "norm", "MISSING", "DTYPE"]
"""


@pytest.fixture(autouse=True)
def importer(tmp_path, monkeypatch):
    """Loads an installed module with a short, early name that imports other libraries' objects."""
    folder = tmp_path / "site-packages"
    folder.mkdir()
    (folder / "aaa.py").write_text(IMPORTER)
    (folder / "zoo_definer.py").write_text("MISSING = object()")
    monkeypatch.syspath_prepend(folder)
    monkeypatch.setattr("manyhands._source.library.INDEX.modules", 0)
    yield importlib.import_module("aaa")
    del sys.modules["aaa"], sys.modules["zoo_definer"]


NAMED = {
    "types.MethodType": types.MethodType,
    "types.MappingProxyType": types.MappingProxyType,
    "types.FunctionType": types.FunctionType,
    "functools.reduce": functools.reduce,
    "operator.or_": operator.or_,
    "io.StringIO": io.StringIO,
    "os.getcwd": os.getcwd,
    "os.environ": os.environ,
    "random.random": random.random,
    "re.IGNORECASE": re.IGNORECASE,
    "collections.deque": collections.deque,
    "datetime.date": datetime.date,
    "decimal.Decimal": decimal.Decimal,
    "numpy.sin": numpy.sin,
    "numpy.r_": numpy.r_,
    "pandas.NA": pandas.NA,
    "pandas.Timestamp": pandas.Timestamp,
    "scipy.optimize.brentq": scipy.optimize.brentq,
    "scipy.special.erf": scipy.special.erf,
    "scipy.stats.norm": scipy.stats.norm,
    "sklearn.svm.SVC": sklearn.svm.SVC,
}


@pytest.mark.parametrize("name", NAMED)
def test_object_is_named_by_its_own_library(name):
    module, path = locate(NAMED[name])
    assert module == name.rpartition(".")[0]
    assert get(module, path) is NAMED[name] and not is_private(module, path)


def test_sentinel_is_named_by_the_module_that_created_it(importer):
    assert locate(importer.MISSING) == ("zoo_definer", "MISSING")


def test_constant_that_another_library_stores_is_not_named_by_it():
    for value in numpy.dtype("f8"), re.compile("a+b"), http.HTTPStatus.OK, List[complex]:
        assert (locate(value) or ("",))[0] != "aaa", value
