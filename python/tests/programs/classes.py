"""Compares many kinds of class definition between a process pool and the grid."""

import abc
import collections
import contextlib
import dataclasses
import enum
import functools
import logging
import threading
import typing
import weakref
from dataclasses import InitVar, dataclass, field
from fractions import Fraction

from harness import compare_all

T = typing.TypeVar("T")
STEP = 1


class Planet(enum.Enum):
    EARTH = (5.97, 6.37)
    MARS = (0.64, 3.39)
    HOME = (5.97, 6.37)

    def __init__(self, mass, radius):
        self.mass, self.radius = mass, radius

    @property
    def gravity(self):
        return self.mass / self.radius**2

    @classmethod
    def _missing_(cls, value):
        return cls.MARS


class Access(enum.IntFlag):
    READ = 1
    WRITE = 2
    BOTH = 3


class Labelled(str, enum.Enum):
    def __new__(cls, value, label):
        member = str.__new__(cls, value)
        member._value_, member.label = value, label
        return member

    A = "a", "first"
    B = "b", "second"


class Described(enum.Enum):
    def describe(self):
        return self.name.lower()


class Phase(Described):
    SOLID = enum.auto()
    LIQUID = enum.auto()


def enums():
    flags = Access.READ | Access.WRITE
    return (
        [Planet.EARTH.gravity, Planet.HOME, Planet("?"), Planet((0.64, 3.39)), list(Planet)],
        [
            flags is Access.BOTH,
            Access.READ in flags,
            int(flags),
            Access(2),
            len(Planet.__members__),
        ],
        [Labelled("a").label, Labelled.B == "b", Labelled.B.upper(), Labelled["A"].value],
        [Phase.LIQUID.describe(), Phase.LIQUID.value, isinstance(Phase.SOLID, Described)],
    )


@dataclass(frozen=True, order=True)
class Vector:
    x: float = 0.0
    y: float = 0.0

    def __add__(self, other):
        return Vector(self.x + other.x, self.y + other.y)


Vector.ORIGIN = Vector()


@dataclass
class Body:
    name: str
    scale: InitVar[int] = 2
    position: Vector = Vector(1.0)
    tags: typing.List[str] = field(default_factory=list, repr=False, metadata={"unit": "m"})
    mass: float = field(init=False, default=0.0)
    count: typing.ClassVar[int] = 3

    def __post_init__(self, scale):
        self.mass = scale * self.count


@dataclass(eq=False)
class Star(Body):
    light: int = 7

    def __repr__(self):
        return f"<{self.name}>"


Generated = dataclasses.make_dataclass("Generated", [("a", int), ("b", int, 2)])
Generated.__module__ = __name__
KNOWN = {Vector(1, 2): "known"}


def data_classes():
    star = Star("sun", 5)
    with contextlib.suppress(dataclasses.FrozenInstanceError):
        Vector.ORIGIN.x = 5
    return (
        [repr(Body("a")), repr(star), star.mass, dataclasses.asdict(star), Generated(1), star],
        [sorted([Vector(2), Vector(1)]), KNOWN[Vector(1, 2)], Vector.ORIGIN + Vector(1, 1)],
        [(item.name, item.type.__name__) for item in dataclasses.fields(Vector)],
        [dataclasses.replace(Vector(), y=3), dataclasses.fields(Body)[2].metadata["unit"]],
    )


class Row(typing.NamedTuple):
    name: str
    value: int = 3

    def doubled(self):
        return self._replace(value=2 * self.value)


class Point(collections.namedtuple("Point", "x y", defaults=[0])):
    __slots__ = ()

    @property
    def length(self):
        return abs(complex(*self))


class Options(typing.TypedDict, total=False):
    depth: int


def tuples():
    return Row("a").doubled(), Row._field_defaults, Point(3, 4).length, Point(1), Options(depth=2)


class Shape(abc.ABC):
    registry = {}

    def __init_subclass__(cls, key, **options):
        super().__init_subclass__(**options)
        Shape.registry[key] = cls

    @abc.abstractmethod
    def area(self):
        pass


class Square(Shape, key="square"):
    def area(self):
        return 4


class Counting(type):
    created = 0

    def __new__(meta, name, bases, body):
        Counting.created += 1
        return super().__new__(meta, name, bases, {**body, "number": Counting.created})

    def describe(cls):
        return f"{cls.__name__} {cls.number}"


class First(metaclass=Counting):
    pass


class Second(First):
    pass


@typing.runtime_checkable
class Sized(typing.Protocol):
    def area(self):
        pass


class Stack(typing.Generic[T], collections.abc.Sequence):
    def __init__(self, *items: T):
        self.__items = list(items)

    def __getitem__(self, index):
        return self.__items[index]

    def __len__(self):
        return len(self.__items)


class Numbers(Stack[int]):
    pass


def hierarchies():
    try:
        abstract = Shape()
    except TypeError:
        abstract = "abstract"
    return (
        [abstract, Shape.registry["square"]().area(), Second.describe(), Counting.created],
        [isinstance(Square(), Sized), isinstance(1, Sized), Stack[int](1, 2).index(2)],
        [list(reversed(Numbers(1, 2))), vars(Numbers(3))],
    )


class Positive:
    def __set_name__(self, owner, name):
        self.name = f"_{name}"

    def __get__(self, instance, owner):
        return getattr(instance, self.name)

    def __set__(self, instance, value):
        setattr(instance, self.name, abs(value))


@functools.total_ordering
class Tank:
    level = Positive()
    lock = threading.Lock()
    log = logging.getLogger("tank")
    others = weakref.WeakValueDictionary()

    class Valve:
        width = 2

    def __init__(self, level):
        self.level = level

    def __eq__(self, other):
        return self.level == other.level

    def __lt__(self, other):
        return self.level < other.level

    @functools.cached_property
    def volume(self):
        with self.lock:
            return self.level * self.Valve.width

    @functools.singledispatchmethod
    def add(self, amount):
        return "other"

    @add.register
    def _(self, amount: int):
        return self.level + amount

    def __secret(self, factor):
        return self.level * factor

    twice = functools.partialmethod(__secret, 2)

    @contextlib.contextmanager
    def drained(self):
        yield self.__secret(0)


def descriptors():
    tank = Tank(-3)
    with tank.drained() as level:
        return level, tank.volume, tank >= Tank(2), tank.add(1), tank.add("a"), tank.twice()


class Settings:
    phase = Phase.SOLID
    rate = 0.5
    deleted = 1

    def step(self, size=STEP):
        return size


Settings.phase, Settings.rate, STEP = Phase.LIQUID, Fraction(3, 4), 9
Settings.extra = lambda self: STEP
del Settings.deleted


def changed_classes():
    return (
        Settings.phase,
        Settings.rate,
        Settings().step(),
        Settings().extra(),
        hasattr(Settings, "deleted"),
    )


SCALE = {"factor": 3}


class Packed:
    __slots__ = ("value", "scaled")

    def __init__(self, value):
        self.__setstate__(value)

    def __getstate__(self):
        return self.value

    def __setstate__(self, value):
        self.value, self.scaled = value, value * SCALE["factor"]


class Genome(list):
    def fitness(self):
        return sum(self) * self.weight


PACKED, GENOME, MISSING = [Packed(2)], Genome([1, 2]), object()
GENOME.weight = 2
DEFAULTS = {"value": MISSING}


def instances():
    return PACKED[0].scaled, GENOME.fitness(), GENOME, DEFAULTS["value"] is MISSING


class Diverged(ValueError):
    def __init__(self, step):
        super().__init__(step)
        self.step = step


def raises_custom():
    raise Diverged(3)


def raises_key():
    return {}["a"]


if __name__ == "__main__":
    compare_all(enums, data_classes, tuples, hierarchies, descriptors, changed_classes, instances)
    compare_all(raises_custom, raises_key)
