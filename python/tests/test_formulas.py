"""The names in a formula are sent, wherever the formula comes from."""

import functools

import numpy as np
import pandas as pd
import pytest
import statsmodels.formula.api as smf

from manyhands._source.formulas import names_in
from sandbox import packed, results

PLOTS = pd.DataFrame({"rain": [1.0, 2.0, 4.0, 8.0, 9.0], "crop": [3.0, 5.5, 9.0, 17.0, 18.0]})
SCALE = 4.0
TOKEN = "hunter2"
MODELS = {"small": ["crop ~ halved(np.log(rain))"]}


def halved(x):
    return np.divide(x, 2)


def slope(formula):
    return float(smf.ols(formula, PLOTS).fit().params.iloc[1])


def slope_of_options(options):
    return slope(options["formulas"][0])


def slope_of_term(term):
    return slope(f"crop ~ {term}")


def slope_of_global(size):
    return slope(MODELS[size][0])


def predicted(model, rain=3.0):
    return float(model.predict(pd.DataFrame({"rain": [rain]})).iloc[0])


FITTED = smf.ols("crop ~ halved(np.sqrt(rain / SCALE))", PLOTS).fit()


def predicted_by_global(rain):
    return predicted(FITTED, rain)


@pytest.mark.parametrize("function, arguments", [
    (slope, ["crop ~ halved(rain)", "crop ~ np.sqrt(rain)", "crop ~ I(rain / SCALE)"]),
    (slope_of_options, [{"formulas": ["crop ~ halved(rain):np.log(rain)"]}]),
    (slope_of_term, ["halved(np.log(rain))"]),
    (slope_of_global, ["small"]),
    (predicted, [FITTED]),
    (predicted_by_global, [3.0]),
    (functools.partial(predicted, FITTED), [3.0]),
])
def test_result_is_that_of_the_script(function, arguments):
    assert results(function, *arguments) == pytest.approx([function(it) for it in arguments])


def length(text):
    return len(text)


@pytest.mark.parametrize("function, text", [
    (slope, "login(TOKEN)"),
    (slope, "about ~ 5 mg, see TOKEN"),
    (length, "crop ~ TOKEN"),
])
def test_other_strings_send_no_data(function, text):
    assert TOKEN.encode() not in packed(function, text)[0].state
    assert TOKEN.encode() in packed(slope, "crop ~ I(rain + len(TOKEN))")[0].state


@pytest.mark.parametrize("formula, expected", [
    ("y ~ a:b + C(c, Treatment(1)) - 1", "y a b C c Treatment"),
    ("~ `dry mass` + f(x[1:3])", "f x"),
    ("y ~ . + {g(x)} + (1 | site)", "y g x site"),
    ("y ~\n  np.log(x)", "y np x"),
    ("y ~ ", "y"),
    ("~/data/my file.csv", ""),
])
def test_names_in_formula(formula, expected):
    assert sorted(names_in(formula)) == sorted(expected.split())
