//! A job's manifest: an immutable value that defines all of its units.
//!
//! A [`Draft`] is unchecked, and a [`Manifest`] is validated. Units are computed from their index
//! instead of being listed, so a manifest of ten million units can be small.

pub mod artefact;
pub mod axis;
pub(crate) mod check;
pub mod dependency;
pub mod draft;
pub mod error;
mod fingerprint;
pub(crate) mod matching;
pub mod output_pattern;
pub mod parameters;
pub mod paths;
pub mod plan;
pub mod profile;
mod seed;
mod stop;
pub mod table;
pub mod template;
pub mod unit;

use std::borrow::Cow;
use std::collections::BTreeSet;

pub use artefact::{AppVersion, Artefact, Input, Source};
pub use axis::{Axis, Values};
pub use dependency::{Dependencies, Dependency};
pub use draft::Draft;
pub use error::{ManifestError, StageError};
#[doc(hidden)]
pub use output_pattern as kept;
pub use stop::Stop;
pub use table::Table;
pub use template::Template;
pub use unit::{UnitSpec, unit_seed};

use self::plan::StagePlan;
use self::unit::Recipe;
use crate::base::digest::Digest;
use crate::base::key::Key;
use crate::base::limits::{COMPILE_BYTES_PER_BYTE, MEMORY_BYTES_MAX};
use crate::job::file_axis::FileAxis;
use crate::job::private::{InputKey, JobSecret};
use crate::job::requirement::Requirement;
use crate::job::restrictions::RestrictionKeys;
use crate::job::shape::Shape;

/// A validated job description, from which every unit can be derived.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Manifest {
    draft: Draft,
    args: Vec<Template>,
    env: Vec<(String, Template)>,
    units_total: u32,
    seed: Option<seed::Seed>,
    dependencies: Dependencies,
    stop: Stop,
    role: Role,
    allows_browsers: bool,
    pub(crate) restrictions: RestrictionKeys,
}

/// How a manifest relates to an axis whose values an earlier stage writes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Role {
    /// It has no such axis.
    #[default]
    Plain,
    /// It is a *deferred stage*, whose units are only examples. The coordinator applies the plan
    /// once the values are verified.
    Deferred(Box<StagePlan>),
    /// It is the *expansion* of the deferred stage with this manifest digest.
    Expansion(Digest),
}

impl Manifest {
    /// Checks a draft.
    ///
    /// # Errors
    /// Names the first invalid field, its value and the allowed values.
    pub fn new(draft: Draft) -> Result<Self, ManifestError> {
        check::plain_fields(&draft)?;
        let units_total = check::grid(&draft.axes)?;
        let (args, env) = (check::args(&draft)?, check::env(&draft)?);
        check::sources(&draft)?;
        check::privacy(&draft)?;
        check::profile(&draft)?;
        check::native(&draft)?;
        draft.policy.check()?;
        Ok(Self {
            draft,
            args,
            env,
            units_total,
            seed: None,
            dependencies: Dependencies::default(),
            stop: Stop::default(),
            role: Role::Plain,
            allows_browsers: true,
            restrictions: RestrictionKeys::default(),
        })
    }

    /// Sets the inputs that units take from other units.
    ///
    /// # Errors
    /// If they do not fit the rest of the manifest, or exceed a limit.
    pub fn with_dependencies(self, list: Vec<Dependency>) -> Result<Self, ManifestError> {
        let mut dependencies = match self.draft.app.profile >= profile::PIPELINE {
            true => Dependencies::named(&self.draft.axes, list)?,
            false => Dependencies::new(self.lengths().collect(), list)?,
        };
        if !dependencies.is_empty() {
            dependencies.has_natural_order = self.draft.app.profile >= profile::NATURAL_ORDER;
            dependency::against_draft(&dependencies, &self.draft)?;
        }
        Ok(Self { dependencies, ..self })
    }

    /// The inputs that units take from other units.
    #[must_use]
    pub fn dependencies(&self) -> &Dependencies {
        &self.dependencies
    }

    /// Sets the conditions under which the job skips its remaining units.
    ///
    /// # Errors
    /// If they do not fit the rest of the manifest.
    pub fn with_stop(self, stop: Stop) -> Result<Self, ManifestError> {
        check::stop(&stop, &self.draft)?;
        Ok(Self { stop, ..self })
    }

    /// The conditions under which the job skips its remaining units.
    #[must_use]
    pub fn stop(&self) -> &Stop {
        &self.stop
    }

    /// Makes it a deferred stage, or an expansion of one.
    ///
    /// # Errors
    /// If its profile has neither, or the plan's axes are invalid.
    pub fn with_role(self, role: Role) -> Result<Self, ManifestError> {
        if role != Role::Plain {
            check::is_not_native(&self.draft)?;
            check::has_profile(&self.draft, profile::PIPELINE, "an axis from another stage")?;
        }
        if let Role::Deferred(plan) = &role {
            check::grid(&plan.axes)?;
        }
        Ok(Self { role, ..self })
    }

    /// Whether it is a deferred stage, or an expansion of one.
    #[must_use]
    pub fn role(&self) -> &Role {
        &self.role
    }

    /// The plan of a deferred stage.
    #[must_use]
    pub fn plan(&self) -> Option<&StagePlan> {
        if let Role::Deferred(plan) = &self.role { Some(plan) } else { None }
    }

    /// The manifest digests of the jobs that it reads.
    #[must_use]
    pub fn sources(&self) -> BTreeSet<Digest> {
        let planned = self.plan().into_iter().flat_map(StagePlan::sources);
        self.dependencies.list().iter().filter_map(Dependency::source).chain(planned).collect()
    }

    /// Whether some of its units may be skipped, which only readers with named inputs handle.
    #[must_use]
    pub fn may_skip(&self) -> bool {
        !self.stop.is_empty() || self.dependencies.is_named()
    }

    /// The files that are not on an axis: inputs of all units, or of the first generation.
    pub fn fixed_files(&self) -> impl Iterator<Item = &Artefact> {
        let sources = self.draft.inputs.iter().map(|input| &input.source).chain(&self.draft.stdin);
        let firsts = self.dependencies.list().iter().filter_map(Dependency::first);
        sources.chain(firsts).filter_map(|source| match source {
            Source::Fixed(file) => Some(file),
            Source::Axis(_) => None,
        })
    }

    /// All files that the manifest refers to, except the program.
    pub fn files(&self) -> impl Iterator<Item = &Artefact> {
        self.fixed_files().chain(self.draft.axes.iter().flat_map(|axis| axis.values.files()))
    }

    /// Sets the job's seed; see [`unit_seed`](Self::unit_seed).
    ///
    /// # Errors
    /// If workers of the manifest's profile do not support a seed.
    pub fn with_seed(self, seed: Option<u64>) -> Result<Self, ManifestError> {
        if seed.is_some() {
            check::has_profile(&self.draft, profile::SEEDED, "a seed")?;
        }
        Ok(Self { seed: seed.map(|seed| seed::Seed::new(seed, &self.draft.axes)), ..self })
    }

    /// Sets whether browser tabs may compute the job. Only the coordinator needs to know, so this
    /// is not part of the encoded manifest: the digest is unchanged, and older workers can still
    /// decode it.
    #[must_use]
    pub fn with_browsers(self, allows_browsers: bool) -> Self {
        Self { allows_browsers, ..self }
    }

    /// See [`with_browsers`](Self::with_browsers).
    #[must_use]
    pub fn allows_browsers(&self) -> bool {
        self.allows_browsers
    }

    /// The job's seed, if it has one.
    #[must_use]
    pub fn seed(&self) -> Option<u64> {
        self.seed.as_ref().map(|seed| seed.value)
    }

    /// The seed of a unit's random bytes and clock. It derives from the job's seed and the unit's
    /// parameters, or, without a seed, from `digest` (this manifest's) and `index`.
    #[must_use]
    pub fn unit_seed(&self, digest: &Digest, index: u32) -> [u8; 32] {
        self.explicit_seed(index).unwrap_or_else(|| unit_seed(digest, index))
    }

    /// The manifest with which results are indexed and looked up under an
    /// [adopted seed](crate::job::result_index::ReuseState::adopted_seed). No unit runs with it.
    pub(crate) fn with_adopted_seed(mut self, seed: Option<u64>) -> Self {
        if let Some(seed) = seed.filter(|_| self.seed.is_none()) {
            self.draft.app.profile = self.draft.app.profile.max(profile::SEEDED);
            self.seed = Some(seed::Seed::new(seed, &self.draft.axes));
        }
        self
    }

    /// Drops the inputs that all units share.
    pub(crate) fn without_fixed_inputs(mut self) -> Self {
        self.draft.inputs.retain(|input| !input.source.is_fixed());
        self
    }

    /// The draft from which the manifest was built.
    #[must_use]
    pub fn draft(&self) -> &Draft {
        &self.draft
    }

    /// The number of units, 1 to [`UNITS_MAX`](crate::base::limits::UNITS_MAX).
    #[must_use]
    pub fn units_total(&self) -> u32 {
        self.units_total
    }

    /// The requirements that a host must meet.
    #[must_use]
    pub fn requirement(&self) -> Requirement {
        let AppVersion { kind, memory_bytes_max, profile, module_bytes, .. } = self.draft.app;
        if kind.is_native() {
            return Requirement { kind, memory_bytes_max, profile };
        }
        // Jobs of the first profile keep the memory requirement with which they were released.
        let compile_bytes = match profile::has_working_folder(profile) {
            true => module_bytes.saturating_mul(COMPILE_BYTES_PER_BYTE),
            false => 0,
        };
        let memory_bytes_max = memory_bytes_max.max(compile_bytes).min(MEMORY_BYTES_MAX);
        Requirement { kind, memory_bytes_max, profile }
    }

    /// The lengths of the grid's axes.
    #[must_use]
    pub fn shape(&self) -> Shape {
        Shape::new(self.lengths())
    }

    fn lengths(&self) -> impl Iterator<Item = u32> {
        self.draft.axes.iter().map(Axis::length)
    }

    /// The axis of input files that several units share, if any. If there are several such axes,
    /// returns the axis with the largest files.
    #[must_use]
    pub fn file_axis(&self) -> Option<FileAxis> {
        self.draft.file_axis(self.units_total)
    }

    /// The keys of the private inputs of unit `index`, in the order of [`UnitSpec::salts`].
    #[must_use]
    pub fn input_keys(&self, secret: &JobSecret, index: u32) -> Vec<InputKey> {
        let unit = self.unit(index);
        unit.iter().flat_map(UnitSpec::salts).map(|salt| secret.key(&salt)).collect()
    }

    /// The specification of unit `index`, without inputs from predecessors; `None` if out of range.
    #[must_use]
    pub fn unit(&self, index: u32) -> Option<UnitSpec> {
        self.unit_reading(index, &[])
    }

    /// Like [`unit`](Self::unit), but `{input:…}` in arguments also lists these paths of inputs
    /// from predecessors.
    #[must_use]
    pub fn unit_reading(&self, index: u32, paths: &[&str]) -> Option<UnitSpec> {
        (index < self.units_total).then(|| self.recipe().spec(index, paths))
    }

    /// Fills the placeholders in entries of `outputs` with the parameters of unit `index`.
    #[must_use]
    pub fn fill_outputs<'a>(&self, patterns: &'a [String], index: u32) -> Cow<'a, [String]> {
        if !patterns.iter().any(|it| it.contains('{')) {
            return Cow::Borrowed(patterns);
        }
        let values = axis::texts(&axis::positions(&self.draft.axes, index));
        patterns.iter().map(|it| self.recipe().fill(it, &values).into_owned()).collect()
    }

    /// The patterns of the outputs that unit `index` keeps.
    #[must_use]
    pub fn outputs(&self, index: u32) -> Cow<'_, [String]> {
        self.fill_outputs(&self.draft.outputs, index)
    }

    /// The digest of what all units share: their submitter, program and common inputs. Only units
    /// of jobs with the same scope can have the same result.
    #[must_use]
    pub fn scope(&self, submitter: &Key) -> Digest {
        fingerprint::scope(&self.draft, submitter)
    }

    /// The digest of the arguments, environment, own inputs and output patterns of unit `index`.
    #[must_use]
    pub fn fingerprint(&self, index: u32) -> Digest {
        fingerprint::unit(self.recipe(), index)
    }

    /// The seed of unit `index`, if the job has one.
    #[must_use]
    pub fn explicit_seed(&self, index: u32) -> Option<[u8; 32]> {
        Some(self.seed.as_ref()?.of_unit(&axis::positions(&self.draft.axes, index)))
    }

    fn recipe(&self) -> Recipe<'_> {
        let Self { draft, args, env, dependencies, .. } = self;
        Recipe { draft, args, env, dependencies }
    }

    /// Finds the first unit with these `(name, value)` parameters.
    ///
    /// # Errors
    /// The first name and value that no unit has.
    pub fn find<'a>(&self, values: &'a [(String, String)]) -> Result<u32, &'a (String, String)> {
        unit::find(&self.draft.axes, values)
    }

    /// Whether the job's outputs include the file that a program wrote at `path`, below `/out` or
    /// in its working folder. If they have placeholders, use [`UnitSpec::outputs`] instead.
    #[must_use]
    pub fn keeps(&self, path: &str) -> bool {
        self.draft.outputs.iter().any(|pattern| self.pattern_matches(pattern, path))
    }

    /// The entries of `outputs` for which unit `index` wrote none of the files `names`, each with
    /// its placeholders filled. Those in `optional` are left out.
    #[must_use]
    pub fn unwritten(
        &self,
        index: u32,
        names: &[&str],
        optional: &[String],
    ) -> Vec<(&str, String)> {
        let exact: BTreeSet<&str> = names.iter().copied().collect();
        let is_written = |pattern: &str| {
            exact.contains(pattern) || names.iter().any(|name| self.pattern_matches(pattern, name))
        };
        let filled = self.outputs(index);
        let entries = self.draft.outputs.iter().zip(filled.iter());
        // A native job may list standard output, which is omitted if it is empty.
        let required = entries.filter(|(entry, _)| *entry != output_pattern::STDOUT);
        let missing = required.filter(|(entry, it)| !is_written(it) && !optional.contains(entry));
        missing.map(|(entry, filled)| (entry.as_str(), filled.clone())).collect()
    }

    /// Whether `pattern`, an entry of `outputs`, matches the file at `path`.
    #[must_use]
    pub fn pattern_matches(&self, pattern: &str, path: &str) -> bool {
        if profile::has_working_folder(self.draft.app.profile) {
            output_pattern::matches(pattern, path)
        } else {
            pattern == path
        }
    }
}

#[cfg(test)]
mod tests;
