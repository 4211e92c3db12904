"""The `--manyhands-*` options."""

# Snakemake reads the annotations as types, so they must not be postponed.
from dataclasses import dataclass, field
from typing import Optional

from snakemake_interface_executor_plugins.settings import ExecutorSettingsBase


@dataclass
class ExecutorSettings(ExecutorSettingsBase):  # type: ignore[misc]
    hosts: Optional[str] = field(
        default=None,
        metadata={"help": "The only group of hosts that may run the jobs.", "env_var": True},
    )
    quorum: Optional[int] = field(
        default=None,
        metadata={"help": "How many hosts must return equal outputs: 1 with a group, otherwise 2."},
    )
    image: Optional[str] = field(
        default=None,
        metadata={
            "help": "The image of rules without `conda:`: a conda environment or lock file, a root "
            "folder, or an exported container. The default is environment.yml, if it exists."
        },
    )
    send: Optional[list[str]] = field(
        default=None,
        metadata={"help": "More files and folders that every job gets.", "nargs": "+", "type": str},
    )


def quorum(settings: ExecutorSettings) -> int:
    if settings.quorum is not None:
        return settings.quorum
    return 2 if settings.hosts in (None, "*") else 1
