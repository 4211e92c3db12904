"""Numbers the calls that share seeded generators. See `manyhands._sandbox.generators`."""

from __future__ import annotations

import hashlib
import threading
from typing import Any, Container, Dict, Iterable

from .._sandbox import generators


class Seeds:
    """The module-level seeds of one grid, and how many calls have used each set of seeds."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.states: Dict[str, Any] = {}
        self.calls: Dict[bytes, int] = {}

    def module_level(self, needs: Container[str]) -> Dict[str, Any]:
        """The states of `random` and `numpy.random`, if the program has seeded them.

        As with a fork, a state is taken at the first call. Later local draws do not change it, but
        a new seed does.
        """
        states = {}
        for name, generator in generators.module_level():
            if name == "random" and generators.is_fresh(generator):
                self.record_state(name, generator)
            elif name != "random" and "numpy" in needs:
                state = generator.get_state(legacy=False)["state"]
                if name not in self.states or state.get("pos") == generators.WORDS:
                    self.record_state(name, generator)
            if self.states.get(name) is not None and (name == "random" or "numpy" in needs):
                states[name] = self.states[name]
        return states

    def record_state(self, name: str, generator: Any) -> None:
        """Records a generator's state, or None if it was seeded from entropy."""
        unseeded = generators.is_unseeded(generator)
        self.states[name] = None if unseeded else generators.get_state(generator)

    def reserve(self, key: bytes, count: int) -> int:
        """Reserves `count` serial numbers and returns the first."""
        with self.lock:
            first = self.calls.get(key, 0)
            self.calls[key] = first + count
        return first


def key_of(module_level: Dict[str, Any], others: Iterable[Any]) -> bytes:
    """Identifies the seeded generators of a program."""
    seeded = [generators.get_state(item) for item in others if not generators.is_unseeded(item)]
    return hashlib.sha256(repr((module_level, seeded)).encode()).digest()
