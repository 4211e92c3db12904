"""Sends the accessors and methods that a script has added to the classes of pandas and xarray."""

from __future__ import annotations

import types
from typing import Any

from .._sandbox import definitions, objects
from .._values.records import is_library
from . import library
from .program import Program, Step

REGISTRARS = {
    ("pandas", "DataFrame"): "api.extensions.register_dataframe_accessor",
    ("pandas", "Series"): "api.extensions.register_series_accessor",
    ("pandas", "Index"): "api.extensions.register_index_accessor",
    ("xarray", "DataArray"): "register_dataarray_accessor",
    ("xarray", "Dataset"): "register_dataset_accessor",
    ("xarray", "DataTree"): "register_datatree_accessor",
}
"""The classes that can be extended, each with the function that registers an accessor."""


def add_steps(program: Program) -> None:
    """Adds the extensions whose names the program's functions use."""
    for (package, class_name), registrar in REGISTRARS.items():
        owner = library.get(package, class_name)
        if not isinstance(owner, type):
            continue
        for name in sorted((program.attributes | program.texts) & vars(owner).keys()):
            label, value = f"{class_name}.{name}", vars(owner)[name]
            accessor = getattr(value, "_accessor", None)
            if isinstance(accessor, type) and accessor.__module__.partition(".")[0] != package:
                arguments = (library.get(package, registrar), owner, name, accessor)
                step = Step(label, objects.register_accessor, arguments)
            elif is_own_method(value):
                step = Step(label, definitions.assign, (owner, name, value))
            else:
                continue
            program.globals.setdefault((id(owner), name), step)


def is_own_method(value: Any) -> bool:
    """Whether the value is a function or a property of the scientist's."""
    function = value.fget if isinstance(value, property) else value
    if not isinstance(function, types.FunctionType):
        return False
    return not is_library(str(function.__globals__.get("__name__")))
