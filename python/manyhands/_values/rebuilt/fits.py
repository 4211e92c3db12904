"""The parameters and results of lmfit.

lmfit evaluates a parameter's constraint whenever its value is read, so only arithmetic is accepted.
"""

from __future__ import annotations

import ast
import contextlib
from typing import TYPE_CHECKING, Any, Callable, Collection, Dict, List, NoReturn, Tuple

import lmfit

from ..untrusted import sanitize
from . import expect

if TYPE_CHECKING:
    from ..decoder import Decoder

RESULTS = {"MinimizerResult": lmfit.minimizer.MinimizerResult,
           "ModelResult": lmfit.model.ModelResult}

FIELDS = frozenset("""aborted acceptance_fraction acor aic best_fit best_values bic brute_Jout
    brute_fval brute_grid brute_x0 chain chisqr ci_out covar data dely dely_predicted errorbars ier
    init_fit init_params init_vals init_values lmdif_message lnprob message method nan_policy ndata
    nfev nfree nit nvarys params redchi residual result rsquared scale_covar status success userkws
    var_names weights""".split())
"""The data of a result. Its other attributes are functions and the solver's internals."""

ATTRIBUTES = ("vary", "min", "max", "brute_step", "stderr", "correl", "init_value", "user_data")

FUNCTIONS = """abs arctan arctan2 cos erf erfc exp log log10 max min real sin sqrt tan tanh
    wofz""".split()
ARITHMETIC = (ast.Expression, ast.BinOp, ast.UnaryOp, ast.Add, ast.Sub, ast.Mult, ast.Div, ast.Pow,
              ast.USub, ast.UAdd, ast.Load)
EXPRESSION_MAX, EXPONENT_MAX = 500, 16

PARAMETERS_COST = 2000
"""Each set of parameters has its own interpreter."""


class MissingModel:
    """Stands in for the model of a result, which consists of functions."""

    def __init__(self, description: str) -> None:
        self.name = sanitize(description)

    def _reprstring(self, long: bool = True) -> str:
        return self.name

    __repr__ = _reprstring

    def __getattr__(self, name: str) -> NoReturn:
        raise AttributeError("the result came back without its model; use your own, as in "
                             "model.eval(result.params, x=x)")


def is_supported(kind: type) -> bool:
    return kind in (lmfit.Parameters, lmfit.Parameter, *RESULTS.values())


def is_arithmetic(expression: str, names: Collection[str]) -> bool:
    """Whether an expression only computes with these names, and cannot make a huge integer."""

    def is_allowed(node: ast.AST) -> bool:
        if isinstance(node, ast.Name):
            return node.id in names or node.id in ("e", "pi", *FUNCTIONS)
        if isinstance(node, ast.Constant):
            return type(node.value) in (int, float, complex)
        if isinstance(node, ast.Call):
            return getattr(node.func, "id", None) in FUNCTIONS
        if isinstance(node, ast.BinOp) and isinstance(node.op, ast.Pow):
            exponent = getattr(node.right, "value", None)
            is_small = isinstance(exponent, (int, float)) and exponent <= EXPONENT_MAX
            return is_small and not any(isinstance(it, ast.Pow) for it in ast.walk(node.left))
        return isinstance(node, ARITHMETIC) or getattr(node, "attr", None) == "real"

    try:
        nodes = ast.walk(ast.parse(expression[:EXPRESSION_MAX].strip(), mode="eval"))
    except SyntaxError:
        return False
    return len(expression) <= EXPRESSION_MAX and all(map(is_allowed, nodes))


def split_parameter(parameter: Any) -> Tuple[Any, ...]:
    attributes = (getattr(parameter, name) for name in ATTRIBUTES)
    return (parameter.name, parameter.value, parameter.expr, *attributes)


def split(value: Any, warn: Callable[[str], None]) -> Tuple[Any, ...]:
    name = type(value).__name__
    if name == "Parameter":
        return name, split_parameter(value)
    if name == "Parameters":
        return name, list(map(split_parameter, value.values()))
    fields = {key: field for key, field in vars(value).items() if key in FIELDS}
    return name, fields, value.model._reprstring(long=True) if name == "ModelResult" else ""


def build_parameters(dec: Decoder, rows: List[Tuple[Any, ...]]) -> Any:
    dec.charge(PARAMETERS_COST + len(rows) ** 2)
    parameters = lmfit.Parameters()
    for name, value, _, *attributes in rows:
        parameters.add(name, value if type(value).__name__ == "float64" else float(value))
        for key, attribute in zip(ATTRIBUTES, attributes):
            setattr(parameters[name], key, float(attribute) if key in ("min", "max") else attribute)
    for name, _, expression, *_ in rows:
        if expression and is_arithmetic(expression, parameters):
            parameters[name].expr = expression
            # An integer could grow without bound through the constraints that refer to it.
            expect(type(parameters[name].value) is not int or abs(parameters[name].value) < 2**63,
                   "a constraint's value is too large")
        elif expression:
            dec.warn(f"the parameter {name} was returned with its value but without its "
                     "constraint, which is more than arithmetic on the returned parameters")
    return parameters


def build(dec: Decoder, name: str, data: Any, model: str = "") -> Any:
    if name == "Parameter":
        return build_parameters(dec, [data])[data[0]]
    if name == "Parameters":
        return build_parameters(dec, data)
    expect(type(data) is dict and FIELDS.issuperset(data), "a result of lmfit is malformed")
    result = object.__new__(RESULTS[name])
    fields: Dict[str, Any] = vars(result)
    fields.update(data)
    if name == "ModelResult":
        fields["model"] = MissingModel(model)
    if fields.get("covar") is not None and type(fields.get("params")) is lmfit.Parameters:
        # This also assigns errors to the constrained parameters, hence the copy.
        with contextlib.suppress(ArithmeticError, ValueError):
            fields["uvars"] = result.params.copy().create_uvars(result.covar)
    return result
