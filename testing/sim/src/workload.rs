//! The ground truth about the simulated jobs: each unit's cost, and its correct and wrong results.
//!
//! Nothing is computed. A result is a digest that encodes its *variant*: the truth, or one of many
//! lies. The engine only compares digests, but the simulator can decode what the engine accepted.

use std::collections::BTreeMap;
use std::sync::Arc;

use manyhands_core::api::command::{Outcome, Submit};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{JobId, UnitId};
use manyhands_core::base::key::{Key, Signature};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::credit;
use manyhands_core::internal::NATIVE_PROFILE;
use manyhands_core::job::manifest::dependency::{AxisMatch, Origin, Selection};
use manyhands_core::job::manifest::{
    AppVersion, Axis, Dependency, Draft, Manifest, ManifestError, Values, profile,
};
use manyhands_core::unit::WorkUnit;
use manyhands_core::unit::replica::{CheckpointRef, Output, Replica, Usage};

#[doc(hidden)]
pub use crate::compat::{replayed, resumed, said};
use crate::random::{hash, hashed_fraction, scaled};
use crate::scenario::JobPlan;

/// The key of the scientist who submits all jobs.
pub const SCIENTIST: Key = Key([7; 32]);

/// The number of steps in a resumable program, so a step is a thousandth of its progress.
pub const STEPS: u64 = 1_000;

/// The size of every checkpoint.
pub const CHECKPOINT_BYTES: u64 = 1_000_000;

/// The sandbox profile of jobs whose units are independent.
pub const PROFILE: u32 = 1;

const OUTPUT_NAME: &str = "answer";
const OUTPUT_BYTES: u64 = 1_000;
const MEMORY_BYTES: u64 = 1 << 26;

/// Identifies a unit's correct result or one particular wrong result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Variant(u32);

impl Variant {
    /// The correct result.
    pub const TRUTH: Self = Self(0);

    /// A lie that differs from this variant.
    #[must_use]
    pub fn other(self) -> Self {
        Self(self.0 ^ (1 << 31))
    }

    /// The lie with the given number. Lies with the same number agree.
    #[must_use]
    pub fn lie(number: u32) -> Self {
        Self(number.saturating_add(1))
    }
}

/// The jobs of a run.
#[derive(Clone, Debug)]
pub struct Workload {
    jobs: Vec<JobPlan>,
    /// The digest of each job's manifest.
    digests: Vec<Digest>,
    /// The manifests, which all hosts share. An entry is `None` if its plan is invalid.
    manifests: Vec<Option<Arc<Manifest>>>,
}

impl Workload {
    /// Creates the workload for jobs that are submitted in the given order.
    #[must_use]
    pub fn new(jobs: &[JobPlan]) -> Self {
        let digests = (0..jobs.len() as u64).map(manifest_digest).collect();
        let parse = |(index, plan)| Some(Arc::new(submission(index, plan).ok()?.manifest));
        let manifests = jobs.iter().enumerate().map(parse).collect();
        Self { jobs: jobs.to_vec(), digests, manifests }
    }

    /// The scenario's plan for a job.
    ///
    /// # Panics
    /// If the job is not part of the workload.
    #[must_use]
    pub fn plan(&self, job: JobId) -> &JobPlan {
        &self.jobs[job_index(job)]
    }

    /// The number of jobs.
    #[must_use]
    pub fn count(&self) -> usize {
        self.jobs.len()
    }

    /// The digest of a job's manifest.
    #[must_use]
    pub fn manifest(&self, job: JobId) -> Digest {
        self.digests[job_index(job)]
    }

    /// The job whose manifest has this digest.
    pub(crate) fn find_job(&self, manifest: &Digest) -> Option<JobId> {
        let index = self.digests.iter().position(|digest| digest == manifest)?;
        Some(JobId(index as u64 + 1))
    }

    pub(crate) fn parsed_manifest(&self, job: JobId) -> Option<Arc<Manifest>> {
        self.manifests[job_index(job)].clone()
    }

    /// The command that submits the job at `index`, including its dependencies.
    pub(crate) fn submission(&self, index: usize) -> Result<Submit, ManifestError> {
        let plan = &self.jobs[index];
        let previous = self.digests[index.saturating_sub(1)];
        let submit = submission(index, plan)?;
        let manifest = submit.manifest.with_dependencies(dependencies(plan, previous))?;
        Ok(Submit { digest: self.digests[index], manifest, ..submit })
    }

    /// Gives new manifest digests to the jobs from `index` on.
    pub(crate) fn revise_from(&mut self, index: usize) {
        self.digests.iter_mut().skip(index).for_each(|digest| *digest = Digest::of(&digest.0));
    }

    /// The most recently submitted job, or else the first. A host with a work buffer is given this
    /// job's true mean run time, which favours the BOINC model.
    pub(crate) fn newest_job(&self, now: Timestamp) -> &JobPlan {
        let is_submitted = |job: &&JobPlan| job.submit_at.span() <= now.since(Timestamp(0));
        self.jobs.iter().take_while(is_submitted).last().unwrap_or(&self.jobs[0])
    }

    /// The CPU time of a unit on a host of speed 1.
    #[must_use]
    pub fn cost(&self, unit: UnitId) -> Span {
        let plan = self.plan(unit.job);
        let deviation = 2.0 * hashed_fraction(&[1, unit.job.0, unit.index.into()]) - 1.0;
        let sweep_factor = plan.sweep.map_or(1.0, |sweep| sweep.factor(unit.index, plan.units));
        let factor = sweep_factor * (1.0 + plan.spread.get() * deviation);
        scaled(plan.cost.span(), factor).max(Span(1))
    }

    /// A unit's work count, which is worth one micro-credit per millisecond on a host of speed 1.
    fn work(&self, unit: UnitId) -> u64 {
        self.cost(unit).0.saturating_mul(credit::WORK_PER_MICRO_CREDIT)
    }

    /// Whether the program itself fails on the unit.
    #[must_use]
    pub fn fails(&self, unit: UnitId) -> bool {
        let share = self.plan(unit.job).failing.get();
        hashed_fraction(&[2, unit.job.0, unit.index.into()]) < share
    }

    /// The outcome that a host reports for `variant` after `cpu` of CPU time. The reported usage is
    /// multiplied by `inflation`.
    #[must_use]
    pub fn outcome(&self, unit: UnitId, variant: Variant, cpu: Span, inflation: f64) -> Outcome {
        let cpu = scaled(cpu, inflation);
        let usage = Usage {
            cpu_ms: cpu.0,
            wall_ms: cpu.0,
            memory_bytes_peak: MEMORY_BYTES,
            work: scaled(Span(self.work(unit)), inflation).0,
            steps: STEPS,
            ..Default::default()
        };
        let digest = digest(unit, variant);
        if variant == Variant::TRUTH && self.fails(unit) {
            return Outcome::AppError { error: digest, message: "division by zero".into(), usage };
        }
        Outcome::Success { outputs: vec![Output::blob(OUTPUT_NAME, digest, OUTPUT_BYTES)], usage }
    }

    /// Whether the unit has a canonical result that is not the correct one.
    #[must_use]
    pub fn is_wrong(&self, unit: &WorkUnit) -> bool {
        unit.canonical().is_some_and(|canonical| result_variant(canonical) != Some(Variant::TRUTH))
    }
}

/// The variant of a replica's result, if it has one.
#[must_use]
pub fn result_variant(replica: &Replica) -> Option<Variant> {
    if replica.app_error().is_some() {
        return Some(Variant::TRUTH);
    }
    replica.outputs().first().map(|output| decode_variant(&output.digest))
}

/// The checkpoint after `step` steps of a run that leads to `variant`.
#[must_use]
pub fn checkpoint(unit: UnitId, step: u64, variant: Variant) -> CheckpointRef {
    let mut digest = digest(unit, variant);
    let state_hash = state_hash(unit, step, variant);
    digest.0[16..24].copy_from_slice(&step.to_le_bytes());
    CheckpointRef { digest, step, bytes: CHECKPOINT_BYTES, state_hash }
}

/// The outcome of a replay that stops mid-run at `step`: the state hash and the checkpoint.
#[must_use]
pub fn replay_state(unit: UnitId, step: u64, variant: Variant) -> Outcome {
    let state = checkpoint(unit, step, variant);
    Outcome::Replayed { state_hash: state.state_hash, state: Some(state) }
}

/// The state hash after `step` steps. A lie has the correct states up to a pseudo-random step.
fn state_hash(unit: UnitId, step: u64, variant: Variant) -> Digest {
    let wrong_from = 1 + hash(&[6, unit.job.0, unit.index.into(), variant.0.into()]) % STEPS;
    let variant = if step < wrong_from { Variant::TRUTH } else { variant };
    let mut state = digest(unit, variant);
    state.0[16..24].copy_from_slice(&step.to_le_bytes());
    state
}

/// The variant that resuming from a checkpoint produces.
#[must_use]
pub fn checkpoint_result(checkpoint: &CheckpointRef) -> Variant {
    decode_variant(&checkpoint.digest)
}

/// The command that submits a job, without its dependencies.
///
/// # Errors
/// If the plan does not yield a valid manifest.
pub fn submission(index: usize, plan: &JobPlan) -> Result<Submit, ManifestError> {
    let range = |count: u32| Values::Range { start: 1, end: count.into(), step: 1 };
    // The fastest-changing axis is always named `n`.
    let counts = plan.axes();
    let names = ["m", "n"].into_iter().skip(2_usize.saturating_sub(counts.len()));
    let axis = |(name, count): (&str, u32)| Axis { name: name.to_owned(), values: range(count) };
    let axes: Vec<Axis> = names.zip(counts).map(axis).collect();
    let is_dependent = plan.generations > 0 || plan.fan_in() > 0;
    let draft = Draft {
        name: format!("job {index}"),
        description: String::new(),
        app: AppVersion {
            module: Digest([1; 32]),
            module_bytes: 1_000,
            kind: plan.kind(),
            memory_bytes_max: MEMORY_BYTES,
            profile: match plan.cores {
                Some(_) => NATIVE_PROFILE,
                None if is_dependent => profile::DEPENDENT,
                None => PROFILE,
            },
        },
        args: axes.iter().map(|axis| format!("{{{}}}", axis.name)).collect(),
        env: BTreeMap::new(),
        inputs: Vec::new(),
        stdin: None,
        outputs: vec![OUTPUT_NAME.to_owned()],
        axes,
        policy: plan.policy(),
        secret: None,
    };
    let digest = manifest_digest(index as u64);
    let manifest = Manifest::new(draft)?;
    let submitter = SCIENTIST;
    let signature = Signature([0; 64]);
    Ok(Submit {
        manifest,
        digest,
        submitter,
        signature,
        stored_bytes: 0,
        options: Default::default(),
    })
}

/// The inputs that a job's units depend on. `previous` is the previous job's manifest digest.
fn dependencies(plan: &JobPlan, previous: Digest) -> Vec<Dependency> {
    let values = Values::Range { start: 1, end: plan.fan_in().into(), step: 1 };
    let grid = vec![AxisMatch::Same(0), AxisMatch::All(Axis { name: "part".to_owned(), values })];
    let selection = Selection::Grid(grid);
    let stage = Origin::Stage { manifest: previous, selection, is_first_only: false };
    let origins = [
        (plan.generations, Origin::Previous { first: None, gathered: Vec::new() }, "state"),
        (plan.fan_in(), stage, "parts"),
    ];
    let used = origins.into_iter().filter(|(count, ..)| *count > 0);
    let output = || OUTPUT_NAME.to_owned();
    used.map(|(_, origin, path)| Dependency::new(origin, output(), Some(path.into()))).collect()
}

fn job_index(job: JobId) -> usize {
    usize::try_from(job.0).unwrap_or(usize::MAX).wrapping_sub(1)
}

/// The initial manifest digest of the job at `index`.
fn manifest_digest(index: u64) -> Digest {
    Digest::of(&hash(&[3, index]).to_le_bytes())
}

/// The digest of a result. It starts with the variant, for `decode_variant`.
fn digest(unit: UnitId, variant: Variant) -> Digest {
    let mut bytes = [0; 32];
    bytes[..4].copy_from_slice(&variant.0.to_le_bytes());
    bytes[4..12].copy_from_slice(&unit.job.0.to_le_bytes());
    bytes[12..16].copy_from_slice(&unit.index.to_le_bytes());
    Digest(bytes)
}

fn decode_variant(digest: &Digest) -> Variant {
    let [a, b, c, d, ..] = digest.0;
    Variant(u32::from_le_bytes([a, b, c, d]))
}
