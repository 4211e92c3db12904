"""Encodes pandas objects as plain arrays and a description of their structure."""

from __future__ import annotations

import datetime
import sys

from .frame_builder import Builder
from .hashing import check_keys, read_pairs
from .libraries import required
from .refusal import CannotTravel
from .times import is_pytz

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Dict, Optional, Tuple

    from .decoder import Decoder, Reading
    from .encoder import Encoder, Writer, Writing


def is_supported(kind: type) -> bool:
    """Whether a type is one of pandas' own tables, indexes, arrays, scalars or dtypes."""
    pandas = sys.modules.get("pandas")
    if kind.__module__.partition(".")[0] != "pandas" or pandas is None:
        return False
    extensions = pandas.api.extensions
    scalars = pandas.Timestamp, pandas.Timedelta, pandas.Period, pandas.Interval
    families = pandas.Index, extensions.ExtensionArray, extensions.ExtensionDtype, *scalars
    exact = pandas.DataFrame, pandas.Series, type(pandas.NaT), type(pandas.NA)
    return kind in exact or issubclass(kind, families)


def to_plain(value: Any) -> Optional[Tuple[Any, ...]]:
    """A pandas object as Python objects and NumPy arrays; None for other types and subclasses."""
    if not is_supported(type(value)):
        return None
    parts = plain_data(sys.modules["pandas"], value)
    if is_annotated(value):
        return "annotated", parts, value.flags.allows_duplicate_labels, value.attrs
    return parts


def from_plain(parts: Any) -> Any:
    """The pandas object for a result of `to_plain`. Warns if this pandas lacks a frequency."""
    import warnings

    if parts[0] == "annotated":
        return annotate(from_plain(parts[1]), *parts[2:])
    return Builder(load(), warnings.warn).top_level(parts)


def is_annotated(value: Any) -> bool:
    """Whether a value is a table or column with `attrs` or flags."""
    pandas = sys.modules["pandas"]
    if not isinstance(value, (pandas.DataFrame, pandas.Series)):
        return False
    return bool(value.attrs) or not value.flags.allows_duplicate_labels


def writer_for(kind: type) -> Optional[Writer]:
    """The writer for a type of pandas."""
    return write if is_supported(kind) else None


def write(enc: Encoder, value: Any) -> Optional[Writing]:
    """Writes a table, a column, an index, a scalar or a dtype."""
    pandas = sys.modules["pandas"]
    mutable = pandas.DataFrame, pandas.Series, pandas.api.extensions.ExtensionArray
    if isinstance(value, mutable) and enc.seen(value):
        return None
    annotated = is_annotated(value)
    enc.out += b"H" if annotated else b"G"
    enc.parts(value, plain_data(pandas, value))
    return write_annotations(enc, value) if annotated else None


def write_annotations(enc: Encoder, value: Any) -> Writing:
    """Writes flags and `attrs`."""
    enc.write(bool(value.flags.allows_duplicate_labels))
    try:
        yield from enc.pairs(value.attrs)
    except CannotTravel as error:
        error.add_step(".attrs")
        raise


def plain_data(pandas: Any, value: Any) -> Tuple[Any, ...]:
    """A pandas object without its `attrs` and flags."""
    if isinstance(value, pandas.DataFrame):
        bare = pandas.DataFrame(value)  # selecting a column would copy `attrs`
        columns = [plain_column(pandas, bare.iloc[:, at].array) for at in range(bare.shape[1])]
        return "frame", plain_index(pandas, bare.index), plain_index(pandas, bare.columns), columns
    if isinstance(value, pandas.Series):
        index = plain_index(pandas, value.index)
        return "series", index, value.name, plain_column(pandas, value.array)
    if isinstance(value, pandas.Index):
        return "index", plain_index(pandas, value)
    if isinstance(value, pandas.api.extensions.ExtensionArray):
        return "column", plain_column(pandas, value)
    if isinstance(value, pandas.CategoricalDtype) and value.categories is None:
        return "categories", value.ordered
    if isinstance(value, pandas.api.extensions.ExtensionDtype):
        return "dtype", plain_column(pandas, pandas.array([], dtype=value))
    if value is pandas.NaT or value is pandas.NA:
        return "missing", "NaT" if value is pandas.NaT else "NA"
    if isinstance(value, pandas.Interval):
        ends = [to_plain(end) or end for end in (value.left, value.right)]
        return "between", ends[0], ends[1], value.closed
    return "scalar", plain_column(pandas, pandas.array([value]))


def plain_frequency(pandas: Any, index: Any) -> Optional[str]:
    """The name of an index's frequency."""
    if not isinstance(index, (pandas.DatetimeIndex, pandas.TimedeltaIndex)) or index.freq is None:
        return None
    try:
        if pandas.tseries.frequencies.to_offset(index.freqstr) == index.freq:
            return str(index.freqstr)
    except ValueError:
        pass
    raise CannotTravel(f"an index with the frequency {index.freq} cannot be sent; set freq to None")


def plain_index(pandas: Any, index: Any, inner: bool = False) -> Any:
    """An index as plain data. An `inner` range is written in full, because pandas would expand it.
    """
    if isinstance(index, pandas.RangeIndex) and not inner:
        return "range", index.name, range(index.start, index.stop, index.step)
    if isinstance(index, pandas.MultiIndex):
        levels = [plain_index(pandas, level, True) for level in index.levels]
        codes = [as_numpy(level).astype("<i8") for level in index.codes]
        return "levels", tuple(index.names), levels, codes
    frequency = plain_frequency(pandas, index)
    is_range = isinstance(index, pandas.RangeIndex)
    values = as_numpy(index) if is_range else plain_column(pandas, index.array)
    return "values", index.name, values, frequency


def plain_zone(zone: Any) -> Any:
    """A zone's name, for which each version of pandas picks its own class, or a time in it."""
    name = getattr(zone, "zone" if is_pytz(type(zone)) else "key", None)
    return name if isinstance(name, str) else datetime.time(tzinfo=zone)


def as_numpy(values: Any) -> Any:
    """A NumPy array of these values."""
    return sys.modules["numpy"].asarray(values)


def plain_column(pandas: Any, array: Any) -> Any:
    """A column as a NumPy array, or as a tuple of its kind and parts."""
    kind = array.dtype
    name = type(kind).__name__
    if isinstance(kind, sys.modules["numpy"].dtype) or name in ("NumpyEADtype", "PandasDtype"):
        return as_numpy(array)
    if name == "CategoricalDtype":
        codes = as_numpy(array.codes).astype("<i8")
        return "category", plain_index(pandas, array.categories, True), codes, bool(array.ordered)
    if name == "StringDtype":
        cells = zip(array.tolist(), pandas.isna(array))
        return str(kind), [None if is_missing else text for text, is_missing in cells]
    if name == "DatetimeTZDtype":
        times = as_numpy(array.tz_convert("UTC").tz_localize(None))
        return "zone", times, plain_zone(kind.tz)
    if name == "PeriodDtype":
        return "period", as_numpy(array.asi8), str(kind)[len("period["):-1]
    if name == "IntervalDtype":
        left, right = plain_index(pandas, array.left, True), plain_index(pandas, array.right, True)
        return "interval", left, right, array.closed
    if hasattr(array, "_mask") and hasattr(kind, "numpy_dtype"):
        values = array.to_numpy(kind.numpy_dtype, na_value=kind.numpy_dtype.type(0))
        return "masked", kind.name, values, as_numpy(pandas.isna(array))
    raise CannotTravel(f"a column of type {kind} cannot be sent; convert it with astype")


def load() -> Any:
    return required("pandas", "a pandas table")


def read(dec: Decoder) -> Any:
    """Reads a pandas object without `attrs` and flags."""
    at = dec.at - 1
    builder = Builder(load(), dec.warn, lambda labels: check_keys(dec, labels))
    parts = dec.parts(table=True)
    result = builder.top_level(parts)
    if parts[0] in ("frame", "index"):
        dec.charge_implicit(len(result))
    return dec.memoize(at, result) if parts[0] in ("frame", "series", "column") else result


def read_annotated(dec: Decoder) -> Reading:
    """Reads a table or column with `attrs` and flags."""
    result = read(dec)
    duplicates = dec.parts()
    if duplicates is False:
        for axis in result.axes:
            if type(axis) is load().Index and axis.dtype == object:
                check_keys(dec, list(axis))
    return annotate(result, duplicates, (yield from read_pairs(dec, {})))


def annotate(result: Any, duplicates: Any, attrs: Dict[Any, Any]) -> Any:
    """Sets flags and `attrs`."""
    if type(result) not in (load().DataFrame, load().Series):
        raise ValueError("`attrs` is set on a value that is not a DataFrame or Series")
    if duplicates is False:
        if not all(axis.is_unique for axis in result.axes):
            raise ValueError("a table has duplicate labels although its flags forbid them")
        result.flags.allows_duplicate_labels = False
    result.attrs = attrs
    return result
