"""Objects of scikit-learn, lmfit, xarray and Astropy come back usable, and forged ones do not."""

import importlib

import pytest
from test_results import assert_mutations_give_value_errors

from manyhands._values import CannotTravel, decode, encode

np, pd, xr, lmfit, u, _ = map(
    pytest.importorskip, ("numpy", "pandas", "xarray", "lmfit", "astropy.units", "sklearn")
)
astronomy, fits, models = (
    importlib.import_module(f"manyhands._values.rebuilt.{name}")
    for name in ("astronomy", "fits", "models")
)
pytestmark = pytest.mark.filterwarnings("ignore")

X = np.random.default_rng(0).integers(1, 6, (45, 3)).astype(float)
Y = np.arange(45) % 3 + 1


def returned(value):
    result = decode(encode(value), warn=pytest.fail)
    assert type(result) is type(value)
    return result


def forged(library, *parts):
    return b"\1L" + bytes([len(library)]) + library.encode() + encode(parts)[1:]


def new(name, *arguments, **options):
    return getattr(importlib.import_module(models.MODULES[name]), name)(*arguments, **options)


def fitted(name):
    options = {
        "ColumnTransformer": lambda: dict(
            transformers=[("a", new("OneHotEncoder", drop="first"), [0])], remainder="passthrough"),
        "GaussianProcessRegressor": lambda: dict(kernel=2 * new("Matern") + new("WhiteKernel")),
        "MultiOutputRegressor": lambda: dict(estimator=new("SVR")),
        "OneVsRestClassifier": lambda: dict(estimator=new("LinearSVC")),
        "Pipeline": lambda: dict(steps=[("a", new("StandardScaler")), ("b", new("SVC"))]),
        "VotingClassifier": lambda: dict(estimators=[("a", new("GaussianNB"))]),
        "VotingRegressor": lambda: dict(estimators=[("a", new("Ridge"))]),
    }.get(name, dict)()
    model = new(name, **options)
    if hasattr(model, "n_estimators"):
        model.n_estimators = 3
    if name.startswith("Hist"):
        model.set_params(max_iter=3, min_samples_leaf=5)
    return model.fit(X, np.c_[Y, X[:, 0]] if name.startswith(("MultiOut", "CCA", "PLS")) else Y)


@pytest.mark.parametrize("name", [
    name for name, module in models.MODULES.items()
    if module.count(".") == 1 and not name.startswith("Label")
])
def test_returned_model_predicts_like_the_original(name):
    model = fitted(name)
    result = returned(model)
    assert repr(result) == repr(model) and vars(result).keys() == vars(model).keys()
    for method in ("predict", "predict_proba", "decision_function", "transform", "apply"):
        if hasattr(model, method):
            pair = (getattr(it, method)(X) for it in (result, model))
            np.testing.assert_allclose(
                *(it.toarray() if hasattr(it, "toarray") else it for it in pair), atol=1e-12)


@pytest.mark.parametrize("name, damage", [
    ("DecisionTreeClassifier", "tree_[1]['left_child'][0] = 10**6"),
    ("DecisionTreeClassifier", "tree_[1]['right_child'][0] = 0"),
    ("DecisionTreeClassifier", "tree_[1]['right_child'][0] = -1"),
    ("DecisionTreeClassifier", "tree_[1]['feature'][0] = 3"),
    ("DecisionTreeClassifier", "del n_features_in_"),
    ("GradientBoostingClassifier", "init_ = fitted('DummyClassifier').fit(X, Y > 1)"),
    ("GradientBoostingRegressor", "estimators_[1, 0].n_features_in_ = 99"),
    ("HistGradientBoostingClassifier", "_predictors[1][2]['left'][0] = 10**6"),
    ("HistGradientBoostingClassifier", "_predictors[0][0]['right'][0] = 0"),
    ("HistGradientBoostingRegressor", "_predictors[0][0]['feature_idx'][0] = -1"),
    ("HistGradientBoostingRegressor", "_predictors[0][0]['is_categorical'][0] = 1"),
    ("HistGradientBoostingRegressor", "_in_fit = True"),
    ("HistGradientBoostingRegressor", "_predictors *= 2"),
    ("HistGradientBoostingRegressor", "_predictors[0] *= 2"),
    ("KMeans", "cluster_centers_ = cluster_centers_[:, :1]"),
    ("KNeighborsClassifier", "_y[0] = 99"),
    ("OneHotEncoder", "_n_features_outs[2] = 1"),
    ("Pipeline", "memory = '/tmp/pickles'"),
    ("Ridge", "predict = 1"),
    ("SVC", "_n_support[:2] += [-99, 99]"),
    ("SVC", "_dual_coef_ = _dual_coef_[:1]"),
    ("SVR", "_impl = 'c_svc'"),
])
def test_inconsistent_model_is_rejected(name, damage):
    _, fields, version = models.split(fitted(name), pytest.fail)
    fields = {key: decode(encode(field)) for key, field in fields.items()}
    decode(forged("sklearn", name, fields, version))
    exec(damage, globals(), fields)
    with pytest.raises(ValueError):
        decode(forged("sklearn", name, fields, version))


def test_model_of_another_version_warns():
    warnings = []
    decode(forged("sklearn", "Ridge", {}, "0.24.0"), warn=warnings.append)
    assert "fitted with scikit-learn 0.24.0" in warnings[0]


def test_refusals_say_what_to_return():
    from astropy.modeling.models import Gaussian1D
    from sklearn.model_selection import GridSearchCV

    for value, advice in [
        (GridSearchCV(new("Ridge"), {}), "best_estimator_"),
        (new("SVC", kernel="precomputed").fit(X @ X.T, Y), "custom kernel; return its parameters"),
        (Gaussian1D(), "model.parameters"),
    ]:
        with pytest.raises(CannotTravel, match=advice):
            encode(value)


@pytest.mark.parametrize("name", ["GaussianModel", "VoigtModel"])
def test_fit_keeps_its_report_and_constraints(name):
    x = np.linspace(-3, 3, 45)
    model = getattr(lmfit.models, name)()
    fit = model.fit(np.exp(-x * x) + Y / 50, x=x)
    result = returned(fit)
    assert result.fit_report() == fit.fit_report()
    assert lmfit.fit_report(returned(fit.result)) == lmfit.fit_report(fit.result)
    assert repr(result.uvars) == repr(fit.uvars)
    assert (model.eval(result.params, x=x) == result.best_fit).all()
    fit.params["sigma"].value = result.params["sigma"].value = 2
    assert result.params["fwhm"].value == fit.params["fwhm"].value
    with pytest.raises(AttributeError, match="without its model"):
        result.eval(x=x)


@pytest.mark.parametrize("code", ["open('f')", "9**9**9", "(9**9)**9", "a.imag", "[0]*9", "a;a"])
def test_constraint_that_is_not_arithmetic_is_never_evaluated(code):
    warnings = []
    result = decode(forged("lmfit", "Parameters", [("a", 1.5, code)]), warn=warnings.append)
    assert (result["a"].value, result["a"].expr) == (1.5, None)
    assert "without its constraint" in warnings[0]


def labelled():
    days = pd.date_range("2020-01-01", periods=4)
    coordinates = {"day": days, "site": list("abc"), "depth": ("site", [1, 2, 3], {"units": "m"})}
    array = xr.DataArray(X[:4], coordinates, ("day", "site"), "rain", {"units": "mm"})
    return [
        array, array.variable, array.mean(), array[0], array.stack(both=("day", "site")),
        array.groupby_bins("depth", 2).mean(), array.set_xindex("depth"),
        array.drop_indexes("day"),
        xr.Dataset({"a": array, "b": array[:, 0].variable}, None, {1: 2}),
    ]


@pytest.mark.parametrize("value", labelled())
def test_xarray_values_are_identical(value):
    xr.testing.assert_identical(returned(value), value)
    assert repr(returned(value)) == repr(value)


def astronomical():
    from astropy import coordinates as c, table, time

    now = time.Time(["2020-01-02T03:04:05.123456789"] * 2, scale="tt", precision=9)
    place = c.EarthLocation(1 * u.deg, 2 * u.deg)
    stars = c.SkyCoord([1, 2] * u.deg, [3, 4] * u.deg)
    moving = c.SkyCoord(1 * u.deg, 2 * u.deg, 3 * u.pc, radial_velocity=5 * u.km / u.s)
    far = c.SkyCoord(1 * u.deg, 2 * u.deg, 3 * u.pc)
    masked = table.MaskedColumn([1.5, 2], mask=[1, 0], unit="m", format="{:.2f}", description="d")
    return [
        u.Unit(u.m / 3) ** (1 / 3), u.one, 3 * u.percent, [1, 2] * u.M_sun / u.yr, 20 * u.ABmag,
        2 * u.imperial.mile, 4 * u.mag, u.Quantity([1], u.s, dtype="i4"), c.Distance(1, u.kpc),
        c.Longitude(-5 * u.deg, wrap_angle=180 * u.deg), now, now - now[0], place, stars, moving,
        stars.galactic, far.galactocentric,
        c.SkyCoord(1, 2, unit="deg", frame="fk5", equinox="J1975", obstime=now[0]),
        c.SkyCoord(1, 2, unit="deg", frame="altaz", location=place), masked, table.Table(),
        table.Table({"a": masked, "b": ["x", "y"]}, meta={"run": 1}),
        table.QTable({"a": [1, 2] * u.m, "when": now, "where": stars}),
    ]


@pytest.mark.parametrize("value", astronomical(), ids=lambda value: type(value).__name__)
def test_astropy_values_keep_all_their_parts(value):
    result = returned(value)
    assert repr(result) == repr(value) and encode(result) == encode(value)


def test_column_format_cannot_read_attributes():
    info = {"name": "a", "format": "{0.__class__}", "description": None, "meta": {}}
    with pytest.raises(ValueError, match="format is malformed"):
        decode(forged("astropy", "Column", np.ones(1), None, info))


def test_mutated_objects_give_values_or_value_errors():
    names = ("DecisionTreeClassifier", "GradientBoostingRegressor", "SVC", "KNeighborsClassifier")
    parameters = lmfit.models.GaussianModel().make_params()
    values = [*map(fitted, names), parameters, *labelled(), *astronomical()]
    assert_mutations_give_value_errors(values, 1500)
