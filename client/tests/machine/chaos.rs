//! Liveness with real processes: seeded faults hit a coordinator and its workers, then everything
//! heals. Every job must end with the results of an undisturbed run, and no host may be blamed.
//!
//! ```text
//! CHAOS_FAULTS=200 CHAOS_SEED=7 cargo test --workspace --test machine chaos
//! ```
//!
//! Even seeds run two workers, odd ones three.

mod workload;

use std::collections::BTreeMap;
use std::time::Duration;
use std::{env, fs, thread};

use manyhands_test_support::clock::Clock;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;

use self::workload::Workload;
use crate::disk::Disk;
use crate::grid::{Grid, JobNumber};
use crate::process::{children, stdout};
use crate::random::Random;

const COORDINATOR: &str = "coordinator";

/// Jobs that are kept open while faults happen.
const OPEN_JOBS: usize = 2;

/// The longest time between two faults.
const INTERVAL_MS_MAX: u64 = 3_000;

/// Clock steps, in seconds. Eight days are more than the default deadline.
const CLOCK_STEPS: [i64; 4] = [3_600, -3_600, 8 * 86_400, -8 * 86_400];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    Terminate,
    Kill,
    Stop,
    FullDisk,
    ClockStep,
    /// A signal to a worker's slot processes. The worker has to recover by itself.
    Slots(Signal),
    /// The coordinator's disk is lost, and the last backup is restored.
    Restore,
}

/// Every fault on each kind of machine; `true` is the coordinator.
const FAULTS: [(Fault, bool); 13] = [
    (Fault::Terminate, true),
    (Fault::Terminate, false),
    (Fault::Kill, true),
    (Fault::Kill, false),
    (Fault::Stop, true),
    (Fault::Stop, false),
    (Fault::FullDisk, true),
    (Fault::FullDisk, false),
    (Fault::ClockStep, true),
    (Fault::ClockStep, false),
    (Fault::Slots(Signal::SIGKILL), false),
    (Fault::Slots(Signal::SIGSTOP), false),
    (Fault::Restore, true),
];

pub(crate) fn jobs_end_with_undisturbed_results() -> Result<(), String> {
    let number = |name, default| env::var(name).map_or(default, |text| text.parse().unwrap());
    let mut chaos = Chaos::start(number("CHAOS_SEED", 2))?;
    let mut expected = BTreeMap::new();
    for workload in Workload::ALL {
        let job = chaos.submit(workload);
        expected.insert(workload, outputs(&chaos.grid, job));
    }
    chaos.back_up();
    // Drawn without replacement, so that a short run has every fault.
    let mut remaining = Vec::new();
    for _ in 0..number("CHAOS_FAULTS", FAULTS.len() as u64) {
        if remaining.is_empty() {
            remaining.extend(FAULTS);
        }
        let (fault, is_coordinator) = remaining.swap_remove(chaos.random.index(remaining.len()));
        let machine =
            if is_coordinator { 0 } else { 1 + chaos.random.index(chaos.machines.len() - 1) };
        chaos.run_for_a_while();
        chaos.inject(fault, machine);
    }
    chaos.run_for_a_while();
    (0..chaos.machines.len()).for_each(|machine| chaos.heal(machine));
    for (job, workload) in &chaos.jobs {
        assert!(
            outputs(&chaos.grid, *job) == expected[workload],
            "job {} has other results",
            job.0
        );
    }
    for host in chaos.grid.hosts().as_array().unwrap() {
        assert!(host["invalid"] == 0 && host["suspended"] == false, "{host}");
    }
    Ok(())
}

/// A liar alone decides fan-outs and stops, and is caught while the coordinator crashes.
#[expect(clippy::unnecessary_wraps, reason = "the harness requires this signature")]
pub(crate) fn decisions_of_a_caught_liar_are_revised() -> Result<(), String> {
    let mut grid = Grid::start();
    Workload::prepare(&grid);
    grid.add_worker("mallory", "mallory", "fault = 'lie'");
    let job = grid.submit(&Workload::Pipeline.job_file(&grid, 0, 1));
    let deceived = outputs(&grid, job);
    assert!(deceived["search/5-stdout"].ends_with(b" 6\n"), "the search stopped at a false hit");
    assert!(grid.fetch(job)["work/results.csv"].contains(&b'`'), "`a` was falsified");

    let probe = grid.submit(&Workload::Files.job_file(&grid, 1, 2));
    grid.wait_until(|grid| grid.job(probe)["units"]["open"].as_u64() > Some(0));
    for name in ["ada", "grace"] {
        grid.add_worker(name, name, "");
    }
    grid.wait_until(|grid| grid.host("mallory")["suspended"] == true);
    grid.crash_coordinator();
    let honest = grid.submit(&Workload::Pipeline.job_file(&grid, 2, 2));
    let expected = outputs(&grid, honest);
    assert_eq!(expected["report/0-stdout"], b"a\naa\nb\nbb\n3\n3\nhit 7\n");
    grid.wait_until(|grid| {
        drop(fs::remove_dir_all(grid.path(&format!("results-{}", job.0))));
        outputs(grid, job) == expected
    });
    Ok(())
}

/// The outputs of a job, once it has ended.
fn outputs(grid: &Grid, job: JobNumber) -> BTreeMap<String, Vec<u8>> {
    let mut files = grid.finish(job);
    files.retain(|name, _| !name.ends_with("results.csv") && !name.contains("/."));
    files
}

struct Machine {
    name: &'static str,
    disk: Disk,
    clock: Clock,
    fault: Option<Fault>,
}

struct Chaos {
    /// The coordinator, then the workers. Their disks are unmounted before the grid is removed.
    machines: Vec<Machine>,
    grid: Grid,
    random: Random,
    /// Jobs that were acknowledged and that no restore has removed.
    jobs: Vec<(JobNumber, Workload)>,
    /// The number of `jobs` that the backup contains.
    backed_up: usize,
    submitted: usize,
    history: Vec<String>,
}

impl Chaos {
    fn start(seed: u64) -> Result<Self, String> {
        let mut grid = Grid::stopped("");
        let names = [COORDINATOR, "ada", "grace", "mary"];
        let mut machines = Vec::new();
        for name in &names[..if seed.is_multiple_of(2) { 3 } else { 4 }] {
            let (disk, clock) = (Disk::mount(grid.path(name), 256)?, Clock::new(&grid.path(name)));
            grid.set_environment(name, clock.environment());
            machines.push(Machine { name, disk, clock, fault: None });
        }
        grid.start_coordinator();
        grid.join_as_scientist();
        for Machine { name, .. } in &machines[1..] {
            grid.add_worker(name, name, "checkpoint_interval = '1 s'\ndrain_grace = '2 s'");
        }
        Workload::prepare(&grid);
        let (jobs, history) = (Vec::new(), vec![format!("seed {seed}")]);
        Ok(Self { machines, grid, random: Random(seed), jobs, backed_up: 0, submitted: 0, history })
    }

    fn submit(&mut self, workload: Workload) -> JobNumber {
        self.submitted += 1;
        let file = workload.job_file(&self.grid, self.submitted, self.machines.len() - 1);
        let reply = self.grid.json(&["submit", &file.to_string_lossy(), "--fresh", "--json"]);
        let job = JobNumber(reply["job"].as_u64().unwrap());
        self.history.push(format!("job {}: {workload:?}", job.0));
        self.jobs.push((job, workload));
        job
    }

    fn back_up(&mut self) {
        let (backup, data) = (self.grid.text("backup"), self.grid.text(COORDINATOR));
        self.grid.ok(&["coordinator", "backup", &backup, "--data", &data]);
        self.backed_up = self.jobs.len();
        self.history.push("backup".to_owned());
    }

    /// Lets time pass with the present faults, heals most of them, and keeps the grid busy.
    fn run_for_a_while(&mut self) {
        self.pause();
        for machine in 0..self.machines.len() {
            if self.random.below(4) > 0 {
                self.heal(machine);
            }
        }
        let wants_backup = self.random.below(5) == 0;
        if matches!(self.machines[0].fault, None | Some(Fault::ClockStep)) {
            let jobs = self.grid.json(&["jobs", "--json"]);
            let is_own = |job: &&Value| self.jobs.iter().any(|(it, _)| job["id"] == it.0);
            let open = jobs
                .as_array()
                .unwrap()
                .iter()
                .filter(is_own)
                .filter(|job| job["state"] != "finished");
            for _ in open.count()..OPEN_JOBS {
                self.submit(Workload::ALL[self.submitted % Workload::ALL.len()]);
            }
            if wants_backup {
                self.back_up();
            }
        }
        self.pause();
    }

    fn pause(&mut self) {
        thread::sleep(Duration::from_millis(self.random.below(INTERVAL_MS_MAX / 2)));
    }

    fn process(&self, name: &str) -> Pid {
        if name == COORDINATOR { self.grid.coordinator().id() } else { self.grid.worker(name).id() }
    }

    fn inject(&mut self, fault: Fault, index: usize) {
        self.heal(index);
        let step = CLOCK_STEPS[self.random.index(CLOCK_STEPS.len())];
        let Machine { name, disk, clock, .. } = &self.machines[index];
        self.history.push(format!("{name}: {fault:?}"));
        match (fault, *name) {
            (Fault::Terminate, COORDINATOR) => self.grid.terminate_coordinator(),
            (Fault::Terminate, _) => self.grid.stop_worker(name),
            (Fault::Kill, COORDINATOR) => drop(self.grid.stop_coordinator()),
            (Fault::Kill, _) => self.grid.crash_worker(name),
            (Fault::Stop, _) => kill(self.process(name), Signal::SIGSTOP).unwrap(),
            (Fault::FullDisk, _) => disk.fill(),
            (Fault::ClockStep, _) => clock.set(step),
            (Fault::Slots(signal), _) => {
                // A slot may have ended meanwhile.
                children(self.process(name))
                    .iter()
                    .for_each(|slot| kill(*slot, signal).unwrap_or(()));
            }
            (Fault::Restore, _) => {
                self.grid.stop_coordinator();
                disk.erase();
                let (backup, data) = (self.grid.text("backup"), self.grid.text(COORDINATOR));
                self.grid.ok(&["coordinator", "restore", &backup, "--data", &data]);
                self.jobs.truncate(self.backed_up);
            }
        }
        self.machines[index].fault = Some(fault);
    }

    fn heal(&mut self, index: usize) {
        let Some(fault) = self.machines[index].fault.take() else { return };
        let Machine { name, disk, clock, .. } = &self.machines[index];
        self.history.push(format!("{name}: healed"));
        match (fault, *name) {
            (Fault::Terminate | Fault::Kill | Fault::Restore, COORDINATOR) => {
                self.grid.start_coordinator();
            }
            (Fault::Terminate | Fault::Kill | Fault::Restore, _) => {
                // The worker may not handle signals before its first line of output.
                self.grid.restart_worker(name).wait_for(|_| true);
            }
            (Fault::Stop, _) => kill(self.process(name), Signal::SIGCONT).unwrap(),
            (Fault::FullDisk, _) => disk.free(),
            (Fault::ClockStep, _) => clock.set(0),
            (Fault::Slots(_), _) => {}
        }
    }
}

impl Drop for Chaos {
    #[expect(clippy::print_stderr, reason = "explains a failure")]
    fn drop(&mut self) {
        if !thread::panicking() {
            return;
        }
        eprintln!("{}", self.history.join("\n"));
        for Machine { name, .. } in &self.machines {
            let log = fs::read_to_string(self.grid.path(&format!("{name}.log")));
            let log = log.unwrap_or_default();
            let lines: Vec<&str> = log.lines().collect();
            eprintln!("-- {name}\n{}", lines[lines.len().saturating_sub(30)..].join("\n"));
        }
        if self.machines[0].fault.is_none() {
            for (job, _) in &self.jobs {
                let why = self.grid.run(&["why", "job", &job.0.to_string()]);
                eprint!("{}", stdout(&why));
            }
        }
    }
}
