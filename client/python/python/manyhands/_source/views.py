"""Finds the NumPy arrays of a program that share memory, as they do in a forked worker."""

from __future__ import annotations

from typing import Any, Dict, Iterable, List, Set

from .._sandbox.objects import root_of


def shared_roots(arrays: Iterable[Any]) -> Set[int]:
    """The ids of the arrays that own memory which two of these arrays overlap in."""
    families: Dict[int, List[Any]] = {}
    for array in arrays:
        families.setdefault(id(root_of(array)), []).append(array)
    shared = set()
    for root, family in families.items():
        spans = sorted(map(span_of, family)) if len(family) > 1 else []
        if any(later[0] < earlier[1] for earlier, later in zip(spans, spans[1:])):
            shared.add(root)
    return shared


def span_of(array: Any) -> List[int]:
    """The first address of an array's memory, and the one after its last."""
    start = array.__array_interface__["data"][0]
    reaches = [(length - 1) * stride for length, stride in zip(array.shape, array.strides)]
    low, high = sum(min(it, 0) for it in reaches), sum(max(it, 0) for it in reaches)
    return [start + low, start + high + array.itemsize]
