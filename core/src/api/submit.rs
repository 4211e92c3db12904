//! The commands that create jobs.

use crate::base::digest::Digest;
use crate::base::id::JobId;
use crate::base::key::{Key, Signature};
use crate::base::time::Timestamp;
use crate::host::browser;
use crate::job::manifest::Manifest;
use crate::job::order::Order;
use crate::job::result_index::ReuseState;
use crate::job::workflow::{Deferral, StopState, WorkflowState};
use crate::job::{Counts, Expiry, Job, JobState, Tally};

/// Submits a job. If the submitter has a job with the same manifest, that one is returned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Submit {
    /// The job's manifest.
    pub manifest: Manifest,
    /// The digest of the encoded manifest.
    pub digest: Digest,
    /// The scientist's key.
    pub submitter: Key,
    /// The scientist's signature, already verified by the driver.
    pub signature: Signature,
    /// The total size of the manifest and of the distinct blobs it names, measured by the driver.
    pub stored_bytes: u64,
    /// The settings that are not part of the manifest.
    pub options: SubmitOptions,
}

/// The settings of a job that do not affect its results.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SubmitOptions {
    /// Which earlier work it may use.
    pub reuse: ReuseMode,
    /// The jobs to read, in case the submitter has several with the same manifest.
    pub sources: Vec<JobId>,
    /// The entries of `outputs` that a unit need not write.
    pub optional: Vec<String>,
    /// The patterns of its temporary outputs.
    pub temporary: Vec<String>,
    /// Whether a later stage of its workflow reads it.
    pub is_read: bool,
    /// See [`ReuseState::adopted_seed`].
    pub adopted_seed: Option<u64>,
}

/// Which earlier work a submission may use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ReuseMode {
    /// An identical job.
    #[default]
    Job,
    /// An identical job, or else the indexed results of identical units.
    Units,
    /// None: it is always a new job.
    Fresh,
}

/// Gives a deferred stage its units.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Expand {
    /// The deferred stage.
    pub job: JobId,
    /// Its [revision](Deferral::revision) from before the results were read. The command is ignored
    /// if that has changed.
    pub revision: u32,
    /// What the results decide.
    pub expansion: Expansion,
}

/// The units of a deferred stage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Expansion {
    /// They are those of this job, whose options name only its sources.
    Job(Box<Submit>),
    /// There are none.
    Empty,
    /// They cannot be determined, for this reason.
    Failed(String),
}

impl Submit {
    /// The row of the job, before it is connected to other jobs.
    #[must_use]
    pub fn row(&self, id: JobId, now: Timestamp) -> Job {
        let Self { manifest, options, .. } = self;
        let draft = manifest.draft();
        let is_deferred = manifest.plan().is_some();
        let units_total = if is_deferred { 1 } else { manifest.units_total() };
        let is_dependent = is_deferred || !manifest.dependencies().is_empty();
        let stop = StopState { rule: manifest.stop().clone(), ..StopState::default() };
        let mut workflow = WorkflowState {
            is_dependent,
            generation_units: manifest.dependencies().generation_units().filter(|_| !is_deferred),
            temporary: options.temporary.clone(),
            stop: (!is_deferred && !stop.rule.is_empty()).then(|| Box::new(stop)),
            deferral: is_deferred.then(Box::<Deferral>::default),
            ..WorkflowState::default()
        };
        if !options.temporary.is_empty() && draft.policy.confidence.is_none() {
            workflow.temporary_until = workflow.temporary_end(units_total, options.is_read);
        }
        let restrictions = manifest.restrictions().resolve();
        Job {
            id,
            manifest: self.digest,
            submitter: self.submitter,
            signature: self.signature,
            name: draft.name.clone(),
            units_total,
            requirement: manifest.requirement(),
            policy: draft.policy,
            shape: if is_deferred { Default::default() } else { manifest.shape() },
            order: Order(None),
            file_axis: manifest.file_axis().filter(|_| !is_dependent),
            begun_ahead: 0,
            parts: 0,
            state: JobState::Open,
            counts: Counts { waiting: units_total, ..Counts::default() },
            tally: Tally::default(),
            stored_bytes: self.stored_bytes,
            submitted_at: now,
            ended_at: None,
            deleted_at: None,
            held_at: None,
            suits_browsers: manifest.allows_browsers()
                && !restrictions.is_confidential
                && !draft.app.kind.is_native()
                && suits_browsers(manifest),
            restrictions,
            withdrawals: Default::default(),
            expiry: Expiry::default(),
            reusing: None,
            reused: 0,
            reuse: ReuseState {
                adopted_seed: options.adopted_seed,
                ..ReuseState::new(manifest, &self.submitter)
            },
            optional_outputs: options.optional.clone(),
            workflow,
        }
    }
}

/// Whether no file is private, and the program with its largest set of inputs is small enough.
fn suits_browsers(manifest: &Manifest) -> bool {
    let largest = manifest.files().map(|file| file.bytes).max().unwrap_or(0);
    let has_own_files = manifest.files().count() > manifest.fixed_files().count();
    let first =
        manifest.draft().app.module_bytes.saturating_add(if has_own_files { largest } else { 0 });
    let bytes = manifest.fixed_files().fold(first, |sum, file| sum.saturating_add(file.bytes));
    bytes <= browser::TRANSFER_BYTES_MAX && manifest.files().all(|file| file.salt.is_none())
}
