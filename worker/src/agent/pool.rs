//! The pool of slots. Each slot has a task that receives commands and sends events.
//!
//! A slot's duty cycle is a watched value rather than a command. That makes it idempotent, and it
//! also applies to a run that is still starting.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use manyhands_sandbox::{HostError, HostErrorKind, RunReport};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use super::compiler::Compiler;
use super::memory::ProcessCell;
use super::run_spec::Spec;
use super::slot_commands::SlotCommands;
use super::throttle::{DutyCycle, Throttle};
use crate::slots::native::{Control, NativeSpec, Runner};
use crate::slots::{RunSpec, Slot, SlotEvent};

/// Capacity of a slot's command queue, which must hold a run followed by a drain and a kill.
const COMMANDS_MAX: usize = 4;

/// Capacity of the event queue, per slot.
const EVENTS_MAX: usize = 8;

#[derive(Debug)]
enum PoolCommand {
    Run(Spec),
    Checkpoint,
    Drain,
    Kill,
}

/// All slots of this worker.
#[derive(Debug)]
pub(super) struct SlotPool {
    commands: Vec<mpsc::Sender<PoolCommand>>,
    duty_cycles: Vec<watch::Sender<DutyCycle>>,
    processes: Vec<ProcessCell>,
    events: mpsc::Receiver<(usize, SlotEvent)>,
    tasks: JoinSet<()>,
    pub(super) compiler: Compiler,
}

impl SlotPool {
    /// Spawns the slots' tasks. `memory_bytes` limits the compiler. Processes start on demand.
    pub(super) fn start(
        slot_commands: &SlotCommands,
        runner: Option<Runner>,
        slots_folder: &Path,
        slots: usize,
        memory_bytes: u64,
    ) -> Self {
        let (sender, events) = mpsc::channel(EVENTS_MAX * slots);
        let (mut tasks, runner) = (JoinSet::new(), runner.map(Arc::new));
        let processes: Vec<_> = (0..slots).map(|_| ProcessCell::default()).collect();
        let senders = (0..slots).map(|index| {
            let (command_tx, commands) = mpsc::channel(COMMANDS_MAX);
            let (duty_cycle, receiver) = watch::channel(DutyCycle::FULL);
            let throttle = Throttle::new(receiver, index);
            let task = SlotTask {
                index,
                commands,
                throttle,
                process: processes[index].clone(),
                events: sender.clone(),
                runner: runner.clone(),
            };
            tasks.spawn(task.serve(slot_commands.clone(), slot_folder(slots_folder, index)));
            (command_tx, duty_cycle)
        });
        let (commands, duty_cycles) = senders.unzip();
        let compiler_folder = slot_folder(slots_folder, slots);
        let compiler = Compiler::start(slot_commands.clone(), compiler_folder, memory_bytes);
        Self { commands, duty_cycles, processes, events, tasks, compiler }
    }

    /// The slots that have a sandbox process, with its id.
    pub(super) fn processes(&self) -> impl Iterator<Item = (usize, u32)> {
        self.processes.iter().enumerate().filter_map(|(slot, it)| Some((slot, it.get()?)))
    }

    /// Sets the share of the time that a slot may run.
    pub(super) fn throttle(&self, slot: usize, duty_cycle: DutyCycle) {
        self.duty_cycles[slot]
            .send_if_modified(|current| std::mem::replace(current, duty_cycle) != duty_cycle);
    }

    pub(super) async fn next(&mut self) -> (usize, SlotEvent) {
        match self.events.recv().await {
            Some(event) => event,
            // The tasks live as long as the pool, so there are no more events after shutdown.
            None => std::future::pending().await,
        }
    }

    /// Starts a run in a free slot.
    pub(super) fn run(&self, slot: usize, spec: Spec) {
        self.send_command(slot, PoolCommand::Run(spec));
    }

    /// Asks a slot's run to checkpoint. Only step programs react.
    pub(super) fn checkpoint(&self, slot: usize) {
        self.send_command(slot, PoolCommand::Checkpoint);
    }

    /// Asks a slot's run to checkpoint and exit. Only step programs react.
    pub(super) fn drain(&self, slot: usize) {
        self.send_command(slot, PoolCommand::Drain);
    }

    /// Kills a slot's run, or its idle process.
    pub(super) fn kill(&self, slot: usize) {
        self.processes[slot].set(None);
        self.send_command(slot, PoolCommand::Kill);
    }

    fn send_command(&self, slot: usize, command: PoolCommand) {
        if let Err(error) = self.commands[slot].try_send(command) {
            tracing::error!(slot, %error, "cannot send a command to a program's process");
        }
    }

    /// Stops all slots and waits for their tasks.
    pub(super) async fn shutdown(&mut self) {
        self.compiler.shutdown().await;
        self.tasks.shutdown().await;
    }
}

struct SlotTask {
    index: usize,
    commands: mpsc::Receiver<PoolCommand>,
    throttle: Throttle,
    process: ProcessCell,
    events: mpsc::Sender<(usize, SlotEvent)>,
    runner: Option<Arc<Runner>>,
}

impl SlotTask {
    /// Executes commands until the pool is dropped.
    async fn serve(mut self, slot_commands: SlotCommands, folder: PathBuf) {
        let mut slot = slot_commands.slot(folder.clone());
        while let Some(command) = self.commands.recv().await {
            match command {
                PoolCommand::Run(spec) => {
                    if !slot_commands.is_current(&slot) {
                        slot = slot_commands.slot(folder.clone());
                    }
                    let has_pool = match spec {
                        Spec::Sandboxed(spec) => self.run(&mut slot, &spec).await,
                        Spec::Native(spec) => {
                            slot.stop_process();
                            self.process.set(None);
                            self.run_native(*spec).await
                        }
                    };
                    if !has_pool {
                        return;
                    }
                }
                // No run is active, so this stops the idle process.
                PoolCommand::Kill => slot.stop_process(),
                // The run has ended in the meantime.
                PoolCommand::Checkpoint | PoolCommand::Drain => {}
            }
            self.process.set(slot.process_id());
        }
    }

    /// Like [`run`](Self::run), in a container.
    async fn run_native(&mut self, spec: NativeSpec) -> bool {
        let Self { index, commands, throttle, events, runner, .. } = self;
        let Some(runner) = runner else { unreachable!("no native job loads without a runner") };
        let (control, receiver) = watch::channel(Control::Run);
        // The run must not wait for the agent, and the next progress replaces a lost one.
        let run =
            runner.run(spec, *index, receiver, |event| drop(events.try_send((*index, event))));
        tokio::pin!(run);
        throttle.reset();
        let report = loop {
            let is_killed = *control.borrow() == Control::Kill;
            tokio::select! {
                report = &mut run => break report,
                is_running = throttle.next_change(), if !is_killed => {
                    control.send_replace(if is_running { Control::Run } else { Control::Pause });
                }
                command = commands.recv() => match command {
                    Some(PoolCommand::Kill) => _ = control.send_replace(Control::Kill),
                    Some(PoolCommand::Checkpoint | PoolCommand::Drain) => {}
                    Some(PoolCommand::Run(_)) => tracing::error!(index, "slot is busy"),
                    None => return false,
                },
            }
        };
        events.send((*index, report.map_or(SlotEvent::Killed, SlotEvent::Ended))).await.is_ok()
    }

    /// Runs a replica to completion. Returns `false` if the pool was dropped.
    async fn run(&mut self, slot: &mut Slot, spec: &RunSpec) -> bool {
        let mut run = match slot.start(spec).await {
            Ok(run) => run,
            Err(error) => {
                let report = RunReport::of_host_error(HostError::new(HostErrorKind::Slot, error));
                return self.events.send((self.index, SlotEvent::Ended(report))).await.is_ok();
            }
        };
        let control = run.control();
        self.process.set(run.process_id());
        self.throttle.reset();
        loop {
            let wakeup = tokio::select! {
                wakeup = run.wait() => wakeup,
                is_running = self.throttle.next_change() => {
                    if is_running { control.resume().await } else { control.pause().await }
                    continue;
                }
                command = self.commands.recv() => {
                    match command {
                        Some(PoolCommand::Checkpoint) => control.checkpoint_now().await,
                        Some(PoolCommand::Drain) => control.drain().await,
                        Some(PoolCommand::Kill) => control.kill().await,
                        Some(PoolCommand::Run(_)) => tracing::error!(self.index, "slot is busy"),
                        None => return false,
                    }
                    continue;
                }
            };
            let Some(wakeup) = wakeup else { return true };
            // Outside `select!`, so that the event of a process's exit cannot be lost to
            // cancellation.
            let Some(event) = run.react(wakeup).await else { continue };
            // The next command may arrive as soon as the final event is sent.
            let is_final = matches!(event, SlotEvent::Ended(_) | SlotEvent::Killed);
            if self.events.send((self.index, event)).await.is_err() {
                return false;
            }
            if is_final {
                return true;
            }
        }
    }
}

/// The folder for a slot's checkpoints and large outputs. The compiler uses the index after the
/// last slot.
pub(super) fn slot_folder(slots: &Path, slot: usize) -> PathBuf {
    slots.join(slot.to_string())
}
