//! Starts and stops *neighbours*: background programs that compete with the owner's programs, such
//! as a worker, `nice 19` loops or the BOINC client.

use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use std::{fs, thread};

use manyhands_test_support::bench_grid::Grid;
use manyhands_test_support::job::mersenne_sweep;
use nix::sys::signal::Signal;

use super::boinc::Boinc;
use super::{Failure, process};

/// The timeout for every wait in these benchmarks.
pub(super) const TIMEOUT: Duration = Duration::from_secs(60);

/// A process that has used this much CPU time has finished starting up.
const STARTUP_CPU_TIME: Duration = Duration::from_millis(20);

/// Exponents of Mersenne primes whose tests take hours, and so outlast any measurement.
pub(super) const LONG_EXPONENTS: &[u32] =
    &[756839, 859433, 1257787, 1398269, 2976221, 3021377, 6972593, 13466917];

const BUSY_LOOP: &str = "while :; do :; done";

/// A group of processes that are stopped except during [`Self::run_during`]. The default is empty.
#[derive(Default)]
pub(super) struct Neighbour {
    pids: Vec<u32>,
    /// Set for a worker that manages its slots itself, and so takes commands instead of signals.
    worker: Option<Grid>,
    _grid: Option<Grid>,
    _processes: Vec<Process>,
}

/// A child process that is killed on drop.
struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

impl Neighbour {
    /// A worker that computes on all cores regardless of other load.
    pub(super) fn always_worker(folder: &Path, cores: usize) -> Result<Self, Failure> {
        let (grid, pids) = start_busy_grid(folder, cores, "always = true")?;
        Self { pids, _grid: Some(grid), ..Self::default() }.into_stopped()
    }

    /// A worker that yields cores to other programs, as by default, but ignores user input.
    pub(super) fn default_worker(folder: &Path, cores: usize) -> Result<Self, Failure> {
        let settings = "[limits.in_use]\ncores = \"100 %\"\ncpu = 100";
        let (grid, pids) = start_busy_grid(folder, cores, settings)?;
        Self { pids, worker: Some(grid), ..Self::default() }.into_stopped()
    }

    /// One busy shell loop per core at the given nice value, in this session or in new sessions.
    pub(super) fn loops(cores: usize, nice: i32, has_own_session: bool) -> Result<Self, Failure> {
        let nice = nice.to_string();
        // The loops are killed when this process exits for any reason.
        let args = ["setpriv", "--pdeathsig", "KILL", "nice", "-n", &nice, "sh", "-c", BUSY_LOOP];
        let wrapper = if has_own_session { "setsid" } else { "env" };
        let start = || Command::new(wrapper).args(args).stdin(Stdio::null()).spawn().map(Process);
        let loops: Vec<Process> = (0..cores).map(|_| start()).collect::<Result<_, _>>()?;
        let pids: Vec<u32> = loops.iter().map(|process| process.0.id()).collect();
        // A loop that is stopped before `setpriv` runs would outlive this process, so wait first.
        let pids = wait_until_busy(|| Ok(pids.clone()), cores, STARTUP_CPU_TIME)?;
        Self { pids, _processes: loops, ..Self::default() }.into_stopped()
    }

    /// The BOINC client with one task per core, in this session or in a new session.
    pub(super) fn boinc(
        boinc: &Boinc,
        folder: &Path,
        cores: usize,
        has_own_session: bool,
    ) -> Result<Self, Failure> {
        let client = Process(boinc.start(folder, cores, has_own_session)?);
        let id = client.0.id();
        let tasks = wait_for_busy_children(id, cores, STARTUP_CPU_TIME)?;
        let pids = tasks.into_iter().chain([id]).collect();
        Self { pids, _processes: vec![client], ..Self::default() }.into_stopped()
    }

    fn into_stopped(self) -> Result<Self, Failure> {
        self.stop().map(|()| self)
    }

    /// The total CPU time of the neighbour's processes.
    pub(super) fn cpu_time(&self) -> Duration {
        self.pids.iter().filter_map(|id| process::cpu_time(*id).ok()).sum()
    }

    /// Runs `work` while the neighbour is running.
    pub(super) fn run_during<T>(
        &self,
        work: impl FnOnce() -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        self.resume()?;
        let result = work();
        self.stop()?;
        result
    }

    fn resume(&self) -> Result<(), Failure> {
        let Some(grid) = &self.worker else { return self.signal(Signal::SIGCONT) };
        let before = self.cpu_time();
        grid.run(&["worker", "resume", "--data", &grid.text("worker")])?;
        let deadline = Instant::now() + TIMEOUT;
        while self.cpu_time() < before + STARTUP_CPU_TIME * 2 {
            if Instant::now() >= deadline {
                return Err("the worker did not resume".into());
            }
            thread::sleep(Duration::from_millis(20));
        }
        Ok(())
    }

    fn stop(&self) -> Result<(), Failure> {
        let Some(grid) = &self.worker else { return self.signal(Signal::SIGSTOP) };
        grid.run(&["worker", "pause", "--data", &grid.text("worker")]).map(drop)
    }

    fn signal(&self, signal: Signal) -> Result<(), Failure> {
        self.pids.iter().try_for_each(|id| process::signal(*id, signal))
    }
}

/// Starts a grid whose worker computes on all cores, and returns it with its process ids.
fn start_busy_grid(
    folder: &Path,
    cores: usize,
    settings: &str,
) -> Result<(Grid, Vec<u32>), Failure> {
    fs::create_dir_all(folder)?;
    let settings = format!("slots = {cores}\n{settings}");
    let (grid, [coordinator, worker]) = Grid::start(folder, &settings)?;
    submit(&grid, LONG_EXPONENTS, &[])?;
    let slots = wait_for_busy_children(worker, cores, STARTUP_CPU_TIME)?;
    Ok((grid, slots.into_iter().chain([worker, coordinator]).collect()))
}

/// Submits a job that tests 2^p - 1 for each exponent. `args` are added to the command line.
pub(super) fn submit(grid: &Grid, exponents: &[u32], args: &[&str]) -> Result<(), Failure> {
    let job_file = grid.text("job.toml");
    let text = mersenne_sweep("neighbour", exponents) + "[limits]\ncpu = \"20 h\"\n";
    fs::write(&job_file, text)?;
    grid.run(&[&["submit", &job_file], args].concat()).map(drop)
}

/// Waits until `children` child processes have each used `cpu_time`. Returns all children.
pub(super) fn wait_for_busy_children(
    id: u32,
    children: usize,
    cpu_time: Duration,
) -> Result<Vec<u32>, Failure> {
    wait_until_busy(|| process::children(id), children, cpu_time)
}

/// Polls `find` until `count` of its processes have each used `cpu_time`. Returns them all.
fn wait_until_busy(
    find: impl Fn() -> Result<Vec<u32>, Failure>,
    count: usize,
    cpu_time: Duration,
) -> Result<Vec<u32>, Failure> {
    let deadline = Instant::now() + TIMEOUT;
    while Instant::now() < deadline {
        let pids = find()?;
        let is_busy = |id: &u32| process::cpu_time(*id).is_ok_and(|time| time > cpu_time);
        if pids.iter().filter(|id| is_busy(id)).count() == count {
            return Ok(pids);
        }
        thread::sleep(Duration::from_millis(50));
    }
    Err(format!("timed out waiting for {count} busy processes").into())
}
