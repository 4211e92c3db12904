"""Tests common uses of SciPy, pandas, scikit-learn, statsmodels and Matplotlib."""

import io
import sys
from dataclasses import dataclass
from functools import partial

import lmfit
import matplotlib
import matplotlib.pyplot as plt
import numpy as np
import pandas as pd
import statsmodels.formula.api as smf
from harness import INT32, bits_of, compare_all, expect, grid, warns_about
from joblib import Parallel, delayed, parallel_config
from scipy import integrate, interpolate, optimize, sparse, stats
from scipy.io import mmread, mmwrite
from sklearn.base import BaseEstimator, TransformerMixin
from sklearn.compose import ColumnTransformer
from sklearn.linear_model import Ridge
from sklearn.model_selection import GridSearchCV
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler

import manyhands.joblib  # noqa: F401

matplotlib.use("agg")
matplotlib.rcParams["figure.dpi"] = 50
pd.set_option("display.precision", 2)

LIMIT = 2.5
COLOURS = matplotlib.colors.LinearSegmentedColormap.from_list("heat", ["black", "red"])
NOISE = stats.norm(0, 2)
TABLE = pd.DataFrame({"x": np.linspace(1, 6, 12), "kind": list("ab") * 6})
TABLE["y"] = np.log(TABLE.x) * 2 + np.sin(TABLE.x)
TABLE.attrs["unit"] = "m"


class Squared(TransformerMixin, BaseEstimator):
    def __init__(self, power=2):
        self.power = power

    def fit(self, values, target=None):
        return self

    def transform(self, values):
        return np.asarray(values) ** self.power


COLUMNS = [
    ("x", make_pipeline(Squared(), StandardScaler()), ["x"]),
    ("k", OneHotEncoder(), ["kind"]),
]
MODEL = make_pipeline(ColumnTransformer(COLUMNS), Ridge())


@dataclass
class Spring:
    stiffness: float
    limit: float | None if sys.version_info >= (3, 10) else float = None

    def extension(self):
        return optimize.brentq(lambda x: self.stiffness * x - 1, 0, 10)


def fit():
    return optimize.minimize(lambda x: (x[0] - 1) ** 2, [0.5], bounds=[(0, 2)])


def regress():
    return stats.linregress(TABLE.x, TABLE.y)


def solve():
    return integrate.solve_ivp(lambda t, y: -y, (0, 1), [1.0], rtol=1e-8).y[0, -1]


def frozen():
    np.random.seed(3)
    return NOISE.rvs(2), NOISE.cdf(1)


def evaluate(curve):
    return curve([1.5, 2.5])


def product(matrix):
    return (matrix @ matrix).toarray()


def tables():
    means = TABLE.query("x > @LIMIT").groupby("kind").y.mean()
    return means.to_dict(), TABLE.attrs, str(TABLE.head(2))


def formula():
    return smf.ols("y ~ np.log(x)", TABLE).fit().params.to_dict()


def score(model):
    return model.fit(TABLE, TABLE.y).score(TABLE, TABLE.y)


def plot():
    plt.plot(TABLE.x, TABLE.y, label=r"$\alpha$", color=COLOURS(0.5))
    plt.legend()
    picture = io.BytesIO()
    plt.savefig(picture, format="png")
    picture.seek(0)
    return plt.imread(picture).shape, len(plt.gca().lines)


def matrix_market():
    file = io.BytesIO()
    mmwrite(file, sparse.eye(3))
    return mmread(io.BytesIO(file.getvalue()), spmatrix=False).toarray()


def gaussian():
    model = lmfit.models.GaussianModel()
    return model.fit(np.exp(-(TABLE.x - 3) ** 2), x=TABLE.x, center=2.5).params["fwhm"].value


def save_plot():
    plt.figure().savefig("plot.png")


def copied(table):
    return table.copy()


def search():
    actual = GridSearchCV(MODEL, {"ridge__alpha": [0.1, 1, 10]}, cv=3, n_jobs=2).fit(TABLE, TABLE.y)
    return actual.cv_results_["mean_test_score"]


if __name__ == "__main__":
    curves = [item(TABLE.x, TABLE.y) for item in (interpolate.CubicSpline, interpolate.interp1d)]
    curves += [interpolate.make_interp_spline(TABLE.x, TABLE.y)]
    curves += [interpolate.PchipInterpolator(TABLE.x, TABLE.y)]
    curves += [interpolate.UnivariateSpline(TABLE.x, TABLE.y)]
    curves += [interpolate.RegularGridInterpolator([TABLE.x.to_numpy()], TABLE.y.to_numpy())]
    narrow = [INT32] if bits_of("scipy") == 32 else []
    compare_all(
        *(solve, frozen, tables, formula, plot, plot, partial(score, MODEL)),
        Spring(2).extension,
        *(partial(evaluate, curve) for curve in curves),
        partial(product, sparse.csr_matrix(np.eye(2) * 3)),
        *([] if narrow else [matrix_market, gaussian]),
        warns=narrow,
        digits=7,
    )
    save_plot()
    with warns_about(*narrow), grid(outputs="plot.png") as remote:
        remote.submit(save_plot).result()
    with warns_about(*narrow, "repeated on this machine"), grid() as remote:
        calls = remote.calls(
            lambda function: function(), [fit, regress, partial(copied, TABLE)], chunksize=3
        )
        best, line, table = (call.result() for call in calls)
        expect(
            "minimize",
            (type(best), best.x, best.hess_inv.todense()),
            (type(fit()), fit().x, fit().hess_inv.todense()),
            5,
        )
        expect(
            "linregress",
            (type(line), line.intercept_stderr),
            (type(regress()), regress().intercept_stderr),
        )
        expect("a table", (table.equals(TABLE), table.attrs), (True, TABLE.attrs))
        with parallel_config(backend="manyhands", grid=remote):
            scores = search()
            # A frozen distribution cannot be returned, so these calls are repeated locally.
            normals = Parallel(n_jobs=2)(delayed(stats.norm)(mean) for mean in (1, 2))
        expect("repeated calls", [float(it.mean()) for it in normals], [1.0, 2.0])
        with parallel_config(backend="sequential"):
            expect("GridSearchCV", scores, search())
