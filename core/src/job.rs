//! Jobs: what a scientist submits.
//!
//! A [`manifest`] describes every unit of a job, and includes its [`policy`] and [`requirement`].
//! The engine stores one [`Job`] row, however many units there are. [`reuse`], [`output_layout`]
//! and [`retention`] deal with a job's results.

pub mod file_axis;
pub mod machine_limit;
pub mod manifest;
pub mod order;
pub mod output_layout;
pub mod policy;
pub mod private;
pub mod raised_limits;
pub mod requirement;
pub mod retention;
pub mod reuse;
pub mod shape;
pub mod workflow;

use crate::base::counter;
use crate::base::digest::Digest;
use crate::base::id::{HostId, JobId};
use crate::base::key::{Key, Signature};
use crate::base::time::Timestamp;
use crate::job::file_axis::FileAxis;
use crate::job::order::Order;
use crate::job::policy::Policy;
use crate::job::raised_limits::RaisedLimits;
use crate::job::requirement::{Kind, Requirement};
use crate::job::shape::Shape;
use crate::job::workflow::WorkflowState;

/// What the engine needs to know of a manifest, and how far the job has come.
///
/// The manifest itself is a blob that workers fetch by its digest. Units that no host was ever
/// given have no rows and are only counted; the next one is [`Job::fresh_next`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Job {
    /// Its number.
    pub id: JobId,
    /// The manifest's name for good: submitting the same one again finds this job.
    pub manifest: Digest,
    /// Who submitted it, and may cancel it.
    pub submitter: Key,
    /// The submitter's signature of the manifest.
    pub signature: Signature,
    /// The manifest's name for people.
    pub name: String,
    /// How many units it has, 1 to [`UNITS_MAX`](crate::base::limits::UNITS_MAX).
    pub units_total: u32,
    /// What its units need of a host.
    pub requirement: Requirement,
    /// How its units are replicated and bounded.
    pub policy: Policy,
    /// How long the axes of its grid are.
    pub shape: Shape,
    /// In which order its units are begun.
    pub order: Order,
    /// Which of its units read the same file, if they read files of their own and share them.
    pub file_axis: Option<FileAxis>,
    /// Units that were given before the order came to them, and to which it has not come yet: those that hosts had
    /// chosen themselves, and those that went to a host for their file.
    pub begun_ahead: u32,
    /// On the word of how many hosts its answers rest: so many [parts](crate::trust::job_stats::HostJobStats) are not empty.
    pub parts: u32,
    /// Where it is in its life.
    pub state: JobState,
    /// Units by state; they add up to `units_total`.
    pub counts: Counts,
    /// Replicas by what became of them.
    pub tally: Tally,
    /// What it holds at the coordinator: its manifest, the blobs that this names, and everything that hosts wrote for it, each
    /// unit's blobs counted once. Of a job from before this was counted, only what came since.
    pub stored_bytes: u64,
    /// When it was submitted.
    pub submitted_at: Timestamp,
    /// When its last unit ended.
    pub ended_at: Option<Timestamp>,
    /// When it was deleted: nobody finds it since, nothing of it is computed again, and its files are no more. The rows of
    /// its units stay, because credit and standing rest on them.
    pub deleted_at: Option<Timestamp>,
    /// Since when it is on hold. A hold ends with the job.
    pub held_at: Option<Timestamp>,
    /// Set while results are being copied from another job.
    pub reusing: Option<ReuseCursor>,
    /// How many of its done units have a result that was copied from another job.
    pub reused: u32,
    /// What retention knows about it.
    pub expiry: Expiry,
    /// Whether its files are public and small enough for a browser. Not of a job of an earlier release.
    pub suits_browsers: bool,
    /// How it is connected to other jobs.
    pub workflow: WorkflowState,
}

/// What [`retention`] records about an ended job.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Expiry {
    /// The job's `ended_at` when all its results were last fetched. A job that is reopened ends at
    /// another time, and so counts as unfetched again.
    pub fetched_end: Option<Timestamp>,
    /// The announced time of its deletion.
    pub announced_for: Option<Timestamp>,
}

/// How far results have been copied from another job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReuseCursor {
    /// The job that has the results.
    pub source: JobId,
    /// The first unit of the receiving job that has not been looked up yet.
    pub next: u32,
}

/// Where a job is in its life.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JobState {
    /// Its units are handed out.
    Open,
    /// Every unit has an answer; audits that are owed are drawn, some at a time.
    Settling(Settling),
    /// Nothing more is handed out; the units in flight are being taken back, some at a time.
    Cancelling {
        /// The first index that was not looked at yet.
        next: u32,
    },
    /// Nothing new is handed out; the units that failed or were cancelled are being opened again, some at a time.
    Retrying {
        /// The first index that was not looked at yet.
        next: u32,
        /// Higher limits for the failed units.
        raised: RaisedLimits,
    },
    /// Every unit was done, failed or cancelled.
    Cancelled,
    /// Every unit is done or failed.
    Finished,
}

/// How far the audits that are owed at the end of a job were drawn. Each host's untested answers are
/// gone through once, and each is chosen with probability `owed / unseen` (Knuth, *The Art of
/// Computer Programming*, volume 2, algorithm S).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Settling {
    /// Whose answers are gone through; before the first host's, 0.
    pub host: HostId,
    /// The first index that was not looked at yet.
    pub next: u32,
    /// How many audits are still to be drawn of this host.
    pub owed: u32,
    /// From how many answers.
    pub unseen: u32,
}

/// Units of a job by state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Not given to a host yet. They have no row, unless they are blocked or released.
    pub waiting: u32,
    /// Given to at least one host, without a canonical replica yet.
    pub open: u32,
    /// With a canonical replica, whose outputs the job does not have yet.
    pub validated: u32,
    /// With outputs.
    pub done: u32,
    /// Without outputs, and no more tries.
    pub failed: u32,
    /// Taken back before they had an answer.
    pub cancelled: u32,
}

/// Replicas of a job by what became of them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// Leased, ever.
    pub leased: u32,
    /// Of those, leased to newcomers, to be compared.
    pub compared: u32,
    /// Found valid.
    pub valid: u32,
    /// Found invalid.
    pub invalid: u32,
    /// Units whose answer was taken back, as often as that was.
    pub reopened: u32,
}

impl Job {
    /// Whether a browser tab may compute its units. No tab is believed alone under a confidence,
    /// and no anonymous tab under a quorum of one.
    #[must_use]
    pub fn admits_browser(&self, is_anonymous: bool) -> bool {
        let is_checked = self.policy.quorum > 1 || !is_anonymous;
        self.suits_browsers && self.policy.confidence.is_none() && is_checked
    }

    /// Whether no replica is handed out for now: it is on hold, or results are being copied.
    #[must_use]
    pub fn is_paused(&self) -> bool {
        self.held_at.is_some() || self.reusing.is_some()
    }

    /// The index of the unit to which the order has come, if there is one that no host was ever given. It may be one
    /// that was begun ahead of the order, which is then passed over.
    #[must_use]
    pub fn fresh_next(&self) -> Option<u32> {
        let nth = self.order_at();
        (self.counts.waiting > 0).then(|| self.order.index(nth, self.units_total))
    }

    /// An estimate of how many more replicas it needs.
    #[must_use]
    pub fn replicas_left(&self) -> u32 {
        let units = self.counts.waiting.saturating_add(self.counts.open);
        units.saturating_mul(self.policy.quorum.into())
    }

    /// So many units of the order were begun or passed over.
    #[must_use]
    pub fn order_at(&self) -> u32 {
        let begun = counter::minus(self.units_total, self.counts.waiting);
        counter::minus(begun, self.begun_ahead)
    }

    /// Few units from this index on were begun, or none.
    #[must_use]
    pub fn begun_until(&self) -> u32 {
        match (self.order, self.order_at()) {
            _ if self.workflow.is_dependent => self.units_total,
            (Order(None), in_order) if self.begun_ahead <= in_order => in_order,
            (Order(_), _) => self.units_total,
        }
    }

    /// While all its units are gone through: the first index whose unit was not looked at yet, if any.
    #[must_use]
    pub fn sweep_next(&self) -> Option<u32> {
        match self.state {
            JobState::Cancelling { next } | JobState::Retrying { next, .. } => {
                (next < self.units_total).then_some(next)
            }
            JobState::Open | JobState::Settling(_) | JobState::Cancelled | JobState::Finished => {
                None
            }
        }
    }

    /// Whether it may have disputes: its program has steps, and an answer that is denied must lead.
    /// Where a quorum counts, an answer that differs costs one copy, and a dispute more than that.
    #[must_use]
    pub fn may_have_disputes(&self) -> bool {
        let has_steps = match self.requirement.kind {
            Kind::Step => true,
            Kind::Command => false,
        };
        has_steps && self.policy.confidence.is_some()
    }

    /// Whether its scientist took it back: its answers are left as they are.
    #[must_use]
    pub fn is_taken_back(&self) -> bool {
        match self.state {
            JobState::Cancelling { .. } | JobState::Cancelled => true,
            JobState::Open
            | JobState::Settling(_)
            | JobState::Retrying { .. }
            | JobState::Finished => false,
        }
    }

    /// Whether every unit has ended. One may still be opened again, and then the job is, too.
    #[must_use]
    pub fn is_ended(&self) -> bool {
        match self.state {
            JobState::Open
            | JobState::Settling(_)
            | JobState::Cancelling { .. }
            | JobState::Retrying { .. } => false,
            JobState::Cancelled | JobState::Finished => true,
        }
    }
}

impl Counts {
    /// Units whose state is final.
    #[must_use]
    pub fn ended(&self) -> u32 {
        self.done.saturating_add(self.failed).saturating_add(self.cancelled)
    }

    /// All units.
    #[must_use]
    pub fn total(&self) -> u32 {
        let live = self.waiting.saturating_add(self.open).saturating_add(self.validated);
        live.saturating_add(self.ended())
    }
}

impl Job {
    /// Whether other units may read its units.
    #[must_use]
    pub fn has_dependents(&self) -> bool {
        self.workflow.generation_units.is_some() || !self.workflow.readers.is_empty()
    }

    /// A job that reads this one or has it as a stage, so that it must not be deleted.
    #[must_use]
    pub fn needed_by(&self) -> Option<JobId> {
        self.workflow.member_of.iter().chain(&self.workflow.readers).next().copied()
    }

    /// Whether an output of a unit is temporary.
    #[must_use]
    pub fn is_temporary(&self, index: u32, output: &str) -> bool {
        let WorkflowState { temporary, temporary_until, .. } = &self.workflow;
        index < *temporary_until
            && temporary.iter().any(|it| manifest::kept::stands_for(it, output))
    }

    /// Whether its dependent units may be released or failed: it is not cancelled or being retried.
    #[must_use]
    pub fn may_release(&self) -> bool {
        matches!(self.state, JobState::Open | JobState::Finished)
    }

    /// Whether it has finished, with outputs for all units.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.state == JobState::Finished && self.counts.done == self.units_total
    }
}
