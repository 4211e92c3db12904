"""Runs the sandbox's code in a fresh native Python, with a job's files and nothing else of ours."""

import os
import shutil
import subprocess
import sys
import tempfile
from dataclasses import replace
from pathlib import Path

from manyhands._calls import Call
from manyhands._parcel import write_inputs
from manyhands._runtime import THIRD_PARTY
from manyhands._source import Packer, Program, Seeds, Setup, bundled
from manyhands._values import decode

PYTHON = os.environ.get("MANYHANDS_SANDBOX_PYTHON", sys.executable)
"""Which Python plays the sandbox; another version than the tests' shows that versions may differ."""

SCRIPT = "import sys; sys.path.insert(0, sys.argv[1] + '/in'); import _guest; "
SCRIPT += "_guest.warm(sys.argv[1]); _guest.step()"


class Everything(frozenset):
    def __contains__(self, name):
        return True

    def __rsub__(self, other):
        return frozenset()

    def __or__(self, other):
        return self


def packed(function, *arguments, modules=None, python=sys.version_info[:2], **setup):
    """The bundle, and one call for each argument. Without `modules`, nothing has to travel."""
    known = Everything() if modules is None else frozenset(modules)
    runtime = replace(THIRD_PARTY[0], version=python, modules=known)
    packer = Packer(Program(), function)
    calls = [Call(packer.pack((one,), {}), serial) for serial, one in enumerate(arguments)]
    return bundled(packer.program, packer.name, Setup(**setup), Seeds(), [runtime]), calls


def run_unit(bundle, calls, prelude=""):
    """The outcomes of one unit."""
    with tempfile.TemporaryDirectory(prefix="manyhands-") as folder:
        root = Path(folder).resolve()
        inputs = write_inputs(root, bundle, [calls])
        for name, file in [*inputs, ("calls", next((root / "calls").iterdir()))]:
            for place in [root / "in" / name] + [root / name] * name.startswith("sandbox/"):
                place.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(file, place)
        (root / "out").mkdir()
        command = [PYTHON, "-I", "-c", prelude + SCRIPT, str(root)]
        subprocess.run(command, check=True, timeout=300, env={"PATH": os.environ["PATH"]})
        found = decode((root / "out" / "results").read_bytes(), bundle.classes)
    for outcome in found:
        if "value" in outcome:
            outcome["ok"] = decode(outcome.pop("value"), bundle.classes)
    return found


def outcomes(function, *arguments, **options):
    """What the sandbox answers for one call with each argument."""
    return run_unit(*packed(function, *arguments, **options))


def results(function, *arguments, **options):
    """The results, if all calls have one."""
    found = outcomes(function, *arguments, **options)
    errors = [outcome["error"] for outcome in found if "error" in outcome]
    assert not errors, errors[0]["message"] + "\n" + errors[0]["traceback"]
    return [outcome["ok"] for outcome in found]
