"""The same programs on a real `ProcessPoolExecutor` and on the grid."""

import collections
import dataclasses
import datetime
import decimal
import enum
import fractions
import os
import subprocess
import sys
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

import manyhands
from manyhands._runtime import runtimes
from programs.harness import outline

pytestmark = pytest.mark.long

PROGRAMS = Path(__file__).parent / "programs"
SCRIPTS = sorted({path.stem for path in PROGRAMS.glob("*.py")} - {"harness"})


def compare(script, grid, folder, **variables):
    package = str(Path(manyhands.__file__).parents[1])
    environment = dict(os.environ, PROFILE=grid.profile, PYTHONPATH=package, **variables)
    command = [sys.executable, "-B", str(PROGRAMS / f"{script}.py")]
    process = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)
    output = process.stdout + process.stderr
    assert process.returncode == 0 and process.stdout.endswith(" compared\n"), output


@pytest.mark.parametrize("script", SCRIPTS)
def test_script_matches_process_pool(private, script, tmp_path):
    has_numpy = any(runtime.is_first_party and "numpy" in runtime.modules for runtime in runtimes())
    if script in ("arrays", "floating_point") and not has_numpy:
        pytest.skip("the project's own NumPy runtime is not installed")
    compare(script, private, tmp_path)


@pytest.mark.parametrize("script", ["classes", "functions", "files", "scientific"])
def test_fallback_runtime_matches_process_pool(private, script, tmp_path):
    compare(script, private, tmp_path, MANYHANDS_RUNTIMES="")


class Colour(enum.Enum):
    RED = 1
    BLUE = "blue"


class Node:
    pass


class Slotted:
    __slots__ = ("left", "right")


class Genome(list):
    pass


class Table(dict):
    pass


@dataclasses.dataclass(eq=False)
class Box:
    content: object = None


Pair = collections.namedtuple("Pair", "first second")

KINDS = (list, dict, Node, Slotted, Genome, Table, Box, collections.deque, collections.OrderedDict)

ATOMS = st.one_of(
    st.none(),
    st.booleans(),
    st.integers(),
    st.floats(),
    st.complex_numbers(),
    st.text(max_size=5),
    st.binary(max_size=5),
    st.decimals(allow_nan=False),
    st.fractions(),
    st.datetimes(),
    st.timedeltas(),
    st.sampled_from(Colour),
    st.frozensets(st.integers(), max_size=3),
)


@st.composite
def graphs(draw):
    """Containers and objects that refer to one another in any way, cycles included."""
    nodes = [kind() for kind in draw(st.lists(st.sampled_from(KINDS), min_size=1, max_size=7))]
    plain = st.one_of(ATOMS, st.integers(0, len(nodes) - 1).map(nodes.__getitem__))
    values = st.one_of(plain, st.tuples(plain, plain), st.builds(Pair, plain, plain))
    for node in nodes:
        for name in draw(st.lists(st.sampled_from(["left", "right"]), max_size=3)):
            if isinstance(node, dict):
                node[name] = draw(values)
            elif isinstance(node, (list, collections.deque)):
                node.append(draw(values))
            else:
                setattr(node, name, draw(values))
    return nodes[0], nodes[-1]


def inspect(first, second):
    """Returns an outline of the received arguments, and the arguments themselves."""
    (
        KINDS,
        Colour,
        Pair,
        decimal.Decimal,
        fractions.Fraction,
        datetime.datetime,
    )  # referencing every class gives all calls the same program
    return outline((first, second)), (first, second)


@pytest.fixture(scope="module")
def pool():
    with ProcessPoolExecutor(1) as pool:
        yield pool


@settings(max_examples=30, deadline=None, derandomize=True, suppress_health_check=list(HealthCheck))
@given(st.lists(graphs(), min_size=1, max_size=12))
def test_object_graphs_arrive_and_return_as_with_a_pool(private, pool, pairs):
    expected = pool.map(inspect, *zip(*pairs))
    result = private.map(inspect, *zip(*pairs), chunksize=len(pairs))
    for (arrived, returned), (pool_arrived, pool_returned) in zip(result, expected):
        assert arrived == pool_arrived
        assert outline(returned) == outline(pool_returned)
