"""Constructs pandas objects from the untrusted plain data that `frames.to_plain` returns."""

from __future__ import annotations

import re
import sys

from .times import named_zone

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, List

FREQUENCY_MAX = 40
RENAMED = {
    "ME": "M", "QE": "Q", "YE": "A", "YS": "AS", "BME": "BM", "BQE": "BQ", "BYE": "BA",
    "BYS": "BAS", "SME": "SM", "h": "H", "bh": "BH", "min": "T", "s": "S", "ms": "L", "us": "U",
    "ns": "N",
}
"""Frequencies' names since pandas 2.2, and before."""
MASKED = {"b": "BooleanArray", "i": "IntegerArray", "u": "IntegerArray", "f": "FloatingArray"}


class Builder:
    """Validates parts before pandas sees them, because it would expand ranges and parse strings."""

    def __init__(self, pandas: Any, warn: Callable[[str], None],
                 check_labels: Callable[[List[Any]], None] = lambda labels: None) -> None:
        self.pandas = pandas
        self.numpy = sys.modules["numpy"]
        self.warn = warn
        self.check_labels = check_labels

    def top_level(self, plain: Any) -> Any:
        """Any pandas object."""
        if type(plain) is not tuple or not plain or type(plain[0]) is not str:
            raise ValueError("a table is malformed")
        kind, *parts = plain
        if kind == "frame":
            return self.frame(*parts)
        if kind == "series":
            return self.series(*parts)
        if kind == "index":
            return self.index(parts[0])
        if kind == "column":
            return self.numbered(*parts).array
        if kind == "dtype":
            return self.numbered(*parts).array.dtype
        if kind == "categories":
            return self.pandas.CategoricalDtype(ordered=parts[0])
        if kind == "scalar":
            return self.numbered(*parts).iloc[0]
        if kind == "between":
            left, right = (self.top_level(end) if type(end) is tuple else end for end in parts[:2])
            return self.pandas.Interval(left, right, parts[2])
        if kind == "missing":
            return self.pandas.NaT if parts == ["NaT"] else self.pandas.NA
        raise ValueError("a table is malformed")

    def frame(self, rows: Any, names: Any, columns: Any) -> Any:
        """A table. Columns are identified by position, because names may repeat."""
        index, labels = self.index(rows), self.index(names)
        if type(columns) is not list or len(labels) != len(columns):
            raise ValueError("a table has different numbers of columns and names")
        parts = dict(enumerate(map(self.numbered, columns)))
        if any(len(part) != len(index) for part in parts.values()):
            raise ValueError("a table has different numbers of rows and labels")
        result = self.pandas.DataFrame(parts, index=self.pandas.RangeIndex(len(index)))
        result.index, result.columns = index, labels
        return result

    def series(self, rows: Any, name: Any, values: Any) -> Any:
        """A column with its index."""
        result = self.numbered(values)
        result.index = self.index(rows)
        result.name = name
        return result

    def numbered(self, plain: Any) -> Any:
        """A column whose rows are numbered."""
        values = self.column(plain)
        return self.pandas.Series(values, dtype=values.dtype)

    def index(self, plain: Any, inner: bool = False) -> Any:
        """An index. An `inner` index must list its values explicitly."""
        kind, name, *parts = self.sequence(plain)
        if kind == "range" and type(parts[0]) is range and not inner:
            return self.pandas.RangeIndex(parts[0], name=name)
        if kind == "levels":
            levels, codes = map(self.sequence, parts)
            if type(name) is not tuple or not len(name) == len(levels) == len(codes):
                raise ValueError("an index has different numbers of names and levels")
            codes = [self.array(code, "i") for code in codes]
            return self.pandas.MultiIndex(list(map(self.labels, levels)), codes, names=name)
        if kind != "values":
            raise ValueError("an index is malformed")
        values = self.column(parts[0])
        index = self.pandas.Index(values, name=name, dtype=values.dtype, tupleize_cols=False)
        if parts[1] is not None:
            self.set_frequency(index, parts[1])
        return index

    def labels(self, plain: Any) -> Any:
        """An index of distinct labels: a level, or the categories of a column."""
        index = self.index(plain, True)
        if index.dtype == object:
            self.check_labels(list(index))
        if not index.is_unique:
            raise ValueError("an index has duplicate labels")
        return index

    def set_frequency(self, index: Any, name: Any) -> None:
        """Sets a frequency by the name that either version of pandas has for it."""
        import warnings

        if type(name) is not str or len(name) > FREQUENCY_MAX or index.dtype.kind not in "mM":
            raise ValueError("a frequency is malformed")
        aliases = {**RENAMED, **{old: new for new, old in RENAMED.items()}}
        other = re.sub("[A-Za-z]+", lambda word: aliases.get(word[0], word[0]), name, count=1)
        # Validating a frequency steps through its multiples of business hours or months.
        slow = re.search(r"\d{4}[\d.\s]*(c|C|b|B|W|L[A-Z]|S[A-Z]|R)", name)
        for candidate in () if slow else (name, other):
            try:
                with warnings.catch_warnings():
                    warnings.simplefilter("ignore")
                    index.freq = candidate
                return
            except ValueError:
                pass
        self.warn(f"an index lost its frequency {name!r}, which this version of pandas rejects")

    def sequence(self, plain: Any) -> Any:
        """A list or tuple."""
        if type(plain) not in (list, tuple):
            raise ValueError("a table is malformed")
        return plain

    def array(self, plain: Any, kinds: str = "") -> Any:
        """A one-dimensional NumPy array, of one of these kinds if any are given."""
        if type(plain) is not self.numpy.ndarray or plain.ndim != 1:
            raise ValueError("a column is malformed")
        if kinds and plain.dtype.kind not in kinds:
            raise ValueError("a column has values of the wrong type")
        return plain

    def column(self, plain: Any) -> Any:
        """A column's values."""
        if type(plain) is not tuple:
            return self.array(plain)
        pandas = self.pandas
        kind, *parts = plain
        if kind in ("str", "string"):
            return self.texts(kind, *parts)
        if kind == "masked":
            values, mask = self.array(parts[1], "biuf"), self.array(parts[2], "b")
            return getattr(pandas.arrays, MASKED[values.dtype.kind])(values, mask)
        if kind == "interval":
            left, right = self.index(parts[0], True), self.index(parts[1], True)
            if left.dtype == object or right.dtype == object:
                raise ValueError("pandas intervals have endpoints of the wrong type")
            return pandas.arrays.IntervalArray.from_arrays(left, right, closed=parts[2])
        if kind == "category":
            codes, labels = self.array(parts[1], "i"), self.labels(parts[0])
            return pandas.Categorical.from_codes(codes, categories=labels, ordered=parts[2])
        if kind == "zone":
            return self.zoned(*parts)
        if kind == "period" and type(parts[1]) is str and len(parts[1]) <= FREQUENCY_MAX:
            numbers = self.array(parts[0], "i")
            return pandas.arrays.PeriodArray(numbers, dtype=pandas.PeriodDtype(parts[1]))
        raise ValueError("a table column has an unknown data type")

    def texts(self, name: str, values: Any) -> Any:
        """A string column. The `str` dtype came with pandas 3; earlier versions use objects."""
        if not set(map(type, self.sequence(values))) <= {str, type(None), self.numpy.str_}:
            values = [self.text(value) for value in values]
        if name == "str" and int(self.pandas.__version__.partition(".")[0]) < 3:
            result = self.numpy.empty(len(values), object)
            result[:] = [self.numpy.nan if text is None else text for text in values]
            return result
        return self.pandas.array(values, dtype=name)

    def text(self, value: Any) -> Any:
        """A cell of a column of texts."""
        if value is not None and not isinstance(value, str):
            raise ValueError("a string column has non-string values")
        return value

    def zoned(self, times: Any, zone: Any) -> Any:
        """Timestamps in a time zone. Given the zone's name, pandas picks its own class for it."""
        if type(zone) is str:
            if zone != "UTC":
                named_zone(zone)  # pandas would open a path after "dateutil/"
        else:
            zone = getattr(zone.tzinfo, "key", zone.tzinfo)
        index = self.pandas.DatetimeIndex(self.array(times, "M"))
        return index.tz_localize("UTC").tz_convert(zone).array
