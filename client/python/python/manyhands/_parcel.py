"""A function and its calls as a job file with what it names, in a folder: the same that `manyhands submit` takes."""

from __future__ import annotations

import json
import pickle
import secrets
from dataclasses import dataclass
from functools import lru_cache
from pathlib import Path
from typing import Any, Dict, List, Optional, Sequence, Tuple

from ._arguments import Places, file_of, inputs as future_inputs
from ._calls import Call
from ._parts import inlined, shared
from ._runtime import files_of, program_of
from ._sizes import Plan
from ._source import Bundle

PACKAGE = Path(__file__).parent

GENERATED = {
    "_guest.py": b"from manyhands._sandbox.entry import step, warm\n",
    "manyhands/__init__.py": b"",
}
"""The module that runtimes import, and the sandbox's part of this package."""

NAME_MAX = 100

START_SECONDS = 5
"""Processor time that Python may take before it calls anything."""


@dataclass(frozen=True)
class Wishes:
    """What somebody asks of the grid for each call."""

    confidence: Optional[str] = None
    quorum: Optional[int] = None
    memory: Optional[str] = None
    timeout: Optional[float] = None
    checkpoint: bool = False


@lru_cache(maxsize=1)
def sandbox_files() -> List[Tuple[str, Path]]:
    """The files of this package that run in the sandbox, by their path in a job."""
    files = [file for name in ("_sandbox", "_values") for file in (PACKAGE / name).rglob("*.py")]
    return [(f"manyhands/{file.relative_to(PACKAGE).as_posix()}", file) for file in sorted(files)]


def write_inputs(
    folder: Path, bundle: Bundle, units: Sequence[Sequence[Call]], places: Optional[Places] = None
) -> List[Tuple[str, Path]]:
    """Writes each unit's calls to `calls/`. Returns the inputs that all units have."""
    packets = [call.packet for calls in units for call in calls]
    apart = shared([(*packet.pickles, *packet.buffers) for packet in packets])
    (folder / "calls").mkdir()
    first, digits, waiting = 0, len(str(len(packets))), iter(packets)
    for calls in units:
        plain = [
            (call.serial, it.shares_memo, inlined(it.pickles, apart), inlined(it.buffers, apart))
            + tuple(file_of(places[f]) if places and f in places else ("", 0) for f in it.futures)
            for call, it in zip(calls, waiting)
        ]
        # The name says which calls these are, also to somebody who finds the job later.
        (folder / "calls" / f"{first:0{digits}}-{len(calls)}").write_bytes(pickle.dumps(plain, 5))
        first += len(calls)
    contents = {**GENERATED, "program": bundle.header + bundle.state}
    if bundle.choice.packages:
        contents["packages"] = bundle.choice.packages
    contents.update({f"parts/{key}": part.data for key, part in apart.items()})
    inputs = [(name, folder / f"input-{index}") for index, name in enumerate(contents)]
    for name, path in inputs:
        path.write_bytes(contents[name])
    given = bundle.files
    inputs += [(place, Path(given.local(name))) for name, place in given.places().items()]
    return inputs + sandbox_files()


def write(
    folder: Path,
    bundle: Bundle,
    units: Sequence[Sequence[Call]],
    wishes: Wishes,
    plan: Plan,
    places: Optional[Places] = None,
) -> Path:
    """Writes the job file and all that it names."""
    inputs = write_inputs(folder, bundle, units, places) + files_of(bundle.choice.runtime)
    lines = head(bundle, sum(map(len, units)), wishes, plan)
    lines += [line for name, file in inputs for line in fixed(name, file)]
    lines += future_inputs(units, places) if places else []
    path = folder / "job.toml"
    path.write_text("\n".join([*lines, *AXIS]), encoding="utf-8")
    return path


AXIS = ["[[input]]", 'path = "calls"', 'axis = "calls"', "[[axis]]", 'name = "calls"', 'files = "calls/*"', ""]


def head(bundle: Bundle, calls: int, wishes: Wishes, plan: Plan) -> List[str]:
    """The job file's own keys, for so many calls."""
    name = bundle.name.encode()[:NAME_MAX].decode(errors="ignore")
    said: Dict[str, Any] = {
        "name": name,
        # Two jobs with equal descriptions are one, whose random numbers are the same.
        "description": f"{calls} calls of a Python function ({secrets.token_hex(8)})",
        "module": str(program_of(bundle.choice.runtime)),
        "outputs": ["results"],
        "profile": 3,
        "checkpoint": wishes.checkpoint or None,
        "memory": wishes.memory or bundle.choice.runtime.memory,
        "confidence": wishes.confidence,
        "quorum.size": wishes.quorum,
        "limits.cpu": None if wishes.timeout is None else f"{round((START_SECONDS + plan.limit(wishes.timeout)) * 1000)} ms",
        "limits.output": "1 GiB",
    }
    return [f"{key} = {json.dumps(value, ensure_ascii=False)}" for key, value in said.items() if value is not None]


def fixed(name: str, file: Path) -> List[str]:
    """An input that is the same for all units."""
    return ["[[input]]", f"path = {json.dumps(name, ensure_ascii=False)}", f"file = {json.dumps(str(file), ensure_ascii=False)}"]
