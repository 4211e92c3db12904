//! A worker that reads its sensor values from a file.

use std::fs;
use std::process::Output;

use crate::grid::Grid;
use crate::http::Address;
use crate::process::{run, stderr, stdout};

const LEFT_ALONE: &str = "idle = 600\ntemperature = 61.5\n";

/// A worker whose sensors are a file.
pub fn start(settings: &str) -> Grid {
    let mut grid = Grid::start();
    let sensors = grid.text("sensors");
    fs::write(&sensors, LEFT_ALONE).expect("the sensors are written");
    grid.add_governed_worker("ada", "ada", &format!("sensors_from = {sensors:?}\n{settings}"));
    grid
}

/// What `manyhands worker` says to these words.
pub fn worker(grid: &Grid, words: &[&str]) -> Output {
    let data = grid.text("ada");
    run(&grid.path("profile"), &[&["worker"], words, &["--data", &data]].concat())
}

/// Where its page is.
pub fn page(grid: &Grid) -> Address {
    let output = worker(grid, &["page"]);
    assert!(output.status.success(), "{}", stderr(&output));
    Address::of(&stdout(&output))
}
