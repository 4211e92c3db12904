"""Writes a job's `benchmark:` file from the measurements of `runner.sh`."""

from __future__ import annotations

from typing import Any

from snakemake.benchmark import BenchmarkRecord, write_benchmark_records


def write(job: Any, measurements: str) -> None:
    """Each round has a line with the peaks of its memory, and then one with its times."""
    records = []
    peaks = [0.0] * 4
    for line in measurements.splitlines():
        kind, *fields = line.split()
        numbers = [float(field.replace(",", ".")) for field in fields]
        if not all(0 <= number < 1e12 for number in numbers):
            raise ValueError("the benchmark has an impossible number")
        if kind == "memory":
            peaks = [kib / 1024 for kib in numbers]
        else:
            seconds, user, system = numbers
            records.append(_record(job, max(seconds, 0.001), user + system, peaks))
    is_extended = job.dag.workflow.output_settings.benchmark_extended
    write_benchmark_records(records, str(job.benchmark), is_extended)


def _record(job: Any, seconds: float, cpu_seconds: float, peaks: list[float]) -> Any:
    record = BenchmarkRecord(running_time=seconds, io_in="NA", io_out="NA")
    record.max_rss, record.max_vms, record.max_uss, record.max_pss = peaks
    record.cpu_time, record.cpu_usage = cpu_seconds, 100 * cpu_seconds
    record.jobid, record.rule_name, record.threads = job.jobid, job.name, job.threads
    record.wildcards, record.params, record.resources = job.wildcards, job.params, job.resources
    record.input = job.input._plainstrings()
    record.data_collected = True
    return record
