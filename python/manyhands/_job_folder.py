"""Writes a function and its calls as a job folder, in the format that `manyhands submit` reads."""

from __future__ import annotations

import json
import pickle
import secrets
from dataclasses import dataclass
from functools import lru_cache
from pathlib import Path
from typing import Any, Dict, List, Optional, Sequence, Tuple

from ._added.use import files_of, program_of
from ._arguments import Locations, file_of, future_inputs
from ._calls import Call
from ._image import PYTHON
from ._parts import inlined, shared
from ._sizes import Plan
from ._source import Bundle, ImageChoice

PACKAGE = Path(__file__).parent

GENERATED = {
    "_guest.py": b"from manyhands._sandbox.entry import step, warm\n",
    "manyhands/__init__.py": b"",
}
"""Generated job inputs: the module that runtimes import, and an empty package `__init__`."""

START_SCRIPT = "_start.py"

NAME_MAX = 100

START_SECONDS = 5
"""CPU time allowed for Python's start-up, in addition to the calls' timeout."""


@dataclass(frozen=True)
class JobOptions:
    """The verification settings, resource limits and restrictions of a job."""

    confidence: Optional[str] = None
    quorum: Optional[int] = None
    memory: Optional[str] = None
    timeout: Optional[float] = None
    checkpoint: bool = False
    hosts: Optional[str] = None
    confidential: Optional[bool] = None
    cores: Optional[int] = None

    def native_replicas(self) -> int:
        """The number of results that must agree if the job has an image."""
        return self.quorum or (2 if self.hosts is None else 1)


@lru_cache(maxsize=2)
def package_files(*folders: str) -> List[Tuple[str, Path]]:
    """The files in these folders of this package, by their path in a job."""
    files = [file for name in folders for file in (PACKAGE / name).rglob("*.py")]
    return [(f"manyhands/{file.relative_to(PACKAGE).as_posix()}", file) for file in sorted(files)]


def write_inputs(folder: Path, bundle: Bundle, units: Sequence[Sequence[Call]],
                 locations: Optional[Locations] = None) -> List[Tuple[str, Path]]:
    """Writes each unit's calls to `calls/`. Returns the inputs that all units share."""
    packets = [call.packet for calls in units for call in calls]
    parts = shared([(*packet.pickles, *packet.buffers) for packet in packets])
    (folder / "calls").mkdir()
    first, digits, pending = 0, len(str(len(packets))), iter(packets)
    for calls in units:
        records = [
            (call.serial, x.shares_memo, inlined(x.pickles, parts), inlined(x.buffers, parts))
            + tuple(file_of(locations[future]) if locations and future in locations else ("", 0)
                    for future in x.futures)
            for call, x in zip(calls, pending)
        ]
        # `Grid.job` recovers the number of calls from this file name.
        (folder / "calls" / f"{first:0{digits}}-{len(calls)}").write_bytes(pickle.dumps(records, 5))
        first += len(calls)
    contents = {**GENERATED, "program": bundle.header + bundle.state}
    if not isinstance(bundle.choice, ImageChoice) and bundle.choice.packages:
        contents["packages"] = bundle.choice.packages
    contents.update({f"parts/{key}": part.data for key, part in parts.items()})
    inputs = [(name, folder / f"input-{index}") for index, name in enumerate(contents)]
    for name, path in inputs:
        path.write_bytes(contents[name])
    files = bundle.files
    inputs += [(target, Path(files.local(name))) for name, target in files.input_paths().items()]
    return inputs + package_files("_sandbox", "_values")


def write(folder: Path, bundle: Bundle, units: Sequence[Sequence[Call]], options: JobOptions,
          plan: Plan, locations: Optional[Locations] = None) -> Path:
    """Writes the job file and its inputs. Returns the job file's path."""
    inputs = write_inputs(folder, bundle, units, locations)
    if isinstance(bundle.choice, ImageChoice):
        inputs += [(START_SCRIPT, PACKAGE / "_container/start.py"), *package_files("_container")]
    else:
        inputs += files_of(bundle.choice.runtime)
    lines = header_lines(bundle, sum(map(len, units)), options, plan)
    lines += [line for name, file in inputs for line in shared_input(name, file)]
    lines += future_inputs(units, locations) if locations else []
    path = folder / "job.toml"
    path.write_text("\n".join([*lines, AXIS]), encoding="utf-8")
    return path


AXIS = '[[input]]\npath = "calls"\naxis = "calls"\n[[axis]]\nname = "calls"\nfiles = "calls/*"\n'


def header_lines(bundle: Bundle, calls: int, options: JobOptions, plan: Plan) -> List[str]:
    """The top-level keys of the job file."""
    name = bundle.name.encode()[:NAME_MAX].decode(errors="ignore")
    cpu = None if options.timeout is None else START_SECONDS + plan.limit(options.timeout)
    keys: Dict[str, Any] = {
        "name": name,
        # Identical jobs would be merged and share their random numbers, so add a nonce.
        "description": f"{calls} calls of a Python function ({secrets.token_hex(8)})",
        "outputs": ["results"],
        **program_keys(bundle, options),
        "confidence": options.confidence,
        "hosts": options.hosts,
        "confidential": options.confidential,
        "quorum.size": options.quorum,
        "limits.cpu": None if cpu is None else f"{round(cpu * 1000)} ms",
        "limits.output": "1 GiB",
    }
    return [f"{key} = {to_toml(value)}" for key, value in keys.items() if value is not None]


def program_keys(bundle: Bundle, options: JobOptions) -> Dict[str, Any]:
    """The keys that differ between a WebAssembly runtime and an image."""
    if isinstance(bundle.choice, ImageChoice):
        return {
            "image": bundle.choice.image.path,
            "command": [PYTHON, "-B", START_SCRIPT, str(options.native_replicas())],
            "cores": options.cores,
            "memory": options.memory,
            # As in a forked pool, all calls order a set in the same way.
            "env.PYTHONHASHSEED": "0",
        }
    return {
        "module": str(program_of(bundle.choice.runtime, bundle.release_profile)),
        "profile": 3,
        "checkpoint": options.checkpoint or None,
        "memory": options.memory or bundle.choice.runtime.memory,
    }


def to_toml(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False)


def shared_input(name: str, file: Path) -> List[str]:
    """The job file's lines for an input that is the same for all units."""
    return ["[[input]]", f"path = {to_toml(name)}", f"file = {to_toml(str(file))}"]
