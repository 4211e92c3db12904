"""Serialises a program for the sandbox, and selects the runtime that will load it."""

from __future__ import annotations

import io
import pickle
import sys
from dataclasses import dataclass, field, replace
from typing import Any, Callable, Dict, List, Optional, Sequence, Set, Tuple, Union

from .._added import store
from .._added.use import offered_modules
from .._files import Files
from .._image import Image
from .._notices import INT32
from .._release import runtimes
from .._runtime import Runtime
from .._sandbox import objects
from .._values import CannotTravel
from . import extensions, formulas, hazards, numba, patches, seeds, settings, views
from .choice import Choice, ImageChoice, choose, in_image, is_importable, top
from .packages import is_dependency
from .packets import CallPickler, Sink
from .pickler import PROTOCOL, Pickler
from .program import NO_GRID, Program, Step
from .provision import provision
from .reach import function_of, reached_from
from .scheduler import Stage

INT32_LIBRARIES = ("scipy", "pandas", "sklearn", "statsmodels", "matplotlib", "seaborn", "numpy")
"""Libraries that compute with NumPy, in the order in which a warning names the cause."""

COMMAND_LINE = {"argv", "parse_args", "parse_known_args"}
"""The command line may hold secrets, so it is sent only if a function uses one of these."""


@dataclass(frozen=True)
class Setup:
    """The initializer, environment, files and image that all calls share."""

    initializer: Optional[Callable[..., object]] = None
    initargs: Tuple[Any, ...] = ()
    env: Dict[str, str] = field(default_factory=dict)
    files: Files = field(default_factory=Files)
    image: Optional[Image] = None

    def new_program(self) -> Program:
        return Program(is_native=self.image is not None)


@dataclass(frozen=True)
class Bundle:
    """A serialised snapshot of a program."""

    name: str
    header: bytes
    state: bytes
    choice: Union[Choice, ImageChoice]
    files: Files
    """The files, with the input patterns expanded."""
    classes: Tuple[type, ...]
    """The classes that results may have."""
    seeds_key: bytes = field(compare=False)
    warnings: Tuple[str, ...] = field(compare=False)
    release_profile: Optional[str] = field(default=None, compare=False)
    """The profile whose grid may offer the release's files; None for the user's default."""

    @property
    def image(self) -> Optional[Image]:
        return self.choice.image if isinstance(self.choice, ImageChoice) else None

    def lacks(self, module: str) -> bool:
        """Whether a top-level module can be imported here, but not in the sandbox."""
        if isinstance(self.choice, ImageChoice):
            return False
        is_sent = module in self.choice.runtime.modules or module in self.choice.bundled_names
        return module.isidentifier() and not is_sent and is_importable(module)

    def with_module(self, module: str) -> Optional["Bundle"]:
        """This bundle with `module`, which a call failed to import.

        The name comes from a host, so it must not select arbitrary local code to send.
        """
        if not self.lacks(module):
            return None
        added, candidates = store.listing(), runtimes(self.release_profile)
        others = [it for it in candidates if module in offered_modules(it, added)]
        if not others and not is_dependency(module, self.choice.needs):
            return None
        program = Program()
        program.required = dict.fromkeys([*sorted(self.choice.needs), module], self.name)
        try:
            choice = provision(program, others or candidates, self.release_profile)
        except CannotTravel:
            return None
        header = pickle.dumps({**pickle.loads(self.header), "uses_numpy": uses_numpy(choice)})
        warnings = tuple(warnings_of(program, self.name, choice))
        return replace(self, header=header, choice=choice, warnings=warnings)


def bundled(program: Program, name: str, setup: Setup, seeding: seeds.Seeds,
            candidates: Optional[Sequence[Runtime]] = None,
            release_profile: Optional[str] = None) -> Bundle:
    """Pickles the program's current state, and chooses a runtime from `candidates`.

    Without `candidates`, it chooses from all runtimes, and downloads the chosen one if necessary.
    """
    program.entries.add(function_of(setup.initializer))
    state, pickler = complete_state(program, name, setup)
    if "manyhands" in program.imported and "manyhands" in reached_from(program.entries).modules:
        raise CannotTravel(NO_GRID, name)
    choice: Union[Choice, ImageChoice]
    if setup.image is not None:
        choice = in_image(program, setup.image)
    elif candidates is None:
        choice = provision(program, runtimes(release_profile), release_profile)
    else:
        choice = choose(program, candidates)
    files = setup.files.expanded()
    module_level = seeding.module_level(choice.needs)
    overrides = settings.read(settings.READERS if isinstance(choice, ImageChoice)
                              else choice.runtime.modules | choice.bundled_names)
    imports = [
        module for module in (*program.required, *program.optional) if top(module) in choice.needs
    ]
    header = {
        "imports": sorted({*imports, *(name for name in settings.EAGER if name in overrides)}),
        "settings": overrides,
        "seeds": module_level,
        "env": setup.env,
        "argv": list(sys.argv) if program.attributes & COMMAND_LINE else [""],
        "files": files.layout(),
        "uses_numpy": uses_numpy(choice),
    }
    key = seeds.key_of(module_level, pickler.generators)
    packed, classes = pickle.dumps(header, PROTOCOL), result_classes(program)
    warnings = tuple(warnings_of(program, name, choice))
    return Bundle(name, packed, state, choice, files, classes, key, warnings, release_profile)


def complete_state(program: Program, name: str, setup: Setup) -> Tuple[bytes, Pickler]:
    """Like `pickled`, with what only pickling reveals: formulas, accessors and views of arrays."""
    binder = CallPickler(Sink(), program, is_callable=True)
    search = formulas.Search()
    while True:
        state, pickler = pickled(program, name, setup, set())
        count = len(program.globals)
        search.bind_names(binder, state)
        extensions.add_steps(program)
        if len(program.globals) == count:
            break
    program.pickles.clear()
    roots = views.shared_roots(pickler.arrays)
    return pickled(program, name, setup, roots) if roots else (state, pickler)


def pickled(program: Program, name: str, setup: Setup, roots: Set[int]) -> Tuple[bytes, Pickler]:
    """The definitions, their state and the initializer, and the pickler that has seen them."""
    arguments = Step("initargs", objects.same, (setup.initargs,))
    # tqdm's initializer shares a lock on the terminal, which calls do not write to.
    is_for_terminal = getattr(setup.initializer, "__qualname__", "") == "tqdm.set_lock"
    is_needed = setup.initializer is not None and not is_for_terminal
    initializer = (setup.initializer, arguments) if is_needed else None
    while True:
        file, required = io.BytesIO(), dict(program.required)
        pickler = Pickler(file, program)
        pickler.staging, pickler.shared_roots = True, roots
        for step in list(program.globals.values()):
            pickler.bound[id(step.arguments[0]), step.arguments[1]] = None
            pickler.add_step(step)
        try:
            pickler.dump_named((program.definitions, Stage(), initializer), name)
            return file.getvalue(), pickler
        except CannotTravel as error:
            key = pickler.step.global_key()
            if key is None or not can_be_stand_in(pickler, key):
                raise
            program.stand_ins[key], program.required = str(error), required


def can_be_stand_in(pickler: Pickler, key: Tuple[int, str]) -> bool:
    """Whether the global at which the pickler has failed is at fault, and may not be needed."""
    program = pickler.program
    if key in program.stand_ins or key in reached_from(program.entries).globals:
        return False
    return not pickler.can_pickle(pickler.step.arguments[-1])


def uses_numpy(choice: Union[Choice, ImageChoice]) -> bool:
    """Whether the program is known in advance to use NumPy. Otherwise the sandbox reports it."""
    return not choice.needs.isdisjoint(INT32_LIBRARIES)


def result_classes(program: Program) -> Tuple[type, ...]:
    """The classes that results may have. A class hides its base classes of the same name."""
    hidden = {
        base
        for kind in program.classes
        for base in kind.__mro__[1:]
        if base.__name__ == kind.__name__
    }
    return tuple(kind for kind in program.classes if kind not in hidden)


def warnings_of(program: Program, name: str, choice: Union[Choice, ImageChoice]) -> List[str]:
    """Warnings about ways in which the program may behave differently on the grid."""
    texts = list(program.hazards)
    if isinstance(choice, Choice):
        texts = runtime_warnings(program, name, choice)
    if "logging" in choice.needs and settings.logs_to_file():
        texts.append(f"log records of {name} are printed to standard error, not to your log file")
    return [*texts, *patches.warnings_of(choice.needs)]


def runtime_warnings(program: Program, name: str, choice: Choice) -> List[str]:
    """The program's hazards that apply to a WebAssembly runtime, and those of the runtime."""
    runtime = choice.runtime
    texts = [text for text in program.hazards
             if not (runtime.is_first_party and text.endswith(hazards.HASH))]
    if "numba" in choice.bundled_names and numba.WARNING not in texts:
        texts.append(numba.WARNING)
    library = next((library for library in INT32_LIBRARIES if library in choice.needs), None)
    if library is None:
        texts = [text for text in texts if not text.endswith(hazards.FLOAT_WARNINGS)]
    if library is not None and not runtime.is_first_party:
        texts.append(f"{name} uses {library}, so it runs on {runtime.name}, where {INT32}")
    if library is not None and settings.numpy_raises():
        texts.append(f"this program sets NumPy to raise on errors, but {hazards.FLAGS}")
    if runtime.bits == 64:
        texts = [text for text in texts if not text.endswith(hazards.ONLY_32_BITS)]
    elif runtime.is_first_party:
        texts = [text.replace(hazards.FLAGS, hazards.EMULATED_FLAGS) for text in texts]
    return texts
