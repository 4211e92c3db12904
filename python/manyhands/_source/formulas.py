"""Sends the globals that model formulas name, wherever a formula comes from.

Patsy and Formulaic evaluate a formula in the globals of their caller. It may be an argument, a part
of a global, or belong to a fitted model, so the strings of all pickles are searched.
"""

from __future__ import annotations

import ast
import copyreg
import pickletools
import re
import sys
import warnings
from typing import Any, Dict, Iterator, List, Set, Tuple

from .._parts import Piece
from .._sandbox import objects
from .._values.records import is_library
from . import names
from .functions import PREDEFINED, send_parts
from .scheduler import DEFINITIONS, Scheduler

LIBRARIES = {"bambi", "formulae", "formulaic", "lifelines", "linearmodels", "patsy", "pydeseq2",
             "pyfixest", "statsmodels"}
"""The libraries that take formulas. Without one of them, no string is a formula."""

FORMULA_CHARACTERS_MAX = 100_000

MAY_HAVE_FORMULA = re.compile(rb"~|[\w\x80-\xff] ?\(")

Parts = Dict[str, Set[Tuple[str, ...]]]


class Search:
    """Collects the names in a program's formulas."""

    def __init__(self) -> None:
        self.seen: Set[str] = set()
        self.in_formulas: Parts = {}
        self.in_terms: Parts = {}
        """The names in strings such as `np.log(x)`, which may become part of a formula."""

    def bind_names(self, pickler: Scheduler, state: bytes) -> None:
        """Binds the names in all the scientist's modules that have them.

        A term sends only functions, classes and modules: it may be a message that names a secret.
        """
        program = pickler.program
        if LIBRARIES.isdisjoint(name.partition(".")[0]
                                for name in (*program.required, *program.optional)):
            return
        pickles, program.pickles = {state, *program.pickles}, []
        for string in program.texts.union(*map(strings_in, pickles)) - self.seen:
            self.add(string)
        for namespace in list(program.namespaces.values()):
            if namespace.module is not None and is_library(str(namespace.name)):
                continue
            for name in sorted({*self.in_formulas, *self.in_terms} & namespace.variables.keys()):
                value = namespace.variables[name]
                is_wanted = name in self.in_formulas or is_code(value)
                if is_wanted and name not in PREDEFINED:
                    paths = self.in_formulas.get(name, set()) | self.in_terms.get(name, set())
                    send_parts(pickler, value, name, paths, "a formula")
                    pickler.bind(namespace, name, "a formula")

    def add(self, string: str) -> None:
        self.seen.add(string)
        if "~" in string or "(" in string:
            found = self.in_formulas if "~" in string else self.in_terms
            for name, paths in names_in(string).items():
                found.setdefault(name, set()).update(paths)


def is_code(value: Any) -> bool:
    """Whether the value is a function, a class or a module."""
    return isinstance(value, DEFINITIONS) or callable(value)


def strings_in(piece: Piece) -> Iterator[str]:
    """The strings of a pickle, unless it can have no formula."""
    data = piece if isinstance(piece, bytes) else piece.data
    if MAY_HAVE_FORMULA.search(data):
        yield from (value for _, value, _ in pickletools.genops(data) if isinstance(value, str))


def names_in(formula: str) -> Parts:
    """The names in a formula with their attributes; none if the text is not a formula."""
    if len(formula) > FORMULA_CHARACTERS_MAX:
        return {}
    terms = re.sub(r"`[^`]*`|(?<![\w)\]])\.(?!\w)", "1", formula).strip(" \t\n+-*:")
    # With `+` for the operators that Python lacks, a formula is an expression.
    expression = re.sub(r"~|:(?![^\[]*\])|%in%", "+", terms).rstrip(" +")
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            return names.parts_used(ast.parse(f"({expression})"))
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return {}


def reduce_model_data(data: Any) -> Any:
    """The data of a model of statsmodels, which evaluates its formula again when it is loaded."""
    formula = vars(data).get("formula")
    if not isinstance(formula, str):
        return NotImplemented
    design = vars(data).get("model_spec", vars(data).get("design_info"))
    factors = getattr(design, "factor_infos", {}).values()
    scopes: List[Any] = [vars(sys.modules["__main__"])]
    scopes += [it.state["eval_env"].namespace for it in factors if "eval_env" in it.state]
    columns = getattr(vars(data).get("frame"), "columns", ())
    variables = {name: scope[name] for scope in scopes for name in names_in(formula)
                 if name in scope and name not in columns}
    state = (variables, data.__getstate__())
    return getattr(copyreg, "__newobj__"), (type(data),), state, None, None, objects.set_state_with
