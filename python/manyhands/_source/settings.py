"""Reads the interpreter-wide settings that a forked worker would inherit.

Each reader returns plain data for `manyhands._sandbox.settings`, or nothing for the defaults.
"""

from __future__ import annotations

import os
import pickle
import sys
from typing import Any, Callable, Container, Dict

EAGER = ("decimal", "logging", "csv", "numpy", "mpmath")
"""Libraries that are imported before the first call if they have settings."""

NUMPY_ERRORS = {"divide": "warn", "over": "warn", "under": "ignore", "invalid": "warn"}
NUMPY_PRINT = {
    "precision": 8,
    "threshold": 1000,
    "edgeitems": 3,
    "linewidth": 75,
    "suppress": False,
    "sign": "-",
    "floatmode": "maxprec",
    "legacy": False,
}
MPMATH = {
    ("mp", "prec"): 53,
    ("mp", "trap_complex"): False,
    ("mp", "pretty"): False,
    ("iv", "prec"): 53,
    ("iv", "pretty"): False,
}
MACHINE_RC = ("backend", "backend_fallback", "interactive")
SKLEARN = ("assume_finite", "working_memory", "transform_output", "enable_metadata_routing")


def read_sys(module: Any) -> Any:
    """The recursion limit, and the limit of digits in `str(int)`."""
    return module.getrecursionlimit(), getattr(module, "get_int_max_str_digits", int)()


def read_warnings(module: Any) -> Any:
    """The filters, with categories by name."""

    def pattern(regex: Any) -> str:
        return str(getattr(regex, "pattern", regex or ""))

    return [
        (action, pattern(message), (category.__module__, category.__name__), pattern(origin))
        for action, message, category, origin, _ in module.filters
        if category.__module__.partition(".")[0] != "manyhands"
    ]


def read_decimal(module: Any) -> Any:
    """The context."""

    def options(context: Any) -> Dict[str, Any]:
        fields = {key: getattr(context, key) for key in ("prec", "rounding", "capitals", "clamp")}
        fields.update(Emin=max(context.Emin, -425_000_000), Emax=min(context.Emax, 425_000_000))
        traps = sorted(kind.__name__ for kind, enabled in context.traps.items() if enabled)
        return {**fields, "traps": traps}

    current = options(module.getcontext())
    default = module.Context(28, module.ROUND_HALF_EVEN, -999_999, 999_999, 1, 0)
    default.traps = {kind: kind.__name__ in DECIMAL_TRAPS for kind in default.traps}
    return current if current != options(default) else None


DECIMAL_TRAPS = ("DivisionByZero", "InvalidOperation", "Overflow")


def read_logging(module: Any) -> Any:
    """The levels, and the format of the first handler."""
    loggers = {"": module.root, **module.root.manager.loggerDict}
    levels = {name: item.level for name, item in loggers.items() if getattr(item, "level", 0)}
    handlers = [
        handler
        for logger in loggers.values()
        for handler in getattr(logger, "handlers", ())
        if isinstance(handler, module.StreamHandler) and (logger is module.root or logger.level)
    ]
    handler = None
    if handlers:
        style = getattr(handlers[0].formatter, "_style", module.PercentStyle("%(message)s"))
        symbol = {module.StrFormatStyle: "{", module.StringTemplateStyle: "$"}.get(type(style), "%")
        handler = handlers[0].level, style._fmt, symbol
    disable = module.root.manager.disable
    if handler is None and not disable and levels == {"": module.WARNING}:
        return None
    # A library that has its own class of logger must be the one to create it.
    own = [name for name in levels if type(loggers[name]).__module__.partition(".")[0] == name]
    return {"levels": levels, "library_loggers": own, "handler": handler, "disable": disable}


def read_numpy(module: Any) -> Any:
    """Error handling and print options."""
    printing = {key: module.get_printoptions()[key] for key in NUMPY_PRINT}
    printing["threshold"] = min(printing["threshold"], 2**31 - 1)
    if module.geterr() == NUMPY_ERRORS and printing == NUMPY_PRINT:
        return None
    return {"errors": module.geterr(), "print": printing}


def read_pandas(module: Any) -> Any:
    """The options that differ from their defaults."""
    config = module._config.config
    result = {}
    for name, option in config._registered_options.items():
        group, key = config._get_root(name)
        if group[key] != option.defval and not callable(group[key]):
            result[name] = group[key]
    return result


def read_matplotlib(module: Any) -> Any:
    """The `rcParams` that differ from their defaults."""
    current, default = dict(dict.items(module.rcParams)), dict(dict.items(module.rcParamsDefault))
    return {k: x for k, x in current.items() if k not in MACHINE_RC and x != default.get(k, x)}


def read_mpmath(module: Any) -> Any:
    """The working precisions."""
    result = {(context, key): getattr(getattr(module, context), key) for context, key in MPMATH}
    return result if result != MPMATH else None


READERS: Dict[str, Callable[[Any], Any]] = {
    "sys": read_sys,
    "warnings": read_warnings,
    "decimal": read_decimal,
    "logging": read_logging,
    "numpy": read_numpy,
    "pandas": read_pandas,
    "matplotlib": read_matplotlib,
    "mpmath": read_mpmath,
    "csv": lambda module: module.field_size_limit() != 2**17 and module.field_size_limit(),
    "sklearn": lambda module: {k: v for k, v in module.get_config().items() if k in SKLEARN},
}


def read(available: Container[str]) -> Dict[str, bytes]:
    """The pickled settings of the libraries that are loaded here and available in the sandbox."""
    loaded = [name for name in READERS if name in sys.modules and name in available]
    result = {name: READERS[name](sys.modules[name]) for name in loaded}
    return {name: pickle.dumps(settings, 4) for name, settings in result.items() if settings}


def logs_to_file() -> bool:
    """Whether a logger of this program has a file handler."""
    logging = sys.modules["logging"]
    loggers = (logging.root, *logging.root.manager.loggerDict.values())
    handlers = (handler for logger in loggers for handler in getattr(logger, "handlers", ()))
    return any(getattr(handler, "baseFilename", os.devnull) != os.devnull for handler in handlers)


def numpy_raises() -> bool:
    """Whether this program configures NumPy to raise on floating-point errors."""
    numpy = sys.modules.get("numpy")
    filters = sys.modules["warnings"].filters
    is_error = any(action == "error" and kind is RuntimeWarning for action, _, kind, *_ in filters)
    return numpy is not None and (is_error or "raise" in numpy.geterr().values())
