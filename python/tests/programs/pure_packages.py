"""Tests pure-Python packages, which are sent with the function."""

import io
from contextlib import redirect_stderr
from functools import partial

import attrs
import mpmath
import networkx as nx
import sympy
from harness import INT32, bits_of, compare_all, expect, grid
from tqdm import tqdm

X = sympy.Symbol("x", positive=True)
ROADS = nx.karate_club_graph()
GENERATED = sympy.lambdify(X, X**2 + sympy.sin(X), "math")


@attrs.define
class Cell:
    size: int = attrs.field(converter=int)


class Bump(sympy.Function):
    @classmethod
    def eval(cls, value):
        return 0 if value.is_zero else None


def calculus(expression):
    return sympy.diff(expression, X), sympy.sqrt(X**2), sympy.Matrix([[X, 1], [2, X]]).det()


def generated():
    return GENERATED(2.0), Cell("3") == Cell(3), repr(Cell(1)), Bump(0), str(Bump(X))


def special():
    return mpmath.zeta(3), mpmath.mpc(1, 2) ** 2


def paths(graph):
    tree = nx.minimum_spanning_tree(graph)
    return nx.shortest_path(ROADS, 0, 33), list(tree.edges(data=True))


def ranks():
    return nx.pagerank(ROADS)[0]


def counted():
    return sum(tqdm(range(3)))


if __name__ == "__main__":
    compare_all(partial(calculus, sympy.exp(X) / 3), generated, special,
                partial(paths, nx.cycle_graph(4)))
    # NetworkX imports SciPy only when it is called.
    compare_all(ranks, warns=[INT32] if bits_of("scipy") == 32 else [])
    with redirect_stderr(io.StringIO()) as stderr, grid() as remote:
        graph = remote.submit(nx.path_graph, 3).result()
        remote.submit(counted).result()
    expect("a graph", (type(graph), list(graph.edges)), (nx.Graph, [(0, 1), (1, 2)]))
    expect("a bar", ("3/3" in stderr.getvalue(), "\ufffd" in stderr.getvalue()), (True, False))
