"""Objects of NumPy, pandas, SciPy, SymPy, mpmath and NetworkX round-trip with their types."""

from __future__ import annotations

import pickle
from typing import Any, List

import pytest
from test_results import assert_mutations_give_value_errors

from manyhands._values import CannotTravel, decode, encode, frames

numpy = pytest.importorskip("numpy")
pandas = pytest.importorskip("pandas")


class Length(numpy.ndarray):  # type: ignore[name-defined,misc]
    unit = "m"


class Survey(pandas.DataFrame):  # type: ignore[name-defined,misc]
    _metadata = ["site"]


def round_trip(value: Any) -> Any:
    """The value after a round trip that must keep its type, sharing and bytes, and not warn."""
    data = encode(value)
    result = decode(data, [Length, Survey], pytest.fail)
    assert type(result) is type(value) and encode(result) == data
    return result


def arrays() -> List[Any]:
    padded = numpy.dtype([("a", "i1"), (("title", "b"), ">f8"), ("c", ">U2", 2)], align=True)
    values = [
        numpy.rec.fromrecords([(1, 2.5)], names="a,b"), numpy.ones(2, padded),
        numpy.rec.fromrecords([(1, 2.5)], names="a,b")[0], numpy.ones(2, "i4,f8,u1")[["f2", "f0"]],
        numpy.array([[1, "a"], [None, 2]], object, order="F"), numpy.ones(2).view(numpy.memmap),
        numpy.ma.array([1, 2], mask=[0, 1], fill_value=7), numpy.ma.array([1], "i1", mask=[0]),
        numpy.ma.array(["a", 1], object, mask=[1, 0]), numpy.ma.array(numpy.ones(1, "i4,f8")),
        numpy.dtype(">i4"), numpy.dtype(object), padded, numpy.dtype(("f4", (2,))),
        [numpy.timedelta64(1, "s"), numpy.timedelta64(1, "D")], numpy.float32, numpy.ma.masked,
        numpy.poly1d([1, 2], variable="z"), numpy.polynomial.Chebyshev([1, 2], [0, 5], [-1, 1]),
    ]
    if hasattr(getattr(numpy, "dtypes", None), "StringDType"):
        values += [numpy.array(["a", None], numpy.dtypes.StringDType(na_object=None))]
    return values


@pytest.mark.parametrize("value", arrays(), ids=lambda value: type(value).__name__)
def test_numpy_values_keep_all_their_parts(value: Any) -> None:
    result = round_trip(value)
    assert repr(result) == repr(value)
    assert getattr(result, "dtype", None) == getattr(value, "dtype", None)


def test_arrays_are_shared_and_may_contain_themselves() -> None:
    numbers, cells = numpy.ones(2), numpy.empty(2, object)
    cells[0], cells[1] = cells, numbers
    result, other = round_trip([cells, numbers])
    assert result[0] is result and result[1] is other


def test_user_subclasses_keep_their_attributes() -> None:
    length, survey = numpy.ones(2).view(Length), Survey({"a": [1]})
    length.unit, survey.site, survey.attrs = "km", "north", {"year": 2024}
    assert round_trip(length).unit == "km"
    result = round_trip(survey)
    assert (result.site, result.attrs, result.a[0]) == ("north", {"year": 2024}, 1)


def test_a_quantity_does_not_lose_its_unit() -> None:
    units = pytest.importorskip("astropy.units")
    assert round_trip(1 * units.km).unit is units.km
    with pytest.raises(CannotTravel, match=r"value\[0\]: the unit pace .*\.to\("):
        encode([1 * units.def_unit("pace", 0.8 * units.m)])


def test_types_whose_size_overflows_are_refused() -> None:
    outside = ("fields", [("a", "<f8", 2**31 - 1)], 8, False, False)
    large = [(name, "|S999999999", ()) for name in "abcde"]
    for tag, kind in ((b"d", outside), (b"t", large), (b"t", "<U999999999")):
        with pytest.raises(ValueError, match="too many bytes"):
            decode(b"\x01A" + tag + encode(kind)[1:])


def test_constructors_cannot_be_made_to_expand_a_value() -> None:
    for huge in (range(10**10), numpy.zeros((10**10, 0)), pandas.RangeIndex(10**10)):
        assert len(round_trip(huge)) == 10**10
        with pytest.raises(ValueError, match="take too long"):
            decode(b"\x01W" + encode(("Random", (2, huge, None)))[1:])


def generators() -> List[Any]:
    kinds = numpy.random.MT19937, numpy.random.PCG64, numpy.random.Philox, numpy.random.SFC64
    return [numpy.random.RandomState(1), *(numpy.random.Generator(kind(1)) for kind in kinds)]


def test_generators_continue_their_stream() -> None:
    for generator in generators():
        generator.normal()
        assert list(round_trip(generator).normal(size=3)) == list(generator.normal(size=3))
    seeds = numpy.random.SeedSequence([1, 2**70]).spawn(2)[1]
    seeds.spawn(3)
    assert round_trip(seeds).spawn(1)[0].generate_state(1) == seeds.spawn(1)[0].generate_state(1)
    state = numpy.random.MT19937(1).state
    state["state"]["pos"] = 10**6
    with pytest.raises(ValueError, match="out of range"):
        decode(b"\x01W" + encode(("MT19937", state, None))[1:])


def tables() -> List[Any]:
    frame = pandas.DataFrame({"a": [1, 2], "b": pandas.Categorical(["x", "y"])})
    frame.attrs["unit"] = ["m"]
    frame.flags.allows_duplicate_labels = False
    return [
        frame, frame["a"], frame.dtypes, pandas.Interval(0, 1.5), pandas.CategoricalDtype(),
        pandas.Timestamp("2024-01-01 00:00:00.000000001", tz="Europe/Berlin"),
        pandas.Index([(1, 2)], tupleize_cols=False), pandas.bdate_range("2024", periods=2),
        pandas.arrays.FloatingArray(numpy.array([1.0, 0.0]), numpy.array([False, True])),
    ]


@pytest.mark.parametrize("value", tables(), ids=lambda value: type(value).__name__)
def test_pandas_values_keep_attrs_and_flags(value: Any) -> None:
    plain = pickle.loads(pickle.dumps(frames.to_plain(value)))
    for result in (round_trip(value), frames.from_plain(plain)):
        assert type(result) is type(value) and repr(result) == repr(value)
        assert getattr(result, "attrs", None) == getattr(value, "attrs", None)
        assert getattr(result, "flags", None) == getattr(value, "flags", None)


def test_tables_keep_shared_cells_and_reject_lossy_values() -> None:
    cell: List[int] = []
    column = pandas.Series([cell, cell])
    first, second, result = round_trip([column, column, cell])
    assert first is second and first[0] is first[1] is result
    assert frames.to_plain(Survey()) is None and frames.to_plain([]) is None
    with pytest.raises(CannotTravel, match="frequency"):
        encode(pandas.bdate_range("2024", periods=3, freq="C", holidays=["2024-01-02"]))
    column.attrs["f"] = print
    with pytest.raises(CannotTravel, match=r'value.attrs\["f"\]'):
        encode(column)


def matrices() -> List[Any]:
    sparse = pytest.importorskip("scipy.sparse")
    forms = "csr", "csc", "coo", "bsr", "dia", "dok", "lil"
    kinds = [getattr(sparse, f"{form}_{kind}") for form in forms for kind in ("matrix", "array")]
    return [kind(numpy.array([[0, 1.5], [2, 0], [0, 0]], "f4")) for kind in kinds]


def test_sparse_matrices_keep_their_format() -> None:
    for matrix in matrices():
        result = round_trip(matrix)
        assert result.dtype == matrix.dtype and (result.toarray() == matrix.toarray()).all()


def scipy_results() -> List[Any]:
    """SciPy results, each with a function that depends on its class."""
    pytest.importorskip("scipy")
    from scipy import integrate, interpolate, optimize, stats  # type: ignore[import-untyped]

    x = numpy.arange(8.0)
    y = x**2
    return [
        (optimize.minimize(lambda v: (v[0] - 1) ** 4, [0.5], bounds=[(0, 2)]),
         lambda result: (result.x, result.hess_inv.todense(), result.hess_inv @ [1])),
        (optimize.root_scalar(lambda v: v - 1, bracket=[0, 3]), lambda result: result.root),
        (optimize.linprog([1, 1]), lambda result: result.lower.marginals),
        (stats.linregress(x, y), lambda result: (*result, result.intercept_stderr)),
        (stats.ttest_1samp(y, 1), lambda result: (result.df, result.confidence_interval())),
        (stats.pearsonr(x, y), lambda result: result.confidence_interval()),
        (stats.binomtest(3, 10), lambda result: result.proportion_ci()),
        (stats.bootstrap((x,), numpy.mean, n_resamples=50),
         lambda result: result.confidence_interval),
        (stats.tukey_hsd(x, y), lambda result: result.statistic),
        (stats.describe(x), lambda result: result.minmax),
        (stats.kstest(x, "norm"), lambda result: result.statistic_sign),
        *(
            (integrate.solve_ivp(lambda t, v: -v, [0, 1], [1.0], method, dense_output=True),
             lambda result: result.sol(0.5))
            for method in ("RK45", "DOP853", "BDF", "Radau", "LSODA")
        ),
        (interpolate.CubicSpline(x, [x, y], axis=1), lambda result: result([0.5, 1.5, 9], 1)),
        (interpolate.make_interp_spline(x, [x, y], axis=1), lambda result: result([0.5, 1.5, 9])),
    ]


def test_scipy_results_keep_their_methods() -> None:
    for result, use in scipy_results():
        assert repr(use(round_trip(result))) == repr(use(result))


def expressions() -> List[Any]:
    sympy = pytest.importorskip("sympy")
    x, y = sympy.symbols("x y")
    n, f = sympy.Symbol("n", integer=True, positive=True), sympy.Function("f", real=True)
    a, b = sympy.symbols(r"\alpha_{1} b'", commutative=False)
    return [
        x, n, f, sympy.Dummy("d"), a * b - b * a, sympy.Float("0.1", 50), sympy.Float(0),
        sympy.Rational(-2, 3), sympy.sqrt(2) * sympy.pi + sympy.I * sympy.E, -sympy.oo, sympy.nan,
        sympy.sin(x) ** 2 + sympy.exp(-x) / 2 + sympy.besselj(n, x), f(x).diff(x, 2), sympy.true,
        sympy.Integral(x, (x, 0, y)), sympy.Sum(1 / n**2, (n, 1, sympy.oo)), sympy.Eq(x, 1),
        sympy.Piecewise((x, (x > 0) & (y <= 1)), (0, True)), sympy.Max(x, y), x ^ y, ~x | y,
        sympy.Limit(1 / x, x, 0), sympy.series(sympy.cos(x), x), sympy.Lambda(x, x + 1),
        sympy.solveset(sympy.sin(x), x), sympy.Interval.open(0, 1) | sympy.FiniteSet(3, 4),
        sympy.hyper([1], [2], x), sympy.Range(5), sympy.S.Reals, sympy.Add(x, x, evaluate=False),
        sympy.Matrix([[x, 0], [1, y]]), sympy.ImmutableMatrix([1, 2]), sympy.eye(2) / 3,
        sympy.SparseMatrix(3, 2, {(1, 1): x}), sympy.ImmutableSparseMatrix([[0.5]]), {x: 1, y: n},
    ]


def test_sympy_expressions_round_trip_unevaluated() -> None:
    sympy = pytest.importorskip("sympy")
    y, z = sympy.symbols("y z")
    for value in expressions():
        result = round_trip(value)
        assert result == value and sympy.srepr(result) == sympy.srepr(value)
        if isinstance(value, (sympy.Basic, sympy.MatrixBase)):
            assert result.subs(y, z).doit() == value.subs(y, z).doit()
    assert round_trip(sympy.Symbol("n", positive=True)).is_positive
    huge = sympy.factorial(sympy.Pow(10, 10**12, evaluate=False), evaluate=False)
    assert round_trip(huge) == huge


def test_sympy_messages_cannot_name_code() -> None:
    sympy = pytest.importorskip("sympy")
    with pytest.raises(CannotTravel, match="as_expr"):
        encode(sympy.Poly(sympy.Symbol("x")))
    tuples = [("()", "Tuple", (index, index), None) for index in range(60)]
    for table in (
        [("Symbol", "print(1)", ())], [("Function", "exec", ())], [("()", "sympify", (), None)],
        [("Integer", "1+1")], [("Integer", 1), *tuples],
    ):
        with pytest.raises(ValueError):
            decode(b"\x01V" + encode((table, 0))[1:])


def precise_numbers() -> List[Any]:
    mpmath = pytest.importorskip("mpmath")
    with mpmath.workdps(60):
        third = mpmath.mpf(-1) / 3
        return [third, mpmath.mpc(third, 0), mpmath.inf, mpmath.matrix([[third, 0], [1j, 2]])]


def test_mpmath_numbers_keep_more_digits_than_the_working_precision() -> None:
    for value in precise_numbers():
        assert round_trip(value) == value


def networks() -> List[Any]:
    networkx = pytest.importorskip("networkx")
    result = []
    for kind in (networkx.Graph, networkx.DiGraph, networkx.MultiGraph, networkx.MultiDiGraph):
        graph = kind(name="net")
        graph.add_nodes_from([3, "b", (1, 2)], colour="red")
        graph.add_edges_from([((1, 2), "b"), ("b", 3), (3, 3), ("b", 3)], weight=0.5)
        list(graph.edges), list(graph.degree)
        result.append(graph)
    return result


def test_graphs_keep_attributes_order_and_shared_edge_data() -> None:
    networkx = pytest.importorskip("networkx")
    for graph in networks():
        result = round_trip(graph)
        assert networkx.utils.graphs_equal(result, graph) and repr(result.adj) == repr(graph.adj)
        assert result._adj["b"][3] is getattr(result, "_pred", result._adj)[3]["b"]
        result.add_edge(7, 8)
        assert networkx.shortest_path(result, 7, 8) == [7, 8]
        with pytest.raises(CannotTravel, match="copy"):
            encode(graph.subgraph([3]))
        with pytest.raises(networkx.NetworkXError, match="Frozen"):
            round_trip(networkx.freeze(graph)).add_node(9)


@pytest.mark.filterwarnings("ignore")
def test_mutated_messages_give_values_or_value_errors() -> None:
    results = [result for result, _ in scipy_results()]
    values = [*arrays(), *generators(), *tables(), *matrices(), *results, *expressions()]
    assert_mutations_give_value_errors([*values, *precise_numbers(), *networks()], 4000)
