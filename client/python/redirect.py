"""A build backend that builds the package in the repository's `python/` folder."""

import os
from pathlib import Path

from setuptools.build_meta import *  # noqa: F401, F403

os.environ["MANYHANDS_FORMER_NAME"] = "1"
os.chdir(Path(__file__).resolve().parents[2] / "python")
