"""Validates and rebuilds the parts of scikit-learn's models that reach compiled code.

That code does not check bounds, so inconsistent arrays could corrupt the scientist's memory.
"""

from __future__ import annotations

from typing import Any, Dict

import numpy

from . import expect

LEAF = -1
FEATURES_MAX = 2**22
INCONSISTENT = "its arrays are inconsistent"


def family(model: Any) -> str:
    """The base class that decides which compiled code a model uses; empty if there is none."""
    bases = {it.__name__ for it in type(model).__mro__ if it.__module__.startswith("sklearn.")}
    return min(bases & {*CHECKS, "BaseDecisionTree", "_GeneralizedLinearRegressor"}, default="")


def is_fitted(model: Any) -> bool:
    return any(key.endswith("_") for key in vars(model))


def expect_shape(array: Any, *shape: int) -> None:
    expect(type(array) is numpy.ndarray and array.shape == shape, INCONSISTENT)


def check_svm(model: Any) -> None:
    expect(model._sparse is False, "it was fitted to a sparse matrix")
    expect(type(model.kernel) is str and model.kernel != "precomputed", "it has a custom kernel")
    vectors, classes = len(model.support_), len(model._n_support)
    pairs = classes * (classes - 1) // 2
    expect_shape(model.support_vectors_, vectors, model.n_features_in_)
    expect_shape(model._dual_coef_, classes - 1, vectors)
    expect_shape(model._intercept_, pairs)
    for array in (model._probA, model._probB):
        expect_shape(array, pairs if len(model._probA) else 0)
    counts = model._n_support.tolist()
    is_classifier = model._impl.endswith("svc")
    fits = min(counts) >= 0 and sum(counts) == vectors if is_classifier else classes == 2
    expect(fits and classes >= 2, INCONSISTENT)


def check_boosting(model: Any) -> None:
    expect_shape(model.estimators_, len(model.estimators_), model.n_trees_per_iteration_)
    for tree in model.estimators_.flat:
        is_tree = family(tree) == "BaseDecisionTree"
        expect(is_tree and tree.n_features_in_ == model.n_features_in_, INCONSISTENT)
    is_constant = type(model.init_) is str or type(model.init_).__module__ == "sklearn.dummy"
    expect(is_constant, "it has a custom init")


def check_histogram_boosting(model: Any) -> None:
    expect(model._preprocessor is None, "it has categorical features")
    expect(type(model.loss) is str, "it has a custom loss")
    expect("_in_fit" not in vars(model), "its fit is incomplete")


def check_clusters(model: Any) -> None:
    expect_shape(model.cluster_centers_, max(model.n_clusters, 1), model.n_features_in_)


def check_neighbours(model: Any) -> None:
    expect(type(model._fit_X) is numpy.ndarray, "it was fitted to a sparse matrix")
    expect(type(model.metric) is str and model.metric != "precomputed", "it has a custom metric")


def check_encoder(model: Any) -> None:
    """The encoder builds a sparse matrix from these sizes without checking it."""
    expect(model._infrequent_enabled is False, "it groups infrequent categories")
    dropped = model._drop_idx_after_grouping
    expect(len(model.categories_) == model.n_features_in_, INCONSISTENT)
    sizes = []
    for feature, categories in enumerate(model.categories_):
        index = None if dropped is None else dropped[feature]
        expect_shape(categories, len(categories))
        expect(index is None or index in range(len(categories)), INCONSISTENT)
        sizes.append(len(categories) - (index is not None))
    expect(type(model._n_features_outs) is list and model._n_features_outs == sizes, INCONSISTENT)


CHECKS = {
    "BaseGradientBoosting": check_boosting,
    "BaseHistGradientBoosting": check_histogram_boosting,
    "BaseLibSVM": check_svm,
    "KMeans": check_clusters,
    "NeighborsBase": check_neighbours,
    "OneHotEncoder": check_encoder,
}


def check(model: Any) -> None:
    """Raises `ValueError` if compiled code must not get this model's attributes."""
    name = family(model)
    if name and is_fitted(model):
        # scikit-learn compares each input's width with this attribute, but only if it exists.
        expect(type(vars(model).get("n_features_in_")) is int, "its number of features is unknown")
        if name in CHECKS:
            CHECKS[name](model)


def build_tree(features: int, classes: Any, columns: Dict[str, Any], values: Any) -> Any:
    """A tree in which every path ends at a leaf, and every split has a valid feature."""
    from sklearn.tree._tree import NODE_DTYPE, Tree

    expect(set(columns) == set(NODE_DTYPE.names), "its tree is from another scikit-learn version")
    expect_shape(classes, len(classes))
    expect_shape(values, len(values), len(classes), classes.max())
    expect(values.size > 0 and classes.min() >= 1, INCONSISTENT)
    nodes = numpy.zeros(len(values), NODE_DTYPE)
    for name, column in columns.items():
        nodes[name] = column
    depths = {0: 0}
    for node, (left, right, feature) in enumerate(
        nodes[["left_child", "right_child", "feature"]].tolist()
    ):
        expect(node in depths, INCONSISTENT)
        for child in () if left == right == LEAF else (left, right):
            is_new = node < child < len(nodes) and child not in depths
            expect(is_new and 0 <= feature < features, INCONSISTENT)
            depths[child] = depths[node] + 1
    tree = Tree(features, classes.astype(numpy.intp), len(classes))
    tree.__setstate__({"max_depth": max(depths.values()), "node_count": len(nodes),
                       "nodes": nodes, "values": numpy.ascontiguousarray(values)})
    return tree


def build_predictor(features: int, nodes: Any) -> Any:
    """Like `build_tree`, for histogram boosting."""
    from sklearn.ensemble._hist_gradient_boosting import common, predictor

    expect_shape(nodes, len(nodes))
    expect(nodes.dtype == common.PREDICTOR_RECORD_DTYPE, "its trees are from another version")
    (parents,) = numpy.nonzero(nodes["is_leaf"] == 0)
    splits = nodes[parents]
    children = numpy.stack([splits["left"], splits["right"]])
    is_tree = sorted([0, *children.flat]) == list(range(len(nodes))) and (children > parents).all()
    is_valid = (splits["feature_idx"] >= 0) & (splits["feature_idx"] < features)
    expect(is_tree and is_valid.all() and not splits["is_categorical"].any(), INCONSISTENT)
    no_categories = numpy.zeros((0, 8), common.X_BITSET_INNER_DTYPE)
    return predictor.TreePredictor(nodes, no_categories, no_categories)


def complete_histogram_boosting(model: Any) -> None:
    """Predictions need no bins, only a mapper that has no categories."""
    from sklearn.ensemble._hist_gradient_boosting.binning import _BinMapper

    features = model.n_features_in_
    expect(features <= FEATURES_MAX, "it has too many features")
    # Shared rows or trees would cost more to validate than they cost to decode.
    rows = model._predictors
    expect(len(set(map(id, rows))) == len(rows), INCONSISTENT)
    expect(len({id(it) for row in rows for it in row}) == sum(map(len, rows)), INCONSISTENT)
    model._predictors = [[build_predictor(features, it) for it in row] for row in rows]
    model._loss, model._bin_mapper = model._get_loss(sample_weight=None), _BinMapper()
    vars(model._bin_mapper).update(is_categorical_=numpy.zeros(features, bool), bin_thresholds_=())


def refitted(model: Any) -> Any:
    """A nearest-neighbour model is its training data. Fitting it again rebuilds its index."""
    targets: Any = vars(model).get("_y")
    if "classes_" in vars(model) and model.outputs_2d_:
        targets = numpy.stack([it[codes] for it, codes in zip(model.classes_, targets.T)], axis=1)
    elif "classes_" in vars(model):
        targets = model.classes_[targets]
    fresh = type(model)(**model.get_params(deep=False)).fit(model._fit_X, targets)
    if "feature_names_in_" in vars(model):
        fresh.feature_names_in_ = model.feature_names_in_
    return fresh


def completed(model: Any) -> Any:
    """Creates the compiled parts of a received model that has passed `check`."""
    name = family(model) if is_fitted(model) else ""
    if name == "NeighborsBase":
        return refitted(model)
    if name == "BaseDecisionTree":
        model.tree_ = build_tree(model.n_features_in_, *model.tree_)
    elif name == "BaseHistGradientBoosting":
        complete_histogram_boosting(model)
    elif name == "KMeans":
        model._n_threads = 1
    elif name == "_GeneralizedLinearRegressor":
        model._base_loss = model._get_loss()
    elif name == "BaseGradientBoosting":
        model._loss = model._get_loss(sample_weight=None)
        # The trees add their predictions to this array.
        expect(model.n_features_in_ <= FEATURES_MAX, "it has too many features")
        sample = numpy.zeros((2, model.n_features_in_), numpy.float32)
        expect_shape(model._raw_predict_init(sample), 2, model.estimators_.shape[1])
    return model
