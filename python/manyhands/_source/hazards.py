"""Warns about uses of features that behave differently in the sandbox, such as the clock."""

from __future__ import annotations

import sys
import time
from typing import Any, Dict, Iterator, Tuple

from .names import Usage

CLOCK = "the sandbox's clock is simulated, so dates and durations are not real"
FIT_TIME = "the sandbox's clock is simulated, so fit_time and score_time are not real"
ZONE = "the sandbox's time zone is UTC, unlike this machine's; pass a time zone"
FLAGS = (
    "WebAssembly has no floating-point flags, so NumPy does not raise on overflow, division by "
    "zero or invalid values; test the result with numpy.isfinite"
)
EMULATED_FLAGS = (
    "in the sandbox, NumPy detects floating-point errors only in element-wise operations and "
    "reductions on float32 and float64; checking for these errors slows those operations down"
)
FLOAT_WARNINGS = (
    "NumPy's arrays give no floating-point warnings in the sandbox, so none becomes an error; "
    "test the result with numpy.isfinite"
)
REFERENCED_ONLY = "the sandbox has only the globals, classes and modules that the function uses"
HASH = "hashes are 32-bit in the sandbox's Python"
MAXSIZE = "it is 2**31 - 1 in the sandbox; use math.inf or 2**63 - 1"
IDENTITY = "it is the same in all calls in an image, so do not use it as a seed or in a file name"

ONLY_32_BITS = (FLAGS, FLOAT_WARNINGS, MAXSIZE)
"""The differences that our 64-bit runtimes do not have."""

CLOCKS = [
    *(
        f"time.{name}{ending}"
        for name in ("time", "perf_counter", "process_time", "monotonic", "thread_time")
        for ending in ("", "_ns")
    ),
    *("datetime.datetime.now", "datetime.datetime.utcnow", "datetime.datetime.today"),
    *("datetime.date.today", "timeit.timeit", "timeit.repeat", "timeit.default_timer"),
]
LOCAL_TIMES = [
    *("time.localtime", "time.mktime", "time.ctime"),
    *("datetime.datetime.fromtimestamp", "datetime.date.fromtimestamp"),
]

DISCOVERY = [
    *("builtins.globals", "builtins.eval", "builtins.exec", "builtins.__import__", "sys.modules"),
    *("importlib.import_module", "importlib.util.find_spec", "inspect.getmembers"),
]
PROCESSES = ["multiprocessing.current_process", "multiprocessing.parent_process"]
MAIN_PROCESS = "a call runs in a main process, which has no parent and no pool's number"

METHODS = {"__subclasses__": REFERENCED_ONLY, "timestamp": ZONE, "astimezone": ZONE}
"""Hazards that are recognised by the attribute name alone."""

HAZARDS: Dict[str, str] = {
    **dict.fromkeys(CLOCKS, CLOCK),
    **dict.fromkeys(LOCAL_TIMES, ZONE),
    "sklearn.model_selection.cross_validate": FIT_TIME,
    "numpy.errstate": FLAGS,
    "numpy.seterr": FLAGS,
    "warnings.simplefilter": FLOAT_WARNINGS,
    "warnings.filterwarnings": FLOAT_WARNINGS,
    "warnings.catch_warnings": FLOAT_WARNINGS,
    "sys.maxsize": MAXSIZE,
    "builtins.hash": HASH,
    "os.cpu_count": "the sandbox has one core",
    **dict.fromkeys(PROCESSES, MAIN_PROCESS),
    **dict.fromkeys(DISCOVERY, REFERENCED_ONLY),
}
NATIVE: Dict[str, str] = {
    **dict.fromkeys(LOCAL_TIMES, ZONE),
    **dict.fromkeys(DISCOVERY, REFERENCED_ONLY),
    **dict.fromkeys(PROCESSES, MAIN_PROCESS),
    **dict.fromkeys(("os.getpid", "platform.node", "socket.gethostname"), IDENTITY),
}
"""The hazards in an image."""

LAST_NAMES: Dict[str, Tuple[str, ...]] = {}
for dotted in {**HAZARDS, **NATIVE}:
    last = dotted.rpartition(".")[2]
    LAST_NAMES[last] = (*LAST_NAMES.get(last, ()), dotted)


def warnings_of(function: Any, usage: Usage, user: str, table: Dict[str, str]) -> Iterator[str]:
    """The warnings for one function. `table` is `HAZARDS` or `NATIVE`."""
    for name, value in roots(function, usage).items():
        for path in sorted(usage.parts.get(name, ())):
            for dotted in matching(value, (name, *path)):
                if dotted in table and applies(dotted, table[dotted], usage, user):
                    yield f"{user} uses {dotted.replace('builtins.', '')}: {table[dotted]}"
    for name in sorted(usage.attributes & METHODS.keys()):
        if METHODS[name] is not ZONE or time.timezone or time.daylight:
            yield f"{user} uses .{name}: {METHODS[name]}"


def applies(dotted: str, hazard: str, usage: Usage, user: str) -> bool:
    """Whether this use can make a difference."""
    if hazard is FLAGS:
        return "raise" in usage.texts or "call" in usage.texts
    if hazard is FLOAT_WARNINGS:
        names = {*usage.names, *usage.attributes}
        if dotted.endswith("catch_warnings") and names & {"simplefilter", "filterwarnings"}:
            return False  # one warning suffices
        return "error" in usage.texts
    if dotted in ("builtins.eval", "builtins.exec"):
        return usage.catches  # otherwise a missing name raises
    if hazard is ZONE:
        return bool(time.timezone or time.daylight)
    return not (hazard is HASH and user.endswith("__hash__"))


def roots(function: Any, usage: Usage) -> Dict[str, Any]:
    """The values of the globals, built-ins and local imports that a function uses."""
    scope = {**vars(sys.modules["builtins"]), **function.__globals__}
    values = {name: scope[name] for name in usage.names if name in scope}
    for statement in usage.imports:
        top = statement.module.partition(".")[0]
        if statement.names:
            values.update({alias: loaded(f"{statement.module}.{key}")
                           for key, alias in statement.names})
        else:
            module = statement.module if statement.alias_name else top
            values[statement.alias_name or top] = sys.modules.get(module)
    return values


def matching(value: Any, path: Tuple[str, ...]) -> Iterator[str]:
    """The hazards along a dotted path whose first name has this value."""
    value_name = getattr(value, "__name__", None) if callable(value) else None
    for dotted in LAST_NAMES.get(value_name, ()) if isinstance(value_name, str) else ():
        if loaded(dotted) == value:
            yield dotted
    for name in path[1:]:
        if not isinstance(value, (type, type(sys))):
            return
        for dotted in LAST_NAMES.get(name, ()):
            if loaded(dotted.rpartition(".")[0]) is value:
                yield dotted
        value = vars(value).get(name)


def loaded(path: str) -> Any:
    """Resolves a dotted name without importing anything."""
    module, _, name = path.rpartition(".")
    if path in sys.modules or not module:
        return sys.modules.get(path)
    return getattr(loaded(module), name, None)
