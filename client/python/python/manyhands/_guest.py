"""Runs in the sandbox: makes the function once, then calls it for each item of a unit.

`FILES` lie side by side there, in these folders; the function is in `/in/function`, a unit's calls are in `/in/calls`, and
their outcomes go to `/out/results`. As a script it does everything at once; an engine that keeps a warm image calls
`warm()` before the image is taken and `step()` after it. Two arguments name other folders than `/in` and `/out`.
"""

from __future__ import annotations

import gc
import os
import random
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Dict, List, Optional, Tuple
HERE = os.path.dirname(os.path.abspath(__file__))
if not __package__ and HERE not in sys.path:
    sys.path.insert(0, HERE)  # a Python in safe-path mode leaves out the folder of its script
if TYPE_CHECKING or __package__:
    from ._printed import Printed
    from ._rebuild import Builder
    from ._values import CannotTravel, Encoded, decode, encode
else:
    from _printed import Printed
    from _rebuild import Builder
    from _values import CannotTravel, Encoded, decode, encode

FILES = (
    "_guest.py",
    "_compile.py",
    "_packages.py",
    "_printed.py",
    "_rebuild.py",
    "_values/__init__.py",
    "_values/arrays.py",
    "_values/containers.py",
    "_values/decoder.py",
    "_values/encoder.py",
    "_values/frames.py",
    "_values/rare.py",
    "_values/records.py",
    "_values/refusal.py",
    "_values/scalars.py",
    "_values/sequences.py",
    "_values/sparse.py",
    "_values/times.py",
)
"""All files that the sandbox needs of this package, relative to it."""

OURS = frozenset(os.path.join(HERE, *name.split("/")) for name in FILES)
IN, OUT = "/in", "/out"
PARTS = "parts"
"""The folder of arguments that many calls have."""
TEXT_MAX = 2**16
REHEARSALS = 8


class Guest:
    """A function that is ready for calls, or the reason why it could not be made."""

    def __init__(self, data: bytes) -> None:
        self.printed = Printed()
        self.function: Any = None
        self.classes: List[type] = []
        self.generators: List[Tuple[Any, bytes]] = []
        self.failure: Optional[Dict[str, Any]] = None
        with self.printed:
            try:
                builder = Builder(decode(data))
                self.function = builder.whole()
                self.classes, self.generators = builder.classes, builder.generators
            except BaseException as error:  # also SystemExit: whatever it is, each call shall say it
                self.failure = describe(error)

    def answer(self, data: bytes) -> bytes:
        """The outcomes of a unit's calls."""
        seed(self.generators)
        if self.failure is not None:
            return encode([{"error": self.failure, "printed": ""} for _ in decode(data, outside=type)])
        return encode([self.call(*call) for call in decode(data, self.classes, outside=self.arrived)])

    def rehearse(self) -> None:
        """Does all but call the function: what Python imports, looks up and specialises at first is then in the image."""
        for _ in range(REHEARSALS):
            seed(self.generators)
            for arguments, _named in decode(encode([((1, 0.5, "text"), {})]), self.classes, outside=self.arrived):
                encode([{"ok": Encoded(encode(arguments, name="result")), "printed": ""}])

    def arrived(self, plain: Any) -> Any:
        """An argument that is more than data, such as a function or a model, or that lies in a file of its own."""
        if not isinstance(plain, bytes):
            return Builder(plain).whole()
        with open(f"{IN}/{PARTS}/{plain.hex()}", "rb") as file:
            return decode(file.read(), self.classes, outside=self.arrived)

    def call(self, arguments: Tuple[Any, ...], named: Dict[str, Any]) -> Dict[str, Any]:
        """The outcome of one call."""
        outcome: Dict[str, Any] = {}
        with self.printed:
            try:
                outcome["ok"] = Encoded(encode(self.function(*arguments, **named), name="result"))
            except CannotTravel as refusal:
                outcome["error"] = {"type": "CannotTravel", "message": str(refusal), "traceback": "", "args": []}
            except BaseException as error:  # also SystemExit and KeyboardInterrupt: they end the call, not the unit
                outcome["error"] = describe(error)
        outcome["printed"] = self.printed.take()
        return outcome


def describe(error: BaseException) -> Dict[str, Any]:
    """An error as plain data, with the part of the traceback that is not ours."""
    import traceback

    trace = error.__traceback__
    while trace is not None and is_ours(trace.tb_frame.f_code.co_filename):
        trace = trace.tb_next
    try:
        message = str(error)
    except Exception as other:  # an error's own code may fail, too
        message = f"(its text could not be made: {type(other).__name__})"
    lines = traceback.format_exception(type(error), error.with_traceback(trace), trace) if trace else []
    found = {"type": type(error).__qualname__, "message": cut(message), "traceback": cut("".join(lines))}
    return {**found, "args": plain(error.args)}


def is_ours(file: str) -> bool:
    """Whether a file belongs to this package."""
    return os.path.abspath(file) in OURS


def plain(arguments: Tuple[Any, ...]) -> List[Any]:
    """An error's arguments; those that cannot travel as text."""
    found: List[Any] = []
    for argument in arguments:
        try:
            found.append(Encoded(encode(argument)))
        except CannotTravel:
            found.append(cut(object.__repr__(argument).partition(" at 0x")[0]))
    return found


def cut(text: str) -> str:
    """Text of bounded length: its beginning and end."""
    if len(text) <= TEXT_MAX:
        return text
    return f"{text[:TEXT_MAX // 2]}\n[... {len(text) - TEXT_MAX} characters left out ...]\n{text[-TEXT_MAX // 2:]}"


def seed(generators: List[Tuple[Any, bytes]]) -> None:
    """Gives each unit its own random numbers, the same in all its replicas: the sandbox's `os.urandom` does so.

    NumPy's `default_rng()` reads `os.urandom` itself. Generators that came along with the function begin anew, too:
    otherwise all units would compute with the same numbers.
    """
    random.seed(int.from_bytes(os.urandom(32), "little"))
    numpy = sys.modules.get("numpy")
    if numpy is not None:
        numpy.random.seed(list(os.urandom(32)))
    for generator, salt in generators:
        number = int.from_bytes(salt + os.urandom(32), "little")
        if isinstance(generator, random.Random):
            generator.seed(number)
        elif hasattr(generator, "bit_generator"):
            generator.bit_generator.state = type(generator.bit_generator)(number).state
        else:
            generator.seed(list(number.to_bytes(64, "little")))


def modules() -> List[str]:
    """The top-level names that this Python can import: what `capture` wants to know of the sandbox."""
    import pkgutil

    found = {module.name for module in pkgutil.iter_modules()} | set(sys.builtin_module_names)
    ours = {name.partition("/")[0].partition(".")[0] for name in FILES}
    return sorted(found - ours)


GUESTS: List[Guest] = []


def warm() -> None:
    """Makes the function and imports what it needs; nothing of a unit is known yet."""
    with open(f"{IN}/function", "rb") as file:
        GUESTS[:] = [Guest(file.read())]
    GUESTS[0].rehearse()
    # A unit copies each page of the image that it writes to, and a collection would write to all that have objects.
    gc.freeze()


def step() -> None:
    """Computes a unit. Buffers would only be more pages to copy."""
    with open(f"{IN}/calls", "rb", buffering=0) as file:
        calls = file.read()
    results = GUESTS[0].answer(calls)
    with open(f"{OUT}/results", "wb", buffering=0) as file:
        rest = memoryview(results)
        while rest:
            rest = rest[file.write(rest):]


if __name__ == "__main__":
    IN, OUT = sys.argv[1:3] or (IN, OUT)
    warm()
    step()
