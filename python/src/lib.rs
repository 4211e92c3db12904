//! The Python package's extension module: a connection for submitting, watching and fetching
//! jobs, and runtime conversion. Functions and values are handled in Python.

mod error;
mod legacy;
mod link;
mod results;

use pyo3::prelude::*;

/// The extension module.
#[pymodule]
mod _native {
    #[pymodule_export]
    use crate::legacy::warm_program;
    #[pymodule_export]
    use crate::link::{Link, State};
}
