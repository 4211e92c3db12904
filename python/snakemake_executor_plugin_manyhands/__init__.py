"""`snakemake --executor manyhands` runs a workflow's jobs as native units of a grid.

Snakemake finds this package by its name, and imports it in every run. So the modules that need
Snakemake's internals or `manyhands` are imported only when the executor is chosen.
"""

from snakemake_interface_executor_plugins.settings import CommonSettings

from ._executor import Executor
from ._settings import ExecutorSettings

__all__ = ["Executor", "ExecutorSettings", "common_settings"]

common_settings = CommonSettings(
    non_local_exec=True,
    implies_no_shared_fs=True,
    job_deploy_sources=False,
    auto_deploy_default_storage_provider=False,
    can_transfer_local_files=True,
)
