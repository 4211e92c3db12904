"""The interface to Snakemake's scheduler."""

from __future__ import annotations

import sys
from typing import Any

from snakemake_interface_common.exceptions import WorkflowError
from snakemake_interface_executor_plugins.executors.base import SubmittedJobInfo
from snakemake_interface_executor_plugins.executors.real import RealExecutor
from snakemake_interface_executor_plugins.settings import ExecMode

from ._errors import JobFailure

_SNAKEMAKE_MIN = "9.27"


class Executor(RealExecutor):  # type: ignore[misc]
    def __post_init__(self) -> None:
        from snakemake.utils import min_version

        min_version(_SNAKEMAKE_MIN)
        from ._adjust import adjust
        from ._dispatcher import Dispatcher
        from ._planner import Planner
        from ._workspace import Workspace

        workflow = self.workflow
        if workflow.remote_execution_settings.immediate_submit:
            raise WorkflowError("--immediate-submit cannot be used with --executor manyhands")
        adjust(workflow)
        self._workspace = Workspace()
        self._planner = Planner(workflow, self.executor_settings, self._workspace)
        self._dispatcher = Dispatcher(
            self.executor_settings,
            self._workspace,
            on_end=self._report,
            on_crash=lambda error: workflow.scheduler.executor_error_callback(error),
        )

    def run_jobs(self, jobs: list[Any]) -> None:
        units = []
        self._planner.refresh()
        for job in jobs:
            self.run_job_pre(job)
            self.report_job_submission(SubmittedJobInfo(job))
            try:
                units.append(self._planner.plan(job))
            except JobFailure as failure:
                self._report(job, str(failure))
        self._dispatcher.add(units)

    def run_job(self, job: Any) -> None:
        self.run_jobs([job])

    def _report(self, job: Any, failure: str | None) -> None:
        if failure is None:
            self.report_job_success(SubmittedJobInfo(job))
            return
        if job.is_group():
            # Snakemake omits a group's message.
            self.logger.error(failure)
        self.report_job_error(SubmittedJobInfo(job), msg=failure)

    def shutdown(self) -> None:
        self._dispatcher.close()
        self._workspace.remove()

    def cancel(self) -> None:
        self.shutdown()

    # Only executors that start Snakemake in their jobs use these three.

    @property
    def cores(self) -> str:
        return "all"

    def get_python_executable(self) -> str:
        return sys.executable

    def get_exec_mode(self) -> Any:
        return ExecMode.REMOTE
