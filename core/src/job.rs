//! Jobs: what a scientist submits.
//!
//! A [`manifest`] describes every unit of a job, and includes its [`policy`] and [`requirement`].
//! The engine stores one [`Job`] row, however many units there are. [`reuse`], [`output_layout`]
//! and [`retention`] deal with a job's results.

pub mod file_axis;
mod header;
pub mod machine_limit;
pub mod manifest;
pub(crate) mod native;
pub mod order;
pub mod output_layout;
pub mod policy;
pub mod private;
pub mod raised_limits;
pub mod requirement;
pub(crate) mod restrictions;
pub mod result_index;
pub mod retention;
pub mod reuse;
pub mod shape;
pub mod stage;
pub(crate) mod withdrawal;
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
use crate::job::restrictions::Restrictions;
use crate::job::result_index::ReuseState;
use crate::job::shape::Shape;
use crate::job::withdrawal::Withdrawals;
use crate::job::workflow::WorkflowState;

/// A job's stored row: the parts of the manifest that the engine needs, and the job's progress.
///
/// The manifest itself is a blob that workers fetch by digest. Units that were never leased have no
/// rows and are only counted; the next one is [`Job::fresh_next`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Job {
    /// The id.
    pub id: JobId,
    /// The manifest's digest. If the submitter sends the same manifest again, they get this job.
    pub manifest: Digest,
    /// The key of the submitter, who may cancel the job.
    pub submitter: Key,
    /// The submitter's signature of the manifest.
    pub signature: Signature,
    /// The job's display name.
    pub name: String,
    /// The number of units, 1 to [`UNITS_MAX`](crate::base::limits::UNITS_MAX), or 0 for a
    /// [workflow's header](Job::is_header).
    pub units_total: u32,
    /// The requirements that a host must meet.
    pub requirement: Requirement,
    /// The verification settings and per-unit limits.
    pub policy: Policy,
    /// The lengths of its grid's axes.
    pub shape: Shape,
    /// The order in which its units start.
    pub order: Order,
    /// The axis of input files that several units share, if any.
    pub file_axis: Option<FileAxis>,
    /// The number of started units that `order` has not reached yet: self-assigned units, and units
    /// that went to a host that had their file.
    pub begun_ahead: u32,
    /// The number of hosts with non-empty [`HostJobStats`](crate::trust::job_stats::HostJobStats).
    pub parts: u32,
    /// The lifecycle state.
    pub state: JobState,
    /// Units by state; they add up to `units_total`.
    pub counts: Counts,
    /// Replicas by outcome.
    pub tally: Tally,
    /// Storage used on the coordinator: the manifest, its blobs and all outputs, with each unit's
    /// blobs counted once. For jobs that predate this counter, only later additions are included.
    pub stored_bytes: u64,
    /// When it was submitted.
    pub submitted_at: Timestamp,
    /// When its last unit ended.
    pub ended_at: Option<Timestamp>,
    /// When it was deleted. A deleted job is not listed or recomputed, and its files are removed.
    /// Its unit rows remain, because credit and trust depend on them.
    pub deleted_at: Option<Timestamp>,
    /// When the job was put on hold. A hold ends with the job.
    pub held_at: Option<Timestamp>,
    /// Set while results are being copied from another job.
    pub reusing: Option<ReuseCursor>,
    /// How many of its done units have a result that was copied from another job.
    pub reused: u32,
    /// How it takes part in the automatic reuse of results.
    pub reuse: ReuseState,
    /// The entries of its `outputs` that a unit need not write.
    pub optional_outputs: Vec<String>,
    /// The state that the retention policy tracks.
    pub expiry: Expiry,
    /// Whether its files are public and small enough for a browser. False for jobs of earlier
    /// releases.
    pub suits_browsers: bool,
    /// Which hosts may compute it, and who may learn about it.
    pub restrictions: Restrictions,
    /// Why results that it had have changed since.
    pub withdrawals: Withdrawals,
    /// How it is connected to other jobs.
    pub workflow: WorkflowState,
}

/// The state of an ended job that [`retention`] tracks.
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

/// A job's lifecycle state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JobState {
    /// The job's units are being leased.
    Open,
    /// Every unit has a result, and the outstanding audits are being drawn in batches.
    Settling(Settling),
    /// No more replicas are leased, and running units are being cancelled in batches.
    Cancelling {
        /// The next unit index to process.
        next: u32,
    },
    /// No new units start, and failed or cancelled units are being reopened in batches.
    Retrying {
        /// The next unit index to process.
        next: u32,
        /// Higher limits for the failed units.
        raised: RaisedLimits,
    },
    /// Every unit was done, failed or cancelled.
    Cancelled,
    /// Every unit is done or failed.
    Finished,
}

/// Progress of drawing a job's final audits. One pass over each host's unchecked results selects
/// each with probability `owed / unseen` (Knuth, *The Art of Computer Programming*, volume 2,
/// algorithm S).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Settling {
    /// The host whose results are being scanned; 0 before the first host.
    pub host: HostId,
    /// The next unit index to process.
    pub next: u32,
    /// The number of audits still to draw for this host.
    pub owed: u32,
    /// The number of its results still to scan.
    pub unseen: u32,
}

/// Units of a job by state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Not leased yet. They have no row, unless they are blocked or released.
    pub waiting: u32,
    /// Leased at least once, but without a canonical result yet.
    pub open: u32,
    /// With a canonical result, whose outputs are not yet stored with the job.
    pub validated: u32,
    /// Finished, with stored outputs.
    pub done: u32,
    /// Ended without outputs.
    pub failed: u32,
    /// Cancelled before they had a result.
    pub cancelled: u32,
    /// Not needed, because of other units' results.
    pub skipped: u32,
}

/// A job's replicas, counted by outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// All replicas that were ever leased.
    pub leased: u32,
    /// Replicas leased to hosts on probation, for comparison only.
    pub compared: u32,
    /// Found valid.
    pub valid: u32,
    /// Found invalid.
    pub invalid: u32,
    /// How often a unit's result was withdrawn.
    pub reopened: u32,
}

impl Job {
    /// Whether a browser tab may compute its units. Jobs with a confidence exclude all tabs, and
    /// jobs with a quorum of one exclude anonymous tabs, because a single result may be accepted.
    #[must_use]
    pub fn admits_browser(&self, is_anonymous: bool) -> bool {
        let is_checked = self.policy.quorum > 1 || !is_anonymous;
        self.suits_browsers && self.policy.confidence.is_none() && is_checked
    }

    /// Whether leasing is paused: the job is on hold, results are being copied, or the results that
    /// decided its units are in doubt.
    #[must_use]
    pub fn is_paused(&self) -> bool {
        let is_copying = self.reusing.is_some() || self.reuse.is_copying;
        self.held_at.is_some() || is_copying || self.workflow.is_stale
    }

    /// Whether this row only gives a workflow its number and name. It has no units, and the
    /// manifest of the workflow's last stage.
    #[must_use]
    pub fn is_header(&self) -> bool {
        self.units_total == 0
    }

    /// Whether results are being looked up for its units, or passed on to them.
    #[must_use]
    pub fn is_updating(&self) -> bool {
        self.reuse.is_copying || self.workflow.updates > 0
    }

    /// Whether a condition of its `stop` holds, so that no more units start.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        self.workflow.stop.as_ref().is_some_and(|stop| stop.is_met())
    }

    /// The units by state, where those that a stopped job will not start count as skipped.
    #[must_use]
    pub fn visible_counts(&self) -> Counts {
        let Counts { waiting, skipped, .. } = self.counts;
        match self.is_stopped() {
            true => Counts { waiting: 0, skipped: skipped + waiting, ..self.counts },
            false => self.counts,
        }
    }

    /// Whether no unit is left to compute.
    #[must_use]
    pub fn is_exhausted(&self) -> bool {
        self.visible_counts().ended() == self.units_total
    }

    /// The scope under which it has results that the index of results lacks. The results of a job
    /// with a confidence count only after its audits.
    #[must_use]
    pub fn unindexed_scope(&self) -> Option<Digest> {
        let is_verified = self.policy.confidence.is_none() || self.state == JobState::Finished;
        let is_due = self.reuse.results != self.reuse.indexed && self.deleted_at.is_none();
        self.reuse.scope.filter(|_| is_due && is_verified)
    }

    /// The index of the next unit in `order`, if any unit was never leased. The caller skips that
    /// unit if it started ahead of the order.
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

    /// The position in `order`: the number of units that were started or skipped.
    #[must_use]
    pub fn order_at(&self) -> u32 {
        let started = counter::minus(self.units_total, self.counts.waiting);
        counter::minus(started, self.started_ahead())
    }

    /// An upper bound on the indices of nearly all started units.
    #[must_use]
    pub fn begun_until(&self) -> u32 {
        match (self.order, self.order_at()) {
            _ if self.workflow.is_dependent => self.units_total,
            (Order(None), in_order) if self.started_ahead() <= in_order => in_order,
            (Order(_), _) => self.units_total,
        }
    }

    /// The next unit index to process while the job is being cancelled or retried.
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

    /// Whether bisection applies: the program has steps, and the job has a confidence. Under a
    /// quorum, a differing result costs one more replica, which is cheaper than a dispute.
    #[must_use]
    pub fn may_have_disputes(&self) -> bool {
        self.requirement.kind == Kind::Step && self.policy.confidence.is_some()
    }

    /// Whether the job was cancelled or is being cancelled. Its results are no longer rechecked.
    #[must_use]
    pub fn is_cancelled(&self) -> bool {
        match self.state {
            JobState::Cancelling { .. } | JobState::Cancelled => true,
            JobState::Open
            | JobState::Settling(_)
            | JobState::Retrying { .. }
            | JobState::Finished => false,
        }
    }

    /// Whether every unit has ended. Reopening a unit reopens the job.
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

    /// Whether other units may read its units.
    #[must_use]
    pub fn has_dependents(&self) -> bool {
        self.workflow.generation_units.is_some() || !self.workflow.readers.is_empty()
    }

    /// A job that prevents this job's deletion, because it reads this job or has it as a stage.
    #[must_use]
    pub fn needed_by(&self) -> Option<JobId> {
        self.workflow.member_of.iter().chain(&self.workflow.readers).next().copied()
    }

    /// Whether an output of a unit is temporary, in a job whose outputs have no placeholders.
    #[must_use]
    pub fn is_temporary(&self, index: u32, output: &str) -> bool {
        self.workflow.temporary_outputs(None, index)(output)
    }

    /// Whether its dependent units may be released or failed: it is not cancelled or being retried.
    #[must_use]
    pub fn may_release(&self) -> bool {
        matches!(self.state, JobState::Open | JobState::Finished)
    }

    /// Whether it has finished, with outputs for all units that are needed.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        let Counts { done, skipped, .. } = self.visible_counts();
        self.state == JobState::Finished && done + skipped == self.units_total
    }
}

impl Counts {
    /// Units whose state is final.
    #[must_use]
    pub fn ended(&self) -> u32 {
        [self.failed, self.cancelled, self.skipped].into_iter().fold(self.done, u32::saturating_add)
    }

    /// All units.
    #[must_use]
    pub fn total(&self) -> u32 {
        let live = self.waiting.saturating_add(self.open).saturating_add(self.validated);
        live.saturating_add(self.ended())
    }
}
