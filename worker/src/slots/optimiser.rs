//! The worker's side of the process that compiles a module's hot functions. Nothing about that
//! process is trusted: its time and its output are bounded, and its output is checked.

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use manyhands_proto::internal::SlotRequest;
use manyhands_proto::slot::v1;
use manyhands_sandbox::internal::tier::Object;
use tokio::io::AsyncReadExt as _;
use tokio::time::{Interval, MissedTickBehavior, interval};

use super::tier::code_file;
use crate::cache::blocking;
use crate::disk_quota::DiskQuota;
use crate::isolation::StartAttempt;
use crate::os::encode_path;
use crate::slots::command::{Priority, SlotCommand};
use crate::slots::connection::{Connection, SlotError};
use crate::slots::process;

/// The interval between checks of the process's CPU time.
const TICK: Duration = Duration::from_millis(100);

/// A module to compile for the optimising tier.
#[derive(Clone, Debug)]
pub struct OptimiseSpec {
    /// The prepared module's file.
    pub module_path: PathBuf,
    /// The prepared module's digest.
    pub module_digest: [u8; 32],
    /// The indices of its hot functions.
    pub functions: BTreeSet<u32>,
    /// The compiler.
    pub clang: PathBuf,
    /// The process's limit of CPU time.
    pub cpu_max: Duration,
    /// How long the process may use no CPU time, unless it is paused.
    pub idle_max: Duration,
    /// The process's memory limit.
    pub memory_bytes: u64,
}

/// The reason why a module has no new optimised code.
#[derive(Debug, thiserror::Error)]
pub enum OptimiserError {
    /// The process could not be started.
    #[error(transparent)]
    Start(#[from] SlotError),
    /// It exceeded its CPU time.
    #[error("compiling took more than {:.1} s", .0.as_secs_f32())]
    Timeout(Duration),
    /// It stopped using the CPU.
    #[error("the compiler hung")]
    Hung,
    /// It failed, or wrote no valid object file.
    #[error("{0}")]
    Failed(String),
    /// The result could not be read or cached.
    #[error("cannot store the optimised code: {0}")]
    Io(#[from] io::Error),
}

/// A compilation in progress. Dropping it kills the process.
#[derive(Debug)]
pub struct Optimiser {
    spec: OptimiseSpec,
    target: PathBuf,
    connection: Connection,
    object: Vec<u8>,
    ticker: Interval,
    cpu: Duration,
    idle: Duration,
    is_paused: bool,
}

impl Optimiser {
    /// Starts the process.
    ///
    /// # Errors
    /// If that fails.
    pub async fn start(command: &SlotCommand, spec: OptimiseSpec) -> Result<Self, OptimiserError> {
        let mut connection = Connection::spawn(command, &StartAttempt::first()).await?;
        let order = v1::Optimise {
            compiled_folder: encode_path(&command.compiled_folder),
            lowest_priority: command.priority == Priority::Lowest,
            module_path: encode_path(&spec.module_path),
            module_digest: spec.module_digest.to_vec().into(),
            functions: spec.functions.iter().copied().collect(),
            clang_path: encode_path(&spec.clang),
            cpu_ms: u64::try_from(spec.cpu_max.as_millis()).unwrap_or(u64::MAX),
            memory_bytes: spec.memory_bytes,
        };
        connection.send(SlotRequest::Optimise(order)).await?;
        let mut ticker = interval(TICK);
        ticker.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let target = code_file::path(&command.compiled_folder, &spec.module_digest);
        let (object, cpu, idle, is_paused) = Default::default();
        Ok(Self { spec, target, connection, object, ticker, cpu, idle, is_paused })
    }

    /// Suspends or resumes the process.
    pub fn set_running(&mut self, is_running: bool) {
        self.is_paused = !is_running;
        let signal = if is_running { process::resume } else { process::pause };
        signal(&self.connection.child);
    }

    /// The CPU time that the process has used.
    #[must_use]
    pub const fn cpu_time(&self) -> Duration {
        self.cpu
    }

    /// Waits until the process has closed its output. Cancel safe.
    ///
    /// # Errors
    /// If it exceeds a limit first.
    pub async fn wait(&mut self) -> Result<(), OptimiserError> {
        loop {
            let output = self.connection.reply_pipe.get_mut();
            let is_closed = tokio::select! {
                bytes = output.read_buf(&mut self.object) => bytes? == 0,
                _ = self.ticker.tick() => {
                    self.idle += if self.is_paused { Duration::ZERO } else { TICK };
                    false
                }
            };
            if let Some(cpu) = self.connection.cpu_time().filter(|cpu| *cpu > self.cpu) {
                (self.cpu, self.idle) = (cpu, Duration::ZERO);
            }
            if is_closed {
                return Ok(());
            }
            self.check_limits()?;
        }
    }

    fn check_limits(&self) -> Result<(), OptimiserError> {
        if self.object.len() > Object::BYTES_MAX {
            return Err(OptimiserError::Failed("the compiler's output is too large".to_owned()));
        }
        if self.cpu > self.spec.cpu_max {
            return Err(OptimiserError::Timeout(self.spec.cpu_max));
        }
        if self.idle > self.spec.idle_max { Err(OptimiserError::Hung) } else { Ok(()) }
    }

    /// Caches the code, after [`wait`](Self::wait) has succeeded.
    ///
    /// # Errors
    /// If the compiler has failed, or the code cannot be stored.
    pub async fn finish(self) -> Result<(), OptimiserError> {
        self.finish_within(None).await
    }

    pub(crate) async fn finish_within(
        self,
        quota: Option<&Arc<DiskQuota>>,
    ) -> Result<(), OptimiserError> {
        let Self { spec, target, connection, object, .. } = self;
        let (_, exit) = connection.kill().await;
        if object.is_empty() {
            return Err(OptimiserError::Failed(
                exit.replace("the program's process", "the compiler"),
            ));
        }
        let space = quota.map(|quota| quota.reserve(object.len() as u64)).transpose();
        let _space = space.map_err(|error| OptimiserError::Failed(error.to_string()))?;
        blocking(move || {
            Object::link(&object).map_err(|error| OptimiserError::Failed(error.to_string()))?;
            Ok(code_file::write(&target, &spec.functions, &object)?)
        })
        .await
    }
}
