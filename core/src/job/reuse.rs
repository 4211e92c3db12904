//! Decides which units of a job are the same computation as units of an earlier job.

use std::collections::BTreeSet;

use crate::base::digest::Digest;
use crate::base::id::JobId;
use crate::base::limits::REUSE_BATCH;
use crate::base::size::Size;
use crate::job::ReuseCursor;
use crate::job::manifest::matching::{GridMap, parameter_names};
use crate::job::manifest::{Draft, Manifest, Source, UnitSpec};
use crate::job::policy::Policy;

/// The maximum number of units that are searched for one batch.
const SEARCHED_MAX: u32 = 50_000;

/// Why no result of the source job is valid for the new job. Keys are those of the job file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Mismatch {
    /// A setting that affects every unit has changed.
    #[error("`{0}` differs between the two jobs, so their results may differ too")]
    Key(&'static str),
    /// The sweeps have different parameters.
    #[error("the names of the axes or table columns differ; only their values may change")]
    Parameters,
    /// A program can observe its memory limit.
    #[error(
        "`memory` differs, which can change a program's results; keep it at {}, and use `manyhands \
         retry --memory` for units that need more",
        Size(*.0)
    )]
    Memory(u64),
    /// A dependent unit's inputs are unknown when it is submitted.
    #[error("the results of units that read other units' outputs cannot be reused")]
    Dependent,
    /// The source's results may exceed the new limit.
    #[error("`limits.output` is lower than in the job whose results would be reused")]
    OutputLimit,
    /// The source's results were checked less strictly, or in another way.
    #[error(
        "the old job was not checked as strictly as this `quorum.size` or `confidence` requires"
    )]
    Assurance,
}

/// Checks everything that all units have in common.
///
/// # Errors
/// The first difference that rules reuse out.
pub fn check(source: &Manifest, target: &Manifest) -> Result<(), Mismatch> {
    if !source.dependencies().is_empty() || !target.dependencies().is_empty() {
        return Err(Mismatch::Dependent);
    }
    let (old, new) = (source.draft(), target.draft());
    let same = [
        ("seed", source.seed() == target.seed()),
        ("axis.stage", source.plan().is_none() && target.plan().is_none()),
        ("profile", old.app.profile == new.app.profile),
        ("module", (old.app.module, old.app.kind) == (new.app.module, new.app.kind)),
        ("args", old.args == new.args),
        ("env", old.env == new.env),
        ("private", old.secret == new.secret),
        ("input", inputs(old).eq(inputs(new))),
        ("stdin", old.stdin.as_ref().map(fixed) == new.stdin.as_ref().map(fixed)),
        ("outputs", BTreeSet::from_iter(&old.outputs) == BTreeSet::from_iter(&new.outputs)),
    ];
    if let Some((key, _)) = same.into_iter().find(|(_, is_same)| !is_same) {
        return Err(Mismatch::Key(key));
    }
    if parameter_names(&old.axes) != parameter_names(&new.axes) {
        return Err(Mismatch::Parameters);
    }
    if old.app.memory_bytes_max != new.app.memory_bytes_max {
        return Err(Mismatch::Memory(old.app.memory_bytes_max));
    }
    if old.policy.output_bytes_max > new.policy.output_bytes_max {
        return Err(Mismatch::OutputLimit);
    }
    if is_as_strict(&old.policy, &new.policy) { Ok(()) } else { Err(Mismatch::Assurance) }
}

fn inputs(draft: &Draft) -> impl Iterator<Item = (&str, Option<Digest>)> {
    draft.inputs.iter().map(|input| (input.path.as_str(), fixed(&input.source)))
}

fn fixed(source: &Source) -> Option<Digest> {
    match source {
        Source::Fixed(artefact) => Some(artefact.digest),
        Source::Axis(_) => None,
    }
}

/// Whether results that were verified under `old` meet `new`.
pub(crate) fn is_as_strict(old: &Policy, new: &Policy) -> bool {
    match (old.confidence, new.confidence) {
        (None, None) => old.quorum >= new.quorum,
        (Some(old), Some(new)) => {
            old.error_ppb <= new.error_ppb
                && old.hostile_ppm >= new.hostile_ppm
                && old.colluding_ppm >= new.colluding_ppm
        }
        (None, Some(_)) | (Some(_), None) => false,
    }
}

/// Maps the units of a job to equal units of a source job.
#[derive(Debug)]
pub struct ReuseMap {
    source: Manifest,
    target: Manifest,
    grid: GridMap,
}

impl ReuseMap {
    /// Builds the map.
    ///
    /// # Errors
    /// As [`check`].
    pub fn new(source: Manifest, target: Manifest) -> Result<Self, Mismatch> {
        check(&source, &target)?;
        let grid = GridMap::new(&source.draft().axes, &target.draft().axes);
        let grid = grid.ok_or(Mismatch::Parameters)?;
        // `check` has compared the fixed inputs, of which there may be thousands.
        Ok(Self {
            source: source.without_fixed_inputs(),
            target: target.without_fixed_inputs(),
            grid,
        })
    }

    /// The source's unit with the same parameters, arguments, environment and input files.
    #[must_use]
    pub fn source_of(&self, index: u32) -> Option<u32> {
        let other = self.grid.find(&self.source.draft().axes, &self.target.draft().axes, index)?;
        let (old, new) = (self.source.unit(other)?, self.target.unit(index)?);
        let is_same = old.args == new.args && old.env == new.env && files(&old).eq(files(&new));
        is_same.then_some(other)
    }

    /// The next batch of results to copy into `job`.
    #[must_use]
    pub fn batch(&self, job: JobId, from: ReuseCursor) -> CopyResults {
        let end = self.target.units_total().min(from.next.saturating_add(SEARCHED_MAX));
        let mut rest = from.next..end;
        let pairs = rest.by_ref().filter_map(|index| Some((index, self.source_of(index)?)));
        let pairs = pairs.take(REUSE_BATCH).collect();
        CopyResults { job, from, until: rest.start, pairs }
    }
}

/// A batch of results to copy. The engine stores no manifests, so the caller computes each batch
/// with a [`ReuseMap`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CopyResults {
    /// The receiving job.
    pub job: JobId,
    /// The job's cursor. The batch is ignored if the cursor has changed.
    pub from: ReuseCursor,
    /// The first unit after the batch.
    pub until: u32,
    /// Units of the job, each with the equal unit of the source; at most
    /// [`REUSE_BATCH`].
    pub pairs: Vec<(u32, u32)>,
}

fn files(unit: &UnitSpec) -> impl Iterator<Item = Digest> {
    unit.inputs.iter().map(|(_, file)| file).chain(&unit.stdin).map(|file| file.digest)
}
