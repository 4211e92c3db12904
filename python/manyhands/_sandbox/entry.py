"""The sandbox's entry points: `warm` loads the program once, `step` runs the calls of a unit.

Below `/in` are `program`, `packages`, `calls` and the arguments that many calls share (`parts`).
The outcomes go to `/out/results`. Each unit starts from the warm image: a snapshot of the memory
after `warm`.
"""

from __future__ import annotations

import contextlib
import contextvars
import gc
import importlib
import io
import os
import pickle
import sys
from typing import Any, Dict, Iterator, List, Optional, TextIO, Tuple, Type

from .._values import CannotTravel, encode
from . import definitions, futures, generators, objects, plotting, settings, stand_ins
from .caches import Caches
from .environment import Environment
from .failures import describe
from .files import Files, Notice
from .identity import Identity
from .imports import Hook, ImportHooks
from .limits import WITHOUT_THREADS, Limits
from .printed import Printed
from .state import Group, State

PARTS = "parts"
WARM_UP_CALLS = 8
USER_ID = 1000

Outcome = Dict[str, Any]
Packet = Tuple[Any, ...]
"""A call: its serial number, whether its pickles share a memo, the pickles, their buffers, and
the locations of its futures' results."""


class Guest:
    """A loaded program, or the reason why it could not be loaded. Each platform has a subclass."""

    library_hooks: Dict[str, Hook] = {}
    """Adapt libraries to the platform, once they are imported."""

    def __init__(self, root: str, streams: Tuple[TextIO, TextIO], environment: Type[Environment],
                 files: Type[Files]) -> None:
        self.root, self.streams = root.rstrip("/"), streams
        sys.stdout, sys.stderr = streams
        self.failure: Optional[Outcome] = None
        self.import_notices: List[Notice] = []
        with open(f"{self.root}/in/program", "rb") as file:
            self.header: Dict[str, Any] = pickle.load(file)
            sys.argv = self.header["argv"]
            self.environment = environment(self.header["env"])
            self.files = files(root, self.header["files"])
            try:
                self.load(file)
            except BaseException as error:  # also SystemExit: every call reports it
                self.failure = {"error": describe(error), "loading": True}

    def take_printed(self) -> Tuple[str, str]:
        """What was written to standard output and error since the last call."""
        raise NotImplementedError

    def take_limits(self) -> List[Notice]:
        """Notices about the platform's limits that were reached since the last call."""
        return []

    def renew_identity(self) -> None:
        """Makes the process look like a new one, if the platform allows that."""

    def finish_loading(self) -> None:
        """Completes the objects of the pickle that was just loaded."""

    def load(self, file: Any) -> None:
        """Imports the libraries, then creates the definitions and their state."""
        if os.path.exists(f"{self.root}/in/packages"):
            from .packages import install

            with open(f"{self.root}/in/packages", "rb") as packages:
                install(pickle.load(packages))
        hooks = settings.hooks(self.header["settings"])
        filters = hooks.pop("warnings", None)
        ImportHooks({"matplotlib": plotting.before_import}, {**hooks, **self.library_hooks})
        for name in self.header["imports"]:
            try:
                importlib.import_module(name)
            except ImportError:
                pass  # the function may guard this import; if not, the call reports it
        definitions.TABLE[:], _steps, self.initializer = pickle.load(file)
        self.finish_loading()
        if "numpy" in sys.modules:
            importlib.import_module("numpy.random")
        if filters is not None:
            filters(sys.modules["warnings"])
        self.seeded = set(self.header["seeds"])
        for name, generator in generators.module_level():
            if name in self.seeded:
                generators.set_state(generator, self.header["seeds"][name])
        if self.initializer is None:
            self.take_baseline()

    def take_baseline(self) -> None:
        """Records the current state as the one that every call starts from."""
        definitions.LIBRARY_OBJECTS.update((id(item), item) for item in settings.contexts())
        self.state, self.baseline = State(definitions.CREATED), settings.Baseline()
        self.caches = Caches(objects.CACHED)
        self.environment.save_baseline()
        module_level = generators.module_level()
        self.generators = [
            generators.Shared(name, item, name in self.seeded) for name, item in module_level
        ]
        seen = {id(generators.bits_of(generator)) for _, generator in module_level}
        for name, generator in self.state.generators:
            if id(generators.bits_of(generator)) not in seen:
                seen.add(id(generators.bits_of(generator)))
                seeded = not generators.is_unseeded(generator)
                self.generators.append(generators.Shared(name, generator, seeded))

    def initialize(self) -> List[Notice]:
        """Runs the initializer, as a new worker of a pool would. Returns notices about it."""
        function, arguments = self.initializer
        self.renew_identity()
        for name, generator in generators.module_level():
            if name not in self.seeded:
                generators.reseed(generator, os.urandom(32))
        before = {name: generators.get_state(item) for name, item in generators.module_level()}
        self.files.watching = True
        try:
            function(*arguments)
        finally:
            outputs, notices = self.files.collect(keep=True)
            notices += [("initializer", name) for name in outputs]
            self.environment.save_baseline()
            notices += self.environment.reset() + self.take_limits()
        for name, generator in generators.module_level():
            changed = generators.get_state(generator) != before.get(name)
            if changed and not generators.is_unseeded(generator):
                self.seeded.add(name)
        self.take_baseline()
        return notices

    def run_unit(self, packets: List[Packet]) -> List[Outcome]:
        """Runs a unit's calls and returns their outcomes."""
        plotting.unpack()
        self.files.enter()
        notices = []
        if self.failure is None and self.initializer is not None:
            try:
                notices = self.initialize()
            except BaseException as error:
                self.failure = {"error": describe(error), "initializer": True}
        if self.failure is not None:
            return [{**self.failure, **self.printed()} for _ in packets]
        outcomes = self.run(packets)
        notices += self.import_notices
        notices += [("iterator", name) for name in self.state.iterators]
        if notices:
            outcomes[0]["notices"] = notices + outcomes[0].get("notices", [])
        return outcomes

    def run(self, packets: List[Packet]) -> List[Outcome]:
        """Runs each call from the same state.

        Large values are compared after the first call and before the last, cached objects after
        calls 2, 4, 8 and so on. If an earlier call has changed such a value, the unit restarts, and
        the value is then restored after every call.
        """
        outcomes: List[Outcome] = []
        watched: List[Group] = []
        while len(outcomes) < len(packets):
            outcome = contextvars.copy_context().run(self.call, packets[len(outcomes)])
            outcomes.append(outcome)
            done, remaining = len(outcomes), len(packets) - len(outcomes)
            changed = self.state.reset(watched)
            is_due = not remaining or done & (done - 1) == 0 or self.caches.has_new_entries()
            if is_due and self.caches.were_changed():
                changed += self.state.reset(self.state.large)
                outcomes.clear()
            elif remaining and not watched and (done == 1 or remaining == 1) and self.state.large:
                large = self.state.reset(self.state.large)
                changed += large
                if large:
                    watched = self.state.large
                    del outcomes[1:]
            # A cached function may have made the changes that were just undone.
            changed += self.caches.reset(everything=bool(changed))
            for name in changed:
                outcome.setdefault("notices", []).append(("state", name))
        return outcomes

    def call(self, packet: Packet) -> Outcome:
        """The outcome of one call."""
        self.baseline.enter()
        self.renew_identity()
        for generator in self.generators:
            generator.prepare(packet[0])
        outcome: Outcome = {"loading": True}
        created, cached = len(definitions.CREATED), len(objects.CACHED)
        try:
            function, arguments, kwargs = self.unpack(packet)
            self.finish_loading()
            outcome.clear()
            self.files.watching = True
            result = function(*arguments, **kwargs)
            self.files.watching = False
            outcome["value"] = encode(result, name="result")
        except CannotTravel as error:
            outcome["error"] = describe(error.with_traceback(None))
        except BaseException as error:  # also SystemExit: it ends the call, not the unit
            self.files.watching = False
            outcome["error"] = describe(error)
        del definitions.CREATED[created:], objects.CACHED[cached:]
        files, notices = self.files.collect()
        notices += self.environment.reset() + self.take_limits() + stand_ins.take_notices()
        notices += [("generator", item.name) for item in self.generators if item.diverged()]
        numpy = None if self.header["uses_numpy"] else sys.modules.get("numpy")
        if numpy is not None and numpy.dtype(int).itemsize < 8:
            notices.append(("int32", ""))
        extras = {"files": files, "notices": notices}
        return {**outcome, **self.printed(), **{key: item for key, item in extras.items() if item}}

    def unpack(self, packet: Packet) -> Tuple[Any, List[Any], Dict[str, Any]]:
        """Fresh copies of a call's function and arguments."""
        _, shares_memo, pickles, buffers, *locations = packet
        futures.LOCATIONS[:] = [(f"{self.root}/in/{path}", index) for path, index in locations]
        stream = io.BytesIO(b"".join(map(self.content, pickles)))
        copies = (bytearray(self.content(buffer)) for buffer in buffers)
        loader = pickle.Unpickler(stream, buffers=copies)
        function = loader.load()
        if not shares_memo:
            return (function, *pickle.loads(self.content(pickles[-1])))
        count, names = loader.load()
        arguments = [loader.load() for _ in range(count)]
        return function, arguments, {name: loader.load() for name in names}

    def content(self, piece: Any) -> bytes:
        """Bytes that are in the packet, or in the shared file that it refers to."""
        if isinstance(piece, bytes):
            return piece
        with open(f"{self.root}/in/{PARTS}/{piece}", "rb", buffering=0) as file:
            return file.read()

    def printed(self) -> Dict[str, str]:
        """The output captured since the previous outcome."""
        sys.stdout, sys.stderr = self.streams
        printed, errors = self.take_printed()
        return {"printed": printed, "stderr": errors} if errors else {"printed": printed}


class SandboxGuest(Guest):
    """A program in a WebAssembly runtime."""

    library_hooks = WITHOUT_THREADS

    def __init__(self, root: str) -> None:
        self.stdout, self.stderr, self.identity = Printed(), Printed(), Identity()
        vars(os).setdefault("getuid", lambda: USER_ID)  # packages import it to find their folders
        super().__init__(root, (self.stdout.stream, self.stderr.stream), Environment, Files)
        self.limits = Limits()
        self.import_notices = stand_ins.take_notices() + self.limits.reset()

    def take_printed(self) -> Tuple[str, str]:
        return self.stdout.take(), self.stderr.take()

    def take_limits(self) -> List[Notice]:
        return self.limits.reset()

    def renew_identity(self) -> None:
        self.identity.renew()

    def warm_up(self) -> None:
        """Runs a trivial call, so that lazy imports and specialised code are in the warm image."""
        packet: Packet = (0, False, [pickle.dumps(divmod), pickle.dumps(((1, 0.5), {}))], [])
        for _ in range(WARM_UP_CALLS if self.failure is None and self.initializer is None else 0):
            encode(self.run([pickle.loads(pickle.dumps(packet))]))


GUESTS: List[Guest] = []


@contextlib.contextmanager
def restoring_runtime() -> Iterator[None]:
    """Restores the runtime's `__main__` and streams on exit, because it runs its own code in them.
    """
    before = sys.stdout, sys.stderr, sys.modules["__main__"]
    try:
        yield
    finally:
        sys.stdout, sys.stderr, sys.modules["__main__"] = before


def warm(root: str = "/") -> None:
    """Loads the program. Runs once per host, before any unit is known."""
    with restoring_runtime():
        guest = SandboxGuest(root)
        GUESTS[:] = [guest]
        guest.warm_up()
    # A unit copies each page of the image that it writes to, and garbage collection writes to all.
    gc.freeze()


def step() -> None:
    """Computes a unit."""
    guest = GUESTS[0]
    with open(f"{guest.root}/in/calls", "rb", buffering=0) as file:
        packets = pickle.loads(file.read())
    with restoring_runtime():
        sys.stdout, sys.stderr = guest.streams
        sys.modules.update(definitions.MODULES)
        unwritten = memoryview(encode(guest.run_unit(packets)))
    with open(f"{guest.root}/out/results", "wb", buffering=0) as file:
        while unwritten:
            unwritten = unwritten[file.write(unwritten):]
