"""Adapts Snakemake's settings and graph of jobs to the grid, before any job is scheduled."""

from __future__ import annotations

import os
from typing import Any

from snakemake.logging import logger
from snakemake_interface_executor_plugins.settings import DeploymentMethod, SharedFSUsage


def adjust(workflow: Any) -> None:
    # The plugin moves the files, so Snakemake must check, touch and protect the outputs here.
    unshared = {SharedFSUsage.SOFTWARE_DEPLOYMENT, SharedFSUsage.SOURCE_CACHE}
    workflow.storage_settings.shared_fs_usage = frozenset(SharedFSUsage.all()) - unshared
    _dissolve_groups(workflow)
    _keep_python_rules_local(workflow)
    # Without a shared file system, Snakemake does not install the local rules' environments.
    if DeploymentMethod.CONDA in workflow.deployment_settings.deployment_method:
        workflow.dag.update_conda_envs()
        workflow.dag.create_conda_envs()


def _dissolve_groups(workflow: Any) -> None:
    """Ignores `group:`, as a local run does. A unit has one image, and batches are cheap anyway."""
    if all(rule.group is None for rule in workflow.rules):
        return
    workflow.group_settings.overwrite_groups = {}
    for rule in workflow.rules:
        rule.group = None
    dag = workflow.dag
    for job in dag.jobs:
        job.group = job.pipe_group = None
    dag.ready_jobs.clear()
    dag.handle_pipes_and_services()
    dag.update_groups()
    dag.update_ready()


def _keep_python_rules_local(workflow: Any) -> None:
    """A `run:` block needs the whole workflow, with its modules and the files that it reads."""
    names = [
        rule.name for rule in workflow.rules
        if (rule.is_run or rule.is_cwl or rule.is_handover) and not workflow.is_local(rule)
    ]
    if names:
        workflow.localrules(*names)
        logger.info(f"These rules need Snakemake itself, and run here: {', '.join(names)}")
    # As in a local run, each gets a process. A thread would share the working folder with us.
    workflow.execution_settings.use_threads = False
    resources = workflow.resource_settings
    resources.cores = resources.cores or resources.local_cores or os.cpu_count() or 1
