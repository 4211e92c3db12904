"""Settles calls with the outcomes that came from volunteers' machines."""

from __future__ import annotations

import errno
import re
import sys
from concurrent.futures.process import BrokenProcessPool
from typing import Any, Callable, Dict, List, Optional, Sequence, Tuple

from ._calls import Call
from ._errors import GridWarning, RemoteError, plain, rebuilt
from ._files import Files
from ._notices import Notices
from ._owner import Owner
from ._progress import Progress
from ._sandbox.files import APPEND, UPDATE
from ._source import Bundle
from ._values import decode

Outcome = Dict[str, Any]

ESCAPES = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")

NAME_ERROR = (
    "only the globals that a function names travel; if this name is used inside a string, "
    "mention it in the function"
)


class Receiver:
    """Receives the outcomes of one job. Those of a timing sample are discarded."""

    def __init__(
        self,
        grid: Owner,
        progress: Progress,
        classes: Tuple[type, ...],
        files: Files,
        is_sample: bool = False,
    ) -> None:
        self.grid, self.progress, self.classes, self.files = grid, progress, classes, files
        self.is_sample = is_sample
        self.notices = Notices(progress.name, files)

    def settle(
        self,
        calls: Sequence[Call],
        content: bytes,
        bundle: Optional[Bundle],
        is_explained: Callable[[Call], bool] = lambda call: False,
    ) -> List[Tuple[Bundle, Call]]:
        """Settles a unit's calls. Returns those that need another runtime.

        `is_explained` deals with a call whose arguments could not be loaded, if a future is why.
        """
        if self.is_sample:
            for call in calls:
                call.settle()
            return []
        remarks: List[str] = []
        try:
            outcomes = [checked(one) for one in decode(content, self.classes, warn=remarks.append)]
            if len(outcomes) != len(calls):
                raise ValueError(f"{len(outcomes)} results for {len(calls)} calls")
        except Exception as error:  # it comes from a stranger, and must not hold the other units up
            for call in calls:
                call.settle(error=unusable(error))
            return []
        moved = []
        outcomes.reverse()
        for call in calls:
            try:
                other = self.other_runtime(outcomes[-1], bundle)
                if other is not None:
                    moved.append((other, call))
                elif not (call.done() or outcomes[-1].get("loading") and is_explained(call)):
                    call.fill(len(content) // len(calls))
                    self.settle_one(call, outcomes[-1], remarks, bundle)
            except (GridWarning, OSError) as error:  # a filter's, or that of writing an output
                call.settle(error=error)
            outcomes.pop()
        return moved

    def other_runtime(self, outcome: Outcome, bundle: Optional[Bundle]) -> Optional[Bundle]:
        """The program for a call that imported a module which only another runtime has."""
        module = outcome.get("error", {}).get("missing_module")
        other = bundle.with_module(module) if bundle and isinstance(module, str) else None
        for text in other.warnings if other is not None else ():
            self.grid.warner.warn(text)
        return other

    def settle_one(
        self, call: Call, outcome: Outcome, remarks: List[str], bundle: Optional[Bundle]
    ) -> None:
        """Prints, writes and warns what the call did, then gives its result or exception."""
        for key, stream in (("printed", None), ("stderr", sys.stderr)):
            if outcome.get(key):
                self.progress.print(displayed(outcome[key]), to=stream)
        notices = list(outcome.get("notices", ()))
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
        texts = [text for text in (self.notices.text(*notice) for notice in notices) if text]
        if "error" in outcome:
            call.settle(error=self.exception(outcome, texts, bundle))
            return
        remarks = list(remarks)
        if "value" in outcome:  # jobs of release 0.2 have the decoded result in "ok"
            try:
                outcome["ok"] = decode(outcome.pop("value"), self.classes, remarks.append)
            except Exception as error:  # it comes from a stranger
                call.settle(error=unusable(error))
                return
        for text in (*remarks, *texts):
            self.grid.warner.warn(text)
        call.settle(outcome.pop("ok"))

    def exception(self, outcome: Outcome, notes: List[str], bundle: Optional[Bundle]) -> Exception:
        """The call's exception, with what the sandbox has noticed as notes."""
        error = rebuilt(outcome["error"], self.classes, notes.append)
        translate_errno(error, outcome["error"].get("errno"))
        if isinstance(error, NameError):
            notes.append(NAME_ERROR)
        if outcome.get("loading") and bundle is not None:
            notes += version_notes(bundle)
        if notes:
            vars(error)["__notes__"] = [*getattr(error, "__notes__", ()), *notes]
            if sys.version_info < (3, 11) and error.__cause__ is not None:  # which shows no notes
                vars(error.__cause__)["text"] += "\n".join(notes)
        if not outcome.get("initializer"):
            return error
        broken = BrokenProcessPool(f"the initializer failed: {type(error).__name__}: {error}")
        broken.__cause__ = error
        self.grid.broke(broken)
        return broken


def translate_errno(error: Exception, name: object) -> None:
    """Gives an `OSError` this system's number for the named error."""
    number = getattr(errno, name, None) if isinstance(name, str) else None
    if isinstance(error, OSError) and type(number) is int:
        if error.args[:1] == (error.errno,):
            error.args = (number, *error.args[1:])
        error.errno = number


def unusable(error: Exception) -> RemoteError:
    """The exception for an answer that cannot be read."""
    return RemoteError(
        "", f"a machine's answer is no result of this call, and was not used: {error}"
    )


def version_notes(bundle: Bundle) -> List[str]:
    """For an object that could not be unpickled: which libraries differ in the sandbox."""
    notes = []
    for name, there in bundle.choice.runtime.versions.items():
        here = getattr(sys.modules.get(name), "__version__", there)
        if name in bundle.choice.needs and here.split(".")[:2] != there.split(".")[:2]:
            notes.append(
                f"{name} is {here} here and {there} in the sandbox, which may not read its "
                "objects; send plain data, and create the object inside the function"
            )
    return notes


def displayed(text: str) -> str:
    """What a terminal would show in the end: the last state of each line, without colours."""
    lines = (line.rstrip("\r").rpartition("\r")[2] for line in ESCAPES.sub("", text).split("\n"))
    return plain("\n".join(lines))


def checked(outcome: Any) -> Outcome:
    """A call's outcome, if it has the form of one: it comes from a stranger."""
    if type(outcome) is not dict or not has_types([outcome.get("printed")], str):
        raise ValueError("a result has another form")
    has_result = type(outcome["value"]) is bytes if "value" in outcome else "ok" in outcome
    if not (type(outcome["error"]) is dict if "error" in outcome else has_result):
        raise ValueError("a result is neither a value nor an error")
    files, notices = outcome.get("files", {}), outcome.get("notices", [])
    if not (
        has_types((outcome.get("stderr", ""), files, notices), str, dict, list)
        and all(type(name) is str and has_types(it, str, str, bytes) for name, it in files.items())
        and all(has_types(notice, str, str) for notice in notices)
    ):
        raise ValueError("a result has malformed files or notices")
    return outcome


def has_types(values: Any, *types: type) -> bool:
    """Whether this is a sequence of values of exactly these types."""
    return type(values) in (list, tuple) and tuple(map(type, values)) == types
