"""Runs the examples on a real private grid, with reduced workloads."""

from __future__ import annotations

import runpy
from pathlib import Path

import pytest

import manyhands
from prerequisites import require_grid

require_grid()

EXAMPLES = Path(__file__).parents[2] / "examples" / "python"

pytestmark = pytest.mark.long


def test_notebook_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    nbformat = pytest.importorskip("nbformat")
    client = pytest.importorskip("nbclient")
    pytest.importorskip("ipykernel")
    pytest.importorskip("matplotlib")
    monkeypatch.setenv("PYTHONPATH", str(Path(manyhands.__file__).parents[1]))  # for the kernel
    notebook = nbformat.read(EXAMPLES / "percolation.ipynb", 4)
    [work] = [cell for cell in notebook.cells if "LATTICES = 300" in cell.source]
    work.source = work.source.replace("LATTICES = 300", "LATTICES = 3")
    work.source = work.source.replace("16, 32, 64, 128", "8, 16")
    for cell in notebook.cells:
        cell.outputs = []
    client.NotebookClient(notebook, timeout=120, kernel_name="python3").execute()
    outputs = [output for cell in notebook.cells for output in cell.get("outputs", [])]
    printed = "".join(output.text for output in outputs if output.output_type == "stream")
    assert "16 ×  16 cells let water through at" in printed
    assert any("image/png" in output.get("data", {}) for output in outputs)


def test_process_pool_example_runs(capsys: pytest.CaptureFixture[str]) -> None:
    main = runpy.run_path(str(EXAMPLES / "primes.py"))["main"]
    main.__globals__["PRIMES"][:] = [1_000_003, 1_000_001]
    main()
    assert capsys.readouterr().out == "1000003 is prime: True\n1000001 is prime: False\n"


def test_loop_over_stages_converges(capsys: pytest.CaptureFixture[str]) -> None:
    runpy.run_path(str(EXAMPLES / "refine.py"))["main"]()
    assert capsys.readouterr().out == "0.5000 +- 0.0250 after 3 rounds\n"
