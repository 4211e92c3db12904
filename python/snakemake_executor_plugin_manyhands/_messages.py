"""Explains the ways in which a unit differs from this machine."""

from __future__ import annotations

import os
import re

from snakemake.logging import logger

from . import _mirror, _words
from ._unit import Unit

_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")
_NO_SOFTWARE = re.compile(
    r"command not found|ModuleNotFoundError|there is no package called|not found in current path"
)
_NO_NETWORK = re.compile(
    r"(?i)could not resolve|unable to resolve|name resolution|network is unreachable"
)
_NO_FILE = re.compile(r"(?i)no such file|not found|not exist|cannot open|can't open")
_SHOWN_MAX = 3


class Warnings:
    """Logs each warning once, since a rule's jobs tend to share it."""

    def __init__(self) -> None:
        self._topics: set[str] = set()

    def __call__(self, message: str, topic: str = "") -> None:
        if (topic or message) not in self._topics:
            self._topics.add(topic or message)
            logger.warning(message)


def printable(text: str) -> str:
    """Removes the characters with which a host could control the terminal."""
    return _CONTROL.sub("", text)


def image_name(source: str | None) -> str:
    return "the base image" if source is None else f"the image of {os.path.relpath(source)}"


def explain(unit: Unit, failure: str, output: str) -> str:
    """Adds advice to a failure, for the causes that the job's `output` shows."""
    lines = [failure]
    if _NO_SOFTWARE.search(output):
        lines.append(
            f"The job ran in {image_name(unit.shape.image)}, not with this machine's software. "
            "List what it needs in the rule's `conda:` file, or in that of --manyhands-image."
        )
    if "raise `memory`" in failure:
        lines.append("Raise the rule's `mem_mb`, or use `--default-resources mem_mb=N`.")
    if "`limits.cpu`" in failure:
        lines.append("Raise the rule's `runtime`.")
    if _NO_NETWORK.search(output):
        lines.append("Units have no network. Add `localrule: True` to a rule that downloads.")
    if unsent := _unsent(unit, output):
        lines.append(
            f"The job did not get {', '.join(unsent)}. Add what it reads to the rule's `input:`, "
            "or to --manyhands-send."
        )
    return "\n".join(lines)


def _unsent(unit: Unit, output: str) -> list[str]:
    """The local files that error messages call missing."""
    known = unit.selection.files | {it.path for it in unit.returned} | set(unit.omitted_logs)
    lines = filter(_NO_FILE.search, printable(output).splitlines()[-200:])
    words = {_mirror.local(word) for line in lines for word in _words.in_command(line[:1_000])}
    return [
        word for word in sorted(words)
        if os.path.isfile(word) and os.path.abspath(word) not in known
        and not _mirror.is_system(word)
    ][:_SHOWN_MAX]


def undeclared(rules: str, listing: str) -> str:
    """Describes the files that a local run would have kept."""
    paths = printable(listing).splitlines()
    names = [os.path.relpath(it) if os.path.isabs(it) else it for it in paths[:_SHOWN_MAX]]
    more = " and more" if len(paths) > _SHOWN_MAX else ""
    return (
        f"Rule {rules} also wrote {', '.join(names)}{more}. Only the paths in `output:` and `log:` "
        "are returned."
    )
