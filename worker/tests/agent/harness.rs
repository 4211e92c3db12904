//! Test harness: a running worker, and jobs for it to compute.

use std::collections::BTreeMap;
use std::path::Path;

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::internal::NATIVE_PROFILE;
use manyhands_core::job::manifest::{AppVersion, Axis, Draft, Manifest, Values};
use manyhands_core::job::policy::Policy;
use manyhands_core::job::requirement::Kind;
use manyhands_core::trust::Confidence;
use manyhands_proto::convert::{MANIFEST_SIGNATURE, encode_manifest};
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as Out;
use manyhands_worker::config::{RawConfig, Slots};
use manyhands_worker::control::Status;
use manyhands_worker::slots::Priority;
use manyhands_worker::{Config, SlotProgram, Stop, WorkerError};
use tempfile::TempDir;
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::coordinator::{Coordinator, Stream};

/// A command that prints `hello`.
pub(crate) const HELLO: &str = r#"(module
    (import "wasi_snapshot_preview1" "fd_write"
        (func $write (param i32 i32 i32 i32) (result i32)))
    (memory (export "memory") 1)
    (data (i32.const 0) "\10\00\00\00\06\00\00\00")
    (data (i32.const 16) "hello\n")
    (func (export "_start")
        (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 32)))))"#;

/// A command that writes 64 KiB of zeros.
pub(crate) const LARGE: &str = r#"(module
    (import "wasi_snapshot_preview1" "fd_write"
        (func $write (param i32 i32 i32 i32) (result i32)))
    (memory (export "memory") 2)
    (data (i32.const 0) "\10\00\00\00\00\00\01\00")
    (func (export "_start")
        (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))))"#;

/// A command that never ends.
pub(crate) const LOOP: &str =
    r#"(module (memory (export "memory") 1) (func (export "_start") (loop (br 0))))"#;

/// A command that fails.
pub(crate) const TRAP: &str =
    r#"(module (memory (export "memory") 1) (func (export "_start") (unreachable)))"#;

/// The number of steps that [`COUNT`] runs.
pub(crate) const COUNT_STEPS: u64 = 1000;

/// A step program whose output depends on every step. Each takes a few milliseconds, so that a run
/// spans several checkpoints on any machine.
pub(crate) const COUNT: &str = r#"(module
    (import "wasi_snapshot_preview1" "fd_write"
        (func $write (param i32 i32 i32 i32) (result i32)))
    (memory (export "memory") 1) (global $steps (mut i32) (i32.const 0))
    (data (i32.const 0) "\10\00\00\00\08\00\00\00")
    (func (export "manyhands_step") (result i32) (local $i i32) (local $sum i64)
        (local.set $sum (i64.load (i32.const 16)))
        (loop
            (local.set $sum (i64.add (i64.mul (local.get $sum) (i64.const 6364136223846793005))
                (i64.const 1442695040888963407)))
            (br_if 0 (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1)))
                (i32.const 2000000))))
        (i64.store (i32.const 16) (local.get $sum))
        (global.set $steps (i32.add (global.get $steps) (i32.const 1)))
        (if (i32.lt_u (global.get $steps) (i32.const 1000)) (then (return (i32.const 0))))
        (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 32)))
        (i32.const 1)))"#;

/// A running worker.
pub(crate) struct Worker {
    pub(crate) status: watch::Receiver<Status>,
    pub(crate) stop: watch::Sender<Stop>,
    task: JoinSet<Result<(), WorkerError>>,
}

impl Worker {
    /// Starts a worker with one slot and the data folder `dir`.
    pub(crate) fn start(dir: &Path, invite: &str) -> Self {
        Self::with(one_slot(dir, invite))
    }

    pub(crate) fn with(config: Config) -> Self {
        let slot = env!("CARGO_BIN_EXE_manyhands-slot").into();
        Self::with_slots(config, SlotProgram { program: slot, args: Vec::new() })
    }

    pub(crate) fn with_slots(config: Config, slot: SlotProgram) -> Self {
        let (status_sender, status) = watch::channel(Status::default());
        let (stop, stop_receiver) = watch::channel(Stop::Run);
        let mut task = JoinSet::new();
        task.spawn(manyhands_worker::run(config, slot, status_sender, stop_receiver));
        Self { status, stop, task }
    }

    /// Stops the worker and waits until it has exited.
    pub(crate) async fn stop(self, mode: Stop) -> Result<(), WorkerError> {
        self.stop.send_replace(mode);
        self.join().await
    }

    pub(crate) async fn wait_until_running(&mut self) {
        self.status.wait_for(|status| status.slots.iter().any(Option::is_some)).await.unwrap();
    }

    pub(crate) async fn join(mut self) -> Result<(), WorkerError> {
        self.task.join_next().await.unwrap().unwrap()
    }
}

/// The configuration of a worker with one slot and the data folder `dir`.
pub(crate) fn one_slot(dir: &Path, invite: &str) -> Config {
    Config::new(RawConfig {
        always: Some(true), // compute even while the machine is in use
        invite: Some(invite.parse().unwrap()),
        data_dir: Some(dir.to_owned()),
        slots: Some(Slots::Count(1.try_into().unwrap())),
        slot_memory: Some(64 << 20),
        // At idle priority, other load on the machine would starve the test.
        priority: Some(Priority::Inherited),
        ..RawConfig::default()
    })
    .unwrap()
}

/// A coordinator, a worker, and the stream between them.
pub(crate) struct Harness {
    pub(crate) dir: TempDir,
    pub(crate) coordinator: Coordinator,
    pub(crate) worker: Worker,
    pub(crate) stream: Stream,
}

impl Harness {
    pub(crate) async fn start() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let mut coordinator = Coordinator::start().await;
        let worker = Worker::start(dir.path(), &coordinator.invite());
        let stream = coordinator.accept().await;
        Self { dir, coordinator, worker, stream }
    }

    /// Leases these units of a job that runs `program`.
    pub(crate) async fn lease(&self, program: &str, units: impl IntoIterator<Item = u32>) {
        let job = Job::new(program);
        job.put(&self.coordinator);
        self.stream.send(job.leases(units)).await;
    }
}

/// A signed job of 100 units.
pub(crate) struct Job {
    pub(crate) leased: v1::LeasedJob,
    pub(crate) manifest: Bytes,
    pub(crate) module: Vec<u8>,
}

impl Job {
    pub(crate) fn new(program: &str) -> Self {
        let kind = if program.contains("manyhands_step") { Kind::Step } else { Kind::Command };
        Self::with_kind(program, kind)
    }

    pub(crate) fn with_kind(program: &str, kind: Kind) -> Self {
        Self::with_memory(program, kind, 8 << 20)
    }

    /// A job with a confidence, which allows self-assigned units because they are audited.
    pub(crate) fn with_confidence(program: &str) -> Self {
        let confidence =
            Confidence { error_ppb: 1_000_000, hostile_ppm: 200_000, colluding_ppm: 200_000 };
        let policy = Policy { confidence: Some(confidence), ..Policy::default() };
        Self::with_policy(program, Kind::Command, 8 << 20, policy)
    }

    pub(crate) fn with_memory(program: &str, kind: Kind, memory_bytes_max: u64) -> Self {
        Self::with_policy(program, kind, memory_bytes_max, Policy::default())
    }

    fn with_policy(program: &str, kind: Kind, memory_bytes_max: u64, policy: Policy) -> Self {
        let module = wat::parse_str(program).unwrap();
        let app = AppVersion {
            module: Digest::of(&module),
            module_bytes: module.len() as u64,
            kind,
            memory_bytes_max,
            profile: if kind.is_native() { NATIVE_PROFILE } else { manyhands_prepare::PROFILE },
        };
        let draft = Draft {
            name: "a job".to_owned(),
            description: String::new(),
            app,
            args: vec!["{n}".to_owned()],
            env: BTreeMap::new(),
            inputs: Vec::new(),
            stdin: None,
            outputs: Vec::new(),
            axes: vec![Axis {
                name: "n".to_owned(),
                values: Values::Range { start: 1, end: 100, step: 1 },
            }],
            policy,
            secret: None,
        };
        let (manifest, digest) = encode_manifest(&Manifest::new(draft).unwrap()).unwrap();
        let scientist = Identity::from_seed(&[9; 32]);
        let signature = scientist.sign(MANIFEST_SIGNATURE, digest.as_bytes());
        let leased = v1::LeasedJob {
            confidential: false,
            job: 1,
            manifest: Bytes::copy_from_slice(digest.as_bytes()),
            manifest_bytes: manifest.len() as u64,
            submitter: Bytes::copy_from_slice(scientist.public_key().as_bytes()),
            signature: Bytes::copy_from_slice(&signature),
            submitter_name: "ada".to_owned(),
        };
        Self { leased, manifest, module }
    }

    /// Stores the job's manifest and module on the coordinator.
    pub(crate) fn put(&self, coordinator: &Coordinator) {
        coordinator.put(&self.leased.manifest, self.manifest.clone());
        coordinator.put(Digest::of(&self.module).as_bytes(), self.module.clone());
    }

    /// Leases of these units.
    pub(crate) fn leases(&self, units: impl IntoIterator<Item = u32>) -> Out {
        let leases = units.into_iter().map(|unit| lease(replica(unit))).collect();
        Out::Leases(v1::Leases { leases, jobs: vec![self.leased.clone()] })
    }
}

pub(crate) fn replica(unit: u32) -> v1::ReplicaId {
    v1::ReplicaId { job: 1, unit, number: 0 }
}

pub(crate) fn lease(replica: v1::ReplicaId) -> v1::Lease {
    let deadline = u64::MAX;
    v1::Lease {
        expected_cpu_ms: None,
        allows_tier: false,
        inputs: None,
        inputs_digest: Default::default(),
        replica: Some(replica),
        deadline_at_ms: deadline,
        resume: None,
        hard_deadline_at_ms: deadline,
        replay: None,
        input_keys: Vec::new(),
        raised: None,
    }
}

/// The message of a host error.
#[track_caller]
pub(crate) fn host_error(report: v1::Report) -> String {
    match report.outcome {
        Some(v1::report::Outcome::HostError(error)) => error.message,
        other => panic!("expected host error, got {other:?}"),
    }
}

/// The only output.
#[track_caller]
pub(crate) fn output(report: v1::Report) -> v1::Artefact {
    match report.outcome {
        Some(v1::report::Outcome::Success(success)) => {
            let [output] = success.outputs.try_into().unwrap();
            output
        }
        other => panic!("expected success, got {other:?}"),
    }
}
