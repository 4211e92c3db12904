"""Sets the results or exceptions of calls from the outcomes that hosts returned."""

from __future__ import annotations

import contextlib
import errno
import re
import sys
from concurrent.futures.process import BrokenProcessPool
from typing import Any, Callable, Dict, List, Optional, Sequence, Tuple

from ._calls import Call
from ._errors import GridWarning, RemoteError, rebuild_error
from ._files import Files
from ._notices import Notices
from ._owner import Owner
from ._progress import Progress
from ._release import DownloadError
from ._sandbox.files import APPEND, UPDATE
from ._sizes import Timings
from ._source import Bundle, ImageChoice
from ._values import decode
from ._values.untrusted import sanitize

Outcome = Dict[str, Any]

ESCAPES = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")

NOT_INSTALLED = re.compile(r"\b(\w+)\W* (?:is )?not installed")
SEARCHED_MAX = 500

NAME_ERROR = (
    "only the globals that a function refers to are sent to the grid; if this name appears only "
    "inside a string, also refer to it in the function's code"
)


class Receiver:
    """Receives the outcomes of one job. The outcomes of a timing sample are discarded."""

    def __init__(self, grid: Owner, progress: Progress, classes: Tuple[type, ...], files: Files,
                 is_sample: bool = False) -> None:
        self.grid, self.progress, self.classes, self.files = grid, progress, classes, files
        self.is_sample = is_sample
        self.notices = Notices(progress.name, files)
        self.timings = Timings()
        self.download_errors: Dict[str, DownloadError] = {}
        """By missing module, so that a job's calls do not each repeat a failed download."""

    def settle(
        self,
        calls: Sequence[Call],
        content: bytes,
        bundle: Optional[Bundle],
        handle_future_error: Callable[[Call], bool] = lambda call: False,
    ) -> List[Tuple[Bundle, Call]]:
        """Settles a unit's calls. Returns those that need another runtime.

        `handle_future_error` returns True if a future argument caused a call's loading error.
        """
        if self.is_sample:
            if bundle is not None and bundle.image is not None:
                with contextlib.suppress(Exception):  # untrusted data can raise anything
                    self.timings.add(decode(content))
            for call in calls:
                call.settle()
            return []
        warnings: List[str] = []
        try:
            outcomes = list(map(validated, decode(content, self.classes, warn=warnings.append)))
            if len(outcomes) != len(calls):
                raise ValueError(f"{len(outcomes)} results for {len(calls)} calls")
        except Exception as error:  # untrusted data must not block the other units
            for call in calls:
                call.settle(error=malformed_result(error))
            return []
        self.timings.add(outcomes)
        retries = []
        outcomes.reverse()
        for call in calls:
            try:
                fallback = self.fallback_bundle(outcomes[-1], bundle)
                if fallback is not None:
                    retries.append((fallback, call))
                elif not (call.done() or outcomes[-1].get("loading") and handle_future_error(call)):
                    call.charge_budget(len(content) // len(calls))
                    self.settle_one(call, outcomes[-1], warnings, bundle)
            # From a warning filter, from writing a file, or from fetching another runtime.
            except (GridWarning, OSError, DownloadError) as error:
                call.settle(error=error)
            outcomes.pop()
        return retries

    def fallback_bundle(self, outcome: Outcome, bundle: Optional[Bundle]) -> Optional[Bundle]:
        """The program for a call that imported a module which only another runtime has."""
        module = outcome.get("error", {}).get("missing_module")
        if bundle is None or not isinstance(module, str):
            return None
        if module in self.download_errors:
            raise DownloadError(*self.download_errors[module].args)
        try:
            fallback = bundle.with_module(module)
        except DownloadError as error:
            self.download_errors[module] = error
            raise
        for text in fallback.warnings if fallback is not None else ():
            self.grid.warner.warn(text)
        return fallback

    def settle_one(self, call: Call, outcome: Outcome, warnings: List[str],
                   bundle: Optional[Bundle]) -> None:
        """Replays the call's output, files and warnings, then sets its result or exception."""
        for key, stream in (("printed", None), ("stderr", sys.stderr)):
            if outcome.get(key):
                self.progress.print(terminal_text(outcome[key]), to=stream)
        # Whether a missing file exists locally must be checked before the call's own are written.
        texts, notices = self.notices.texts(outcome.get("notices", ())), []
        for name, (mode, base, content) in outcome.get("files", {}).items():
            if not self.files.accepts(name):
                notices.append(("written", name))
                continue
            if mode == APPEND and self.files.repeats_header(name, content):
                notices.append(("header", name))
            if mode == UPDATE:
                self.files.update(name, base, content)
            else:
                self.files.write(name, mode == APPEND, content)
        texts += self.notices.texts(notices)
        if "error" in outcome:
            call.settle(error=self.exception(outcome, texts, bundle))
            return
        warnings = list(warnings)
        if "value" in outcome:  # jobs of release 0.2 have the decoded result in "ok"
            try:
                outcome["ok"] = decode(outcome.pop("value"), self.classes, warnings.append)
            except Exception as error:  # untrusted data can raise anything
                call.settle(error=malformed_result(error))
                return
        for text in (*warnings, *texts):
            self.grid.warner.report(text)
        call.settle(outcome.pop("ok"))

    def exception(self, outcome: Outcome, notes: List[str], bundle: Optional[Bundle]) -> Exception:
        """The call's exception, with the sandbox's notices attached as notes."""
        error = rebuild_error(outcome["error"], self.classes, notes.append)
        translate_errno(error, outcome["error"].get("errno"))
        if isinstance(error, NameError):
            notes.append(NAME_ERROR)
        if bundle is not None and bundle.image is not None:
            notes += bundle.image.notes(outcome, error)
        elif bundle is not None:
            notes += unsent_notes(bundle, outcome["error"])
            if outcome.get("loading"):
                notes += version_notes(bundle, outcome["error"].get("failed_import"))
        if notes:
            vars(error)["__notes__"] = [*getattr(error, "__notes__", ()), *notes]
            if sys.version_info < (3, 11) and error.__cause__ is not None:  # notes are not shown
                vars(error.__cause__)["text"] += "\n".join(notes)
        if not outcome.get("initializer"):
            return error
        broken = BrokenProcessPool(f"the initializer failed: {type(error).__name__}: {error}")
        broken.__cause__ = error
        self.grid.mark_broken(broken)
        return broken


def translate_errno(error: Exception, name: object) -> None:
    """Sets an `OSError`'s errno to this system's number for the symbolic name."""
    number = getattr(errno, name, None) if isinstance(name, str) else None
    if isinstance(error, OSError) and type(number) is int:
        if error.args[:1] == (error.errno,):
            error.args = (number, *error.args[1:])
        error.errno = number


def malformed_result(error: Exception) -> RemoteError:
    """The exception for a result that cannot be decoded."""
    return RemoteError("", f"a host returned a malformed result, which was discarded: {error}")


def unsent_notes(bundle: Bundle, error: Dict[str, Any]) -> List[str]:
    """Notes on installed modules that an exception reports as missing, by an import or in words."""
    module = error.get("missing_module")
    names = [module] if isinstance(module, str) else NOT_INSTALLED.findall(
        str(error.get("message"))[:SEARCHED_MAX].lower())
    return [f"{name} was not sent; import it in your function, without `try`" for name in names
            if name not in getattr(sys, "stdlib_module_names", ()) and bundle.lacks(name)]


def version_notes(bundle: Bundle, failed_import: object) -> List[str]:
    """Notes on library versions that differ in the sandbox, to explain an unpickling error.

    If an import failed, only the library that it names can be the cause.
    """
    assert not isinstance(bundle.choice, ImageChoice)
    notes = []
    for name, remote in bundle.choice.runtime.versions.items():
        if isinstance(failed_import, str) and failed_import != name:
            continue
        local = getattr(sys.modules.get(name), "__version__", remote)
        if name in bundle.choice.needs and local.split(".")[:2] != remote.split(".")[:2]:
            notes.append(
                f"{name} is version {local} here but {remote} in the sandbox, so its objects may "
                "not load; send plain data, and create the object inside the function"
            )
    return notes


def terminal_text(text: str) -> str:
    """The text as a terminal would finally show it: each line's last state, without colours."""
    lines = (line.rstrip("\r").rpartition("\r")[2] for line in ESCAPES.sub("", text).split("\n"))
    return sanitize("\n".join(lines))


def validated(outcome: Any) -> Outcome:
    """Validates the structure of an untrusted outcome."""
    if type(outcome) is not dict or not has_types([outcome.get("printed")], str):
        raise ValueError("a result is malformed")
    has_result = type(outcome["value"]) is bytes if "value" in outcome else "ok" in outcome
    if not (type(outcome["error"]) is dict if "error" in outcome else has_result):
        raise ValueError("a result contains neither a return value nor an exception")
    files, notices = outcome.get("files", {}), outcome.get("notices", [])
    if not (
        has_types((outcome.get("stderr", ""), files, notices), str, dict, list)
        and all(type(name) is str and has_types(x, str, str, bytes) for name, x in files.items())
        and all(has_types(notice, str, str) for notice in notices)
    ):
        raise ValueError("the output files or warnings in a result are malformed")
    return outcome


def has_types(values: Any, *types: type) -> bool:
    """Whether this is a sequence of values of exactly these types."""
    return type(values) in (list, tuple) and tuple(map(type, values)) == types
