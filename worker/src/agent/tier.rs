//! Drives the optimising tier: picks each run's engine, and compiles modules when they are due.
//!
//! `TierPlanner` in the core makes the decisions for each module.

mod compilation;
mod summary;

use std::collections::BTreeMap;
use std::path::PathBuf;

use manyhands_core::base::time::Span;
use manyhands_core::internal::tier::{Profile, TierPlanner};
use manyhands_core::worker::protocol::Run as Lease;
use manyhands_sandbox::internal::tier::is_supported;
use manyhands_sandbox::{HostError, HostErrorKind, Outcome, RunReport};
use tokio::time::Instant;

use self::compilation::{Compilation, Compiled, find_clang};
use super::resources::Native;
use super::throttle::DutyCycle;
use crate::config::Config;
use crate::slots::tier::code_file;
use crate::slots::{RunSpec, SlotCommand, TierMode};

/// The modules whose samples are kept, which is about what the cache of compiled code holds.
const MODULES_MAX: usize = 32;

/// A run that has used this much CPU time moves to new code. Younger ones may be about to end.
const SWITCH_AFTER: Span = Span::seconds(10);

/// About what a crash loses: the time since the last checkpoint.
const CRASH_COST_MAX: Span = Span::seconds(30);

#[derive(Debug)]
struct Module {
    planner: TierPlanner,
    path: PathBuf,
    /// The name of the latest job that has used it.
    job: String,
    /// Identifies its current code.
    generation: u64,
    started_at: Instant,
    /// Why the last compilation failed.
    error: Option<String>,
}

/// A slot's run of a step program.
#[derive(Clone, Copy, Debug)]
struct Run {
    module: [u8; 32],
    /// Whether its lease allows the tier.
    is_allowed: bool,
    /// The generation of its optimised code, if it runs in a sealed process.
    generation: Option<u64>,
    has_started: bool,
    is_switching: bool,
    cpu: Span,
}

/// What to do with a run that has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sequel {
    /// Use its outcome.
    Accept,
    /// Resume it from its last checkpoint.
    Resume,
    /// Repeat the unit from its start, in wasmtime.
    Repeat,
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
        command: &SlotCommand,
        missing_isolation: &[String],
    ) -> Self {
        let availability = match (is_supported(), missing_isolation.is_empty()) {
            (false, _) => Err("it needs Linux, and an x86-64 processor with AVX2"),
            (true, false) => Err("it needs Landlock and seccomp, and this system lacks one"),
            (true, true) => Ok(()),
        };
        Self {
            setting: config.optimising_tier.then_some(availability),
            modules: BTreeMap::new(),
            runs: vec![None; config.slots.get() as usize],
            compilation: Compilation::new(command.clone(), config.slot_memory_bytes),
            cache: command.compiled_folder.clone(),
            generations: 0,
        }
    }

    /// Registers a slot's next run, and sets how it uses the tier. A native job has no `spec`.
    pub(super) fn start(&mut self, slot: usize, spec: Option<&mut RunSpec>, run: &Lease<Native>) {
        self.runs[slot] = None;
        let is_on = self.setting == Some(Ok(()));
        let Some(spec) = spec.filter(|it| is_on && it.checkpoint_folder.is_some()) else { return };
        let (module, is_allowed) = (self.module(spec), run.grant.lease.allows_tier);
        module.job.clone_from(&run.job.manifest.draft().name);
        module.started_at = Instant::now();
        let generation =
            module.planner.usable_code().filter(|_| is_allowed).map(|_| module.generation);
        spec.tier = match generation {
            Some(generation) => TierMode::Optimised { manifest: run.job.digest.0, generation },
            None if is_allowed && module.planner.has_long_runs() => TierMode::Sampled,
            None => TierMode::Off,
        };
        let (module, has_started, is_switching) = (spec.module_digest, false, false);
        let cpu = Span::ZERO;
        self.runs[slot] =
            Some(Run { module, is_allowed, generation, has_started, is_switching, cpu });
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
                planner: TierPlanner::new(cached.ok().map(|(functions, _)| functions)),
                path: PathBuf::new(),
                job: String::new(),
                generation: self.generations,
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
        self.runs[slot].iter_mut().for_each(|run| run.has_started = true);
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
        let Some((run, module)) = self.run(slot) else { return false };
        module.planner.on_used(Span(cpu.0.saturating_sub(run.cpu.0)));
        run.cpu = run.cpu.max(cpu);
        let is_outdated =
            module.planner.usable_code().is_some() && run.generation != Some(module.generation);
        is_outdated
            && run.is_allowed
            && run.cpu >= SWITCH_AFTER
            && !std::mem::replace(&mut run.is_switching, true)
    }

    /// Marks a report to which the tier may have contributed, and decides whether it may be used.
    pub(super) fn on_ended(&mut self, slot: usize, report: &mut RunReport) -> Sequel {
        self.on_progress(slot, Span(report.usage.cpu_ms));
        let Some((run, module)) = self.run(slot) else { return Sequel::Accept };
        let (planner, is_sealed) = (&mut module.planner, run.generation.is_some());
        planner.on_run_ended();
        // A checkpoint does not record which engine wrote it.
        let is_resumed = report.usage.is_resumed && run.is_allowed;
        report.usage.is_optimised = is_sealed || is_resumed;
        match &report.outcome {
            Outcome::AppError(_) if is_sealed || is_resumed && planner.has_code() => {}
            Outcome::HostError(HostError { kind: HostErrorKind::Engine, .. }) if is_sealed => {}
            Outcome::HostError(error) if is_sealed => {
                if !run.has_started && error.kind == HostErrorKind::Slot {
                    module.error = Some(error.message.clone());
                    planner.on_code_lost();
                }
                planner.on_crashed(run.cpu.min(CRASH_COST_MAX));
                return Sequel::Resume;
            }
            _ => return Sequel::Accept,
        }
        planner.on_spent(run.cpu);
        Sequel::Repeat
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
        module.generation = self.generations;
        module.planner.on_compiled(functions);
    }

    /// The memory that the compilation in progress may need.
    pub(super) fn memory_bytes(&self) -> Option<u64> {
        self.compilation.memory_bytes()
    }

    pub(super) fn throttle(&self, duty_cycle: DutyCycle) {
        self.compilation.throttle(duty_cycle);
    }
}
