"""The fitted models of scikit-learn, as their attributes.

A listed class predicts with NumPy alone, or `model_checks` validates the attributes that its
compiled code trusts. No listed class opens a file or looks up code that an attribute names.
"""

from __future__ import annotations

import importlib
from typing import TYPE_CHECKING, Any, Callable, Tuple

import sklearn

from ..refusal import ADVICE, CannotTravel
from ..untrusted import imported_class, is_special
from . import expect, model_checks

if TYPE_CHECKING:
    from ..decoder import Decoder

CLASSES = {
    "cluster": "AffinityPropagation AgglomerativeClustering DBSCAN KMeans SpectralClustering",
    "compose": "ColumnTransformer",
    "covariance": "EmpiricalCovariance LedoitWolf MinCovDet OAS",
    "cross_decomposition": "CCA PLSCanonical PLSRegression",
    "decomposition": "FactorAnalysis FastICA IncrementalPCA PCA TruncatedSVD",
    "discriminant_analysis": "LinearDiscriminantAnalysis QuadraticDiscriminantAnalysis",
    "dummy": "DummyClassifier DummyRegressor",
    "ensemble": """AdaBoostClassifier AdaBoostRegressor BaggingClassifier BaggingRegressor
        ExtraTreesClassifier ExtraTreesRegressor GradientBoostingClassifier
        GradientBoostingRegressor HistGradientBoostingClassifier HistGradientBoostingRegressor
        IsolationForest RandomForestClassifier RandomForestRegressor VotingClassifier
        VotingRegressor""",
    "feature_selection": "VarianceThreshold",
    "gaussian_process": "GaussianProcessRegressor",
    "gaussian_process.kernels": """ConstantKernel DotProduct ExpSineSquared Exponentiation Matern
        Product RBF RationalQuadratic Sum WhiteKernel""",
    "impute": "SimpleImputer",
    "linear_model": """ARDRegression BayesianRidge ElasticNet ElasticNetCV GammaRegressor
        HuberRegressor Lars Lasso LassoCV LassoLars LinearRegression LogisticRegression
        LogisticRegressionCV PoissonRegressor QuantileRegressor RANSACRegressor Ridge RidgeCV
        RidgeClassifier TheilSenRegressor TweedieRegressor""",
    "mixture": "BayesianGaussianMixture GaussianMixture",
    "multiclass": "OneVsRestClassifier",
    "multioutput": "MultiOutputRegressor",
    "naive_bayes": "BernoulliNB ComplementNB GaussianNB MultinomialNB",
    "neighbors": "KNeighborsClassifier KNeighborsRegressor NearestNeighbors",
    "neural_network": "MLPClassifier MLPRegressor",
    "neural_network._stochastic_optimizers": "AdamOptimizer SGDOptimizer",
    "pipeline": "Pipeline",
    "preprocessing": """FunctionTransformer LabelBinarizer LabelEncoder MaxAbsScaler MinMaxScaler
        Normalizer OneHotEncoder OrdinalEncoder PolynomialFeatures PowerTransformer
        QuantileTransformer RobustScaler StandardScaler""",
    "svm": "LinearSVC LinearSVR NuSVC NuSVR OneClassSVM SVC SVR",
    "tree": "DecisionTreeClassifier DecisionTreeRegressor ExtraTreeClassifier ExtraTreeRegressor",
}
MODULES = {name: f"sklearn.{module}" for module, names in CLASSES.items() for name in names.split()}

DERIVED = ("_base_loss", "_bin_mapper", "_loss", "_scorer", "_tree")
"""Compiled objects, which the receiver creates from the other attributes."""

UNSAFE = ("func", "inverse_func", "memory", "metric_params", "warm_start")
"""Parameters that must be unset. They would pass received data to code that trusts it."""


def is_supported(kind: type) -> bool:
    name = kind.__name__
    return name in MODULES and imported_class(MODULES[name], name) is kind


def split(value: Any, warn: Callable[[str], None]) -> Tuple[Any, ...]:
    name, fields = type(value).__name__, dict(vars(value))
    try:
        check(value)
    except ValueError as error:
        raise CannotTravel(f"this {name} cannot be sent: {error}; {ADVICE['sklearn.']}") from None
    fields.update((key, None) for key in DERIVED if key in fields)
    if "tree_" in fields:
        state = value.tree_.__getstate__()
        columns = {key: state["nodes"][key] for key in state["nodes"].dtype.names}
        fields["tree_"] = value.tree_.n_classes, columns, state["values"]
    if "_predictors" in fields:
        fields["_predictors"] = [[it.nodes for it in trees] for trees in value._predictors]
    return name, fields, sklearn.__version__


def check(model: Any) -> None:
    """Raises `ValueError` unless a model is safe to use. Both sides check."""
    for key, field in vars(model).items():
        expect(type(key) is str and not is_special(key), "it has a reserved attribute")
        is_setting = type(getattr(type(model), key, False)) is bool
        expect(is_setting, f"its attribute {key[:60]!r} hides that of its class")
        expect(key not in UNSAFE or field is None or field is False, f"it has {key} set")
    model_checks.check(model)


def build(dec: Decoder, name: str, fields: Any, version: str) -> Any:
    expect(type(fields) is dict, "a model is malformed")
    model = object.__new__(getattr(importlib.import_module(MODULES[name]), name))
    vars(model).update(fields)
    check(model)
    if version.split(".")[:2] != sklearn.__version__.split(".")[:2]:
        dec.warn(f"a model was fitted with scikit-learn {version}, and may fail or predict "
                 f"differently with {sklearn.__version__}; install the same version")
    return model_checks.completed(model)
