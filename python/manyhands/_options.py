"""Checks the options of a `Grid`."""

from __future__ import annotations

import os
from typing import Dict, Iterable, Mapping, Optional, Union


def check_workers(count: Optional[int]) -> None:
    if count is not None and count <= 0:
        raise ValueError("max_workers must be greater than 0")


def available_cores() -> int:
    """The number of processors that this process may use."""
    affinity = getattr(os, "sched_getaffinity", None)
    return (os.cpu_count() or 1) if affinity is None else len(affinity(0))


def variables(env: Union[Mapping[str, str], Iterable[str]]) -> Dict[str, str]:
    """The variables of `env=`. Names that are unset locally are omitted."""
    if isinstance(env, Mapping):
        return {name: str(value) for name, value in env.items()}
    names = [env] if isinstance(env, str) else env
    return {name: os.environ[name] for name in names if name in os.environ}
