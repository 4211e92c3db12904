"""Finds the NumPy arrays of a program that share memory, as they do in a forked worker."""

from __future__ import annotations

from typing import Any, Dict, Iterable, List, Set

from .._sandbox.objects import root_of


def shared_roots(arrays: Iterable[Any]) -> Set[int]:
    """The ids of the base arrays in which at least two of these arrays overlap."""
    views_by_root: Dict[int, List[Any]] = {}
    for array in arrays:
        views_by_root.setdefault(id(root_of(array)), []).append(array)
    shared = set()
    for root, views in views_by_root.items():
        spans = sorted(map(span_of, views)) if len(views) > 1 else []
        if any(later[0] < earlier[1] for earlier, later in zip(spans, spans[1:])):
            shared.add(root)
    return shared


def span_of(array: Any) -> List[int]:
    """The half-open range of addresses that an array covers."""
    start = array.__array_interface__["data"][0]
    extents = [(length - 1) * stride for length, stride in zip(array.shape, array.strides)]
    low, high = sum(min(item, 0) for item in extents), sum(max(item, 0) for item in extents)
    return [start + low, start + high + array.itemsize]
