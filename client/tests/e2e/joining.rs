//! Joining does not end in a dead end: the site's invite works, and a worker needs it only once.

use std::fs;

use crate::grid::Grid;
use crate::http::{Address, free_address};
use crate::process::Process;

fn is_connected(line: &str) -> bool {
    line.starts_with("connected")
}

#[test]
fn join_page_hides_an_invite_that_is_used_up() {
    let mut grid = Grid::start();
    let invite = grid.invite(&["--expires", "never"]);
    let listen = free_address();
    grid.stop_coordinator();
    grid.set(&format!("site = {{ listen = '{listen}', invite = '{invite}' }}\n"));
    grid.start_coordinator();
    let site = Address { authority: listen.to_string(), token: String::new() };
    let page = || site.request("GET", "/join", "", "").body;
    assert!(page().contains(&invite), "{}", page());
    let log = |grid: &Grid| fs::read_to_string(grid.path("coordinator.log")).unwrap();
    grid.wait_until(|grid| log(grid).contains("the invite on the join page is almost used up"));

    grid.start_worker("ada", &invite, "").wait_for(is_connected);
    assert!(!page().contains(&invite) && page().contains("You need an invite"), "{}", page());
}

#[test]
fn worker_continues_with_all_projects_without_their_invites() {
    let grids = [Grid::start(), Grid::start()];
    let [first, second] = grids.each_ref().map(|grid| grid.invite(&[]));
    let data = grids[0].text("ada");
    let start = ["worker", "--yes", "--data", &data, "--slots", "1"];
    for arguments in [&["--join", &first, "--join", &second][..], &[]] {
        let worker = Process::start(&[&start[..], arguments].concat());
        for _ in &grids {
            worker.wait_for(|line| line.contains("connected to"));
        }
        assert_eq!(worker.terminate(), Some(0));
    }
    for grid in &grids {
        assert_eq!(grid.hosts().as_array().unwrap().len(), 1);
    }
    let (address, _token) = first.rsplit_once('.').unwrap();
    assert_eq!(fs::read_to_string(grids[0].path("ada/joined-address")).unwrap().trim(), address);
}

#[test]
fn idle_worker_says_why_no_job_fits() {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "");
    grid.wait_until(|grid| grid.status("ada")["headline"]["code"] == "no-work");
    let job = fs::read_to_string(grid.mersenne(3)).unwrap();
    grid.submit_text(&job.replace("64 MiB", "3 GiB"));
    let status = |grid: &Grid| grid.ok(&["worker", "status", "--data", &grid.text("ada")]);
    grid.wait_until(|grid| status(grid).lines().next().unwrap().contains("needs 3 GiB"));
}
