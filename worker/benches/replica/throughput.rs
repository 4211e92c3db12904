//! Measures end-to-end throughput of trivial units, with a quorum of one. A coordinator and a
//! worker with two slots run on this machine, and both sync every report to disk.

use std::fs;
use std::path::Path;
use std::time::Instant;

use manyhands_test_support::bench_grid::Grid;

use super::Failure;

const UNITS: u32 = 20_000;

/// A first job of this size compiles the module and teaches the worker that units are short.
const WARM_UP_UNITS: u32 = 1_000;

pub(super) fn units_per_s(folder: &Path, module: &[u8]) -> Result<f64, Failure> {
    fs::write(folder.join("nothing.wasm"), module)?;
    let (grid, _processes) = Grid::start(folder, "slots = 2\nalways = true")?;
    run_job(&grid, "warm-up", WARM_UP_UNITS)?;
    let start = Instant::now();
    run_job(&grid, "measured", UNITS)?;
    Ok(f64::from(UNITS) / start.elapsed().as_secs_f64())
}

/// Submits a job of `units` empty units, and waits until it finishes.
fn run_job(grid: &Grid, name: &str, units: u32) -> Result<(), Failure> {
    let job_file = grid.text(&format!("{name}.toml"));
    let text = format!(
        "name = {name:?}\nmodule = \"nothing.wasm\"\nargs = [\"{{n}}\"]\nmemory = \"1 MiB\"\n\
         [quorum]\nsize = 1\n[[axis]]\nname = \"n\"\nrange = {{ start = 1, end = {units} }}\n"
    );
    fs::write(&job_file, text)?;
    grid.run(&["submit", &job_file, "--watch"]).map(drop)
}
