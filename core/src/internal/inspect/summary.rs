//! Summarises all units of a job or workflow: its failures, its costs and its timeline.

use std::cmp::Reverse;

use super::cause::{CauseKind, LINE_CHARS_MAX, last_line};
use super::distribution::Distribution;
use super::failures::{FailureGroup, Failures};
use super::printable::printable;
use super::record::Stage;
use super::timeline::{Timeline, TimelineBuilder};
use crate::base::quantity::{exact_size, exact_span};
use crate::base::text::sanitise;
use crate::base::time::{Span, Timestamp};
use crate::unit::{UnitState, WorkUnit};

/// The limits of CPU time that are suggested, in seconds. Beyond them, whole weeks are.
const CPU_LIMITS_S: [u32; 14] =
    [10, 30, 60, 120, 300, 600, 1_800, 3_600, 7_200, 14_400, 43_200, 86_400, 172_800, 345_600];

/// How much slower than the measured one a host may be, and still meet a suggested limit.
const CPU_MARGIN: u64 = 4;

/// A native unit's memory is sampled, so a short peak may be missed.
const NATIVE_MEMORY_BYTES_MIN: u64 = 128 << 20;

/// The summary of a job or workflow.
#[derive(Clone, Debug, Default)]
pub struct Summary {
    /// The largest groups first, except that missing inputs come last.
    pub failures: Vec<FailureGroup>,
    /// One for each stage.
    pub stages: Vec<StageUsage>,
    /// The activity of all stages.
    pub timeline: Timeline,
}

/// What the units of one stage used.
#[derive(Clone, Debug, Default)]
pub struct StageUsage {
    /// The CPU time of its done units.
    pub cpu_ms: Distribution,
    /// Their peak memory.
    pub memory_bytes: Distribution,
    /// The CPU time of all attempts that have a result.
    pub cpu_ms_total: u64,
    /// Whether some times lack the part before a checkpoint.
    pub is_partial: bool,
    /// The number of done units that wrote to standard error.
    pub units_with_logs: u32,
    /// The first of them, with the last line that it wrote.
    pub first_log: Option<(u32, String)>,
    /// A limit of CPU time that would fit. `None` if that is unknown.
    pub cpu_fit: Option<Span>,
    /// The same for memory.
    pub memory_fit_bytes: Option<u64>,
}

/// Builds a [`Summary`] from unit rows.
#[derive(Debug)]
pub struct SummaryBuilder {
    stages: Vec<(Stage, StageUsage, Failures)>,
    timeline: TimelineBuilder,
    now: Timestamp,
}

impl SummaryBuilder {
    /// Starts a summary of these stages. Attempts in progress last until `now`.
    #[must_use]
    pub fn new(stages: &[Stage], now: Timestamp) -> Self {
        let start = |it: &Stage| (it.clone(), StageUsage::default(), Failures::default());
        Self { stages: stages.iter().map(start).collect(), timeline: Default::default(), now }
    }

    /// Adds a unit of the stage at `position`.
    pub fn add(&mut self, position: usize, unit: &WorkUnit) {
        let Some((stage, usage, failures)) = self.stages.get_mut(position) else { return };
        let figures = stage.figures(unit);
        if let UnitState::Failed { reason } = &unit.state {
            failures.add(stage, unit, reason);
        } else if unit.canonical().is_some() {
            figures.cpu_ms.inspect(|it| usage.cpu_ms.add(*it));
            figures.memory_bytes.inspect(|it| usage.memory_bytes.add(*it));
            usage.is_partial |= figures.is_partial;
            if let Some(line) = Stage::logs(unit).and_then(|(logs, _)| last_line(&logs.stderr)) {
                usage.units_with_logs += 1;
                usage.first_log.get_or_insert_with(|| {
                    (unit.id.index, sanitise(&printable(line), LINE_CHARS_MAX))
                });
            }
        }
        if let Some(at) = figures.ended_at {
            self.timeline.add_unit(at, unit.canonical().is_none());
        }
        for attempt in stage.attempts(unit).filter(|_| unit.reused_from.is_none()) {
            let cpu_ms = attempt.usage.map_or(0, |it| it.cpu_ms);
            usage.cpu_ms_total = usage.cpu_ms_total.saturating_add(cpu_ms);
            let is_running = attempt.is_leased && unit.state == UnitState::Open;
            if let Some(end) = attempt.reported_at.or_else(|| is_running.then_some(self.now)) {
                let has_failed = attempt.message.is_some();
                self.timeline.add_attempt(attempt.host, [attempt.started_at(), end], has_failed);
            }
        }
    }

    /// The summary of the units that were added.
    #[must_use]
    pub fn finish(self) -> Summary {
        let mut summary = Summary { timeline: self.timeline.finish(), ..Summary::default() };
        for (stage, mut usage, failures) in self.stages {
            let groups: Vec<FailureGroup> = failures.finish(&stage).collect();
            // A unit that reached a limit needs more than any that is done.
            let is_known = |kind, figure: &Distribution| {
                figure.median().is_some() && groups.iter().all(|it| it.cause.kind != kind)
            };
            if is_known(CauseKind::CpuTime, &usage.cpu_ms) && !usage.is_partial {
                usage.cpu_fit = Some(cpu_limit(usage.cpu_ms.max));
            }
            if is_known(CauseKind::Memory, &usage.memory_bytes) {
                usage.memory_fit_bytes = Some(memory_limit(&stage, usage.memory_bytes.max));
            }
            summary.failures.extend(groups);
            summary.stages.push(usage);
        }
        summary.failures.sort_by_key(|it| (it.cause.kind == CauseKind::Input, Reverse(it.count)));
        summary
    }
}

/// A round limit for units that take this long.
fn cpu_limit(cpu_ms: u64) -> Span {
    let needed = cpu_ms.saturating_mul(CPU_MARGIN);
    let weeks = || Span(needed.div_ceil(Span::hours(7 * 24).0) * Span::hours(7 * 24).0);
    CPU_LIMITS_S.into_iter().map(Span::seconds).find(|it| it.0 >= needed).unwrap_or_else(weeks)
}

/// A round limit that is at least half as large again as this peak.
fn memory_limit(stage: &Stage, peak_bytes: u64) -> u64 {
    let kind = stage.manifest.draft().app.kind;
    let min = if kind.is_native() { NATIVE_MEMORY_BYTES_MIN } else { 1 << 20 };
    let needed = (peak_bytes + peak_bytes / 2).max(min);
    let step = (needed.next_power_of_two() / 4).max(1 << 20);
    needed.next_multiple_of(step).min(kind.memory_bytes_max())
}

impl FailureGroup {
    /// The options of `manyhands retry` that may let its units succeed.
    #[must_use]
    pub fn retry_options(&self, stage: &Stage) -> Option<String> {
        let (cpu, memory_bytes) = self.limits;
        match self.cause.kind {
            CauseKind::Memory => {
                let raised = memory_limit(stage, memory_bytes.saturating_mul(2));
                (raised > memory_bytes).then(|| format!("--memory '{}'", exact_size(raised)))
            }
            CauseKind::CpuTime => Some(format!("--cpu '{}'", exact_span(cpu_limit(cpu.0)))),
            CauseKind::Program | CauseKind::Input => None,
        }
    }

    /// The options of `manyhands check` that repeat its first unit, if that ever ran.
    #[must_use]
    pub fn check_options(&self, stage: &Stage) -> Option<String> {
        let unit = self.examples.first().filter(|_| self.cause.kind != CauseKind::Input)?;
        Some(match stage.name() {
            Some(name) => format!("--stage {} --unit {unit}", shell_word(name)),
            None => format!("--unit {unit}"),
        })
    }
}

/// Quotes a word for a POSIX shell, if it needs that.
fn shell_word(word: &str) -> String {
    match word.chars().all(|it| it.is_alphanumeric() || "-_./".contains(it)) {
        true => word.to_owned(),
        false => format!("'{}'", word.replace('\'', r"'\''")),
    }
}
