"""Runs the sandbox's code in a fresh native Python that can import only a job's files."""

import os
import shutil
import subprocess
import sys
import tempfile
from dataclasses import replace
from pathlib import Path

from manyhands._calls import Call
from manyhands._job_folder import write_inputs
from manyhands._runtime import THIRD_PARTY
from manyhands._source import Packer, Program, Seeds, Setup, bundled
from manyhands._values import decode

PYTHON = os.environ.get("MANYHANDS_SANDBOX_PYTHON", sys.executable)
"""The interpreter that stands in for the sandbox. Set it to test another Python version."""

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
    """Returns the bundle and one call per argument. Without `modules`, the runtime has all modules.
    """
    known = Everything() if modules is None else frozenset(modules)
    runtime = replace(THIRD_PARTY[0], version=python, modules=known)
    packer = Packer(Program(), function)
    calls = [Call(packer.pack((item,), {}), serial) for serial, item in enumerate(arguments)]
    return bundled(packer.program, packer.name, Setup(**setup), Seeds(), [runtime]), calls


def run_unit(bundle, calls, prelude=""):
    """The outcomes of one unit."""
    with tempfile.TemporaryDirectory(prefix="manyhands-") as folder:
        root = Path(folder).resolve()
        inputs = write_inputs(root, bundle, [calls])
        for name, file in [*inputs, ("calls", next((root / "calls").iterdir()))]:
            for path in [root / "in" / name] + [root / name] * name.startswith("sandbox/"):
                path.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(file, path)
        (root / "out").mkdir()
        command = [PYTHON, "-I", "-c", prelude + SCRIPT, str(root)]
        subprocess.run(command, check=True, timeout=300, env={"PATH": os.environ["PATH"]})
        decoded = decode((root / "out" / "results").read_bytes(), bundle.classes)
    for outcome in decoded:
        if "value" in outcome:
            outcome["ok"] = decode(outcome.pop("value"), bundle.classes)
    return decoded


def outcomes(function, *arguments, **options):
    """Runs one call per argument and returns the outcomes."""
    return run_unit(*packed(function, *arguments, **options))


def results(function, *arguments, **options):
    """Like `outcomes`, but asserts success and returns the results."""
    decoded = outcomes(function, *arguments, **options)
    errors = [outcome["error"] for outcome in decoded if "error" in outcome]
    assert not errors, errors[0]["message"] + "\n" + errors[0]["traceback"]
    return [outcome["ok"] for outcome in decoded]
