"""SymPy's expressions and matrices, rebuilt node by node without evaluation or parsing.

An expression is a table of distinct nodes in post-order. A node is a class name from an allow-list
and either an atom's data or the table indexes of its arguments.
"""

from __future__ import annotations

import builtins
import math
import operator
import re
import sys
import types

from . import precise
from .hashing import check_keys
from .libraries import required
from .rare import FRACTION_BYTES_MAX
from .refusal import CannotTravel

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Dict, List, Optional, Tuple

    from .decoder import Decoder
    from .encoder import Encoder, Writer

SINGLETONS = frozenset(
    """Catalan ComplexInfinity Complexes EmptySet EulerGamma Exp1 GoldenRatio Half ImaginaryUnit
    Infinity Integers NaN Naturals Naturals0 NegativeInfinity NegativeOne One Pi Rationals Reals
    TribonacciConstant UniversalSet Zero false true""".split()
)
COMPOUNDS = frozenset(
    """AccumulationBounds Add And Complement ConditionSet Contains Derivative Equality Equivalent
    ExprCondPair FiniteSet GreaterThan ITE ImageSet Implies Integral Intersection Interval Lambda
    LessThan Limit Max Min Mul Not Or Order Pow Product ProductSet Range StrictGreaterThan
    StrictLessThan Sum Tuple TupleArg Unequality UnevaluatedExpr Union Xor""".split()
)
"""Classes whose arguments determine an instance, besides the functions in `sympy.functions`."""
PRIVATE = {
    "AccumulationBounds": "sympy.calculus.accumulationbounds",
    "ExprCondPair": "sympy.functions.elementary.piecewise",
    "TupleArg": "sympy.functions.special.hyper",
}
ARGUMENT_SETS = {
    **dict.fromkeys(("And", "Or", "Xor", "Equivalent", "Min", "Max"), "_argset"),
    **dict.fromkeys(("Union", "Intersection"), "_argset"),
    "FiniteSet": "_args_set",
}
"""The attribute in which these classes store a second copy of their arguments."""
MATRICES = (
    "MutableDenseMatrix", "ImmutableDenseMatrix", "MutableSparseMatrix", "ImmutableSparseMatrix"
)
NAME = r"[\w\\{}^,+-]{1,200}'*"
"""`lambdify` pastes names into Python source, so they must not be able to form a call."""
FILE_FUNCTIONS = r"(load|save|fromfile|fromregex|genfromtxt|memmap|test|source|info).*"
"""NumPy's I/O functions, to which `lambdify` could bind an undefined function's name."""


def writer_for(kind: type) -> Optional[Writer]:
    """The writer for SymPy's objects."""
    sympy = sys.modules.get("sympy")
    if sympy is None or not hasattr(sympy, "MatrixBase"):
        return None
    known = sympy.Basic, sympy.MatrixBase, sympy.core.function.UndefinedFunction
    return write if issubclass(kind, known) else None


def compound_class(sympy: Any, name: str) -> Any:
    """The allowed class of this name, or None."""
    kind = vars(sys.modules[PRIVATE[name]] if name in PRIVATE else sympy).get(name)
    if name in COMPOUNDS:
        return kind
    function = isinstance(kind, type) and issubclass(kind, sympy.Function)
    return kind if function and kind.__module__.startswith("sympy.functions.") else None


def is_safe_name(name: Any, function: bool) -> bool:
    """Whether a symbol or an undefined function may have this name."""
    if type(name) is not str or not re.fullmatch(NAME, name):
        return False
    last = re.split(r"\W", name)[-1]
    return not function or not (hasattr(builtins, last) or re.fullmatch(FILE_FUNCTIONS, last))


def named(name: str, assumptions: Dict[str, Any], function: bool = False) -> Tuple[Any, ...]:
    """A name and its assumptions as plain data."""
    if not is_safe_name(name, function):
        raise CannotTravel(f"the SymPy name {name!r} is not allowed in a result; rename it")
    known = sys.modules["sympy.core.assumptions"]._assume_defined
    if not set(assumptions) <= known:
        raise CannotTravel(f"{name} has options or assumptions that cannot be sent")
    return name, tuple(sorted(assumptions.items()))


def plain_atom(sympy: Any, node: Any) -> Optional[Tuple[Any, ...]]:
    """A leaf as plain data; None for other nodes."""
    kind = type(node)
    name = {"BooleanTrue": "true", "BooleanFalse": "false"}.get(kind.__name__, kind.__name__)
    if name in SINGLETONS and getattr(sympy.S, name) is node:
        return "S", name
    if kind is sympy.Integer:
        return "Integer", int(node.p)
    if kind is sympy.Rational:
        if max(node.p.bit_length(), node.q.bit_length()) > 8 * FRACTION_BYTES_MAX:
            raise CannotTravel(f"cannot send a fraction of over {FRACTION_BYTES_MAX >> 10} KiB")
        return "Rational", int(node.p), int(node.q)
    if kind is sympy.Float:
        return "Float", precise.plain_real(node._mpf_), int(node._prec)
    if kind in (sympy.Symbol, sympy.Dummy):
        assumptions = getattr(node, "_assumptions_orig", node.assumptions0)
        index = (int(node.dummy_index),) if kind is sympy.Dummy else ()
        return (name, *named(node.name, dict(assumptions)), *index)
    if kind is sympy.core.function.UndefinedFunction:
        return ("Function", *named(node.name, node._kwargs, function=True))
    return None


class Table:
    """The distinct nodes of the expressions that are being written."""

    def __init__(self, sympy: Any) -> None:
        self.sympy = sympy
        self.indexes: Dict[Tuple[Any, ...], int] = {}
        self.visited: Dict[int, Tuple[int, Any]] = {}

    def add(self, node: Any) -> int:
        """Adds a node after its arguments, and returns its index."""
        if id(node) not in self.visited:
            entry = plain_atom(self.sympy, node) or self.compound(node)
            self.visited[id(node)] = self.indexes.setdefault(entry, len(self.indexes)), node
        return self.visited[id(node)][0]

    def compound(self, node: Any) -> Tuple[Any, ...]:
        """The entry of a node with arguments."""
        kind = type(node)
        if type(kind) is self.sympy.core.function.UndefinedFunction:
            head: Any = self.add(kind)
        elif compound_class(self.sympy, kind.__name__) is kind:
            head = kind.__name__
        else:
            advice = ".as_expr()" if kind is self.sympy.Poly else "str()"
            raise CannotTravel(f"a SymPy {kind.__name__} cannot be sent; convert it with {advice}")
        arguments = tuple([self.add(argument) for argument in node.args])
        return "()", head, arguments, node.is_commutative if has_commutative_slot(kind) else None


def has_commutative_slot(kind: type) -> bool:
    """Whether a class's constructor stores `is_commutative` in the instance."""
    return isinstance(getattr(kind, "is_commutative", None), types.MemberDescriptorType)


def write(enc: Encoder, value: Any) -> None:
    sympy = sys.modules["sympy"]
    table = Table(sympy)
    name = type(value).__name__
    root: Any
    if name in MATRICES and type(value) is getattr(sympy, name):
        if name.startswith("Mutable") and enc.seen(value):
            return
        cells = sorted(value.todok().items())
        entries = [(int(row), int(column), table.add(cell)) for (row, column), cell in cells]
        root = name, int(value.rows), int(value.cols), entries
    else:
        root = table.add(value)
    enc.out += b"V"
    enc.parts(value, (list(table.indexes), root))


def read(dec: Decoder) -> Any:
    sympy = required("sympy", "a SymPy expression")
    at = dec.at - 1
    entries, root = dec.parts()
    if type(entries) is not list or not all(type(entry) is tuple for entry in entries):
        raise ValueError("a SymPy expression is malformed")
    nodes: List[Any] = []
    # Equal nodes become one object in the whole message. Comparing two copies of a deeply shared
    # expression would take exponential time.
    for entry in entries:
        if entry[0] == "()":
            node = build_compound(sympy, dec, nodes, *entry[1:])
            key: Any = ("sympy", id(type(node)), *map(id, node._args))
        else:
            node = build_atom(sympy, dec, *entry)
            key = ("sympy", fingerprint(plain_atom(sympy, node)))
        hash(node)  # cached from here on, so hashing does not recurse
        nodes.append(dec.cache.setdefault(key, node))
    if type(root) is int:
        return nodes[root]
    result = build_matrix(sympy, dec, nodes, *root)
    return dec.memoize(at, result) if root[0].startswith("Mutable") else result


def fingerprint(plain: Any) -> str:
    """Plain data as text, whose hash a sender cannot predict."""
    if type(plain) is tuple:
        return f"({','.join(map(fingerprint, plain))})"
    return hex(plain) if type(plain) is int else repr(plain)


def build_atom(sympy: Any, dec: Decoder, kind: Any, *parts: Any) -> Any:
    """A leaf from the result of `plain_atom`."""
    shape = tuple(map(type, parts))
    if kind == "S" and shape == (str,) and parts[0] in SINGLETONS:
        return getattr(sympy.S, parts[0])
    if kind == "Integer" and shape == (int,):
        return sympy.Integer(parts[0])
    if kind == "Rational" and shape == (int, int) and parts[1] > 1:
        if max(part.bit_length() for part in parts) <= 8 * FRACTION_BYTES_MAX:
            if math.gcd(*parts) == 1:
                return sympy.Rational(*parts)
    if kind == "Float" and shape[1:] == (int,) and 0 < parts[1] < 2**31:
        return sympy.Float._new(precise.raw_real(parts[0]), parts[1], zero=False)
    if kind in ("Symbol", "Dummy", "Function") and shape[:2] == (str, tuple):
        assumptions = dict(parts[1])
        known = sys.modules["sympy.core.assumptions"]._assume_defined
        truths = set(map(type, assumptions.values())) <= {bool, type(None)}
        valid = truths and set(assumptions) <= known
        if valid and is_safe_name(parts[0], kind == "Function"):
            if kind == "Dummy" and shape[2:] == (int,):
                return sympy.Dummy(parts[0], dummy_index=parts[2], **assumptions)
            if kind != "Dummy":
                return getattr(sympy, kind)(parts[0], **assumptions)
    raise ValueError("a SymPy expression has a malformed symbol or number")


def build_compound(sympy: Any, dec: Decoder, nodes: List[Any], head: Any, indexes: Any,
                   commutative: Any) -> Any:
    """A node with arguments. The class's own constructor would evaluate it."""
    if type(head) is int and type(nodes[head]) is sympy.core.function.UndefinedFunction:
        kind = nodes[head]
    else:
        kind = compound_class(sympy, head) if type(head) is str else None
    if kind is None or type(indexes) is not tuple or type(commutative) not in (bool, type(None)):
        raise ValueError("a SymPy expression has an unsupported operation")
    arguments = [nodes[operator.index(index)] for index in indexes]
    if not all(isinstance(argument, sympy.Basic) for argument in arguments):
        raise ValueError("a SymPy expression has a malformed argument")
    node = sympy.Basic.__new__(kind, *arguments)
    # A Tuple does not cache its hash, so each use costs as much as all the Tuples within it.
    work = sum(dec.cache.get(("hashing", id(argument)), 1) for argument in arguments)
    dec.charge(2 * work)
    if issubclass(kind, sympy.Tuple):
        dec.cache["hashing", id(node)] = 1 + work
        dec.cache["alive", id(node)] = node
    if has_commutative_slot(kind):
        node.is_commutative = commutative
    if issubclass(kind, sympy.core.function.Application) and hasattr(node, "__dict__"):
        node.nargs = kind.nargs
    if head in ARGUMENT_SETS:
        check_keys(dec, arguments)
        unique = set(arguments) if head == "FiniteSet" else frozenset(arguments)
        setattr(node, ARGUMENT_SETS[head], unique)
    return node


def build_matrix(sympy: Any, dec: Decoder, nodes: List[Any], name: Any, rows: Any, columns: Any,
                 cells: Any) -> Any:
    """A matrix from its nonzero cells."""
    if name not in MATRICES or (type(rows), type(columns), type(cells)) != (int, int, list):
        raise ValueError("a SymPy matrix is malformed")
    if min(rows, columns) < 0:
        raise ValueError("a SymPy matrix has a negative size")
    dec.charge((rows + 1) * (columns + 1) if name != "MutableSparseMatrix" else rows + columns)
    dec.charge_implicit(rows * columns)
    entries = {}
    for row, column, index in cells:
        inside = type(row) is type(column) is int and 0 <= row < rows and 0 <= column < columns
        if not inside or not isinstance(nodes[index], sympy.Expr):
            raise ValueError("a SymPy matrix has a malformed cell")
        entries[row, column] = nodes[index]
    return getattr(sympy, name)._fromrep(sympy.SparseMatrix(rows, columns, entries)._rep)
