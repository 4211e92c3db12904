//! The description of a job: a pure value that says what every one of its units is.
//!
//! A [`Draft`] is what somebody wrote; a [`Manifest`] is one that was checked. Its units are never
//! listed: unit `i` is computed from the manifest by anyone who holds it, so a job of ten million
//! units is as small as its grid is simple.

pub mod artefact;
pub mod axis;
mod check;
pub mod dependency;
pub mod draft;
pub mod error;
pub mod kept;
pub(crate) mod matching;
pub mod profile;
mod seed;
pub mod table;
pub mod template;
pub mod unit;

pub use artefact::{AppVersion, Artefact, Input, Source};
pub use axis::{Axis, Values};
pub use dependency::{Dependencies, Dependency};
pub use draft::Draft;
pub use error::ManifestError;
pub use table::Table;
pub use template::Template;
pub use unit::{UnitSpec, unit_seed};

use crate::base::digest::Digest;
use crate::base::limits::{COMPILE_BYTES_A_BYTE, MEMORY_BYTES_MAX};
use crate::job::file_axis::FileAxis;
use crate::job::private::{InputKey, JobSecret};
use crate::job::requirement::Requirement;
use crate::job::shape::Shape;

/// A description of a job that was checked: every unit of it can be computed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Manifest {
    draft: Draft,
    args: Vec<Template>,
    env: Vec<(String, Template)>,
    units_total: u32,
    seed: Option<seed::Seed>,
    dependencies: Dependencies,
    allows_browsers: bool,
}

impl Manifest {
    /// Checks a draft.
    ///
    /// # Errors
    /// The first field that is wrong, with what was found and what is allowed.
    pub fn new(draft: Draft) -> Result<Self, ManifestError> {
        check::plain_fields(&draft)?;
        let units_total = check::grid(&draft.axes)?;
        let (args, env) = (check::args(&draft)?, check::env(&draft)?);
        check::sources(&draft)?;
        check::privacy(&draft)?;
        check::profile(&draft)?;
        draft.policy.check()?;
        Ok(Self {
            draft,
            args,
            env,
            units_total,
            seed: None,
            dependencies: Dependencies::default(),
            allows_browsers: true,
        })
    }

    /// Sets the inputs that units take from other units.
    ///
    /// # Errors
    /// If they do not fit the rest of the manifest, or exceed a limit.
    pub fn with_dependencies(self, list: Vec<Dependency>) -> Result<Self, ManifestError> {
        let dependencies = Dependencies::new(self.lengths().collect(), list)?;
        if !dependencies.is_empty() {
            dependency::against_draft(&dependencies, &self.draft)?;
        }
        Ok(Self { dependencies, ..self })
    }

    /// The inputs that units take from other units.
    #[must_use]
    pub fn dependencies(&self) -> &Dependencies {
        &self.dependencies
    }

    /// The files that are named one by one, as inputs of all units or of the first generation.
    pub fn fixed_files(&self) -> impl Iterator<Item = &Artefact> {
        let own = self.draft.inputs.iter().map(|input| &input.source).chain(&self.draft.stdin);
        let firsts = self.dependencies.list().iter().filter_map(Dependency::first);
        own.chain(firsts).filter_map(|source| match source {
            Source::Fixed(file) => Some(file),
            Source::Axis(_) => None,
        })
    }

    /// All files that the manifest names, but for the program.
    pub fn files(&self) -> impl Iterator<Item = &Artefact> {
        self.fixed_files().chain(self.draft.axes.iter().flat_map(|axis| match &axis.values {
            Values::Files(files) => files.as_slice(),
            Values::List(_) | Values::Range { .. } | Values::Table(_) => &[],
        }))
    }

    /// Sets the job's seed; see [`unit_seed`](Self::unit_seed).
    ///
    /// # Errors
    /// If workers of the manifest's profile do not support a seed.
    pub fn with_seed(self, seed: Option<u64>) -> Result<Self, ManifestError> {
        let (profile, needed) = (self.draft.app.profile, profile::SEEDED);
        if seed.is_some() && profile < needed {
            return Err(ManifestError::Profile { profile, need: "a seed", needed });
        }
        Ok(Self { seed: seed.map(|seed| seed::Seed::new(seed, &self.draft.axes)), ..self })
    }

    /// Sets whether browser tabs may compute the job. Only the coordinator needs to know, so this
    /// is submitted beside the encoding: the digest stays, and released workers can read it.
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
        match &self.seed {
            Some(seed) => seed.of_unit(&axis::positions(&self.draft.axes, index)),
            None => unit_seed(digest, index),
        }
    }

    /// Drops the inputs that all units share.
    pub(crate) fn without_fixed_inputs(mut self) -> Self {
        self.draft.inputs.retain(|input| !input.source.is_fixed());
        self
    }

    /// What was written.
    #[must_use]
    pub fn draft(&self) -> &Draft {
        &self.draft
    }

    /// How many units there are, 1 to [`UNITS_MAX`](crate::base::limits::UNITS_MAX).
    #[must_use]
    pub fn units_total(&self) -> u32 {
        self.units_total
    }

    /// What every unit needs of a host.
    #[must_use]
    pub fn requirement(&self) -> Requirement {
        let AppVersion { kind, memory_bytes_max, profile, module_bytes, .. } = self.draft.app;
        // Jobs of the first profile go on to need what they did.
        let compiling = match profile::has_working_folder(profile) {
            true => module_bytes.saturating_mul(COMPILE_BYTES_A_BYTE),
            false => 0,
        };
        let memory_bytes_max = memory_bytes_max.max(compiling).min(MEMORY_BYTES_MAX);
        Requirement { kind, memory_bytes_max, profile }
    }

    /// How long the axes of the grid are.
    #[must_use]
    pub fn shape(&self) -> Shape {
        Shape::new(self.lengths())
    }

    fn lengths(&self) -> impl Iterator<Item = u32> {
        // Their product is a number of units, which is far smaller.
        self.draft.axes.iter().map(|axis| u32::try_from(axis.values.count()).unwrap_or(u32::MAX))
    }

    /// Which units read the same file, if files are on an axis and more than one unit reads each. Of several such axes,
    /// the one with the largest files.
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

    /// What unit `index` is, without the inputs from its predecessors; `None` if there is no such
    /// unit.
    #[must_use]
    pub fn unit(&self, index: u32) -> Option<UnitSpec> {
        let Self { draft, args, env, dependencies, .. } = self;
        (index < self.units_total).then(|| unit::spec(draft, args, env, dependencies, index))
    }

    /// The first unit that has these values, by the names of axes and columns.
    ///
    /// # Errors
    /// The first name and value that no unit has.
    pub fn find<'a>(&self, wanted: &'a [(String, String)]) -> Result<u32, &'a (String, String)> {
        unit::find(&self.draft.axes, wanted)
    }

    /// Whether the job keeps the file that a program wrote at `path`, below `/out` or in its working folder.
    #[must_use]
    pub fn keeps(&self, path: &str) -> bool {
        self.draft.outputs.iter().any(|written| self.stands_for(written, path))
    }

    /// Whether `written`, one of `outputs`, stands for the file at `path`.
    #[must_use]
    pub fn stands_for(&self, written: &str, path: &str) -> bool {
        if profile::has_working_folder(self.draft.app.profile) {
            kept::stands_for(written, path)
        } else {
            written == path
        }
    }
}

#[cfg(test)]
mod tests;
