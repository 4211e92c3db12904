//! A unit's state, costs and attempts, as scientists see them.

use std::sync::Arc;

use crate::base::id::HostId;
use crate::base::time::{Span, Timestamp};
use crate::job::Job;
use crate::job::manifest::Manifest;
use crate::unit::logs::Logs;
use crate::unit::replica::{Replica, ReplicaState, Usage, Verdict};
use crate::unit::{FailReason, UnitState, WorkUnit};

/// A job with units: a plain one, or a stage of a workflow.
#[derive(Clone, Debug)]
pub struct Stage {
    /// Its row.
    pub job: Job,
    /// Its manifest.
    pub manifest: Arc<Manifest>,
}

/// A unit's state, in the words of all commands and pages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnitStatus {
    /// No host has had it yet.
    Waiting,
    /// A host has had it, but it has no verified result yet.
    InProgress,
    /// It has a verified result.
    Done,
    /// It will have no result.
    Failed,
    /// Its job was cancelled first.
    Cancelled,
    /// It is not needed.
    Skipped,
}

impl UnitStatus {
    /// All variants.
    pub const ALL: [Self; 6] =
        [Self::Waiting, Self::InProgress, Self::Done, Self::Failed, Self::Cancelled, Self::Skipped];

    /// Its name in options, tables and JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Waiting => "waiting",
            Self::InProgress => "in-progress",
            Self::Done => "done",
            Self::Failed => "failed",
            Self::Cancelled => "cancelled",
            Self::Skipped => "skipped",
        }
    }

    /// The status of a unit of `job` in this state, or without a row.
    #[must_use]
    pub fn of(job: &Job, state: Option<&UnitState>) -> Self {
        match state {
            Some(UnitState::Open) => Self::InProgress,
            Some(UnitState::Validated { .. } | UnitState::Done { .. }) => Self::Done,
            Some(UnitState::Failed { .. }) => Self::Failed,
            Some(UnitState::Cancelled) => Self::Cancelled,
            Some(UnitState::Skipped { .. }) => Self::Skipped,
            None | Some(UnitState::Blocked | UnitState::Released) => Self::unstarted(job),
        }
    }

    /// The status of the units of `job` that have not started.
    #[must_use]
    pub fn unstarted(job: &Job) -> Self {
        match job.counts {
            counts if counts.waiting == 0 && counts.cancelled > 0 => Self::Cancelled,
            _ if job.is_stopped() => Self::Skipped,
            _ => Self::Waiting,
        }
    }

    /// The number of a job's units with this status.
    #[must_use]
    pub fn count(self, job: &Job) -> u32 {
        let counts = job.visible_counts();
        match self {
            Self::Waiting => counts.waiting,
            Self::InProgress => counts.open,
            Self::Done => counts.done + counts.validated,
            Self::Failed => counts.failed,
            Self::Cancelled => counts.cancelled,
            Self::Skipped => counts.skipped,
        }
    }
}

/// What a unit cost. A figure is `None` if it is unknown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Figures {
    /// The number of times that a host was given it.
    pub attempts: u32,
    /// The time from the job's submission to the unit's first start.
    pub wait_ms: Option<u64>,
    /// The CPU time of one run.
    pub cpu_ms: Option<u64>,
    /// The elapsed time of one run, with its pauses.
    pub wall_ms: Option<u64>,
    /// The peak memory of one run.
    pub memory_bytes: Option<u64>,
    /// The size of its outputs.
    pub output_bytes: Option<u64>,
    /// Whether the times may lack the part before a checkpoint.
    pub is_partial: bool,
    /// When the last report that decided it arrived.
    pub ended_at: Option<Timestamp>,
}

/// One of the times of [`Figures`] for a table, or nothing if it is unknown.
#[must_use]
pub fn time_text(ms: Option<u64>, is_partial: bool) -> String {
    let prefix = if is_partial { "≥ " } else { "" };
    ms.map(|it| format!("{prefix}{}", Span(it))).unwrap_or_default()
}

/// One host's attempt at a unit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attempt<'a> {
    /// The host.
    pub host: HostId,
    /// How it ended, in a few words.
    pub outcome: &'static str,
    /// Whether the host still has it.
    pub is_leased: bool,
    /// The program's or the host's error.
    pub message: Option<&'a str>,
    /// When it was leased.
    pub leased_at: Timestamp,
    /// When it was reported.
    pub reported_at: Option<Timestamp>,
    /// What it used, within the unit's limits.
    pub usage: Option<Usage>,
    /// What it printed, unless an earlier attempt has the same.
    pub logs: Option<&'a Logs>,
}

impl Attempt<'_> {
    /// When the host started it. A host may queue a lease for a while.
    pub(super) fn started_at(&self) -> Timestamp {
        let run = self.reported_at.zip(self.usage).map(|(at, it)| at.minus(Span(it.wall_ms)));
        run.unwrap_or(self.leased_at).max(self.leased_at)
    }
}

impl Stage {
    /// Its name within its workflow. `None` if its job file has no stages.
    #[must_use]
    pub fn name(&self) -> Option<&str> {
        let workflow = &self.job.workflow;
        let is_stage = !workflow.member_of.is_empty() || !workflow.stages.is_empty();
        (is_stage && self.job.name.contains('/')).then(|| self.job.stage_name())
    }

    /// The limits of a unit's CPU time and memory.
    pub(super) fn limits(&self, unit: Option<&WorkUnit>) -> (Span, u64) {
        let raised = unit.map(WorkUnit::raised_limits).unwrap_or_default();
        let memory_bytes = self.manifest.draft().app.memory_bytes_max;
        (
            raised.cpu_ms.unwrap_or(self.job.policy.cpu_ms_max),
            raised.memory_bytes.unwrap_or(memory_bytes),
        )
    }

    /// A replica's usage. Hosts report it, so it is capped at what the limits allow.
    fn usage(&self, unit: &WorkUnit, replica: &Replica) -> Option<Usage> {
        let usage = replica.usage().or_else(|| replica.usage_at_limit.as_deref().copied());
        // A unit that fails before its program starts reports zeros.
        let usage = usage.filter(|it| it.memory_bytes_peak > 0 || it.wall_ms > 0)?;
        let (cpu, memory_bytes) = self.limits(Some(unit));
        // A run is stopped a little after its limit.
        let cpu_ms_max = cpu.plus(Span::minutes(1)).0;
        Some(Usage {
            cpu_ms: usage.cpu_ms.min(cpu_ms_max),
            wall_ms: usage.wall_ms.min(self.job.policy.deadline_ms.0),
            memory_bytes_peak: usage.memory_bytes_peak.min(memory_bytes),
            ..usage
        })
    }

    /// A unit's attempts, including those before a retry.
    pub fn attempts<'a>(&self, unit: &'a WorkUnit) -> impl Iterator<Item = Attempt<'a>> {
        unit.replicas.iter().filter(|it| !it.is_free()).map(move |replica| Attempt {
            host: replica.host,
            outcome: outcome(replica),
            is_leased: replica.state == ReplicaState::Leased,
            message: replica.app_error().or_else(|| replica.host_error()),
            leased_at: replica.leased_at,
            reported_at: replica.reported_at,
            usage: self.usage(unit, replica),
            logs: replica.logs.as_deref(),
        })
    }

    /// A unit's figures. Each is the lower median of the runs that agree on its outcome, so one
    /// host of two cannot inflate it.
    #[must_use]
    pub fn figures(&self, unit: &WorkUnit) -> Figures {
        let has_ended =
            unit.canonical().is_some() || matches!(unit.state, UnitState::Failed { .. });
        let is_at_limit =
            matches!(unit.state, UnitState::Failed { reason: FailReason::Limit { .. } });
        let is_decisive = |it: &&Replica| match is_at_limit {
            true => it.usage_at_limit.is_some(),
            false => has_ended && it.verdict() == Some(Verdict::Valid),
        };
        let decisive = unit.current().iter().filter(is_decisive);
        let runs = decisive.filter_map(|it| Some((it, self.usage(unit, it)?)));
        let mut runs: Vec<(&Replica, Usage)> = runs.collect();
        let is_whole = |(replica, usage): &(&Replica, Usage)| {
            replica.resumed_from.is_none() && (usage.steps == 0 || usage.file_bytes_peak.is_some())
        };
        let is_partial = !runs.is_empty() && !runs.iter().any(is_whole);
        runs.retain(|run| is_partial || is_whole(run));
        let mut median = |figure: fn(&Usage) -> u64| {
            runs.sort_unstable_by_key(|(_, usage)| figure(usage));
            runs.get(runs.len().saturating_sub(1) / 2).map(|(_, usage)| figure(usage))
        };
        let mut figures = Figures {
            cpu_ms: median(|it| it.cpu_ms),
            wall_ms: median(|it| it.wall_ms),
            memory_bytes: median(|it| it.memory_bytes_peak).filter(|it| *it > 0),
            output_bytes: unit.canonical().map(|it| it.outputs().iter().map(|it| it.bytes).sum()),
            is_partial,
            ..Figures::default()
        };
        if unit.reused_from.is_none() {
            let started_at = self.attempts(unit).map(|it| it.started_at()).min();
            figures.attempts = self.attempts(unit).fold(0, |count, _| count + 1);
            figures.wait_ms = started_at.map(|at| at.since(self.job.submitted_at).0);
            figures.ended_at =
                unit.voters().filter_map(|it| it.reported_at).max().filter(|_| has_ended);
        }
        figures
    }

    /// The logs that describe a unit's outcome, and the host that sent them.
    #[must_use]
    pub fn logs(unit: &WorkUnit) -> Option<(&Logs, HostId)> {
        let replica = unit.log_source()?;
        Some((replica.logs.as_deref()?, replica.host))
    }
}

fn outcome(replica: &Replica) -> &'static str {
    match &replica.state {
        _ if replica.verdict() == Some(Verdict::Invalid) => "outvoted",
        ReplicaState::Leased => "in progress",
        ReplicaState::Success { .. } => "succeeded",
        ReplicaState::AppError { .. } => "failed",
        ReplicaState::HostError { .. } => "stopped",
        ReplicaState::Aborted | ReplicaState::Returned => "given back",
        ReplicaState::Expired => "not reported",
    }
}
