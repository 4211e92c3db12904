"""Functions are sent to the sandbox together with everything that they use."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import enum
import functools
import linecache
import logging
import math
import os
import random
import re
import sys
import types
from pathlib import Path
from typing import Any, Callable, ClassVar, Dict, Iterator, List, NamedTuple

import pytest

import lab
import lab.orbit
from lab.orbit import clipped, period
from manyhands._source import choice
from sandbox import outcomes, packed, results

FACTOR = 3
SETTINGS = {"steps": 4, "names": ["a"]}
OPERATIONS = {"double": lambda x: 2 * x, "square": lambda x: x * x}
PATTERN = re.compile(r"(\d+)", re.IGNORECASE)
LOG = logging.getLogger("simulation")
Point = collections.namedtuple("Point", "x y", defaults=[0])
Colour = enum.Enum("Colour", "RED GREEN")


def scale(x: float, by: float = FACTOR) -> float:
    return x * by


def uses_everything(x: int) -> List[Any]:
    LOG.info("not shown")
    actual = PATTERN.match(f"{x}abc")
    return [scale(x), SETTINGS["steps"], OPERATIONS["double"](x), OPERATIONS["square"](x), actual
            and actual[1], math.hypot(3, 4)]


def test_helpers_constants_and_lambdas_are_sent() -> None:
    assert results(uses_everything, 3) == [[9, 4, 6, 9, "3", 5.0]]


def test_the_same_function_gives_the_same_bytes_without_paths() -> None:
    data = packed(uses_everything)[0].state
    assert packed(uses_everything)[0].state == data
    assert str(Path(__file__).parent).encode() not in data and b"test_source.py" in data
    assert b"uses_closures" not in data, "unused definitions are not sent"


def test_globals_are_captured_at_submission(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys.modules[__name__], "FACTOR", 100)
    monkeypatch.setitem(SETTINGS, "steps", 5)
    assert results(lambda x: (FACTOR, SETTINGS["steps"], scale(x)), 1) == [(100, 5, 3)]


def appends(x: int) -> int:
    SETTINGS["names"].append(x)  # type: ignore[attr-defined]
    return len(SETTINGS["names"])  # type: ignore[arg-type]


def test_global_changes_do_not_leak_between_calls() -> None:
    assert results(appends, 1, 2) == [2, 2]
    assert results(appends, 1) == [2]
    assert SETTINGS["names"] == ["a"]


def counter(start: int) -> "tuple[Callable[[int], int], Callable[[int], int]]":
    def add(x: int) -> int:
        nonlocal start
        start += x
        return start

    def twice(x: int) -> int:
        add(x)
        return add(x)

    return add, twice


def test_closures_share_their_variables() -> None:
    assert results(counter(10)[1], 1, 2) == [12, 14]
    recursive: Any = None

    def down(x: int) -> int:
        return x and down(x - 1) + scale(1)  # type: ignore[return-value]

    recursive = down
    assert results(recursive, 3) == [9]


def logged(function: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(function)
    def wrapper(*arguments: Any, **kwargs: Any) -> Any:
        print("call", function.__name__)
        return function(*arguments, **kwargs)

    return wrapper


@logged
def decorated(x: int) -> int:
    return x + 1


@functools.lru_cache(maxsize=None)
def fibonacci(n: int) -> int:
    return n if n < 2 else fibonacci(n - 1) + fibonacci(n - 2)


@contextlib.contextmanager
def doubled(x: int) -> Iterator[int]:
    yield 2 * x


@functools.singledispatch
def kind(value: object) -> str:
    return "other"


@kind.register(int)
def _(value: int) -> str:
    return f"int {FACTOR}"


def uses_decorators(x: int) -> Any:
    with doubled(x) as y:
        return decorated(x), fibonacci(90), y, kind(x), kind("a")


def test_decorated_functions_are_sent() -> None:
    [actual] = outcomes(uses_decorators, 2)
    assert actual == {"ok": (3, 2880067194370816120, 4, "int 3", "other"),
                      "printed": "call decorated\n"}
    assert results(fibonacci, 50) == [12586269025]


class Body:
    count: ClassVar[int] = 0
    gravity = 9.81

    def __init__(self, mass: float) -> None:
        self.mass = mass

    def weight(self, factor: float = 1) -> float:
        return self.mass * self.gravity * factor

    @property
    def heavy(self) -> bool:
        return self.mass > FACTOR

    def private_closure(self) -> Callable[[float], float]:
        self.__secret = 5
        return lambda x: self.__secret + x

    @staticmethod
    def twice(x: float) -> float:
        return 2 * x

    @classmethod
    def create(cls, x: float) -> "Body":
        return cls(x)


class Ball(Body):
    def weight(self, factor: float = 1) -> float:
        return super().weight(factor) + 1


@dataclasses.dataclass(order=True)
class Particle:
    x: float
    tags: List[str] = dataclasses.field(default_factory=list)
    LIMIT: ClassVar[int] = 7
    missing: "NoSuchType" = None  # type: ignore[name-defined]  # noqa: F821

    class Inner(enum.IntEnum):
        ONE = 1

    def moved(self) -> "Particle":
        return Particle(scale(self.x), [*self.tags, Colour.RED.name])


class Row(NamedTuple):
    name: str
    value: int = 3


BALL = Ball(2.0)


def uses_classes(x: Any) -> List[Any]:
    numbers = [BALL.weight(), Ball.create(5).heavy, Body.twice(x.x)]
    return [*numbers, x.moved(), Row("a"), Point(1), Colour.GREEN, Particle.Inner.ONE,
            Particle.LIMIT]


def test_classes_and_instances_round_trip() -> None:
    particle = Particle(1.5, ["a"])
    [actual] = results(uses_classes, particle)
    assert actual == [20.62, True, 3.0, Particle(4.5, ["a", "RED"]), Row("a"), Point(1),
                      Colour.GREEN, 1, 7]
    assert [type(value) for value in actual[3:8]] == [Particle, Row, Point, Colour, Particle.Inner]


def test_classes_are_captured_at_submission(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Body, "gravity", 1.0)
    monkeypatch.setattr(Ball, "weight", lambda self: self.mass * self.gravity + FACTOR)
    assert results(lambda x: Ball(x).weight(), 2) == [5.0]


def test_local_classes_are_sent() -> None:
    class Local:
        def value(self) -> int:
            return FACTOR + offset

    class Derived(Local):
        def value(self) -> int:
            return super().value() * 2

    offset = 4
    assert results(lambda x: Derived().value() + x, 1) == [15]


class Node:
    def __init__(self, parent: "Node | None" = None) -> None:
        self.parent = parent
        self.children: List[Node] = []
        if parent:
            parent.children.append(self)


TREE = Node()
LEAF = Node(TREE)
SAME = SETTINGS


def checks_identity(x: int) -> bool:
    return TREE.children[0] is LEAF and LEAF.parent is TREE and SAME is SETTINGS


def test_object_identity_is_preserved() -> None:
    assert results(checks_identity, 1) == [True]


def test_methods_partials_and_classes_can_be_called() -> None:
    assert results(BALL.weight, 2) == [40.24]
    assert results(Body(1).private_closure(), 2) == [7]
    assert results(Body.twice, 2) == [4]
    assert results(functools.partial(scale, by=5), 2) == [10]
    assert results(math.sqrt, 4) == [2.0]
    assert results(Particle, 2.0) == [Particle(2.0)]
    first, second = (lambda x: x + 1), (lambda x: x + 2)
    assert results(first, 1) == [2] and results(second, 1) == [3]


def test_user_modules_are_sent_with_the_names_used() -> None:
    assert results(period, 400) == [pytest.approx(5544, abs=5)]
    assert results(lambda x: lab.orbit.period(x) == lab.period(x), 400) == [True]
    assert results(clipped, 400) == [10]

    def imports(x: float) -> Any:
        import lab.tools.units
        from lab.tools import constants as physics
        from lab.tools.units import KM as kilometre

        return lab.tools.units.KM, kilometre, physics.G

    assert results(imports, 1) == [(1000, 1000, 6.674e-11)]


def test_user_module_can_be_used_as_a_value() -> None:
    assert results(lambda name: getattr(lab.orbit, name), "MASS", "KM") == [5.972e24, 1000]


def cell(number: int, text: str, names: Dict[str, Any]) -> None:
    """Runs a notebook's cell the way IPython does."""
    file = f"/tmp/ipykernel_1/{number}.py"
    linecache.cache[file] = (len(text), None, text.splitlines(True), file)
    exec(compile(text, file, "exec"), names)


def test_latest_notebook_definitions_are_used(monkeypatch: pytest.MonkeyPatch) -> None:
    notebook = types.ModuleType("notebook")
    monkeypatch.setitem(sys.modules, "notebook", notebook)
    names = vars(notebook)
    cell(1, "from dataclasses import dataclass\n@dataclass\nclass Item:\n    size: int\n", names)
    cell(2, "def half(x):\n    return x.size / 2\n", names)
    cell(3, "def work(x):\n    return half(Item(x)), Item(x)\n", names)
    assert results(names["work"], 3) == [(1.5, names["Item"](3))]
    cell(4, "def half(x):\n    return x.size / 20 + x.more\n", names)
    cell(5, "@dataclass\nclass Item:\n    size: int\n    more: int = 0\n", names)
    assert results(names["work"], 3) == [(0.15, names["Item"](3))]
    assert b"ipykernel" not in packed(names["work"])[0].state


def test_pure_python_packages_are_sent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    site = tmp_path / "site-packages"
    (site / "planets" / "data").mkdir(parents=True)
    (site / "planets-1.2.dist-info").mkdir()
    metadata = "Metadata-Version: 2.1\nName: planets\nVersion: 1.2\n"
    (site / "planets-1.2.dist-info" / "METADATA").write_text(metadata)
    (site / "planets" / "data" / "names.txt").write_text("Mars")
    (site / "planets" / "__init__.py").write_text(
        "from importlib.metadata import version\nfrom importlib.resources import files\n"
        "import moons\nfrom .deep import name\n"
        "try:\n    import no_such_module\nexcept ImportError:\n    pass\n"
        "def describe():\n    text = files(__name__).joinpath('data/names.txt').read_text()\n"
        "    return name(), version('planets'), text, moons.COUNT\n"
    )
    (site / "planets" / "deep.py").write_text("def name():\n    return __name__\n")
    (site / "moons.py").write_text("COUNT = 2\n")
    monkeypatch.syspath_prepend(str(site))
    import planets  # type: ignore[import-not-found]

    available = {*sys.builtin_module_names, *getattr(sys, "stdlib_module_names", []),
                 *lib_modules()}
    if sys.version_info >= (3, 10):
        actual = results(lambda x: planets.describe(), 1, modules=available)
        assert actual == [("planets.deep", "1.2", "Mars", 2)]
    bundle, _ = packed(lambda x: planets.describe(), modules=available)
    assert bundle.choice.bundled_names == {"planets", "moons"}
    (site / "moons.py").write_text("import fast\nCOUNT = 2\n")
    (site / "fast.so").write_bytes(b"")
    choice.CACHE.clear()
    assert not packed(maybe_planets, modules=available)[0].choice.packages
    (site / "planets" / "fast.so").write_bytes(b"")
    choice.CACHE.clear()
    if sys.version_info >= (3, 10):
        assert results(lambda x: planets.describe(), 1, modules=available) == actual


def maybe_planets(x: int) -> Any:
    if x:
        import planets

        return planets.describe()


def lib_modules() -> List[str]:
    return [path.stem for path in Path(os.__file__).parent.iterdir()]


def apply(value: Any) -> Any:
    if isinstance(value, random.Random):
        return value.random()
    if callable(value):
        return value(2)
    return isinstance(value, Node), len(value.children), value.children[0].parent is value


def test_arguments_can_be_callables_and_objects() -> None:
    functions = scale, lambda x: x - 1, math.sqrt, Body.twice, BALL.weight
    assert results(apply, *functions) == [6, 1, math.sqrt(2), 4, 40.24]
    assert results(apply, TREE) == [(True, 1, True)]
    assert results(apply, *[lambda x, more=more: x + more for more in range(3)]) == [2, 3, 4]
    assert results(lambda pair: isinstance(pair, Point), Point(1), Row("a")) == [True, False]
    assert results(apply, random.Random(5)) == [random.Random(5).random()]
