//! Runs one compilation for the optimising tier at a time, in the background.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use manyhands_core::base::time::Span;
use manyhands_core::internal::tier::Order;
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::agent::slot_commands::SlotCommands;
use crate::agent::throttle::{DutyCycle, Throttle};
use crate::clock;
use crate::slots::optimiser::{OptimiseSpec, Optimiser, OptimiserError};

/// At the lowest priority, a busy machine may leave the compiler no time for a while.
const IDLE_MAX: Duration = Duration::from_secs(300);

/// The compiler's memory limit: a base amount, and a multiple of the module's size.
const MEMORY_BYTES_MIN: u64 = 1 << 30;
const MEMORY_PER_MODULE_BYTE: u64 = 20;

/// The end of a compilation.
#[derive(Debug)]
pub(super) struct Compiled {
    pub(super) module: [u8; 32],
    pub(super) functions: BTreeSet<u32>,
    pub(super) cpu: Span,
    pub(super) result: Result<(), OptimiserError>,
}

#[derive(Debug)]
pub(super) struct Compilation {
    commands: SlotCommands,
    memory_bytes_max: u64,
    /// The module in progress, and the compiler's memory limit.
    current: Option<([u8; 32], u64)>,
    task: JoinSet<Compiled>,
    duty_cycle: watch::Sender<DutyCycle>,
}

impl Compilation {
    pub(super) fn new(commands: SlotCommands, memory_bytes_max: u64) -> Self {
        let duty_cycle = watch::Sender::new(DutyCycle::STOPPED);
        Self { commands, memory_bytes_max, current: None, task: JoinSet::new(), duty_cycle }
    }

    pub(super) fn module(&self) -> Option<[u8; 32]> {
        self.current.map(|(module, _)| module)
    }

    pub(super) fn memory_bytes(&self) -> Option<u64> {
        self.current.map(|(_, bytes)| bytes)
    }

    pub(super) fn throttle(&self, duty_cycle: DutyCycle) {
        self.duty_cycle
            .send_if_modified(|current| std::mem::replace(current, duty_cycle) != duty_cycle);
    }

    /// The process stays suspended until [`throttle`](Self::throttle) lets it run.
    pub(super) fn start(&mut self, module: ([u8; 32], PathBuf), clang: PathBuf, order: Order) {
        let ((module_digest, module_path), Order { functions, cpu_max }) = (module, order);
        let module_bytes = module_path.metadata().map_or(0, |it| it.len());
        let memory_bytes =
            self.memory_bytes_max.min(MEMORY_BYTES_MIN + MEMORY_PER_MODULE_BYTE * module_bytes);
        let (cpu_max, idle_max) = (clock::duration(cpu_max), IDLE_MAX);
        let spec = OptimiseSpec {
            module_path,
            module_digest,
            functions,
            clang,
            cpu_max,
            idle_max,
            memory_bytes,
        };
        self.current = Some((module_digest, memory_bytes));
        self.throttle(DutyCycle::STOPPED);
        let (commands, throttle) =
            (self.commands.clone(), Throttle::new(self.duty_cycle.subscribe(), 0));
        self.task.spawn(async move {
            let (functions, mut cpu) = (spec.functions.clone(), Duration::ZERO);
            let result = compile(&commands, spec, throttle, &mut cpu).await;
            let cpu = Span(u64::try_from(cpu.as_millis()).unwrap_or(u64::MAX));
            Compiled { module: module_digest, functions, cpu, result }
        });
    }

    /// Waits for the compilation in progress, or forever. Cancel safe.
    pub(super) async fn next(&mut self) -> Compiled {
        let joined = self.task.join_next().await;
        self.current = None;
        match joined {
            Some(Ok(compiled)) => compiled,
            Some(Err(_)) | None => std::future::pending().await,
        }
    }
}

async fn compile(
    commands: &SlotCommands,
    spec: OptimiseSpec,
    mut throttle: Throttle,
    cpu: &mut Duration,
) -> Result<(), OptimiserError> {
    let mut optimiser = Optimiser::start(&commands.current(), spec).await?;
    let result = loop {
        tokio::select! {
            result = optimiser.wait() => break result,
            is_running = throttle.next_change() => optimiser.set_running(is_running),
        }
    };
    *cpu = optimiser.cpu_time();
    result?;
    optimiser.finish_within(Some(&commands.disk)).await
}
