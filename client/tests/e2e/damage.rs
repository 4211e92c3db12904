//! The coordinator reports lost or damaged files, and the grid restores them.

use std::fs;
use std::path::Path;
use std::process::Command;

use manyhands_test_support::campaign_size;

use crate::grid::{Grid, JobNumber, files};
use crate::process::{Process, stderr};

fn flip_bit(path: &Path, offset: usize) {
    let mut bytes = fs::read(path).unwrap();
    bytes[offset] ^= 1;
    fs::write(path, bytes).unwrap();
}

fn clear_cache(grid: &mut Grid, worker: &str) {
    grid.stop_worker(worker);
    fs::remove_dir_all(grid.path(worker).join("blobs")).unwrap();
}

fn leased(grid: &Grid, job: JobNumber) -> u64 {
    grid.receipt(job)["replicas"]["leased"].as_u64().unwrap()
}

fn is_intact(grid: &Grid, job: JobNumber) -> bool {
    grid.job(job)["warnings"].as_array().unwrap().is_empty()
}

#[test]
fn lost_results_are_recomputed_and_the_first_receipt_still_verifies() {
    let mut grid = Grid::start_with("blobs.sweep = '1 s'");
    grid.add_worker("ada", "ada", "");
    let units = campaign_size(100, 1_000);
    let job = grid.submit(&grid.dice(units, ""));
    let results = grid.finish(job);
    fs::write(grid.path("receipt.json"), grid.ok(&["receipt", "1", "--json"])).unwrap();
    clear_cache(&mut grid, "ada");
    let outputs = results.iter().filter(|(name, _)| name.ends_with("-stdout"));
    let every_tenth = outputs.skip(7).step_by(units as usize / 10);
    let lost: Vec<_> = every_tenth.map(|(_, bytes)| grid.blob(bytes)).collect();
    lost.iter().for_each(|blob| fs::remove_file(blob).unwrap());

    grid.wait_until(|grid| grid.ok(&["why", "job", "1"]).contains("and 9 more"));
    let unit = units / 2 + 7;
    let why = grid.ok(&["why", "unit", &format!("1/{unit}")]);
    assert!(why.contains(&format!("an output of unit {unit}")), "{why}");
    grid.crash_coordinator();
    grid.restart_worker("ada");
    grid.wait_until(|grid| lost.iter().all(|blob| blob.exists()) && is_intact(grid, job));
    fs::remove_dir_all(grid.path("results-1")).unwrap();
    assert!(grid.fetch(job) == results);
    grid.ok(&["verify", &grid.text("receipt.json"), "--outputs", &grid.text("results-1")]);
    grid.wait_until(|grid| grid.job(job)["replicas_leased"] == 0);
    assert_eq!(leased(&grid, job), u64::from(units) + 10);
    grid.paid(job);
}

#[test]
fn fetch_delivers_the_rest_and_a_cache_repairs_without_computing() {
    let mut grid = Grid::with_workers(&["ada"]);
    let job = grid.submit(&grid.dice(4, ""));
    let mut results = grid.finish(job);
    grid.stop_worker("ada");
    flip_bit(&grid.blob(&results["1-stdout"]), 1_000);
    fs::write(grid.blob(&results["2-stdout"]), "").unwrap();
    let refetch_dir = grid.text("again");
    let printed = grid.fails(1, &["fetch", "1", "--to", &refetch_dir]);
    assert!(printed.contains("not fetched: 1-stdout\nnot fetched: 2-stdout"), "{printed}");
    let fetched = files(refetch_dir.as_ref());
    assert!(
        fetched.keys().eq([".manyhands-job", "0-stdout", "3-stdout", "results.csv"]),
        "{:?}",
        fetched.keys()
    );
    assert_eq!(String::from_utf8_lossy(&fetched["results.csv"]).matches(",lost,").count(), 2);
    assert_eq!(files(&grid.path("coordinator/blobs/quarantine")).len(), 2);

    // No unit is handed out during a pause, so only the cache can help.
    let data = grid.text("coordinator");
    grid.ok(&["coordinator", "pause", "--data", &data]);
    grid.restart_worker("ada");
    grid.wait_until(|grid| grid.run(&["fetch", "1", "--to", &refetch_dir]).status.success());
    results.insert(".manyhands-job".to_owned(), fetched[".manyhands-job"].clone());
    assert!(files(refetch_dir.as_ref()) == results);
    assert_eq!(leased(&grid, job), 4);
}

#[test]
fn background_scrub_finds_a_flipped_bit() {
    let mut grid = Grid::start_with("blobs.scrub = '1 s'");
    grid.add_worker("ada", "ada", "");
    let results = grid.finish(grid.submit(&grid.dice(1, "")));
    let blob = grid.blob(&results["0-stdout"]);
    flip_bit(&blob, 0);
    grid.wait_until(|_| fs::read(&blob).is_ok_and(|bytes| bytes == results["0-stdout"]));
}

#[test]
fn small_result_in_the_database_is_recomputed() {
    let mut grid = Grid::with_workers(&["ada"]);
    let job = grid.submit(&grid.mersenne(521));
    let results = grid.finish(job);
    grid.stop_worker("ada");
    grid.terminate_coordinator();
    let database = grid.path("coordinator/coordinator.db");
    let offset = memchr::memmem::find(&fs::read(&database).unwrap(), b"p=521 prime").unwrap();
    flip_bit(&database, offset);
    let printed = grid.fails(1, &["coordinator", "scrub", "--data", &grid.text("coordinator")]);
    assert!(printed.contains("coordinator.db: an output of unit 0 of job 1"), "{printed}");

    grid.start_coordinator();
    fs::remove_dir_all(grid.path("results-1")).unwrap();
    assert!(grid.fails(1, &["fetch", "1", "--to", &grid.text("results-1")]).contains("result.txt"));
    grid.restart_worker("ada");
    grid.wait_until(|grid| is_intact(grid, job) && leased(grid, job) == 2);
    assert!(grid.fetch(job) == results);
}

#[test]
fn lost_result_is_recomputed_once_its_lost_input_is_restored() {
    let mut grid = Grid::with_workers(&["ada"]);
    let inputs = ["a", "b"].map(|name| name.repeat(100_000));
    fs::create_dir(grid.path("in")).unwrap();
    inputs.iter().for_each(|input| fs::write(grid.path("in").join(&input[..1]), input).unwrap());
    let job_file = grid.dice(1, "input = [{ path = 'data', axis = 'n' }]");
    let text = fs::read_to_string(&job_file).unwrap();
    fs::write(&job_file, text.replace("range = { start = 1, end = 1 }", "files = 'in/*'")).unwrap();
    let job = grid.submit(&job_file);
    let results = grid.finish(job);
    let outputs = ["0-stdout", "1-stdout"].map(|name| grid.blob(&results[name]));
    clear_cache(&mut grid, "ada");
    grid.terminate_coordinator();
    outputs.iter().for_each(|blob| fs::remove_file(blob).unwrap());
    fs::remove_file(grid.blob(inputs[0].as_bytes())).unwrap();
    grid.start_coordinator();
    grid.restart_worker("ada");
    grid.wait_until(|_| outputs[1].exists());
    assert_eq!(leased(&grid, job), 3, "the unit without its input is not handed out");
    assert_eq!(grid.submit(&job_file).0, job.0);
    grid.wait_until(|grid| is_intact(grid, job));
    assert!(grid.finish(job) == results);
}

/// No loss affects other jobs or causes a wrong result.
#[test]
fn submitting_again_restores_manifest_input_and_secret() {
    let mut grid = Grid::start();
    let input = "input ".repeat(50_000);
    fs::write(grid.path("input"), &input).unwrap();
    fs::write(grid.path("copy.wasm"), wat::parse_str(include_str!("copy.wat")).unwrap()).unwrap();
    let submit = |grid: &Grid, name: &str, private: bool| {
        let text = format!(
            "name = '{name}'\nmodule = 'copy.wasm'\nmemory = '1 MiB'\nquorum.size = 1\n\
             private = {private}\nstdin.file = 'input'"
        );
        grid.submit_text(&text)
    };
    let kinds = [("manifest", false), ("input", false), ("secret", true)];
    let jobs = kinds.map(|(name, private)| submit(&grid, name, private));
    let manifests = jobs.map(|job| grid.job(job)["manifest"].as_str().unwrap().to_owned());
    flip_bit(
        &grid.path(&format!("coordinator/blobs/{}/{}", &manifests[0][..2], &manifests[0][2..])),
        3,
    );
    flip_bit(&grid.blob(input.as_bytes()), 250_000);
    flip_bit(&grid.path(&format!("coordinator/secrets/{}", manifests[2])), 3);
    grid.add_worker("ada", "ada", "");
    grid.wait_until(|grid| jobs.iter().all(|job| !is_intact(grid, *job)));
    grid.finish(grid.submit(&grid.mersenne(521)));
    for (job, (name, private)) in jobs.into_iter().zip(kinds) {
        assert_eq!(submit(&grid, name, private).0, job.0);
        assert!(grid.finish(job)["0-stdout"] == input.as_bytes(), "{name}");
    }
}

#[test]
fn retention_warns_of_unfetched_results_and_deletes_fetched_ones() {
    let mut grid = Grid::start_with("keep.size = '1 kB'\nblobs.sweep = '1 s'");
    grid.add_worker("ada", "ada", "");
    let watched = grid.run(&["submit", &grid.dice(1, "").to_string_lossy(), "--watch"]);
    assert!(stderr(&watched).contains("have not been fetched"), "{watched:?}");
    grid.wait_until(|grid| grid.job(JobNumber(1))["kept_until_ms"].is_u64());
    let announced = grid.job(JobNumber(1))["kept_until_ms"].clone();
    grid.crash_coordinator();
    grid.finish(grid.submit(&grid.dice(2, "")));
    grid.wait_until(|grid| !grid.run(&["jobs", "2"]).status.success());
    assert_eq!(grid.job(JobNumber(1))["kept_until_ms"], announced);
    assert!(grid.ok(&["why", "job", "1"]).contains("will be deleted in"));
    assert!(grid.fetch(JobNumber(1)).contains_key("0-stdout"));
}

#[cfg(target_os = "linux")]
#[test]
fn coordinator_raises_its_open_file_limit_and_warns_if_it_is_too_low() {
    let grid = Grid::stopped("");
    let script = "ulimit -Sn 256 && ulimit -Hn 1000 && exec \"$0\" coordinator --data \"$1\" \
                  --listen 127.0.0.1:0 2>&1";
    let mut shell = Command::new("sh");
    shell.args(["-c", script, env!("CARGO_BIN_EXE_manyhands"), &grid.text("data")]);
    let coordinator = Process::spawn(shell);
    coordinator.wait_for(|line| line.contains("1000 open files allows 750 connections"));
}
