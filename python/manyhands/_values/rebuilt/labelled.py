"""The arrays and datasets of xarray."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Callable, Dict, Tuple

import numpy
import pandas
import xarray

from ..refusal import CannotTravel
from . import expect

if TYPE_CHECKING:
    from ..decoder import Decoder


def is_supported(kind: type) -> bool:
    return kind in (xarray.DataArray, xarray.Dataset, xarray.Variable)


def split_variable(variable: Any, index: Any = None) -> Tuple[Any, ...]:
    """An index of pandas preserves what an array cannot: levels, intervals and categories."""
    data = variable.data
    if isinstance(index, pandas.MultiIndex) or not isinstance(variable.dtype, numpy.dtype):
        data = pandas.Index(data) if index is None else index
    elif type(data) is not numpy.ndarray:
        raise CannotTravel("its data is not a NumPy array; call .as_numpy() on it")
    return variable.dims, data, variable.attrs, variable.encoding


def split(value: Any, warn: Callable[[str], None]) -> Tuple[Any, ...]:
    if type(value) is xarray.Variable:
        return "Variable", split_variable(value)
    for name, index in value.xindexes.items():
        if type(index).__name__ not in ("PandasIndex", "PandasMultiIndex"):
            raise CannotTravel(f"its custom index cannot be sent; call .drop_indexes({name!r})")
    coordinates = {
        name: split_variable(it, value.indexes.get(name) if it.dims == (name,) else None)
        for name, it in value.coords.variables.items()
    }
    labels = coordinates, list(value.xindexes)
    if type(value) is xarray.DataArray:
        return "DataArray", split_variable(value.variable), labels, value.name
    variables = {name: split_variable(it.variable) for name, it in value.data_vars.items()}
    return "Dataset", variables, labels, value.attrs, value.encoding


def build_variable(dims: Any, data: Any, attrs: Any, encoding: Any) -> Any:
    is_array = type(data) is numpy.ndarray or isinstance(data, pandas.Index)
    expect(is_array and type(attrs) is type(encoding) is dict, "an xarray variable is malformed")
    return xarray.Variable(dims, data, attrs, encoding)


def build_coordinates(parts: Dict[Any, Any], indexed: Any) -> Any:
    variables = {name: build_variable(*it) for name, it in parts.items()}
    indexes: Dict[Any, Any] = {}
    # A multi-index also indexes its levels.
    for name in sorted(indexed, key=lambda it: not isinstance(parts[it][1], pandas.MultiIndex)):
        if name in indexes:
            continue
        index: Any
        if isinstance(parts[name][1], pandas.MultiIndex):
            types = {level: variables[level].dtype for level in parts[name][1].names}
            index = xarray.indexes.PandasMultiIndex(parts[name][1], name, types)
        else:
            index = xarray.indexes.PandasIndex.from_variables({name: variables[name]}, options={})
        created = index.create_variables(variables)
        variables.update(created)
        indexes.update(dict.fromkeys(created, index))
    return xarray.Coordinates(variables, indexes)


def build(dec: Decoder, name: str, data: Any, labels: Any = None, *more: Any) -> Any:
    if name == "Variable":
        return build_variable(*data)
    result: Any
    if name == "DataArray":
        variable = build_variable(*data)
        result = xarray.DataArray(variable, build_coordinates(*labels), name=more[0])
        result.encoding = variable.encoding
    else:
        variables = {key: build_variable(*it) for key, it in data.items()}
        result = xarray.Dataset(variables, build_coordinates(*labels))
        result.attrs, result.encoding = more
    return result
