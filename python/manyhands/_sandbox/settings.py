"""Applies the interpreter-wide settings that `manyhands._source.settings` has read."""

from __future__ import annotations

import pickle
import sys
import warnings
from typing import Any, Callable, Dict, List, Tuple

from .imports import Hook


def apply_sys(module: Any, limits: Tuple[int, Any]) -> None:
    """The recursion limit, and the limit of digits in `str(int)`."""
    module.setrecursionlimit(limits[0])
    if hasattr(module, "set_int_max_str_digits"):
        module.set_int_max_str_digits(limits[1])


def apply_warnings(module: Any, filters: List[Tuple[str, str, Tuple[str, str], str]]) -> None:
    """The filters, except those whose category's library is not loaded."""
    for action, message, (home, name), pattern in reversed(filters):
        category = getattr(sys.modules.get(home), name, None)
        if isinstance(category, type):
            module.filterwarnings(action, message, category, pattern)


def apply_decimal(module: Any, options: Dict[str, Any]) -> None:
    """The context."""
    traps = [getattr(module, name) for name in options["traps"]]
    module.setcontext(module.Context(**{**options, "traps": traps, "flags": []}))


def apply_logging(module: Any, options: Dict[str, Any]) -> None:
    """The levels, and one handler that writes to standard error in the scientist's format."""
    if options["handler"] is not None:
        level, text, style = options["handler"]
        module.basicConfig(format=text, style=style, stream=sys.stderr)
        module.root.handlers[-1].setLevel(level)
    module.disable(options["disable"])
    for name, level in options["levels"].items():
        if name not in options["library_loggers"]:
            module.getLogger(name).setLevel(level)


def apply_numpy(module: Any, options: Dict[str, Any]) -> None:
    """Error handling and print options."""
    module.seterr(**options["errors"])
    module.set_printoptions(**options["print"])


def apply_mpmath(module: Any, options: Dict[Tuple[str, str], Any]) -> None:
    """The working precisions."""
    for (context, name), value in options.items():
        setattr(getattr(module, context), name, value)


def apply_pandas(module: Any, options: Dict[str, Any]) -> None:
    """The options that differ from their defaults and exist in this version."""
    for name, value in options.items():
        try:
            module.set_option(name, value)
        except (KeyError, ValueError):
            warnings.warn(
                f"the sandbox's pandas {module.__version__} has no option {name}={value!r}"
            )


APPLY: Dict[str, Callable[[Any, Any], Any]] = {
    "sys": apply_sys,
    "warnings": apply_warnings,
    "decimal": apply_decimal,
    "logging": apply_logging,
    "numpy": apply_numpy,
    "pandas": apply_pandas,
    "csv": lambda module, limit: module.field_size_limit(min(limit, sys.maxsize)),
    "mpmath": apply_mpmath,
    "sklearn": lambda module, options: module.set_config(**options),
    "matplotlib": lambda module, options: module.rcParams.update(options),
}


def hooks(settings: Dict[str, bytes]) -> Dict[str, Hook]:
    """For each library, a hook that applies its settings once it is imported."""

    def hook(name: str) -> Hook:
        return lambda module: APPLY[name](module, pickle.loads(settings[name]))

    def level_hook(name: str) -> Hook:
        import logging

        return lambda _: logging.getLogger(name).setLevel(options["levels"][name])

    options = pickle.loads(settings["logging"]) if "logging" in settings else {}
    levels = {name: level_hook(name) for name in options.get("library_loggers", ())}
    return {**levels, **{name: hook(name) for name in settings}}


DECIMAL_FIELDS = ("prec", "rounding", "Emin", "Emax", "capitals", "clamp", "traps", "flags")


def contexts() -> List[Any]:
    """The arithmetic contexts of the libraries that are loaded."""
    result = [sys.modules["decimal"].getcontext()] if "decimal" in sys.modules else []
    return result + mpmath_contexts()


def mpmath_contexts() -> List[Any]:
    """The contexts for numbers and for intervals, if mpmath is loaded."""
    module = sys.modules.get("mpmath")
    return [] if module is None else [module.mp, module.iv]


class Baseline:
    """The settings that calls commonly change, as they were before the first call.

    Each call also runs in its own `contextvars` context, which covers NumPy's settings.
    """

    def __init__(self) -> None:
        self.recursion_limit = sys.getrecursionlimit()
        self.filters = list(warnings.filters)
        self.modules = len(sys.modules)
        self.precisions = [context.prec for context in mpmath_contexts()] or [53, 53]
        self.decimal: Any = None

    def enter(self) -> None:
        """Restores the settings. Must run within the call's context."""
        sys.setrecursionlimit(self.recursion_limit)
        if self.modules != len(sys.modules):
            self.modules, self.filters = len(sys.modules), list(warnings.filters)  # from imports
        elif warnings.filters != self.filters:
            warnings.resetwarnings()
            warnings.filters.extend(self.filters)  # type: ignore[attr-defined]
        if "decimal" in sys.modules:
            self.restore_decimal(sys.modules["decimal"].getcontext())
        for context, precision in zip(mpmath_contexts(), self.precisions):
            context.prec = precision
        if "matplotlib.pyplot" in sys.modules:
            sys.modules["matplotlib.pyplot"].close("all")

    def restore_decimal(self, context: Any) -> None:
        """Restores the context in place, because a variable may refer to it."""
        if self.decimal is None:
            self.decimal = context.copy()
        original = self.decimal.copy()
        for name in DECIMAL_FIELDS:
            setattr(context, name, getattr(original, name))
