"""The scientist's `lru_cache` functions. Caches persist between calls unless they are impure."""

from __future__ import annotations

import gc
import inspect
from typing import Any, List, Optional, Tuple

from .state import Checksum, Comparer, is_constant

ENTRIES_MAX = 64
"""A larger cache memoises a computation. Only a small one is likely to hold shared objects."""


class Cache:
    """Detects changes to the objects that one cached function has returned."""

    def __init__(self, function: Any) -> None:
        self.function, self.name = function, f"the cached result of {function.__name__}"
        self.misses = 0
        self.values: List[Any] = []
        self.crc: Optional[int] = None
        self.is_impure = False
        self.has_no_parameters = not inspect.signature(function).parameters

    def clear(self) -> None:
        self.function.cache_clear()
        self.misses, self.values, self.crc = 0, [], None

    def checksum(self) -> Tuple[int, bool]:
        """The CRC of the watched objects, and whether they hold a generator or an iterator."""
        file = Checksum()
        comparer = Comparer(file)
        try:
            comparer.dump(self.values)
        except RecursionError:
            return 0, False
        return file.crc, bool(comparer.generators) or comparer.has_iterator

    def was_changed(self) -> bool:
        """Whether a call has changed an object that an earlier call had cached."""
        changed = self.crc is not None and self.checksum()[0] != self.crc
        self.is_impure |= changed
        return changed

    def watch(self) -> None:
        """Records the checksum of new entries."""
        info = self.function.cache_info()
        if info.misses == self.misses or info.currsize > ENTRIES_MAX or self.is_impure:
            return
        self.misses, attributes = info.misses, vars(self.function)
        referents = [item for item in gc.get_referents(self.function) if item is not attributes]
        if info.maxsize is None:
            referents = list(next(item for item in referents if type(item) is dict).values())
        # Without arguments or a result, the function exists for its side effects.
        self.is_impure = self.has_no_parameters and any(item is None for item in referents)
        self.values = [item for item in referents if not is_constant(item) and not is_index(item)]
        if self.values:
            self.crc, is_stateful = self.checksum()
            self.is_impure |= is_stateful


def is_index(value: Any) -> bool:
    """Whether the value is the dict in which a bounded cache finds its entries."""
    first = next(iter(value.values()), None) if type(value) is dict else None
    return type(first).__name__ == "_lru_list_elem"


class Caches:
    """All cached functions of the program."""

    def __init__(self, functions: List[Any]) -> None:
        self.caches = [Cache(function) for function in functions]

    def were_changed(self) -> bool:
        """Whether calls have seen changes that other calls made to cached objects."""
        return any([cache.was_changed() for cache in self.caches])

    def has_new_entries(self) -> bool:
        """Whether a watched cache has grown, so that its checksum is about to be replaced."""
        return any(x.values and x.function.cache_info().misses != x.misses for x in self.caches)

    def reset(self, everything: bool) -> List[str]:
        """Empties the impure caches, or all. Returns the names of the impure ones in use."""
        names = []
        for cache in self.caches:
            cache.watch()
            if cache.is_impure and cache.function.cache_info().currsize:
                names.append(cache.name)
            if cache.is_impure or everything:
                cache.clear()
        return names
