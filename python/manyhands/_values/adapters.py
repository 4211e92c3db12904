"""The allow-list of library classes that are encoded as their fields, and their special cases."""

from __future__ import annotations

import sys
import types

from .refusal import CannotTravel
from .untrusted import imported_class

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Dict, List, Optional

CLASSES = {
    "argparse": "Namespace",
    "collections": "ChainMap Counter OrderedDict UserDict UserList UserString defaultdict deque",
    "networkx": "Graph DiGraph MultiGraph MultiDiGraph",
    "sklearn.utils": "Bunch",
    "types": "SimpleNamespace",
    "urllib.parse": "DefragResult ParseResult SplitResult",
}
"""Names of classes by the public module that exports them."""
SCIPY_PACKAGES = "cluster integrate interpolate linalg optimize signal sparse spatial stats".split()
SCIPY_CLASSES = frozenset(
    """AlexanderGovernResult BVPResult BarnardExactResult BdfDenseOutput BinomTestResult
    BootstrapResult BoschlooExactResult ConfidenceInterval ConstantDenseOutput CramerVonMisesResult
    Dop853DenseOutput DunnettResult LogRankResult LsodaDenseOutput MaximumFlowResult
    MonteCarloTestResult OddsRatioResult OdeResult OdeSolution OptimizeResult PageTrendTestResult
    PermutationTestResult PowerResult QuantileTestResult RadauDenseOutput RelativeRiskResult
    RkDenseOutput RootResults SomersDResult TukeyHSDResult _RichResult""".split()
)
"""SciPy's result classes, in addition to its named tuples."""
NAMESPACE = "_xp"
"""The field in which SciPy's results store their array module."""


def is_listed(kind: type) -> bool:
    """Whether a library class is on the allow-list."""
    if kind.__module__.startswith("scipy."):
        named = issubclass(kind, tuple) and hasattr(kind, "_fields")
        return named or kind.__name__ in SCIPY_CLASSES
    return any(
        kind.__name__ in names.split() and imported_class(module, kind.__name__) is kind
        for module, names in CLASSES.items()
    )


def find(module: str, name: str) -> Optional[type]:
    """The listed class of this name, if its library is installed. Imports only listed modules."""
    package = ".".join(module.split(".")[:2])
    try:
        if package.startswith("scipy."):
            return find_in_scipy(package, module, name)
        for public, names in CLASSES.items():
            if public in (package, package.partition(".")[0]) and name in names.split():
                __import__(public)
                return imported_class(public, name)
    except ImportError:
        pass
    return None


def find_in_scipy(package: str, module: str, name: str) -> Optional[type]:
    """A result class, whose private module may differ between versions of SciPy."""
    if package[len("scipy."):] in SCIPY_PACKAGES:
        __import__(package)
    elif package == "scipy._lib":
        __import__("scipy.optimize")
    else:
        return None
    if not name.isidentifier():
        return None
    others = [other for other in list(sys.modules) if other.startswith(package)]
    for candidate in [module, *sorted(others)]:
        kind = imported_class(candidate, name)
        if kind is not None and kind.__module__.startswith("scipy.") and is_listed(kind):
            return kind
        if kind is not None and kind.__module__ == "types" and name in SCIPY_CLASSES:
            return kind  # created by `make_dataclass` in older versions
    return None


def is_graph(kind: type) -> bool:
    """Whether a class is one of NetworkX's graphs or derives from one."""
    graph = imported_class("networkx", "Graph")
    return graph is not None and issubclass(kind, graph)


def is_adapted(kind: type) -> bool:
    """Whether `before_encode` and `after_decode` apply to a class."""
    return kind.__module__.startswith("scipy.") or is_graph(kind)


def before_encode(kind: type, fields: Dict[str, Any]) -> List[str]:
    """Removes the fields that `after_decode` recreates. Returns warnings about lost fields."""
    if is_graph(kind):
        if "_graph" in fields or type(fields.get("_adj")).__module__.startswith("networkx"):
            raise CannotTravel("a view of a graph cannot be sent; call .copy() on it")
        frozen = sys.modules["networkx"].classes.function.frozen
        for name, field in list(fields.items()):
            cached = type(getattr(kind, name, None)).__name__ == "cached_property"
            view = cached and type(field).__module__.startswith("networkx")
            if view or field is frozen or name == "__networkx_cache__":
                del fields[name]
    elif isinstance(fields.get(NAMESPACE), types.ModuleType):
        fields[NAMESPACE] = None
    elif kind.__name__ == "AndersonResult" and fields.pop("fit_result", None) is not None:
        return ["an AndersonResult was returned without its fit_result, which cannot be sent"]
    return []


def after_decode(result: Any, fields: Dict[str, Any]) -> None:
    """Completes an object whose fields are set."""
    if is_graph(type(result)):
        parts = ["graph", "_node", "_adj"]
        if isinstance(result, sys.modules["networkx"].DiGraph):
            parts += ["_succ", "_pred"]
        if not all(isinstance(fields.get(part), dict) for part in parts):
            raise ValueError("a graph is malformed")
        vars(result)["__networkx_cache__"] = {}
        if fields.get("frozen") is True:
            sys.modules["networkx"].freeze(result)
    elif NAMESPACE in fields:
        numpy = sys.modules["numpy"]
        namespace = getattr(sys.modules.get("scipy._lib._array_api"), "array_namespace", None)
        vars(result)[NAMESPACE] = numpy if namespace is None else namespace(numpy.empty(0))
