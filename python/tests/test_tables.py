"""NumPy arrays and pandas tables round-trip with their types, shapes and indexes."""

from __future__ import annotations

import math
from typing import Any

import pytest

from manyhands._values import CannotTravel, decode, encode
from sandbox import packed

numpy = pytest.importorskip("numpy")

ARRAYS = {
    "ints": numpy.arange(6, dtype="i2").reshape(2, 3),
    "columns first": numpy.asfortranarray(numpy.arange(6.0).reshape(2, 3)),
    "strided": numpy.arange(20)[::3],
    "no axes": numpy.array(1.5),
    "empty": numpy.zeros((0, 3), "f4"),
    "truth": numpy.array([True, False]),
    "complex": numpy.array([1 + 2j], "c8"),
    "text": numpy.array(["a", "bcd", "é"]),
    "bytes": numpy.array([b"a", b"bcd"]),
    "days": numpy.array(["2024-01-01", "NaT"], "M8[D]"),
    "spans": numpy.array([1, 2], "m8[25s]"),
    "fields": numpy.array([(1, 2.5, "x", [1, 2])],
                          [("a", "i4"), ("b", "f8"), ("c", "U2"), ("d", "i2", 2)]),
    "objects": numpy.array([[1, "a"], [None, 2.5]], dtype=object),
}


@pytest.mark.parametrize("array", ARRAYS.values(), ids=ARRAYS)
def test_array_round_trips(array: Any) -> None:
    data = encode(array)
    decoded = decode(data)
    assert decoded.dtype == array.dtype and decoded.shape == array.shape
    assert numpy.array_equal(decoded, array) or array.dtype.kind in "M"
    assert decoded.flags.f_contiguous == array.flags.f_contiguous or array.ndim == 1
    assert decoded.flags.writeable and encode(decoded) == data


def test_encoding_ignores_byte_order_and_padding() -> None:
    assert encode(numpy.arange(3, dtype=">i4")) == encode(numpy.arange(3, dtype="<i4"))
    gaps = numpy.dtype([("a", "i1"), ("b", "f8")], align=True)
    one, other = (numpy.frombuffer(bytes([fill]) * 32, gaps).copy() for fill in (0, 255))
    one["a"], other["a"], one["b"], other["b"] = 1, 1, math.nan, -math.nan
    assert encode(one) == encode(other)
    with pytest.raises(CannotTravel, match="differs between machines"):
        encode({"x": numpy.zeros(1, "g")})


@pytest.mark.filterwarnings("ignore:the matrix subclass")
def test_scalars_dtypes_and_masks_round_trip() -> None:
    values = [numpy.float64(1.5), numpy.int8(-1), numpy.bool_(True), numpy.datetime64("2024-01-01"),
              numpy.str_("a")]
    decoded = decode(encode(values))
    assert decoded == values and list(map(type, decoded)) == list(map(type, values))
    same = [numpy.float32(number) for number in range(5)]
    assert decode(encode(same)) == same and type(decode(encode(same))[0]) is numpy.float32
    assert decode(encode(numpy.dtype("f4"))) == numpy.dtype("f4")
    masked = numpy.ma.array([1, 2, 3], mask=[False, True, False])
    assert decode(encode(masked)).sum() == 4
    assert type(decode(encode(numpy.matrix([[1, 2]])))) is numpy.matrix


def test_shape_larger_than_the_data_is_rejected() -> None:
    data = encode(numpy.zeros(4, "u1"))
    assert data.count(b"\x04") == 2
    with pytest.raises(ValueError, match="size does not match"):
        decode(data.replace(b"b\x01\x04", b"b\x01\x7f"))


def test_large_values_take_little_more_than_their_memory() -> None:
    array, numbers = numpy.ones(1_000_000), [0.5] * 1_000_000
    assert len(encode(array)) == 8_000_000 + 20
    assert len(encode(numbers)) == 8_000_000 + 6
    assert len(encode([(1, 0.5)] * 1_000_000)) == 9_000_000 + 13


def tables() -> Any:
    pandas = pytest.importorskip("pandas")
    index = pandas.date_range("2024-01-01", periods=3, freq="D", tz="Europe/Berlin", name="day")
    columns = {
        "float": [1.5, math.nan, 2.5], "int": [1, 2, 3], "text": ["a", None, "c"],
        "mixed": [1, "a", None],
        "kind": pandas.Categorical(["x", "y", "x"], ordered=True),
        "maybe": pandas.array([1, None, 3], dtype="Int64"),
        "time": pandas.to_datetime(["2024-01-01", None, "2024-01-03"]), "zone": index,
        "string": pandas.array(["a", None, "b"], "string"),
        "month": pandas.period_range("2024-01", periods=3, freq="M"),
        "range": pandas.interval_range(0, 3),
    }
    frame = pandas.DataFrame(columns, index=index)
    return pandas, frame


def test_data_frame_round_trips() -> None:
    pandas, frame = tables()
    data = encode(frame)
    pandas.testing.assert_frame_equal(decode(data), frame)
    assert encode(decode(data)) == data
    twice = pandas.DataFrame([[1, 2], [3, 4]], columns=["a", "a"])
    pandas.testing.assert_frame_equal(decode(encode(twice)), twice)
    pandas.testing.assert_frame_equal(decode(encode(pandas.DataFrame())), pandas.DataFrame())
    grouped = frame.reset_index().groupby(["int", "float"])[["int"]].sum()
    pandas.testing.assert_frame_equal(decode(encode(grouped)), grouped)


def test_short_message_cannot_allocate_a_large_table() -> None:
    pandas, _ = tables()
    huge = range(10**11)
    column = ("interval", ("range", None, huge), ("range", None, huge), "right")
    for part in (("column", column), ("index", ("levels", ("a",), [("range", None, huge)], [huge])),
                 ("column", ("str", huge))):
        with pytest.raises(ValueError):
            decode(b"\x01G" + encode(part)[1:])


def test_series_indexes_and_scalars_round_trip() -> None:
    pandas, frame = tables()
    for name in frame:
        pandas.testing.assert_series_equal(decode(encode(frame[name])), frame[name])
    pandas.testing.assert_index_equal(decode(encode(frame.index)), frame.index)
    scalars = [frame.index[0], pandas.Timedelta("1h"), pandas.NaT, pandas.NA,
               pandas.Period("2024-01"), pandas.Interval(0, 1)]
    decoded = decode(encode(scalars))
    assert list(map(str, decoded)) == list(map(str, scalars))
    assert list(map(type, decoded)) == list(map(type, scalars))


def test_sparse_matrix_round_trips_and_is_bounds_checked() -> None:
    sparse = pytest.importorskip("scipy.sparse")
    for kind in (sparse.csr_matrix, sparse.csc_matrix, sparse.coo_matrix, sparse.lil_matrix):
        matrix = kind([[0, 1.5], [2, 0], [0, 0]])
        data = encode([matrix])
        [decoded] = decode(data)
        assert (decoded.toarray() == matrix.toarray()).all() and decoded.format == matrix.format
    parts = ("csr_matrix", (1, 2), numpy.ones(1), numpy.array([7]), numpy.array([0, 1]))
    with pytest.raises(ValueError):
        decode(b"\x01Y" + encode(parts)[1:])


def test_table_argument_selects_a_runtime_with_pandas() -> None:
    table = pytest.importorskip("pandas").DataFrame({"x": [1]})
    bundle, _ = packed(len, table)
    assert "pandas" in bundle.choice.needs
