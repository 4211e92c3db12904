"""Chooses the image of a job."""

from __future__ import annotations

import functools
import hashlib
import os
import platform
import re
import sys
from typing import Any

import yaml
from snakemake.deployment.conda import CondaEnvFileSpec
from snakemake.logging import logger
from snakemake.sourcecache import LocalSourceFile
from snakemake_interface_common.exceptions import WorkflowError

from ._errors import JobFailure
from ._workspace import Workspace

_DEFAULTS = ("environment.yml", "environment.yaml")
_PYTHON = "python={}.{}".format(*sys.version_info)
_PLATFORM = "linux-aarch64" if platform.machine() == "aarch64" else "linux-64"
_ADVICE = "give the rule a `conda:` file, or set --manyhands-image"


class Images:
    def __init__(self, default: str | None, cache: Any, workspace: Workspace) -> None:
        if default is not None and not os.path.exists(default):
            raise WorkflowError(f"--manyhands-image: {os.path.abspath(default)} does not exist")
        default = default or next(filter(os.path.isfile, _DEFAULTS), None)
        self._default = default and os.path.abspath(default)
        self._cache = cache
        self._workspace = workspace
        self._source = functools.cache(self._find_source)
        self._with_python = functools.cache(self._add_python)

    def of(self, job: Any, needs_python: bool) -> str | None:
        """The value of the job file's `image`, or `None` for the base image."""
        source = self._source(job.conda_env_spec, job.container_img_url)
        return self._with_python(source) if needs_python else source

    def _find_source(self, spec: Any, container: str | None) -> str | None:
        if isinstance(spec, CondaEnvFileSpec):
            return self._environment(spec.file)
        if spec is not None:
            name = getattr(spec, "name", None) or spec.path
            missing = f"the installed conda environment `{name}` cannot be sent"
        elif container is not None:
            missing = f"the container `{container}` cannot be pulled"
        else:
            return self._default
        if self._default is None:
            raise JobFailure(f"{missing}: {_ADVICE} to an environment file or a `docker export`")
        logger.warning(f"{missing}; using {self._default} instead")
        return self._default

    def _environment(self, file: Any) -> str:
        def beside(suffix: str) -> Any:
            other = file.replace_suffix([".yaml", ".yml"], suffix)
            return other if other is not None and self._cache.exists(other) else None

        if script := beside(".post-deploy.sh"):
            raise JobFailure(
                f"an image cannot run {script.get_filename()}: install that software with conda "
                "or pip, or make the rule local"
            )
        file = beside(f".{_PLATFORM}.pin.txt") or file
        if isinstance(file, LocalSourceFile):
            return os.path.abspath(str(file.get_path_or_uri(secret_free=True)))
        return str(self._cache.get_path(file))

    def _add_python(self, source: str | None) -> str:
        """Snakemake runs a script with its own Python if the environment has none."""
        environment: dict[str, Any] = {"channels": ["conda-forge"], "dependencies": [_PYTHON]}
        if source is not None:
            if not source.endswith((".yaml", ".yml")):
                return source
            with open(source, encoding="utf-8") as file:
                environment = yaml.safe_load(file)
            packages = environment.setdefault("dependencies", [])
            if any(map(_implies_python, packages)):
                return source
            packages.append("python")
        text = yaml.safe_dump(environment)
        digest = hashlib.sha256(text.encode()).hexdigest()[:8]
        path = self._workspace.path(f"{digest}-{os.path.basename(source or 'python.yaml')}")
        path.write_text(text, encoding="utf-8")
        return str(path)


def _implies_python(package: Any) -> bool:
    # A `pip` section is a mapping.
    return not isinstance(package, str) or bool(re.match(r"(.*::)?(python|pip)(?![\w-])", package))
