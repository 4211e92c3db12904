//! Converts third-party Python runtimes into step programs.

use std::fs;
use std::path::PathBuf;

use manyhands::interpreter;
use pyo3::exceptions::PyValueError;
use pyo3::prelude::*;

/// Writes to `program` a step program that starts Python once per host and runs one unit per step.
#[pyfunction]
pub(crate) fn warm_program(py: Python<'_>, runtime: PathBuf, program: PathBuf) -> PyResult<()> {
    let converted = py.detach(|| fs::read(runtime).map(|wasm| interpreter::python(&wasm)))?;
    let wasm = converted.map_err(|error| PyValueError::new_err(error.to_string()))?;
    Ok(fs::write(program, wasm)?)
}
