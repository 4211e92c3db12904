"""Orders the steps in which the sandbox rebuilds definitions.

A definition is pickled as an empty shell, followed by steps that fill it. All steps that bind other
definitions come before any step with data, so an object's class is complete when it is unpickled.
"""

from __future__ import annotations

import functools
import itertools
import types
from typing import Any, Callable, Dict, Iterable, List, Tuple

from .._sandbox import definitions, stand_ins
from .._values.records import is_library
from .program import Namespace, Program, Step

ATOMS = (type(None), bool, int, float, complex, str, bytes)
DESCRIPTORS = (property, classmethod, staticmethod, functools._lru_cache_wrapper)
DEFINITIONS = (type, types.FunctionType, types.BuiltinFunctionType, types.ModuleType, *DESCRIPTORS)
PLAIN_DATA, INSTANCES = 1000, 1001
"""Ranks of steps. Unpickling an instance can run code, which may read plain data."""


class Stage:
    """A placeholder for the steps that are pending when the pickler reaches it."""


class Scheduler:
    """The part of a pickler to which reducers add their steps."""

    def __init__(self, program: Program) -> None:
        self.program = program
        self.early: List[Step] = []
        self.late: List[Step] = []
        self.staging = False
        self.bound: Dict[Tuple[int, str], None] = {}

    def definition(self, value: Any, reducer: Callable[[Any, Any], Any]) -> Any:
        """A shell, and the steps that the reducer adds, unless an outer definition writes them."""
        outermost, self.staging = not self.staging, True
        shell = reducer(self, value)
        return (*shell, Stage(), None, None, definitions.ignore) if outermost else shell

    def next_stage(self) -> Any:
        """The pending steps that bind definitions or, if there are none, the steps with data."""
        if self.early:
            steps, self.early = self.early, []
            return definitions.ignore, (*steps, Stage())
        steps, self.late, self.staging = self.late, [], False
        return definitions.ignore, tuple(sorted(steps, key=lambda step: step.rank))

    def add(self, label: str, owner: Any, name: str, value: Any) -> None:
        """Adds the step that sets a global or an attribute."""
        self.add_step(Step(label, definitions.assign, (owner, name, value)))

    def add_step(self, step: Step) -> None:
        """Adds a step to the stage that its value belongs to."""
        key = step.global_key()
        if key is not None and key in self.program.stand_ins:
            arguments = (*step.arguments[:2], self.program.stand_ins[key])
            step = Step(step.label, stand_ins.bind, arguments)
        value = step.arguments[-1]
        if is_definition(value):
            self.early.append(step)
        else:
            self.late.append(step._replace(rank=INSTANCES if has_instances(value) else PLAIN_DATA))

    def bind(self, namespace: Namespace, name: str, user: str) -> None:
        """Sends one global."""
        if (id(namespace), name) not in self.bound:
            self.bound[id(namespace), name] = None
            self.add(f"{user} uses {name}", namespace, name, namespace.variables[name])

    def can_pickle(self, value: Any) -> bool:
        """Whether an optional value can be pickled."""
        raise NotImplementedError


def is_definition(value: Any) -> bool:
    """Whether unpickling the value cannot depend on the scientist's data."""
    if type(value) is tuple:
        return all(type(item) in ATOMS or isinstance(item, DEFINITIONS) for item in value)
    return type(value) in ATOMS or isinstance(value, DEFINITIONS)


def has_instances(value: Any) -> bool:
    """Whether the value, or one of its first items, is an instance of the scientist's class."""
    items: Iterable[Any] = ()
    if type(value) in (list, tuple, set, frozenset):
        items = value
    elif type(value) is dict:
        items = itertools.chain.from_iterable(value.items())
    return any(not is_library(type(x).__module__) for x in (value, *itertools.islice(items, 16)))
