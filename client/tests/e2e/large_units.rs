//! Units that need more memory than one slot's share, on a worker with default memory settings.

use std::fs;

use serde_json::Value;

use crate::grid::Grid;

/// Takes hours to test.
const LONG_EXPONENT: u32 = 1_000_003;

#[test]
fn large_units_run_one_at_a_time_and_small_ones_together() {
    let grid = grid_with_small_worker();
    let large = grid.submit_text(&two_units(LONG_EXPONENT, "400 MiB"));
    grid.wait_until(|grid| running_and_ready(&grid.status("ada")) == (1, 1));
    grid.ok(&["cancel", &large.0.to_string()]);

    grid.submit_text(&two_units(LONG_EXPONENT, "256 MiB"));
    grid.wait_until(|grid| {
        let status = grid.status("ada");
        let cores = status["governor"]["slots"].as_u64().unwrap();
        let is_small = |slot: &Value| slot["work"]["job"] == "256 MiB";
        status["slots"].as_array().unwrap().iter().filter(|it| is_small(it)).count() as u64 == cores
    });
}

#[test]
fn unit_may_use_the_memory_of_all_slots() {
    let grid = grid_with_small_worker();
    let results = grid.finish(grid.submit_text(&two_units(3_217, "512 MiB")));
    assert_eq!(results["1-result.txt"].trim_ascii(), b"p=3217 prime");

    let too_large = grid.submit_text(&two_units(4_253, "513 MiB"));
    let why = grid.ok(&["why", "job", &too_large.0.to_string()]);
    assert!(why.contains("memory"), "{why}");
    assert_eq!(grid.job(too_large)["replicas_leased"], 0);
}

/// The worker has two slots, and its machine has 1 GiB.
fn grid_with_small_worker() -> Grid {
    let mut grid = Grid::start();
    fs::write(grid.path("machine.ad"), "Memory = 1024\n").unwrap();
    grid.set_environment("ada", vec![("_CONDOR_MACHINE_AD", grid.path("machine.ad"))]);
    let (invite, data) = (grid.invite(&["--role", "worker"]), grid.text("ada"));
    let settings = format!(
        "invite = {invite:?}\ndata_dir = {data:?}\nslots = 2\nalways = true\n\
         priority = 'inherited'\n"
    );
    fs::write(grid.path("ada.toml"), settings).unwrap();
    grid.restart_worker("ada").wait_for(|line| line.starts_with("connected"));
    grid
}

fn two_units(exponent: u32, memory: &str) -> String {
    let module = concat!(env!("CARGO_MANIFEST_DIR"), "/../tasks/wasm/mersenne.wasm");
    format!(
        "name = {memory:?}\nmodule = {module:?}\nargs = ['{exponent}']\nmemory = {memory:?}\n\
         outputs = ['result.txt']\nquorum.size = 1\naxis = [{{ name = 'n', values = [1, 2] }}]"
    )
}

fn running_and_ready(status: &Value) -> (usize, u64) {
    let slots = status["slots"].as_array().unwrap();
    let running = slots.iter().filter(|slot| slot["state"] == "running").count();
    (running, status["held"]["ready"].as_u64().unwrap())
}
