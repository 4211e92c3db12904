//! Large files over a line that drops, and the limits that stop their upload.

use std::fs;

use manyhands_test_support::campaign_size;

use crate::grid::{Grid, files, write_files};
use crate::line::Line;
use crate::process::{Process, assert_fails, run};
use crate::random::Random;

const DROP_BYTES: u64 = 20_000_000;

/// Makes the scientist's commands use the line.
fn connect_scientist(grid: &Grid, line: &Line) {
    let path = grid.path("profile/coordinator");
    fs::write(&path, line.redirect(&fs::read_to_string(&path).unwrap())).unwrap();
}

#[track_caller]
fn assert_sent_once(line: &Line, bytes: u64) {
    let sent = line.sent();
    assert!(bytes < sent && sent < bytes + bytes / 10, "{sent} bytes were sent for {bytes}");
}

#[test]
fn result_arrives_and_is_fetched_despite_drops_and_restarts() {
    let mib = campaign_size(96, 1_024);
    let (bytes, mut grid) = (u64::from(mib) << 20, Grid::start());
    let line = Line::to(grid.port(), DROP_BYTES);
    let (invite, data) = (line.redirect(&grid.invite(&["--role", "worker"])), grid.text("ada"));
    let settings = format!(
        "invite = {invite:?}\ndata_dir = {data:?}\nslots = 1\nslot_memory = '3 GiB'\n\
         always = true\npriority = 'inherited'\n"
    );
    fs::write(grid.path("ada.toml"), settings).unwrap();
    let job = grid.submit(&grid.large_results(1, mib));
    line.stall_at(bytes / 3);
    grid.restart_worker("ada");
    grid.wait_until(|_| line.is_stalled());
    grid.crash_coordinator();
    line.stall_at(bytes / 3 * 2);
    grid.wait_until(|_| line.is_stalled());
    grid.crash_worker("ada");
    line.stall_at(u64::MAX);
    grid.restart_worker("ada");
    grid.wait_until_ended(job, 1);
    assert_sent_once(&line, bytes);

    let line = Line::to(grid.port(), DROP_BYTES);
    write_files(&grid.path("direct"), &files(&grid.path("profile")));
    connect_scientist(&grid, &line);
    let (profile, folder) = (grid.text("profile"), grid.text("results"));
    let fetch = || Process::start(&["--profile", &profile, "fetch", "1", "--to", &folder]);
    line.stall_at(bytes / 3);
    let first = fetch();
    grid.wait_until(|_| line.is_stalled());
    let overlapping = run(&grid.path("direct"), &["fetch", "1", "--to", &folder]);
    assert_fails(&overlapping, 1, "another fetch is writing");
    first.kill();
    line.stall_at(bytes / 3 * 2);
    let second = fetch();
    grid.wait_until(|_| line.is_stalled());
    grid.crash_coordinator();
    line.stall_at(u64::MAX);
    assert_eq!(second.end(), Some(0));
    assert_sent_once(&line, bytes);
    let result = fs::read(grid.path("results/0-stdout")).unwrap();
    assert!(result.len() as u64 == bytes && grid.blob(&result).exists());
    assert!(files(&grid.path("coordinator/blobs/partial")).is_empty());
}

#[test]
fn private_input_is_uploaded_despite_drops() {
    let grid = Grid::with_workers(&["ada"]);
    let line = Line::to(grid.port(), 2_000_000);
    let direct = fs::read(grid.path("profile/coordinator")).unwrap();
    connect_scientist(&grid, &line);
    let mut random = Random(1);
    let input: Vec<u8> = (0..3 << 17).flat_map(|_| random.below(u64::MAX).to_le_bytes()).collect();
    fs::write(grid.path("input"), &input).unwrap();
    fs::write(grid.path("copy.wasm"), wat::parse_str(include_str!("copy.wat")).unwrap()).unwrap();
    let job = grid.submit_text(
        "name = 'copy'\nmodule = 'copy.wasm'\nstdin.file = 'input'\nprivate = true\n\
         memory = '8 MiB'\nquorum.size = 1",
    );
    fs::write(grid.path("profile/coordinator"), direct).unwrap();
    assert!(grid.finish(job)["0-stdout"] == input);
}

#[test]
fn why_names_a_volunteers_data_limit() {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "limits.network_per_day = '100 kB'");
    let job = grid.submit(&grid.dice(1_000_000, ""));
    grid.wait_until(|grid| grid.ok(&["why", "1"]).contains("whose owner limits data transfers"));
    assert!(grid.job(job)["left_ms"].is_null());
}

#[test]
fn refused_submission_leaves_nothing_stored() {
    let grid = Grid::start();
    let data = grid.text("coordinator");
    let scientists = grid.json(&["scientists", "--json", "--data", &data]);
    let mut scientists = scientists.as_array().unwrap().iter();
    let key = scientists.find(|it| it["name"] != "operator").unwrap()["key"].as_str().unwrap();
    grid.ok(&["scientist", key, "--stored", "50 kB", "--data", &data]);
    let stored = files(&grid.path("coordinator/blobs")).len();
    let line = Line::to(grid.port(), u64::MAX);
    connect_scientist(&grid, &line);
    for bytes in [100_000, 30_000_000] {
        fs::write(grid.path("input"), vec![1; bytes]).unwrap();
        let file = grid.dice(1, "stdin.file = 'input'");
        assert!(grid.fails(1, &["submit", file.to_str().unwrap()]).contains("quota"));
    }
    assert!(line.sent() < 1_000_000, "the large input was uploaded");
    grid.wait_until(|grid| files(&grid.path("coordinator/blobs")).len() == stored);
}
