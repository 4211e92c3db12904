//! Measures the delay from user input until all slots are stopped. Input is simulated with a file
//! of fake readings, which is polled as often as the real sensors.

use std::time::{Duration, Instant};
use std::{fs, thread};

use manyhands_test_support::bench_grid::Grid;

use super::neighbour::{self, LONG_EXPONENTS, TIMEOUT, wait_for_busy_children};
use super::{Failure, median, process};

const USER_IDLE: &str = "idle = 600 s\n";
const USER_ACTIVE: &str = "idle = 0 s\n";

pub(super) fn measure(times: u64) -> Result<(), Failure> {
    let folder = tempfile::tempdir()?;
    let sensors = folder.path().join("sensors");
    let set_sensors = |text: &str| -> Result<Instant, Failure> {
        // Replace the file atomically, so that the worker never reads half of it.
        let temporary = sensors.with_extension("new");
        fs::write(&temporary, text)?;
        fs::rename(&temporary, &sensors)?;
        Ok(Instant::now())
    };
    set_sensors(USER_IDLE)?;
    // Inherit the priority, so that the slots run even on a busy machine.
    let settings = format!("slots = 2\npriority = \"inherited\"\nsensors_from = {sensors:?}");
    let (grid, [_coordinator, worker]) = Grid::start(folder.path(), &settings)?;
    neighbour::submit(&grid, LONG_EXPONENTS, &[])?;
    let slots = wait_for_busy_children(worker, 2, Duration::from_millis(100))?;
    let mut delays_ms = Vec::new();
    for round in 0..times {
        // Vary the timing relative to the polling interval.
        thread::sleep(Duration::from_millis(round * 137 % 1_000));
        let start = set_sensors(USER_ACTIVE)?;
        wait_until(|| count_stopped(&slots).map(|count| count == slots.len()))?;
        delays_ms.push(start.elapsed().as_secs_f64() * 1_000.0);
        set_sensors(USER_IDLE)?;
        // `resume` skips the usual delay, but only after the worker has seen that the user is idle.
        wait_until(|| {
            grid.run(&["worker", "resume", "--data", &grid.text("worker")])?;
            count_stopped(&slots).map(|count| count == 0)
        })?;
    }
    let max = delays_ms.iter().copied().fold(0.0, f64::max);
    println!("{times} pauses of 2 slots: median {:.0} ms, longest {max:.0} ms", median(&delays_ms));
    println!("figure pause_ms_max {max:.0} ms");
    Ok(())
}

fn count_stopped(slots: &[u32]) -> Result<usize, Failure> {
    let states = slots.iter().map(|id| process::is_stopped(*id)).collect::<Result<Vec<_>, _>>()?;
    Ok(states.into_iter().filter(|is_stopped| *is_stopped).count())
}

fn wait_until(condition: impl Fn() -> Result<bool, Failure>) -> Result<(), Failure> {
    let deadline = Instant::now() + TIMEOUT;
    while !condition()? {
        if Instant::now() > deadline {
            return Err("timed out waiting for the slots to pause or resume".into());
        }
        thread::sleep(Duration::from_millis(1));
    }
    Ok(())
}
