//! Tests the governor in a real worker, whose sensor readings come from a file.

use std::path::{Path, PathBuf};

use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::ControlCommand;
use manyhands_core::worker::governor::reason::Reason;
use manyhands_proto::v1;
use manyhands_proto::v1::report::Outcome;
use manyhands_proto::v1::worker_message::Message as In;
use manyhands_worker::config::{RawConfig, RawLimits, Slots};
use manyhands_worker::control::snapshot::SlotState;
use manyhands_worker::control::{self, Request, Snapshot, SnapshotStream, Status};
use manyhands_worker::internal::CommandRequest;
use manyhands_worker::slots::Priority;
use manyhands_worker::{Config, SlotProgram, Stop};
use tempfile::TempDir;

use super::coordinator::{Coordinator, Stream};
use super::harness::{COUNT, COUNT_STEPS, HELLO, Job, LOOP, Worker, output};

const IDLE: &str = "idle = 600\n";
const IN_USE: &str = "idle = 0\n";

/// A worker with the default limits, its coordinator and its sensor file.
struct Machine {
    dir: TempDir,
    coordinator: Coordinator,
    worker: Worker,
    stream: Stream,
}

impl Machine {
    async fn start(sensors: &str) -> Self {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("sensors"), sensors).unwrap();
        let mut coordinator = Coordinator::start().await;
        let worker = worker(dir.path(), &coordinator.invite());
        let stream = coordinator.accept().await;
        Self { dir, coordinator, worker, stream }
    }

    fn set_sensors(&self, sensors: &str) {
        let path = self.dir.path().join("sensors");
        // Rename into place, so that the worker never reads a partial file.
        let new = path.with_extension("new");
        std::fs::write(&new, sensors).unwrap();
        std::fs::rename(&new, &path).unwrap();
    }

    async fn lease(&self, program: &str, units: impl IntoIterator<Item = u32>) {
        let job = Job::new(program);
        job.put(&self.coordinator);
        self.stream.send(job.leases(units)).await;
    }

    async fn wait_for_status(&mut self, predicate: impl FnMut(&Status) -> bool) -> Status {
        self.worker.status.wait_for(predicate).await.unwrap().clone()
    }

    async fn control(&self, command: ControlCommand) -> String {
        control::call(&self.worker_folder(), CommandRequest(command)).await.unwrap()
    }

    fn worker_folder(&self) -> PathBuf {
        self.dir.path().join("data")
    }

    /// Waits until the slot process's state letter in `/proc` satisfies `predicate`.
    async fn wait_for_process(&self, predicate: impl Fn(Option<char>) -> bool) {
        while !predicate(state(self.dir.path())) {
            tokio::task::yield_now().await;
        }
    }
}

/// Starts a worker with one slot. Its data and its sensor file are in `dir`.
fn worker(dir: &Path, invite: &str) -> Worker {
    worker_with_limits(dir, invite, RawLimits::default())
}

fn worker_with_limits(dir: &Path, invite: &str, limits: RawLimits) -> Worker {
    worker_with_interval(dir, invite, limits, Span::seconds(1))
}

fn worker_with_interval(dir: &Path, invite: &str, limits: RawLimits, interval: Span) -> Worker {
    let config = Config::new(RawConfig {
        invite: Some(invite.parse().unwrap()),
        data_dir: Some(dir.join("data")),
        sensors_from: Some(dir.join("sensors")),
        slots: Some(Slots::Count(1.try_into().unwrap())),
        slot_memory: Some(64 << 20),
        checkpoint_interval: Some(interval),
        // A machine that builds and tests at the same time would starve the programs.
        priority: Some(Priority::Inherited),
        limits,
        ..RawConfig::default()
    });
    // The slot ignores its arguments, so this one serves to identify its process.
    let program = env!("CARGO_BIN_EXE_manyhands-slot").into();
    Worker::with_slots(config.unwrap(), SlotProgram { program, args: vec![dir.into()] })
}

/// The state of the slot's process with this argument, if there is one.
fn state(argument: &Path) -> Option<char> {
    let argument = argument.as_os_str().as_encoded_bytes();
    let processes = std::fs::read_dir("/proc").unwrap().map(|entry| entry.unwrap().path());
    let slot = processes.into_iter().find(|process| {
        let cmdline = std::fs::read(process.join("cmdline")).unwrap_or_default();
        cmdline.split(|byte| *byte == 0).nth(1) == Some(argument)
    })?;
    let stat = std::fs::read_to_string(slot.join("stat")).ok()?;
    stat.rsplit_once(") ")?.1.chars().next()
}

fn is_paused_for(reason: Reason) -> impl FnMut(&Status) -> bool {
    move |status| status.governor().slots == 0 && status.governor().reason.as_ref() == Some(&reason)
}

fn is_running(status: &Status) -> bool {
    status.slots.iter().flatten().any(|running| !running.stopped)
}

#[tokio::test]
async fn program_is_suspended_while_machine_is_in_use() {
    let mut machine = Machine::start(IDLE).await;
    machine.lease(LOOP, [0]).await;
    machine.wait_for_status(is_running).await;
    machine.set_sensors(IN_USE);
    let status = machine.wait_for_status(is_paused_for(Reason::InUse)).await;
    assert_eq!(status.governor().sentence, "paused: this machine is in use");
    machine.wait_for_process(|state| state == Some('T')).await;

    machine.set_sensors(IDLE);
    machine.control(ControlCommand::Resume).await;
    machine.wait_for_status(is_running).await;
    machine.wait_for_process(|state| state.is_some_and(|state| state != 'T')).await;
}

#[tokio::test]
async fn no_work_starts_while_machine_is_in_use() {
    let mut machine = Machine::start(IN_USE).await;
    machine.wait_for_status(is_paused_for(Reason::InUse)).await;
    machine.lease(HELLO, [0]).await;
    // The lease is returned immediately, so that other hosts can take it.
    let returned = machine.stream.report().await.outcome;
    assert!(
        matches!(returned, Some(Outcome::Aborted(v1::Aborted { is_unbegun: true, .. }))),
        "{returned:?}"
    );
    let status = control::call(&machine.worker_folder(), Request::Status).await.unwrap();
    assert!(!status.contains("slot 0:"), "{status}");
    machine.set_sensors(IDLE);
    while machine.stream.want().await == 0 {}
    machine.lease(HELLO, [1]).await;
    let report = machine.stream.report().await;
    assert_eq!(output(report).inline.as_deref(), Some(&b"hello\n"[..]));
}

#[tokio::test]
async fn memory_pressure_ends_slot_and_program_resumes_later() {
    let mut machine = Machine::start(IDLE).await;
    machine.lease(COUNT, [0]).await;
    machine.stream.checkpoint().await;
    machine.set_sensors("idle = 600\nmemory pressure = 50 %\n");
    machine.wait_for_status(is_paused_for(Reason::Rule("memory".into()))).await;
    machine.wait_for_process(|state| state.is_none()).await;
    machine.wait_for_status(|status| status.slots[0].is_none()).await;

    machine.set_sensors("idle = 600\nmemory pressure = 0 %\n");
    machine.control(ControlCommand::Resume).await;
    let report = machine.stream.report().await;
    assert_eq!(report.usage.unwrap().steps, COUNT_STEPS);
    assert_eq!(output(report).size_bytes, 8);
}

/// A pause on battery is not urgent and may be long, so the worker takes a checkpoint first.
#[tokio::test]
async fn program_is_checkpointed_before_non_urgent_pause() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("sensors"), IDLE).unwrap();
    let mut coordinator = Coordinator::start().await;
    let limits = RawLimits::default();
    // With this interval, no periodic checkpoint is due before the program finishes.
    let worker = worker_with_interval(dir.path(), &coordinator.invite(), limits, Span::hours(1));
    let stream = coordinator.accept().await;
    let mut machine = Machine { dir, coordinator, worker, stream };
    machine.lease(COUNT, [0]).await;
    machine.wait_for_status(is_running).await;

    machine.set_sensors("idle = 600\non battery = yes\n");
    let saved = machine.stream.checkpoint().await;
    assert!(saved.step < COUNT_STEPS, "{saved:?}");
    machine.wait_for_process(|state| state == Some('T')).await;
    machine.wait_for_status(is_paused_for(Reason::Rule("battery".into()))).await;
}

#[tokio::test]
async fn pause_survives_restart() {
    let mut machine = Machine::start(IDLE).await;
    machine.wait_for_status(|status| status.governor().slots == 1).await;
    assert_eq!(machine.control(ControlCommand::Pause).await, "paused: you paused the worker\n");
    let Machine { dir, mut coordinator, worker: first, .. } = machine;
    first.stop(Stop::Now).await.unwrap();
    let worker = worker(dir.path(), &coordinator.invite());
    let stream = coordinator.accept().await;
    let mut machine = Machine { dir, coordinator, worker, stream };
    machine.wait_for_status(is_paused_for(Reason::Paused)).await;
    assert_eq!(machine.control(ControlCommand::Resume).await, "computing up to 1 unit\n");
    machine.wait_for_status(|status| status.governor().slots == 1).await;
}

#[tokio::test]
async fn daily_disk_usage_survives_restart() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("sensors"), IDLE).unwrap();
    let limits = RawLimits { disk_per_day: Some(1), ..RawLimits::default() };
    let mut coordinator = Coordinator::start().await;
    let worker = worker_with_limits(dir.path(), &coordinator.invite(), limits.clone());
    let stream = coordinator.accept().await;
    let mut machine = Machine { dir, coordinator, worker, stream };
    machine.wait_for_status(|status| status.governor().slots == 1).await;
    machine.lease(HELLO, [0]).await;
    let status = machine.wait_for_status(is_paused_for(Reason::DiskBudget)).await;
    assert_eq!(status.governor().sentence, "paused: the daily disk write budget is used up");

    let Machine { dir, mut coordinator, worker: first, .. } = machine;
    first.stop(Stop::Now).await.unwrap();
    let worker = worker_with_limits(dir.path(), &coordinator.invite(), limits);
    let stream = coordinator.accept().await;
    let mut machine = Machine { dir, coordinator, worker, stream };
    machine.wait_for_status(is_paused_for(Reason::DiskBudget)).await;
}

#[tokio::test]
async fn finish_command_completes_started_work_and_exits() {
    let mut machine = Machine::start(IDLE).await;
    assert!(machine.stream.want().await > 0);
    machine.lease(COUNT, [0]).await;
    machine.wait_for_status(is_running).await;
    assert!(
        machine.control(ControlCommand::Finish).await.starts_with("finishing the started units")
    );
    let batch = loop {
        match machine.stream.receive().await.unwrap() {
            In::Want(want) => assert_eq!(want.leases, 0), // a lease request
            In::Reports(reports) => break reports,
            _ => {}
        }
    };
    machine.stream.acknowledge(batch.batch).await;
    machine.worker.join().await.unwrap();
}

#[tokio::test]
async fn status_and_log_explain_pauses() {
    let mut machine = Machine::start("idle = 600\ntemperature = 90\n").await;
    machine.wait_for_status(is_paused_for(Reason::Rule("heat".into()))).await;
    let status = control::call(&machine.worker_folder(), Request::Status).await.unwrap();
    let first = status.lines().next().unwrap();
    assert_eq!(
        first,
        "paused by rule `heat`: temperature is 90 °C (when temperature > 85 °C pause until < 75 °C)"
    );
    assert!(status.contains("connected to the coordinator"), "{status}");
    assert!(status.contains("rule `metered` is inactive: no sensor for `metered`"), "{status}");
    let log = control::call(&machine.worker_folder(), Request::Log { days: 2 }).await.unwrap();
    assert!(log.contains("total       you donated 0 s"), "{log}");
}

/// Waits for a snapshot that satisfies `predicate`.
async fn wait_for(stream: &mut SnapshotStream, predicate: impl Fn(&Snapshot) -> bool) -> Snapshot {
    loop {
        let snapshot = stream.next().await.unwrap().expect("the worker is running");
        if predicate(&snapshot) {
            return snapshot;
        }
    }
}

#[tokio::test]
async fn snapshot_stream_shows_job_submitter_and_slot_state() {
    let mut machine = Machine::start(IDLE).await;
    machine.lease(LOOP, [3]).await;
    machine.wait_for_status(is_running).await;
    let mut stream = control::watch(&machine.worker_folder()).await.unwrap();
    let has_used_time =
        |snapshot: &Snapshot| snapshot.slots[0].work.as_ref().is_some_and(|work| work.cpu_ms > 0);
    let snapshot = wait_for(&mut stream, has_used_time).await;
    let work = snapshot.slots[0].work.as_ref().unwrap();
    assert_eq!((work.job.as_str(), work.submitter.as_str()), ("a job", "ada"));
    assert_eq!(work.why, "replica 1 of unit 3, assigned by the coordinator");
    assert_eq!(snapshot.slots[0].state, SlotState::Running);
    assert!(snapshot.coordinator.is_connected);
    let reading = |name: &str| {
        let sensor = snapshot.sensors.iter().find(|sensor| sensor.name == name);
        sensor.unwrap().value.clone()
    };
    assert_eq!((reading("in use"), reading("temperature")), (Some("no".to_owned()), None));

    machine.set_sensors(IN_USE);
    let is_stopped = |snapshot: &Snapshot| snapshot.slots[0].state == SlotState::Stopped;
    let snapshot = wait_for(&mut stream, is_stopped).await;
    assert_eq!(snapshot.governor.reason.unwrap().code, "in-use");
    // A single snapshot request is also served while a watcher is connected.
    let json = control::call(&machine.worker_folder(), Request::Snapshot).await.unwrap();
    assert!(is_stopped(&serde_json::from_str(&json).unwrap()));
}
