"""Finds uses of what behaves differently in the sandbox, and words a warning for each."""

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
    "NumPy raises on floating-point errors only in element-wise operations and reductions of "
    "float32 and float64 in the sandbox, and these become slower"
)
NAMED = "only the globals, classes and modules that the function names are in the sandbox"
HASH = "hashes have 32 bits in the sandbox's Python"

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
METHODS = {"__subclasses__": NAMED, "timestamp": ZONE, "astimezone": ZONE}
"""Hazards that are known by the name of an attribute alone."""

HAZARDS: Dict[str, str] = {
    **dict.fromkeys(CLOCKS, CLOCK),
    **dict.fromkeys(LOCAL_TIMES, ZONE),
    "sklearn.model_selection.cross_validate": FIT_TIME,
    "numpy.errstate": FLAGS,
    "numpy.seterr": FLAGS,
    "sys.maxsize": "it is 2**31 - 1 in the sandbox; use math.inf or 2**63 - 1",
    "builtins.hash": HASH,
    "os.cpu_count": "the sandbox has one core",
    **dict.fromkeys(DISCOVERY, NAMED),
}
LAST_NAMES: Dict[str, Tuple[str, ...]] = {}
for full in HAZARDS:
    last = full.rpartition(".")[2]
    LAST_NAMES[last] = (*LAST_NAMES.get(last, ()), full)


def of(function: Any, usage: Usage, user: str) -> Iterator[str]:
    """The warnings for one function."""
    for name, value in roots(function, usage).items():
        for path in sorted(usage.parts.get(name, ())):
            for full in matching(value, (name, *path)):
                if applies(full, usage, user):
                    yield f"{user} uses {full.replace('builtins.', '')}: {HAZARDS[full]}"
    for name in sorted(usage.attributes & METHODS.keys()):
        if METHODS[name] is not ZONE or time.timezone or time.daylight:
            yield f"{user} uses .{name}: {METHODS[name]}"


def applies(full: str, usage: Usage, user: str) -> bool:
    """Whether this use can make a difference."""
    if HAZARDS[full] is FLAGS:
        return "raise" in usage.texts or "call" in usage.texts
    if full in ("builtins.eval", "builtins.exec"):
        return usage.catches  # otherwise a missing name raises
    if HAZARDS[full] is ZONE:
        return bool(time.timezone or time.daylight)
    return not (HAZARDS[full] is HASH and user.endswith("__hash__"))


def roots(function: Any, usage: Usage) -> Dict[str, Any]:
    """The values of the globals, built-ins and local imports that a function uses."""
    scope = {**vars(sys.modules["builtins"]), **function.__globals__}
    found = {name: scope[name] for name in usage.names if name in scope}
    for one in usage.imports:
        top = one.module.partition(".")[0]
        if one.names:
            found.update({alias: loaded(f"{one.module}.{key}") for key, alias in one.names})
        else:
            found[one.known_as or top] = sys.modules.get(one.module if one.known_as else top)
    return found


def matching(value: Any, path: Tuple[str, ...]) -> Iterator[str]:
    """The hazards along a dotted path whose first name has this value."""
    own = getattr(value, "__name__", None) if callable(value) else None
    for full in LAST_NAMES.get(own, ()) if isinstance(own, str) else ():
        if loaded(full) == value:
            yield full
    for name in path[1:]:
        if not isinstance(value, (type, type(sys))):
            return
        for full in LAST_NAMES.get(name, ()):
            if loaded(full.rpartition(".")[0]) is value:
                yield full
        value = vars(value).get(name)


def loaded(path: str) -> Any:
    """What a dotted name leads to, without importing anything."""
    module, _, name = path.rpartition(".")
    if path in sys.modules or not module:
        return sys.modules.get(path)
    return getattr(loaded(module), name, None)
