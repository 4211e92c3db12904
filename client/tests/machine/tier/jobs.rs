//! Jobs on workers with the tier. A job computes for about a minute before it is compiled.

use std::fs;
use std::process::Command;

use manyhands_test_support::process::children;
use manyhands_test_support::trial::needs_full_run;
use manyhands_toolchain::internal::compiler_folder;
use nix::sys::signal::{Signal, kill};
use serde_json::Value;

use super::{clang, fake_clang};
use crate::grid::{Grid, JobNumber};

const TIER: &str = "optimising_tier = true\ncheckpoint_interval = '1 s'";

/// A job whose units compute for a few seconds each. An earlier job's exponent reuses its results.
fn submit_tests(grid: &Grid, exponent: u32, units: u32, quorum: u8) -> JobNumber {
    let module = concat!(env!("CARGO_MANIFEST_DIR"), "/../tasks/wasm/mersenne.wasm");
    grid.submit_text(&format!(
        "name = 'primes'\nmodule = {module:?}\nargs = ['{exponent}']\noutputs = ['result.txt']\n\
         memory = '64 MiB'\nquorum.size = {quorum}\n\
         axis = [{{ name = 'n', range = {{ start = 1, end = {units} }} }}]"
    ))
}

fn program(grid: &Grid, worker: &str) -> Value {
    grid.status(worker)["tier"]["programs"][0].clone()
}

#[track_caller]
fn wait_for_state(grid: &Grid, worker: &str, state: &str) {
    grid.wait_until(|grid| program(grid, worker)["state"] == state);
}

fn status_text(grid: &Grid, worker: &str) -> String {
    grid.ok(&["worker", "status", "--data", &grid.text(worker)])
}

pub(crate) fn job_moves_to_the_tier_and_survives_crashes() -> Result<(), String> {
    clang()?;
    needs_full_run()?;
    let mut grid = Grid::start();
    grid.add_worker("fast", "ada", TIER);
    let warm_up = submit_tests(&grid, 30_011, 1_000, 1);
    grid.wait_until(|grid| program(grid, "fast")["speed_percent"].is_u64());
    assert!(status_text(&grid, "fast").contains("primes: optimised, "));
    grid.ok(&["cancel", &warm_up.0.to_string()]);

    // The code outlives the worker, and serves another job of the same program.
    grid.crash_worker("fast");
    grid.restart_worker("fast").wait_for(|line| line.starts_with("connected"));
    let job = submit_tests(&grid, 30_013, 3, 2);
    wait_for_state(&grid, "fast", "optimised");
    grid.wait_until(|grid| grid.status("fast")["slots"][0]["work"]["cpu_ms"].as_u64() > Some(0));
    children(grid.worker("fast").id()).into_iter().for_each(|slot| _ = kill(slot, Signal::SIGKILL));
    grid.add_worker("plain", "grace", "");
    assert_eq!(grid.status("plain")["tier"], Value::Null);
    grid.finish(job);
    let counters = ["invalid", "errors"].map(|counter| grid.host("fast")[counter].clone());
    assert_eq!(counters, [0, 0]);

    grid.stop_coordinator();
    grid.set("optimising_tier = false\n");
    grid.start_coordinator();
    submit_tests(&grid, 30_029, 1_000, 1);
    wait_for_state(&grid, "fast", "not-allowed");
    Ok(())
}

/// Runs about 20 s of steps in one unit, and then traps.
const FAILING: &str = r#"(module (memory (export "memory") 1)
    (global $steps (mut i32) (i32.const 0))
    (func (export "manyhands_step") (result i32) (local $i i32)
        (loop
            (i64.store (i32.const 0)
                (i64.div_u (i64.const -1) (i64.or (i64.load (i32.const 0)) (i64.const 3))))
            (br_if 0 (local.tee $i (i32.add (local.get $i) (i32.const 4096)))))
        (global.set $steps (i32.add (global.get $steps) (i32.const 1)))
        (drop (i32.div_u (i32.const 1) (i32.sub (global.get $steps) (i32.const 3000))))
        (i32.const 0)))"#;

pub(crate) fn long_unit_switches_midway_and_only_wasmtime_fails_it() -> Result<(), String> {
    clang()?;
    needs_full_run()?;
    let mut grid = Grid::start();
    grid.add_worker("fast", "ada", TIER);
    fs::write(grid.path("failing.wasm"), wat::parse_str(FAILING).unwrap()).unwrap();
    let job = grid.submit_text(
        "name = 'failing'\nmodule = 'failing.wasm'\nmemory = '1 MiB'\nquorum.size = 1",
    );
    wait_for_state(&grid, "fast", "optimised");
    wait_for_state(&grid, "fast", "not-allowed");
    // A restart does not bring the tier back for this unit.
    grid.crash_worker("fast");
    grid.restart_worker("fast").wait_for(|line| line.starts_with("connected"));
    wait_for_state(&grid, "fast", "not-allowed");
    grid.wait_until_ended(job, 1);
    let why = grid.ok(&["why", "unit", &format!("{}/0", job.0)]);
    assert!(why.contains("zero"), "{why}");
    assert_eq!(grid.host("fast")["errors"], 0);
    Ok(())
}

pub(crate) fn units_stay_in_wasmtime_without_a_working_compiler() -> Result<(), String> {
    clang()?;
    needs_full_run()?;
    let mut grid = Grid::start();
    grid.set_environment(
        "ada",
        vec![("PATH", grid.path("bin")), ("XDG_CACHE_HOME", grid.path("cache"))],
    );
    grid.add_worker("ada", "ada", TIER);
    assert!(status_text(&grid, "ada").contains("inactive, because its compiler is missing"));
    fake_clang(&compiler_folder(&grid.path("cache/manyhands/cc")), "puts(\"nonsense\");");
    let job = submit_tests(&grid, 30_011, 1_000, 1);
    grid.wait_until(|grid| program(grid, "ada")["error"].is_string());
    let status = status_text(&grid, "ada");
    assert!(
        status.contains("primes: in wasmtime") && status.contains("output is invalid"),
        "{status}"
    );
    let done = |grid: &Grid| grid.job(job)["units"]["done"].as_u64().unwrap();
    let done_before = done(&grid);
    grid.wait_until(|grid| done(grid) > done_before);
    assert_eq!(grid.host("ada")["errors"], 0);
    Ok(())
}

pub(crate) fn status_and_doctor_say_why_the_tier_is_unused() -> Result<(), String> {
    let clang = clang()?;
    let mut grid = Grid::start();
    grid.add_worker("fast", "ada", TIER);
    let endless = r#"(module (memory (export "memory") 1) (func (export "_start") (loop br 0)))"#;
    fs::write(grid.path("endless.wasm"), wat::parse_str(endless).unwrap()).unwrap();
    grid.submit_text("name = 'endless'\nmodule = 'endless.wasm'\ncheckpoint = false");
    wait_for_state(&grid, "fast", "no-checkpoints");
    assert!(status_text(&grid, "fast").contains("endless: in wasmtime, because its job has no"));

    let settings = grid.path("tier.toml");
    fs::write(&settings, TIER).unwrap();
    for (path, expected) in [(clang.parent().unwrap(), "on, with"), (&grid.path("bin"), "missing")]
    {
        let mut doctor = Command::new(env!("CARGO_BIN_EXE_manyhands"));
        doctor.args(["worker", "doctor", "--data", &grid.text("empty"), "--config"]).arg(&settings);
        let output = doctor.env("PATH", path).env("XDG_CACHE_HOME", grid.path("cache")).output();
        let text = String::from_utf8(output.unwrap().stdout).unwrap();
        let line = text.lines().find(|line| line.contains("optimising tier"));
        assert!(line.is_some_and(|line| line.contains(expected)), "{text}");
    }
    Ok(())
}
