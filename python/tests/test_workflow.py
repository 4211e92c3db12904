"""`Workflow` treats all stages of a job file as one job."""

from pathlib import Path

import pytest

from manyhands import Workflow

MODULE = Path(__file__).resolve().parents[2] / "tasks/wasm/mersenne.wasm"

STAGES = """
name = "primes"
module = '{module}'
quorum.size = {quorum}

[[stage]]
name = "small"
args = ["{{p}}"]
outputs = ["result.txt"]
axis = [{{ name = "p", values = [3, 11] }}]

[[stage]]
name = "large"
args = ["13"]
outputs = ["result.txt"]
input = [{{ stage = "small", gather = true }}]
"""


def test_workflow_is_submitted_replaced_and_fetched(private, tmp_path):
    job_file = tmp_path / "job.toml"
    job_file.write_text(STAGES.format(module=MODULE, quorum=9))
    blocked = Workflow.submit(job_file, profile=private.profile)
    assert (blocked.name, blocked.state) == ("primes", "open")
    assert "open stages: small" in blocked.why()
    with pytest.raises(TimeoutError):
        blocked.wait(0)

    job_file.write_text(STAGES.format(module=MODULE, quorum=1))
    workflow = Workflow.submit(job_file, replace=True, profile=private.profile)
    assert workflow.wait()["units"]["done"] == 3
    assert [stage.name for stage in workflow.stages] == ["primes/small", "primes/large"]
    workflow.fetch(tmp_path / "results")
    assert (tmp_path / "results/large/0-result.txt").read_text() == "p=13 prime\n"

    assert blocked.state == "cancelled"
    blocked.retry()
    assert blocked.state == "open"
    blocked.cancel()
    with pytest.raises(RuntimeError, match="already finished"):
        workflow.cancel()


def test_units_and_failures_are_tables(private, tmp_path):
    job_file = tmp_path / "job.toml"
    job_file.write_text(
        f"name = 'mixed'\nmodule = '{MODULE}'\nargs = ['{{p}}']\nquorum.size = 1\n"
        "axis = [{ name = 'p', values = ['3', '13', 'many'] }]"
    )
    job = Workflow.submit(job_file, profile=private.profile)
    counts = job.wait()["units"]
    units = job.units()
    assert list(units["state"]) == ["done", "done", "failed"]
    assert (counts["done"], counts["failed"]) == (2, 1)
    assert (units["memory_bytes"] > 0).all()
    assert list(job.units("done", "p>5")["p"]) == [13]
    assert job.units("cancelled").empty
    assert job.failures()[["count", "units"]].values.tolist() == [[1, [2]]]
    assert job.logs(2).strip() == units["stderr"][2].strip()
    job.report(tmp_path / "report.html")
    assert "Failures by cause" in (tmp_path / "report.html").read_text()
