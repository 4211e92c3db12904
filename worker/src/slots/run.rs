//! The worker's side of one run in a slot: turns the slot's messages into events, applies
//! control commands, and enforces the CPU time limit.

use std::io;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::BytesMut;
use manyhands_core::internal::tier::Profile;
use manyhands_proto::internal::{SlotControl, SlotReply, decode_slot_reply};
use manyhands_proto::slot::v1;
use manyhands_sandbox::checkpoint::Checkpointed;
use manyhands_sandbox::{
    AppError, AppErrorKind, HostError, HostErrorKind, Limit, Outcome, Preview, RunReport, Usage,
};
use tokio::sync::mpsc;
use tokio::time::{Interval, MissedTickBehavior, interval, timeout};
use tokio_stream::StreamExt;

use crate::disk_quota::{DiskGrant, DiskQuota};
use crate::slots::command::RunSpec;
use crate::slots::connection::Connection;
use crate::slots::run_folders::RunFolders;
use crate::slots::wire::WireError;
use crate::slots::{process, wire};

/// The interval between checks of the process's CPU time.
const TICK: Duration = Duration::from_secs(1);
/// The CPU time allowed for loading and compiling a module before the guest starts.
const COMPILE_TIME_MAX: Duration = Duration::from_secs(600);
const COMMANDS_MAX: usize = 8;
/// The longest wait to write a control command. The pipe buffers hundreds of commands, so a timeout
/// means that the slot has stopped reading.
const CONTROL_TIMEOUT: Duration = Duration::from_secs(5);

/// An event in a run.
#[derive(Debug, Clone)]
#[expect(clippy::large_enum_variant, reason = "a run emits few events, and the type is released")]
pub enum SlotEvent {
    /// The guest is about to be called.
    Started {
        /// The number of steps already completed, if the run resumed from a checkpoint.
        step: u64,
    },
    /// The run is still in progress. Emitted once per second.
    Progress {
        /// The progress that the guest last reported, in parts per million.
        ppm: u32,
        /// The CPU time since the run started, in milliseconds.
        cpu_ms: u64,
        /// The last reported number of completed steps.
        step: u64,
    },
    /// The guest has offered a picture of its state.
    Preview(Preview),
    /// Samples for the optimising tier.
    Profile(Profile),
    /// A checkpoint was written to disk.
    Checkpointed(Checkpointed),
    /// The run ended. This is the last event.
    Ended(RunReport),
    /// The run was killed by [`RunControl::kill`]. This is the last event.
    Killed,
}

/// A command to a running slot.
#[derive(Debug, Clone, Copy)]
enum RunCommand {
    Pause,
    Resume,
    CheckpointNow,
    Drain,
    Kill,
}

/// A handle for controlling a run from another task. Commands to a finished run are ignored.
#[derive(Debug, Clone)]
pub struct RunControl(mpsc::Sender<RunCommand>);

impl RunControl {
    /// Suspends the process, which keeps its memory.
    pub async fn pause(&self) {
        self.send(RunCommand::Pause).await;
    }

    /// Resumes a suspended process.
    pub async fn resume(&self) {
        self.send(RunCommand::Resume).await;
    }

    /// Requests a checkpoint after a step program's current step.
    pub async fn checkpoint_now(&self) {
        self.send(RunCommand::CheckpointNow).await;
    }

    /// Requests that a step program checkpoint and stop after its current step, resuming it if it
    /// is paused. Other programs ignore this, so the caller must let them finish or kill them.
    pub async fn drain(&self) {
        self.send(RunCommand::Drain).await;
    }

    /// Kills the process immediately.
    pub async fn kill(&self) {
        self.send(RunCommand::Kill).await;
    }

    async fn send(&self, command: RunCommand) {
        // An error means that the run has ended.
        _ = self.0.send(command).await;
    }
}

/// The CPU time and progress of a run.
#[derive(Debug)]
struct Meter {
    /// The process's CPU time when the run started, or when its guest started.
    baseline: Duration,
    /// The CPU time used since `baseline`, as of the last tick.
    used: Duration,
    /// When `baseline` was read.
    started_at: Instant,
    limit: Duration,
    /// The limit that applies once the guest starts.
    guest_limit: Duration,
    is_started: bool,
    ppm: u32,
    step: u64,
}

/// A run in progress.
#[derive(Debug)]
pub struct Run<'a> {
    connection: &'a mut Option<Connection>,
    control: RunControl,
    commands: mpsc::Receiver<RunCommand>,
    ticker: Interval,
    meter: Meter,
    folders: RunFolders,
    quota: Option<Arc<DiskQuota>>,
    /// The space for what the process is writing.
    space: Option<DiskGrant>,
    is_finished: bool,
    /// Whether this worker stopped the process.
    is_paused: bool,
}

/// An input that [`Run::wait`] received, to be passed to [`Run::react`].
#[derive(Debug)]
pub struct Wakeup(Cause);

#[derive(Debug)]
enum Cause {
    Reply(Option<io::Result<BytesMut>>),
    Command(Option<RunCommand>),
    Tick,
}

impl<'a> Run<'a> {
    /// Tracks a run whose request was just sent.
    pub(super) fn new(
        connection: &'a mut Option<Connection>,
        spec: &RunSpec,
        quota: Option<Arc<DiskQuota>>,
    ) -> Self {
        let mut ticker = interval(TICK);
        ticker.set_missed_tick_behavior(MissedTickBehavior::Delay);
        ticker.reset();
        let (sender, commands) = mpsc::channel(COMMANDS_MAX);
        let baseline = connection.as_ref().and_then(Connection::cpu_time);
        let only_compiles = spec.compile.is_some();
        let guest_limit = Duration::from_millis(spec.limits.cpu_ms);
        let meter = Meter {
            baseline: baseline.unwrap_or_default(),
            used: Duration::ZERO,
            started_at: Instant::now(),
            limit: if only_compiles { guest_limit } else { COMPILE_TIME_MAX },
            guest_limit,
            is_started: only_compiles,
            ppm: 0,
            step: 0,
        };
        Self {
            connection,
            control: RunControl(sender),
            commands,
            ticker,
            meter,
            folders: RunFolders::new(spec),
            quota,
            space: None,
            is_finished: false,
            is_paused: false,
        }
    }

    /// Returns a control handle. Its commands take effect only while this run is being polled.
    #[must_use]
    pub fn control(&self) -> RunControl {
        self.control.clone()
    }

    pub(crate) fn process_id(&self) -> Option<u32> {
        self.connection.as_ref()?.child.id()
    }

    /// Returns the next event, or `None` after the last. This is not cancel safe: in `select!`, use
    /// [`Run::wait`] instead.
    pub async fn next(&mut self) -> Option<SlotEvent> {
        while let Some(wakeup) = self.wait().await {
            let event = self.react(wakeup).await;
            if event.is_some() {
                return event;
            }
        }
        None
    }

    /// Waits for an input for [`Run::react`], or returns `None` after the last event. Cancel safe.
    pub async fn wait(&mut self) -> Option<Wakeup> {
        if self.is_finished {
            return None;
        }
        let connection = self.connection.as_mut()?;
        tokio::select! {
            reply = connection.reply_pipe.next() => Some(Wakeup(Cause::Reply(reply))),
            command = self.commands.recv() => Some(Wakeup(Cause::Command(command))),
            _ = self.ticker.tick() => Some(Wakeup(Cause::Tick)),
        }
    }

    /// Handles an input and returns the resulting event, if any. This is not cancel safe: the final
    /// event of a process that is being killed would be lost.
    pub async fn react(&mut self, Wakeup(cause): Wakeup) -> Option<SlotEvent> {
        match cause {
            Cause::Reply(Some(Ok(bytes))) => self.on_reply(&bytes).await,
            Cause::Reply(Some(Err(error))) => {
                Some(self.on_protocol_error(&error.to_string()).await)
            }
            Cause::Reply(None) => Some(self.on_exit().await),
            Cause::Command(Some(command)) => self.apply(command).await,
            Cause::Command(None) => None,
            Cause::Tick => self.on_tick().await,
        }
    }

    async fn on_reply(&mut self, bytes: &[u8]) -> Option<SlotEvent> {
        let result = match decode_slot_reply(bytes) {
            Ok(SlotReply::NeedsDiskBytes(bytes)) => return self.grant_space(bytes).await,
            Ok(reply) => self.handle_reply(reply).map_err(|error| error.to_string()),
            Err(error) => Err(error.to_string()),
        };
        match result {
            Ok(event) => event,
            Err(message) => Some(self.on_protocol_error(&message).await),
        }
    }

    async fn grant_space(&mut self, bytes: u64) -> Option<SlotEvent> {
        self.space = None;
        self.space = self.quota.as_ref().and_then(|quota| quota.reserve(bytes).ok());
        self.send_control(SlotControl::IsDiskGranted(self.space.is_some())).await
    }

    fn handle_reply(&mut self, reply: SlotReply) -> Result<Option<SlotEvent>, WireError> {
        match reply {
            SlotReply::Ready(_) => Err(WireError("the start-up message was sent twice")),
            SlotReply::Started(v1::Started { step }) => {
                self.on_started(step);
                Ok(Some(SlotEvent::Started { step }))
            }
            SlotReply::Progress(progress) => {
                (self.meter.ppm, self.meter.step) = (progress.ppm, progress.step);
                Ok(None)
            }
            SlotReply::NeedsDiskBytes(_) => Ok(None),
            SlotReply::Preview(bytes) => Ok(Preview::parse(bytes).map(SlotEvent::Preview)),
            SlotReply::Profile(it) => Ok(Some(SlotEvent::Profile(wire::to_profile(&it)))),
            SlotReply::Checkpointed(message) => {
                let checkpoint = wire::to_checkpointed(&message)?;
                self.folders.check_checkpoint(&checkpoint)?;
                self.space = None;
                Ok(Some(SlotEvent::Checkpointed(checkpoint)))
            }
            SlotReply::Ended(message) => {
                let report = wire::to_report(message)?;
                self.folders.check_outcome(&report.outcome)?;
                self.is_finished = true;
                Ok(Some(SlotEvent::Ended(report)))
            }
        }
    }

    /// From now on, CPU time counts against the guest's limit.
    fn on_started(&mut self, step: u64) {
        let now = self.connection.as_ref().and_then(Connection::cpu_time);
        let meter = &mut self.meter;
        meter.baseline = now.unwrap_or(meter.baseline);
        (meter.used, meter.started_at) = (Duration::ZERO, Instant::now());
        meter.limit = meter.guest_limit;
        meter.is_started = true;
        meter.step = step;
    }

    async fn on_tick(&mut self) -> Option<SlotEvent> {
        let child = &self.connection.as_ref()?.child;
        let now = process::cpu_time(child)?;
        let meter = &mut self.meter;
        if !self.is_paused && now.saturating_sub(meter.baseline) == meter.used {
            // If another program stopped the process, its lease would be renewed without progress.
            process::resume(child);
        }
        meter.used = now.saturating_sub(meter.baseline);
        if meter.used > meter.limit {
            return Some(self.on_timeout().await);
        }
        let Meter { ppm, step, .. } = *meter;
        let cpu_ms = millis(meter.used);
        meter.is_started.then_some(SlotEvent::Progress { ppm, cpu_ms, step })
    }

    async fn apply(&mut self, command: RunCommand) -> Option<SlotEvent> {
        let connection = self.connection.as_mut()?;
        let message = match command {
            RunCommand::Pause => {
                self.is_paused = true;
                process::pause(&connection.child);
                return None;
            }
            RunCommand::Resume => {
                self.is_paused = false;
                process::resume(&connection.child);
                return None;
            }
            RunCommand::Kill => {
                self.kill_process().await;
                return Some(SlotEvent::Killed);
            }
            RunCommand::CheckpointNow => SlotControl::CheckpointNow(v1::CheckpointNow {}),
            RunCommand::Drain => {
                self.is_paused = false;
                process::resume(&connection.child);
                SlotControl::Drain(v1::Drain {})
            }
        };
        self.send_control(message).await
    }

    async fn send_control(&mut self, message: SlotControl) -> Option<SlotEvent> {
        match timeout(CONTROL_TIMEOUT, self.connection.as_mut()?.send_control(message)).await {
            // If the socket is broken, the reply pipe closes too, which reports the cause.
            Ok(Ok(()) | Err(_)) => None,
            Err(_elapsed) => {
                Some(self.on_protocol_error("the program's process stopped responding").await)
            }
        }
    }

    /// Handles a process that exited in the middle of a run.
    async fn on_exit(&mut self) -> SlotEvent {
        let (status, message) = self.kill_process().await;
        if status.is_some_and(process::is_cpu_limit_exit) && self.meter.is_started {
            return self.final_event(cpu_time_exceeded());
        }
        self.final_event(Outcome::HostError(HostError::new(HostErrorKind::Slot, message)))
    }

    /// Kills a process that violated the protocol.
    async fn on_protocol_error(&mut self, message: &str) -> SlotEvent {
        self.kill_process().await;
        self.final_event(Outcome::HostError(HostError::new(HostErrorKind::Slot, message)))
    }

    async fn on_timeout(&mut self) -> SlotEvent {
        if !self.meter.is_started {
            self.kill_process().await;
            let message = format!("compiling took more than {} s", COMPILE_TIME_MAX.as_secs());
            let error = HostError::new(HostErrorKind::Module, message);
            return self.final_event(Outcome::HostError(error));
        }
        let mut report = self.final_report(cpu_time_exceeded());
        if let Some(connection) = self.connection
            && let Ok(Some(last)) = timeout(CONTROL_TIMEOUT, connection.time_out()).await
        {
            report.usage.memory_bytes_peak = last.usage.memory_bytes_peak;
            (report.log, report.stdout_tail) = (last.log, last.stdout_tail);
        }
        self.kill_process().await;
        SlotEvent::Ended(report)
    }

    async fn kill_process(&mut self) -> (Option<ExitStatus>, String) {
        self.is_finished = true;
        match self.connection.take() {
            Some(connection) => connection.kill().await,
            None => (None, String::new()),
        }
    }

    fn final_event(&self, outcome: Outcome) -> SlotEvent {
        SlotEvent::Ended(self.final_report(outcome))
    }

    fn final_report(&self, outcome: Outcome) -> RunReport {
        let Meter { used, started_at, step, .. } = self.meter;
        let (cpu_ms, wall_ms) = (millis(used), millis(started_at.elapsed()));
        let usage = Usage { cpu_ms, wall_ms, steps: step, ..Usage::default() };
        RunReport { usage, ..wire::empty_report(outcome) }
    }
}

impl Drop for Run<'_> {
    /// Kills the process of an abandoned run, because its state is unknown.
    fn drop(&mut self) {
        if !self.is_finished {
            *self.connection = None;
        }
    }
}

fn cpu_time_exceeded() -> Outcome {
    let kind = AppErrorKind::Limit(Limit::CpuTime);
    Outcome::AppError(AppError {
        kind,
        message: String::new(),
        memory_limit_bytes: None,
        stack: Vec::new(),
    })
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
