//! A worker that reads its sensor values from a file.

use std::fs;
use std::process::Output;

use crate::grid::Grid;
use crate::http::Address;
use crate::process::{run, stderr, stdout};

const IDLE: &str = "idle = 600\ntemperature = 61.5\n";

/// Starts a grid with one worker, `ada`, whose sensor file reports an idle machine.
pub fn start(settings: &str) -> Grid {
    let mut grid = Grid::start();
    let sensors = grid.text("sensors");
    fs::write(&sensors, IDLE).expect("the sensors are written");
    grid.add_governed_worker("ada", "ada", &format!("sensors_from = {sensors:?}\n{settings}"));
    grid
}

/// Runs a `manyhands worker` subcommand on that worker's data folder.
pub fn worker(grid: &Grid, args: &[&str]) -> Output {
    let data = grid.text("ada");
    run(&grid.path("profile"), &[&["worker"], args, &["--data", &data]].concat())
}

/// The address of that worker's web page.
pub fn page(grid: &Grid) -> Address {
    let output = worker(grid, &["page"]);
    assert!(output.status.success(), "{}", stderr(&output));
    Address::parse(&stdout(&output))
}
