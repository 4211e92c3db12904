//! A worker whose terminal closes: it gets SIGHUP, and can no longer write its log.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::Command;

use manyhands_test_support::program;
use nix::sys::signal::{SigHandler, Signal, kill, signal};

use crate::grid::Grid;
use crate::process::Process;

#[test]
fn closing_the_terminal_returns_the_running_unit() {
    let mut grid = Grid::start();
    let worker = worker_without_log(&mut grid, SigHandler::SigDfl);
    let job = grid.submit(&grid.mersenne(216_091));
    worker.wait_for(|line| line.starts_with("computing"));
    grid.wait_until(|grid| grid.job(job)["replicas_leased"] == 1);
    kill(worker.id(), Signal::SIGHUP).unwrap();
    assert_eq!(worker.end(), Some(0));
    assert_eq!(grid.job(job)["replicas_leased"], 0);
}

#[test]
fn worker_under_nohup_continues_without_its_terminal() {
    let mut grid = Grid::start();
    let worker = worker_without_log(&mut grid, SigHandler::SigIgn);
    kill(worker.id(), Signal::SIGHUP).unwrap();
    let results = grid.finish(grid.submit(&grid.mersenne(3_217)));
    assert_eq!(results["0-result.txt"].trim_ascii(), b"p=3217 prime");
    assert_eq!(worker.terminate(), Some(0));
}

/// A connected worker that inherits `on_hangup`, and whose every write to its log fails.
#[expect(unsafe_code, reason = "the tests themselves may run under `nohup`")]
fn worker_without_log(grid: &mut Grid, on_hangup: SigHandler) -> Process {
    grid.add_worker("ada", "ada", "");
    grid.stop_worker("ada");
    let (_, closed_pipe) = io::pipe().unwrap();
    let mut command = Command::new(program("manyhands"));
    command.args(["worker", "--yes", "--config", &grid.text("ada.toml")]);
    command.env("MANYHANDS_LOG", "debug").stderr(closed_pipe);
    // SAFETY: `signal` is async-signal-safe, and neither action runs any code.
    unsafe { command.pre_exec(move || Ok(signal(Signal::SIGHUP, on_hangup).map(drop)?)) };
    let worker = Process::spawn(command);
    worker.wait_for(|line| line.starts_with("connected"));
    worker
}
