//! Drives the optimising tier: picks each run's engine, and compiles modules when they are due.
//!
//! The core makes the decisions: `TierPlanner` for each module, and `TierRun` for each run.

mod compilation;
mod summary;

use std::collections::BTreeMap;
use std::path::PathBuf;

use manyhands_core::base::time::Span;
use manyhands_core::internal::tier::{Disposition, Ending, Profile, TierPlanner, TierRun};
use manyhands_core::worker::protocol::Run as Lease;
use manyhands_sandbox::{HostErrorKind, Outcome, RunReport};
use tokio::time::Instant;

use self::compilation::{Compilation, Compiled};
use super::resources::Native;
use super::slot_commands::SlotCommands;
use super::throttle::DutyCycle;
use crate::config::Config;
use crate::slots::tier::code_file;
use crate::slots::tier::requirements::{availability, find_clang};
use crate::slots::{RunSpec, TierMode};

/// The modules whose samples are kept, which is about what the cache of compiled code holds.
const MODULES_MAX: usize = 32;

#[derive(Debug)]
struct Module {
    planner: TierPlanner,
    path: PathBuf,
    /// The name of the latest job that has used it.
    job: String,
    started_at: Instant,
    /// Why the last compilation failed.
    error: Option<String>,
}

/// A slot's run in the sandbox.
#[derive(Clone, Copy, Debug)]
struct Run {
    module: [u8; 32],
    has_checkpoints: bool,
    state: TierRun,
}

#[derive(Debug)]
pub(super) struct Tier {
    /// `None` unless the machine's owner has turned the tier on. An error says why it stays off.
    setting: Option<Result<(), &'static str>>,
    modules: BTreeMap<[u8; 32], Module>,
    /// Indexed by slot.
    runs: Vec<Option<Run>>,
    compilation: Compilation,
    cache: PathBuf,
    generations: u64,
}

impl Tier {
    pub(super) fn new(
        config: &Config,
        commands: &SlotCommands,
        missing_isolation: &[String],
    ) -> Self {
        Self {
            setting: config.optimising_tier.then(|| availability(missing_isolation.is_empty())),
            modules: BTreeMap::new(),
            runs: vec![None; config.slots.get() as usize],
            compilation: Compilation::new(commands.clone(), config.slot_memory_bytes),
            cache: commands.current().compiled_folder,
            generations: 0,
        }
    }

    /// Registers a slot's next run, and sets how it uses the tier. A native job has no `spec`.
    pub(super) fn start(&mut self, slot: usize, spec: Option<&mut RunSpec>, run: &Lease<Native>) {
        self.runs[slot] = None;
        let is_on = self.setting == Some(Ok(()));
        let Some(spec) = spec.filter(|_| is_on) else { return };
        let has_checkpoints = spec.checkpoint_folder.is_some();
        let (module, is_allowed) =
            (self.module(spec), has_checkpoints && run.grant.lease.allows_tier);
        module.job.clone_from(&run.job.manifest.draft().name);
        module.started_at = Instant::now();
        let state = TierRun::new(&module.planner, is_allowed);
        spec.tier = match state.generation {
            Some(generation) => TierMode::Optimised { manifest: run.job.digest.0, generation },
            None if is_allowed && module.planner.has_long_runs() => TierMode::Sampled,
            None => TierMode::Off,
        };
        self.runs[slot] = Some(Run { module: spec.module_digest, has_checkpoints, state });
    }

    fn module(&mut self, spec: &RunSpec) -> &mut Module {
        if !self.modules.contains_key(&spec.module_digest) && self.modules.len() >= MODULES_MAX {
            let is_idle =
                |digest: &&[u8; 32]| self.runs.iter().flatten().all(|it| it.module != **digest);
            let oldest =
                self.modules.keys().filter(is_idle).min_by_key(|it| self.modules[*it].started_at);
            oldest.copied().and_then(|digest| self.modules.remove(&digest));
        }
        let module = self.modules.entry(spec.module_digest).or_insert_with(|| {
            let cached = code_file::read(&code_file::path(&self.cache, &spec.module_digest));
            self.generations += 1;
            Module {
                planner: TierPlanner::new(
                    cached.ok().map(|(functions, _)| functions),
                    self.generations,
                ),
                path: PathBuf::new(),
                job: String::new(),
                started_at: Instant::now(),
                error: None,
            }
        });
        module.path.clone_from(&spec.module_path);
        module
    }

    fn run(&mut self, slot: usize) -> Option<(&mut Run, &mut Module)> {
        let run = self.runs[slot].as_mut()?;
        let module = self.modules.get_mut(&run.module)?;
        Some((run, module))
    }

    pub(super) fn on_started(&mut self, slot: usize) {
        self.runs[slot].iter_mut().for_each(|run| run.state.has_started = true);
    }

    pub(super) fn on_profile(&mut self, slot: usize, profile: Profile) {
        let Some((run, module)) = self.run(slot) else { return };
        module.planner.on_profile(profile);
        let digest = run.module;
        let module = &self.modules[&digest];
        if self.compilation.module().is_none()
            && let Some(due) = module.planner.due()
            && let Some(clang) = find_clang()
        {
            self.compilation.start((digest, module.path.clone()), clang, due);
        }
    }

    /// Records a run's CPU time so far. Returns whether the run should stop at a checkpoint, to
    /// continue with newer code.
    pub(super) fn on_progress(&mut self, slot: usize, cpu: Span) -> bool {
        self.run(slot).is_some_and(|(run, module)| run.state.on_progress(&mut module.planner, cpu))
    }

    /// Marks a report to which the tier may have contributed, and decides whether it may be used.
    pub(super) fn on_ended(&mut self, slot: usize, report: &mut RunReport) -> Disposition {
        self.on_progress(slot, Span(report.usage.cpu_ms));
        let Some((run, module)) = self.run(slot) else { return Disposition::Accept };
        let (ending, is_resumed) = (ending(&report.outcome), report.usage.is_resumed);
        report.usage.is_optimised |= run.state.may_inherit_tier(is_resumed);
        if let Outcome::HostError(error) = &report.outcome
            && run.state.has_lost_code(ending)
        {
            module.error = Some(error.message.clone());
        }
        run.state.on_ended(&mut module.planner, ending, is_resumed)
    }

    /// Waits until a compilation ends, and records its result. Cancel safe.
    pub(super) async fn finish_compilation(&mut self) {
        let Compiled { module, functions, cpu, result } = self.compilation.next().await;
        let Some(module) = self.modules.get_mut(&module) else { return };
        module.planner.on_spent(cpu);
        module.error = result.err().map(|error| error.to_string());
        if let Some(error) = &module.error {
            tracing::warn!(job = module.job, error, "cannot optimise the program");
            return module.planner.on_compilation_failed();
        }
        tracing::info!(job = module.job, cpu_ms = cpu.0, "optimised the program");
        self.generations += 1;
        module.planner.on_compiled(functions, self.generations);
    }

    /// The memory that the compilation in progress may need.
    pub(super) fn memory_bytes(&self) -> Option<u64> {
        self.compilation.memory_bytes()
    }

    pub(super) fn throttle(&self, duty_cycle: DutyCycle) {
        self.compilation.throttle(duty_cycle);
    }
}

fn ending(outcome: &Outcome) -> Ending {
    match outcome {
        Outcome::Success(_) | Outcome::Drained(_) | Outcome::Halted(_) => Ending::Normal,
        Outcome::AppError(_) => Ending::ProgramError,
        Outcome::HostError(error) if error.kind == HostErrorKind::Engine => Ending::EngineError,
        Outcome::HostError(error) if error.kind == HostErrorKind::Slot => Ending::ProcessError,
        Outcome::HostError(_) => Ending::HostError,
    }
}
