"""Astropy's units, quantities, times, sky coordinates and tables."""

from __future__ import annotations

import fractions
import importlib
import re
from typing import TYPE_CHECKING, Any, Callable, Dict, Tuple

import numpy
from astropy import units

from ..refusal import CannotTravel
from ..untrusted import imported_class
from . import expect

if TYPE_CHECKING:
    from ..decoder import Decoder

QUANTITIES = {
    "units": "Quantity Magnitude Dex Decibel",
    "coordinates": "Angle Distance Latitude Longitude",
}
OTHERS = {
    "units": "MagUnit DexUnit DecibelUnit",
    "coordinates": "EarthLocation SkyCoord",
    "table": "Column MaskedColumn QTable Table",
    "time": "Time TimeDelta",
}
MODULES = {name: f"astropy.{module}" for table in (QUANTITIES, OTHERS)
           for module, names in table.items() for name in names.split()}
"""The public module of each class."""

UNIT_MODULES = ("units", "units.imperial", "cosmology.units", "units.cds")
POWER_MAX = 1000

FORMAT = re.compile(r"(%|\{0?:)?[-+ <>^#]{0,2}\d{0,3},?(\.\d{1,2})?[a-zA-Z%]?\}?")
"""A column's format. Others could read attributes, or pad without bound."""

Parts = Tuple[Any, ...]


def is_supported(kind: type) -> bool:
    name = kind.__name__
    if name in MODULES:
        return imported_class(MODULES[name], name) is kind
    is_coordinate_data = kind.__module__.startswith("astropy.coordinates.representation")
    return is_coordinate_data or issubclass(kind, (units.NamedUnit, units.CompositeUnit))


def named_unit(module: str, name: str) -> Any:
    """A predefined unit, or None."""
    expect(module in UNIT_MODULES, "a unit is malformed")
    unit = vars(importlib.import_module(f"astropy.{module}")).get(name)
    return unit if isinstance(unit, units.NamedUnit) else None


def split_unit(unit: Any) -> Parts:
    if isinstance(unit, units.CompositeUnit):
        return "CompositeUnit", unit.scale, unit.bases, unit.powers
    for module in UNIT_MODULES:
        for name in unit.names:
            known = named_unit(module, name)
            if known is not None and known == unit:
                return "NamedUnit", module, name
    raise CannotTravel(f"the unit {unit} is not one of Astropy's; convert it with .to(...)")


def split_column(column: Any) -> Dict[str, Any]:
    """What a table knows about a column of any class."""
    info = {key: getattr(column.info, key) for key in ("name", "format", "description", "meta")}
    if info["format"] is not None and not FORMAT.fullmatch(str(info["format"])):
        raise CannotTravel(f"the format of the column {info['name']} cannot be sent; use one "
                           "such as '.3f'")
    return info


def split_coordinates(value: Any) -> Parts:
    frame = value.frame
    if not type(frame).__module__.startswith("astropy.") or "origin" in frame.frame_attributes:
        raise CannotTravel("its frame cannot be sent; return its .icrs")
    names = [it for it in frame.frame_attributes if not frame.is_frame_attr_default(it)]
    attributes = {it: getattr(value, it) for it in (*names, *sorted(value._extra_frameattr_names))}
    for name, attribute in attributes.items():
        if hasattr(attribute, "frame_attributes"):
            attributes[name] = type(value)(attribute)
    shown = (frame.representation_type.__name__, frame.differential_type.__name__)
    return type(frame).__name__, frame.data, shown, attributes


def split(value: Any, warn: Callable[[str], None]) -> Parts:
    name = type(value).__name__
    if isinstance(value, units.UnitBase):
        return split_unit(value)
    if name not in MODULES:
        components = [getattr(value, it) for it in value.components]
        return "Representation", name, components, dict(getattr(value, "differentials", {}))
    if name.endswith("Unit"):
        return name, value.physical_unit, value.function_unit
    if name == "EarthLocation":
        return name, value.geocentric, value.ellipsoid
    if name == "SkyCoord":
        return (name, *split_coordinates(value))
    if name.endswith("Column"):
        return name, value.data, value.unit, split_column(value)
    if name.endswith("Table"):
        if value.indices or value.groups.keys is not None:
            warn("a table was returned without its indices and groups")
        return name, [(it, split_column(it)) for it in value.itercols()], value.meta, value.masked
    if name.startswith("Time"):
        shown = value.format, value.precision, value.out_subfmt
        return name, value.jd1, value.jd2, value.scale, getattr(value, "location", None), shown
    return name, value.view(numpy.ndarray), value.unit, getattr(value, "wrap_angle", None)


def checked_unit(unit: Any) -> Any:
    """Refuses text, which Astropy would parse."""
    expect(isinstance(unit, (units.UnitBase, units.FunctionUnitBase)), "a unit is malformed")
    return unit


def coordinates_class(name: str, base: str) -> Any:
    module = importlib.import_module("astropy.coordinates")
    kind = imported_class(module.__name__, name)
    expect(kind and issubclass(kind, getattr(module, base)), "coordinates have an unknown class")
    return kind


def build_composite_unit(scale: Any, bases: Any, powers: Any) -> Any:
    for power in powers:
        is_number = isinstance(power, (int, float, fractions.Fraction))
        expect(is_number and abs(power) <= POWER_MAX, "a unit's power is malformed")
    return units.CompositeUnit(scale * 1.0, list(map(checked_unit, bases)), powers)


def build_representation(name: str, components: Any, differentials: Any) -> Any:
    expect(all(isinstance(it, units.Quantity) and it.shape == components[0].shape
               for it in components), "coordinates are malformed")
    result = coordinates_class(name, "BaseRepresentationOrDifferential")(*components)
    return result.with_differentials(differentials) if differentials else result


def build_coordinates(kind: Any, frame: str, data: Any, shown: Any, attributes: Any) -> Any:
    base = "BaseRepresentationOrDifferential"
    expect(isinstance(data, coordinates_class(base, base)), "coordinates are malformed")
    system = coordinates_class(frame, "BaseCoordinateFrame")
    own = {name: attributes.pop(name) for name in system.frame_attributes if name in attributes}
    result = kind(system(data, **own), **attributes)
    result.frame.set_representation_cls(*(coordinates_class(it, base) for it in shown))
    return result


def describe_column(column: Any, info: Dict[str, Any]) -> Any:
    expect(info["format"] is None or FORMAT.fullmatch(info["format"]), "a format is malformed")
    for key in ("name", "format", "description", "meta"):
        setattr(column.info, key, info[key])
    return column


def build_time(kind: Any, days: Any, fraction: Any, scale: Any, location: Any, shown: Any) -> Any:
    expect(numpy.shape(days) == numpy.shape(fraction), "a time is malformed")
    place = {} if location is None else {"location": location}
    result = kind(days, fraction, format="jd", scale=scale, **place)
    result.format, result.precision, result.out_subfmt = shown
    return result


def build(dec: Decoder, name: str, *parts: Any) -> Any:
    if name == "NamedUnit":
        return checked_unit(named_unit(*parts))
    if name == "CompositeUnit":
        return build_composite_unit(*parts)
    if name == "Representation":
        return build_representation(*parts)
    kind = getattr(importlib.import_module(MODULES[name]), name)
    if name.endswith("Unit"):
        return kind(*map(checked_unit, parts))
    if name == "EarthLocation":
        position = build_representation("CartesianRepresentation", parts[0], None)
        location = kind.from_geocentric(*position.xyz)
        location.ellipsoid = parts[1]
        return location
    if name == "SkyCoord":
        return build_coordinates(kind, *parts)
    if name.startswith("Time"):
        return build_time(kind, *parts)
    if name.endswith("Table"):
        columns, meta, is_masked = parts
        expect(len({len(it) for it, _ in columns}) <= 1, "a table's columns differ in length")
        return kind([describe_column(*it) for it in columns], meta=meta, masked=is_masked)
    data, unit, extra = parts
    expect(type(data) in (numpy.ndarray, numpy.ma.MaskedArray), f"a {name} is malformed")
    if name.endswith("Column"):
        return describe_column(kind(data, unit=None if unit is None else checked_unit(unit)), extra)
    options = {"Longitude": {"wrap_angle": extra}, "Distance": {"allow_negative": True}}
    return kind(data, checked_unit(unit), dtype=data.dtype, **options.get(name, {}))
