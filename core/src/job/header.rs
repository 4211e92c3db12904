//! A workflow as one job: its header, and the sum of its stages.

use crate::base::id::JobId;
use crate::base::time::Timestamp;
use crate::job::result_index::ReuseState;
use crate::job::workflow::WorkflowState;
use crate::job::{Counts, Expiry, Job, JobState, Tally};

impl Job {
    /// The [header](Self::is_header) of a workflow whose last stage is this job. Its state is
    /// `Cancelled` once the workflow was cancelled, and otherwise `Finished`.
    #[must_use]
    pub fn header(&self, id: JobId, name: String, now: Timestamp) -> Self {
        Self {
            id,
            name,
            units_total: 0,
            begun_ahead: 0,
            parts: 0,
            state: JobState::Finished,
            counts: Counts::default(),
            tally: Tally::default(),
            stored_bytes: 0,
            submitted_at: now,
            ended_at: Some(now),
            held_at: None,
            reusing: None,
            reused: 0,
            reuse: ReuseState::default(),
            optional_outputs: Vec::new(),
            expiry: Expiry::default(),
            workflow: WorkflowState::default(),
            ..self.clone()
        }
    }

    /// Whether it still needs the jobs that it reads or has as stages, so that cancelling another
    /// workflow must spare them.
    #[must_use]
    pub fn is_active(&self) -> bool {
        !self.is_cancelled() && (self.is_header() || !self.is_ended())
    }

    /// The expansion of a deferred stage, unless the stage is being decided again.
    #[must_use]
    pub fn current_expansion(&self) -> Option<JobId> {
        self.workflow.deferral.as_ref().filter(|_| self.state == JobState::Finished)?.expansion
    }

    /// The name of the job, or of the workflow that has its number. A stage's name starts with
    /// that of its workflow.
    #[must_use]
    pub fn workflow_name(&self) -> &str {
        let is_stage = !self.is_header() && !self.workflow.stages.is_empty();
        self.name.rsplit_once('/').filter(|_| is_stage).map_or(&self.name, |(name, _)| name)
    }

    /// The name of a stage within its workflow.
    #[must_use]
    pub fn stage_name(&self) -> &str {
        self.name.rsplit('/').next().unwrap_or_default()
    }

    /// The row of this workflow, with the state and the totals of its `stages`.
    #[must_use]
    pub fn summary(&self, stages: &[Self]) -> Self {
        let sum = |count: fn(Counts) -> u32| {
            stages.iter().map(|it| count(it.visible_counts())).fold(0, u32::saturating_add)
        };
        let counts = Counts {
            waiting: sum(|it| it.waiting),
            open: sum(|it| it.open),
            validated: sum(|it| it.validated),
            done: sum(|it| it.done),
            failed: sum(|it| it.failed),
            cancelled: sum(|it| it.cancelled),
            skipped: sum(|it| it.skipped),
        };
        let state = self.summary_state(stages);
        let is_ended = matches!(state, JobState::Finished | JobState::Cancelled);
        let ended_at = stages.iter().chain([self]).map(|it| it.ended_at).max().flatten();
        let ended_at = ended_at.filter(|_| is_ended);
        let is_fetched = |it: &Self| it.counts.done == 0 || it.expiry.fetched_end == it.ended_at;
        let fetched_end = ended_at.filter(|_| stages.iter().all(is_fetched));
        let open = || stages.iter().filter(|it| !it.is_ended());
        Self {
            name: self.workflow_name().to_owned(),
            units_total: counts.total(),
            state,
            counts,
            policy: open().next().unwrap_or(self).policy,
            stored_bytes: stages.iter().map(|it| it.stored_bytes).fold(0, u64::saturating_add),
            ended_at,
            held_at: open().map(|it| it.held_at).min().flatten(),
            reused: stages.iter().map(|it| it.reused).fold(0, u32::saturating_add),
            expiry: Expiry { fetched_end, ..self.expiry },
            workflow: WorkflowState { stop: None, ..self.workflow.clone() },
            ..self.clone()
        }
    }

    /// A cancelled workflow does not wait for the stages that keep running for another one.
    fn summary_state(&self, stages: &[Self]) -> JobState {
        let is_cancelled = self.is_header() && self.is_cancelled();
        let mut open = stages.iter().filter(|it| !it.is_ended());
        if open.clone().any(|it| !it.is_cancelled()) && !is_cancelled {
            JobState::Open
        } else if open.any(Self::is_cancelled) {
            JobState::Cancelling { next: 0 }
        } else if is_cancelled || stages.iter().any(Self::is_cancelled) {
            JobState::Cancelled
        } else {
            JobState::Finished
        }
    }
}
