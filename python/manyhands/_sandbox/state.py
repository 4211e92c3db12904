"""Restores the program's variables between calls, so that chunking cannot change a result.

Variables are globals, class attributes, closure cells, defaults and function attributes. Rebinding
is found by identity. Changes inside a value are found by comparing a checksum of its pickle.
"""

from __future__ import annotations

import enum
import functools
import io
import itertools
import operator
import pickle
import sys
import types
import zlib
from typing import Any, Dict, Iterable, List, Set, Tuple

from .definitions import LIBRARY_OBJECTS, assign
from .generators import is_generator
from .objects import is_array, reduce_count, reduce_view
from .stand_ins import StandIn

SMALL_BYTES = 2**14
"""Values up to this size are checked after every call. Larger ones are checked twice per unit."""

ATOMS = (type(None), bool, int, float, complex, str, bytes, range)
DESCRIPTORS = (property, classmethod, staticmethod, types.MemberDescriptorType)
DEFINITIONS = (type, types.FunctionType, types.ModuleType, enum.Enum, StandIn, *DESCRIPTORS)
ABSENT = object()

CACHES = ("__networkx_cache__", "_has_canonical_format", "_has_sorted_indices")
"""Attributes that NetworkX and SciPy fill when an object is only read."""

SHARED: Dict[int, Any] = {}
"""Objects that snapshots refer to instead of copying them."""

Variable = Tuple[Any, str, str]
"""The owner, the attribute or key, and the name for messages."""


def shared_object(key: int) -> Any:
    """An object that a snapshot refers to."""
    return SHARED[key]


class Checksum:
    """A file that keeps only the CRC of what is written."""

    def __init__(self) -> None:
        self.crc = 0

    def write(self, data: Any) -> None:
        """Adds to the CRC."""
        self.crc = zlib.crc32(
            data.raw() if isinstance(data, pickle.PickleBuffer) else data, self.crc
        )


class Snapshotter(pickle.Pickler):
    """Copies data, and refers to definitions, generators and unpicklable objects."""

    def __init__(self, file: Any) -> None:
        super().__init__(file, protocol=5)
        self.generators: List[Any] = []
        self.has_iterator = False

    def reducer_override(self, value: Any) -> Any:
        if value is shared_object:
            return NotImplemented
        if type(value) is itertools.count:
            return reduce_count(value)
        if is_array(value):
            return reduce_view(value)
        if is_generator(value):
            self.generators.append(value)
        elif is_data(value):
            try:
                reduced = value.__reduce_ex__(5)
            except Exception:  # a connection, a lock, a compiled pattern
                reduced = None
            if isinstance(reduced, tuple):
                return reduced
            self.has_iterator |= hasattr(type(value), "__next__") and not is_stream(value)
        SHARED[id(value)] = value
        return shared_object, (id(value),)


class Comparer(Snapshotter):
    """Omits lazily computed attributes, so that filling a cache does not count as a change."""

    def reducer_override(self, value: Any) -> Any:
        reduced = super().reducer_override(value)
        if reduced is NotImplemented or len(reduced) < 3 or type(reduced[2]) is not dict:
            return reduced
        state = {key: item for key, item in reduced[2].items() if not is_cache(type(value), key)}
        return (*reduced[:2], state, *reduced[3:])


def is_data(value: Any) -> bool:
    """Whether a copy can replace the value. A library would not see changes to a copy."""
    is_unique = type(value) is object or id(value) in LIBRARY_OBJECTS
    return not is_unique and not isinstance(value, DEFINITIONS)


def is_stream(value: Any) -> bool:
    """Whether the value is the standard output or error of the calls."""
    return value is sys.stdout or value is sys.stderr


def is_cache(kind: type, name: Any) -> bool:
    """Whether an attribute only caches data that is derived from other attributes."""
    if not isinstance(name, str):
        return False
    return name in CACHES or isinstance(getattr(kind, name, None), functools.cached_property)


class Group:
    """Variables whose values share mutable objects, and so are restored together."""

    def __init__(self, variables: List[Variable]) -> None:
        self.variables = variables
        self.values = [read(variable) for variable in variables]
        file = io.BytesIO()
        pickler = Snapshotter(file)
        pickler.dump(self.values)
        self.snapshot, self.generators = file.getvalue(), pickler.generators
        self.has_iterator = pickler.has_iterator
        self.crc = self.checksum()
        self.objects = [item for _, item in pickler.memo.copy().values() if is_mutable(item)]

    def checksum(self) -> int:
        """The CRC of the values as they are now."""
        file = Checksum()
        try:
            Comparer(file).dump(self.values)
        except Exception:  # a call made the value unpicklable, so it has changed
            return -1
        return file.crc

    def restore(self) -> None:
        """Binds the variables to fresh copies of their initial values."""
        self.values = pickle.loads(self.snapshot)
        for (owner, name, _), value in zip(self.variables, self.values):
            assign(owner, name, value)
        self.crc = self.checksum()


class State:
    """The variables of the given namespaces, classes and functions."""

    def __init__(self, owners: Iterable[Any]) -> None:
        self.tables: List[Tuple[Any, str]] = []
        self.slots: List[Variable] = []
        for owner in owners:
            self.add(owner)
        self.views = [table(owner).values() for owner, _ in self.tables]
        self.save_baseline()
        variables = self.slots + [
            (owner, name, prefix + name)
            for owner, prefix in self.tables
            for name in table(owner)
            if is_variable(owner, name)
        ]
        groups = grouped([x for x in variables if not is_constant(read(x))])
        self.small = [group for group in groups if len(group.snapshot) <= SMALL_BYTES]
        self.large = [group for group in groups if len(group.snapshot) > SMALL_BYTES]
        self.generators = [(x.variables[0][2], item) for x in groups for item in x.generators]
        self.iterators = [group.variables[0][2] for group in groups if group.has_iterator]
        """Variables with a generator function's iterator or an open file, which cannot be reset."""

    def add(self, owner: Any) -> None:
        """Registers the variables of a namespace, class or function."""
        if isinstance(owner, dict):
            self.tables.append((owner, ""))
            return
        self.tables.append((owner, f"{owner.__name__}."))
        if isinstance(owner, types.FunctionType):
            for name, cell in zip(owner.__code__.co_freevars, owner.__closure__ or ()):
                if name != "__class__":
                    self.slots.append((cell, "cell_contents", name))
            for name in ("__defaults__", "__kwdefaults__"):
                if getattr(owner, name):
                    self.slots.append((owner, name, f"a default argument of {owner.__name__}"))

    def save_baseline(self) -> None:
        """Records the current bindings as the ones to restore."""
        self.copies = [dict(table(owner)) for owner, _ in self.tables]
        self.slot_values = [read(slot) for slot in self.slots]
        self.bindings = self.current()

    def current(self) -> List[Any]:
        """All bound objects, in a fixed order."""
        return [*itertools.chain.from_iterable(self.views), *map(read, self.slots)]

    def reset(self, groups: Iterable[Group] = ()) -> List[str]:
        """Undoes changes to bindings, small values and `groups`. Returns the variables' names."""
        current = self.current()
        same = len(current) == len(self.bindings) and all(map(operator.is_, current, self.bindings))
        names = [] if same else self.rebind()
        changed = [group for group in (*self.small, *groups) if group.checksum() != group.crc]
        for group in changed:
            group.restore()
            names.append(group.variables[0][2])
        if changed or not same:
            self.save_baseline()
        return names

    def rebind(self) -> List[str]:
        """Restores the bindings, and returns the names that differed."""
        names = []
        for (owner, prefix), copy in zip(self.tables, self.copies):
            now = table(owner)
            for name in {**copy, **now}:
                if is_variable(owner, name) and now.get(name, ABSENT) is not copy.get(name, ABSENT):
                    write((owner, name, ""), copy.get(name, ABSENT))
                    names.append(prefix + name)
        for slot, value in zip(self.slots, self.slot_values):
            if read(slot) is not value:
                write(slot, value)
                names.append(slot[2])
        return names


def table(owner: Any) -> Any:
    """The mapping that holds an owner's variables."""
    return owner if isinstance(owner, dict) else vars(owner)


def is_variable(owner: Any, name: str) -> bool:
    """Whether the name is a user variable. Python stores its own caches under reserved names."""
    if isinstance(owner, enum.EnumMeta) and name.startswith("_") and name.endswith("_"):
        return False
    return not (name.startswith("__") and name.endswith("__")) and name != "_abc_impl"


def is_constant(value: Any) -> bool:
    """Whether nothing inside the value needs watching."""
    if type(value) is tuple:
        return all(type(item) in ATOMS for item in value)
    return type(value) in ATOMS or value is ABSENT or isinstance(value, DEFINITIONS)


def is_mutable(value: Any) -> bool:
    """Whether it matters that two variables share this object."""
    if isinstance(value, (list, dict, set, bytearray)):
        return True
    if id(value) in SHARED or isinstance(value, (tuple, *ATOMS, *DEFINITIONS)):
        return False
    return not type(value).__module__.startswith("numpy.dtype")


def read(variable: Variable) -> Any:
    """A variable's value, or `ABSENT`."""
    owner, name, _ = variable
    if isinstance(owner, (dict, type)):
        return table(owner).get(name, ABSENT)
    try:
        return getattr(owner, name)
    except ValueError:  # an empty cell
        return ABSENT


def write(variable: Variable, value: Any) -> None:
    owner, name, _ = variable
    if value is not ABSENT:
        assign(owner, name, value)
    elif isinstance(owner, dict):
        del owner[name]
    else:
        delattr(owner, name)


def grouped(variables: List[Variable]) -> List[Group]:
    """Snapshots of the variables, joined where they share objects."""
    singles = [Group([variable]) for variable in variables]
    parents = list(range(len(singles)))

    def find_root(index: int) -> int:
        while parents[index] != index:
            parents[index] = parents[parents[index]]
            index = parents[index]
        return index

    first_holder: Dict[int, int] = {}
    for index, single in enumerate(singles):
        holders: Set[int] = {first_holder.setdefault(id(item), index) for item in single.objects}
        for holder in holders:
            parents[find_root(holder)] = find_root(index)
    members: Dict[int, List[Group]] = {}
    for index, single in enumerate(singles):
        members.setdefault(find_root(index), []).append(single)
    groups = [
        parts[0] if len(parts) == 1 else Group([part.variables[0] for part in parts])
        for parts in members.values()
    ]
    for group in groups:
        group.objects = []
    return groups
