//! What one predecessor supplies to a unit that reads it.

use std::borrow::Cow;

use crate::base::id::UnitId;
use crate::host::errors::one_line;
use crate::job::manifest::dependency::{IfMissing, Wanted};
use crate::job::manifest::output_pattern::matches;
use crate::job::{Job, JobState};
use crate::unit::replica::{Output, Replica};
use crate::unit::results::is_kept;
use crate::unit::{FailReason, UnitState, WorkUnit};

/// Maximum number of output names listed in an error message.
const NAMES_MAX: usize = 5;

/// A predecessor's contribution to a unit's inputs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Supply<'a> {
    /// These outputs. There are none if the unit only waits for it, or gathers and it was skipped.
    Files(Vec<Cow<'a, Output>>),
    /// Nothing, for this reason, but the unit runs without it.
    Gap(String),
    /// Nothing, so the unit is not needed.
    Skip,
    /// Nothing, so the unit fails with this message.
    Missing(String),
    /// The predecessor has not ended.
    Pending {
        /// Whether it still has its earlier result.
        has_result: bool,
    },
}

/// Decides what the unit `index` of `job` supplies. `unit` is its row, if it has one.
#[must_use]
pub fn supply<'a>(
    wanted: &Wanted<'_>,
    job: &Job,
    index: u32,
    unit: Option<&'a WorkUnit>,
) -> Supply<'a> {
    let (id, dependency) = (job.id.unit(index), wanted.dependency);
    let failed = |message| match dependency.if_missing {
        IfMissing::Omit => Supply::Gap(message),
        IfMissing::Fail | IfMissing::Skip => Supply::Missing(message),
    };
    // The error bound of a job with a confidence holds only once its audits are over.
    let is_verified = job.policy.confidence.is_none() || job.state == JobState::Finished;
    let has_result = unit.and_then(WorkUnit::result).is_some();
    let is_unstarted = !has_result && unit.is_none_or(WorkUnit::is_waiting);
    match unit.map(|unit| (unit, &unit.state)) {
        Some((unit, UnitState::Done { .. })) if is_verified => outputs(wanted, unit),
        Some((_, UnitState::Failed { reason: FailReason::Input { message } })) => {
            failed(message.clone())
        }
        Some((_, UnitState::Failed { reason })) => failed(format!(
            "it depends on unit {id}, which failed: {}",
            one_line(&reason.stored_text())
        )),
        Some((_, UnitState::Skipped { .. })) if job.workflow.is_dependent => skipped(wanted, id),
        _ if job.state == JobState::Cancelled => Supply::Missing(cancelled_message(id)),
        _ if job.is_stopped() && (is_unstarted || unit.is_some_and(WorkUnit::is_skipped)) => {
            match job.workflow.stop.as_ref().is_some_and(|stop| stop.hits > 0) {
                true => skipped(wanted, id),
                false => failed(stopped_message(job)),
            }
        }
        _ => Supply::Pending { has_result },
    }
}

fn outputs<'a>(wanted: &Wanted<'_>, unit: &'a WorkUnit) -> Supply<'a> {
    let (files, dependency) = (unit.wanted_outputs(wanted), wanted.dependency);
    if !files.is_empty() {
        return Supply::Files(if dependency.is_control { Vec::new() } else { files });
    }
    let names = unit.result().into_iter().flat_map(Replica::outputs).take(NAMES_MAX);
    let names: Vec<String> = names.map(|it| format!("`{}`", it.name)).collect();
    let names = if names.is_empty() { "nothing".to_owned() } else { names.join(", ") };
    let message = format!(
        "it depends on `{}` of unit {}, which did not write that file; it wrote {names}",
        wanted.output, unit.id
    );
    match dependency.if_missing {
        IfMissing::Fail => Supply::Missing(message),
        IfMissing::Skip if !dependency.gathers() => Supply::Skip,
        IfMissing::Skip | IfMissing::Omit => Supply::Gap(message),
    }
}

fn skipped(wanted: &Wanted<'_>, id: UnitId) -> Supply<'static> {
    if !wanted.is_named() {
        Supply::Missing(format!("it depends on unit {id}, which was skipped"))
    } else if wanted.dependency.gathers() || wanted.dependency.if_missing == IfMissing::Omit {
        Supply::Files(Vec::new())
    } else {
        Supply::Skip
    }
}

/// The failure message for a unit that depends on a cancelled job.
pub(crate) fn cancelled_message(predecessor: UnitId) -> String {
    let job = predecessor.job;
    format!("it depends on job {job}, which was cancelled; `manyhands retry {job}` resumes both")
}

/// The failure message for a unit that needs a removed output which cannot be restored.
pub(crate) fn irreproducible_message(predecessor: UnitId) -> String {
    format!(
        "it depends on a removed temporary output of unit {predecessor}, and computing that again \
         gave other bytes; submit the file with --fresh"
    )
}

/// The failure message for a unit that depends on a job which has too many failures.
pub(crate) fn stopped_message(job: &Job) -> String {
    format!("it depends on job {}, which stopped because units failed (`stop.failures`)", job.id)
}

impl WorkUnit {
    /// Whether it is not needed.
    #[must_use]
    pub fn is_skipped(&self) -> bool {
        matches!(self.state, UnitState::Skipped { .. })
    }

    /// Whether it has failed, but not for lack of an input.
    pub(crate) fn has_own_failure(&self) -> bool {
        let UnitState::Failed { reason } = &self.state else { return false };
        !matches!(reason, FailReason::Input { .. })
    }

    /// The outputs of its [`result`](Self::result) that a reader wants.
    #[must_use]
    pub fn wanted_outputs(&self, wanted: &Wanted<'_>) -> Vec<Cow<'_, Output>> {
        if !wanted.is_pattern() {
            return self.output(&wanted.output).into_iter().collect();
        }
        let outputs = self.result().into_iter().flat_map(Replica::outputs);
        wanted.select(outputs.map(Cow::Borrowed), |output| &output.name)
    }

    /// Whether its [`result`](Self::result) has an output that matches `pattern`.
    #[must_use]
    pub fn wrote(&self, pattern: &str) -> bool {
        let mut outputs = self.result().into_iter().flat_map(Replica::outputs);
        outputs.any(|output| is_kept(output) && matches(pattern, &output.name))
    }

    /// The index of the unit to read in its place, if it is the end of a trajectory that stopped.
    #[must_use]
    pub fn stand_in(&self, wanted: &Wanted<'_>) -> Option<u32> {
        let UnitState::Skipped { last } = self.state else { return None };
        last.filter(|_| wanted.is_named() && wanted.dependency.reads_last_generation())
    }
}
