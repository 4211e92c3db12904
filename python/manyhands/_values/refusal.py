"""`CannotTravel`, the error for a value that cannot be serialised, and its messages."""

from __future__ import annotations

import io

from .records import is_library

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, List


CYCLE = "it contains itself, which is not supported for its type; remove the cycle"
STEPS_MAX = 12

ADVICE = {
    "astropy.coordinates.": "return a SkyCoord, or its components, such as .ra and .dec",
    "astropy.io.fits.": "return its .data and .header.tostring(), or write a file for outputs=",
    "astropy.modeling.": "return dict(zip(model.param_names, model.parameters))",
    "astropy.units.": "return its .value and str() of its .unit",
    "astropy.wcs.": "return its .to_header_string()",
    "lmfit.": "return the fit's result, or its .params",
    "matplotlib.": "call savefig() with a BytesIO and return that, or write a file for outputs=",
    "rdkit.Chem.rdchem.Mol": "return Chem.MolToSmiles(mol), or mol.ToBinary() for Chem.Mol",
    "rdkit.DataStructs.": "return its .ToBinary(), or numpy.array(fingerprint)",
    "sklearn.model_selection.": "return its .best_estimator_, .best_params_ or .cv_results_",
    "sklearn.": "return its parameters, predictions or scores",
    "statsmodels.": "return its .params, .bse, .pvalues, predictions or .summary().as_text()",
    "xarray.": "return a DataArray or a Dataset",
}
"""What to return instead of a library's object that cannot be rebuilt safely, by class name."""


class CannotTravel(TypeError):
    """A value or function cannot be sent to another machine. The message names the part."""

    def __init__(self, reason: str, name: str = "") -> None:
        super().__init__(reason)
        self.reason = reason
        self.name = name
        self.named = bool(name)
        self.steps: List[str] = []

    def add_step(self, step: str) -> None:
        """Adds a step to the path, innermost first, unless the part has its own name."""
        if not self.named:
            self.steps.append(step)

    def set_root(self, name: str) -> None:
        """Sets the name at the root of the path, unless the error already has one."""
        if not self.name:
            self.name = name

    within, about = add_step, set_root  # Deprecated aliases from earlier releases.

    @property
    def path(self) -> str:
        """The part's path in Python syntax, such as `result[3]["model"]`."""
        steps = self.steps[::-1]
        return self.name + "".join(steps if len(steps) <= STEPS_MAX else [*steps[:3], "..."])

    def __str__(self) -> str:
        return f"{self.path}: {self.reason}" if self.path else self.reason


def step_of(key: object) -> str:
    """Formats a dict's key as a step of a path."""
    if isinstance(key, str):
        text = '"' + repr('"' + key)[2:-1].replace('"', '\\"') + '"'
    else:
        simple = isinstance(key, (bytes, int, float, tuple))
        try:
            text = repr(key) if simple else type(key).__name__
        except Exception:  # an integer with too many digits, or a failing `__repr__` in a tuple
            text = type(key).__name__
    return f"[{text}]" if len(text) <= 60 else f"[{text[:57]}...]"


def reason_of(value: Any) -> str:
    """Explains why a value cannot be sent, and what to do instead."""
    kind = type(value)
    name = f"{kind.__module__}.{kind.__qualname__}"
    if kind.__module__ == "manyhands._sandbox.stand_ins":
        return str(value.__stand_in__)
    if isinstance(value, io.IOBase):
        return "an open file cannot be sent; send its contents instead"
    if name in ("socket.socket", "_socket.socket", "ssl.SSLSocket"):
        return "a network connection cannot be sent, and the sandbox has no network"
    if name.startswith(("_thread.", "threading.", "multiprocessing.")):
        return f"a {kind.__name__} is specific to this process and cannot be sent; remove it"
    if name == "builtins.coroutine":
        return "a coroutine cannot be sent; await it, or use asyncio.run(...), and send its result"
    if name == "builtins.async_generator":
        return "an async generator cannot be sent; collect it with [x async for x in ...]"
    if name in ("builtins.function", "builtins.builtin_function_or_method", "builtins.method"):
        return f"the function {getattr(value, '__qualname__', '?')} cannot be sent as a value"
    if name == "builtins.module":
        return f"the module {value.__name__} cannot be sent as a value"
    if isinstance(value, type):
        return f"the class {value.__qualname__} cannot be sent as a value"
    for prefix, advice in ADVICE.items():
        if name.startswith(prefix):
            return f"an object of {name} cannot be sent; {advice}"
    is_view = name in ("builtins.dict_keys", "builtins.dict_values", "builtins.dict_items")
    if is_view or hasattr(kind, "__next__"):
        return f"a {kind.__name__} cannot be sent; convert it with list(...)"
    extra = "" if is_library(kind.__module__) else ", or make it a dataclass"
    return f"an object of {name} cannot be sent; convert it to built-in types or arrays{extra}"
