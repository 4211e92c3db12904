//! Derives the specification of one unit from a manifest.

use std::borrow::Cow;
use std::collections::BTreeMap;

use super::artefact::{Artefact, Input, Source};
use super::axis::{Axis, positions, texts};
use super::dependency::Dependencies;
use super::draft::Draft;
use super::parameters::{self, Parameters};
use super::profile;
use super::template::Template;
use crate::base::digest::Digest;
use crate::job::private::Salt;

/// Everything that a worker needs to run one unit, apart from the program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnitSpec {
    /// Its position in the grid.
    pub index: u32,
    /// The name and value of each parameter, in axis order. A table has one parameter per column.
    pub values: Vec<(String, String)>,
    /// The arguments, without the program's name.
    pub args: Vec<String>,
    /// Environment variables, in addition to the defaults.
    pub env: Vec<(String, String)>,
    /// Paths under `/in`, each with its blob.
    pub inputs: Vec<(String, Artefact)>,
    /// For the first of `inputs`: whether all units have that file at that path.
    pub is_common: Vec<bool>,
    /// The standard input, if it is not empty.
    pub stdin: Option<Artefact>,
    /// The patterns of the outputs to keep, with their placeholders filled.
    pub outputs: Vec<String>,
}

impl UnitSpec {
    /// Adds a file at `path`, or as the standard input.
    pub fn add_input(&mut self, path: Option<String>, file: Artefact) {
        match path {
            Some(path) => self.inputs.push((path, file)),
            None => self.stdin = Some(file),
        }
    }

    /// The salts of the private inputs, in input order, with the standard input last.
    pub fn salts(&self) -> impl Iterator<Item = Salt> {
        self.inputs.iter().map(|(_, artefact)| artefact).chain(&self.stdin).filter_map(|it| it.salt)
    }
}

/// The seed of all randomness inside a unit: all of its replicas get the same seed.
#[must_use]
pub fn unit_seed(manifest: &Digest, index: u32) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_derive_key("manyhands 2026 seed of a work unit v1");
    hasher.update(manifest.as_bytes()).update(&index.to_le_bytes());
    hasher.finalize().into()
}

/// The parts of a manifest from which its units derive.
#[derive(Clone, Copy)]
pub(super) struct Recipe<'a> {
    pub(super) draft: &'a Draft,
    pub(super) args: &'a [Template],
    pub(super) env: &'a [(String, Template)],
    pub(super) dependencies: &'a Dependencies,
}

impl<'a> Recipe<'a> {
    /// Builds the specification of unit `index`, which must exist. `dependent` has the paths of its
    /// inputs from predecessors.
    pub(super) fn spec(self, index: u32, dependent: &[&str]) -> UnitSpec {
        let grid = positions(&self.draft.axes, index);
        let texts = texts(&grid);
        let env = self.env.iter().map(|(name, value)| (name.clone(), value.fill(&texts)));
        let mut unit = UnitSpec {
            index,
            args: Vec::new(),
            env: env.collect(),
            inputs: Vec::new(),
            is_common: Vec::new(),
            stdin: None,
            outputs: self
                .draft
                .outputs
                .iter()
                .map(|it| self.fill(it, &texts).into_owned())
                .collect(),
            values: named_values(&self.draft.axes, &texts),
        };
        for Input { path, source } in &self.draft.inputs {
            if let Some(file) = file(source, &grid) {
                let filled = self.fill(path, &texts).into_owned();
                unit.is_common.push(source.is_fixed() && filled == *path);
                unit.inputs.push((filled, file.clone()));
            }
        }
        for (path, source) in self.other_inputs(index) {
            if let Some(file) = file(source, &grid) {
                unit.add_input(path.map(|it| self.fill(it, &texts).into_owned()), file.clone());
            }
        }
        let own = unit.inputs.iter().map(|(path, _)| path.as_str());
        let paths: Vec<&str> = own.chain(dependent.iter().copied()).collect();
        let args = self.args.iter().flat_map(|arg| arg.expand(&texts, &paths)).collect();
        UnitSpec { args, ..unit }
    }

    /// The standard input, and what the first generation reads in place of a predecessor's output.
    pub(super) fn other_inputs(
        self,
        index: u32,
    ) -> impl Iterator<Item = (Option<&'a str>, &'a Source)> {
        let is_first = self.dependencies.generation_units().is_some_and(|units| index < units);
        let list = if is_first { self.dependencies.list() } else { &[] };
        let firsts = list.iter().filter_map(|it| Some((it.path.as_deref(), it.first()?)));
        self.draft.stdin.iter().map(|stdin| (None, stdin)).chain(firsts)
    }

    /// Fills the placeholders of a path or pattern, if the profile has them.
    pub(super) fn fill<'t>(self, text: &'t str, values: &Parameters<'_>) -> Cow<'t, str> {
        match self.draft.app.profile >= profile::PIPELINE {
            true => parameters::fill(text, values),
            false => Cow::Borrowed(text),
        }
    }
}

/// The file that `source` gives to the unit at these positions.
pub(super) fn file<'a>(source: &'a Source, grid: &[(&'a Axis, u64)]) -> Option<&'a Artefact> {
    match source {
        Source::Fixed(artefact) => Some(artefact),
        Source::Axis(name) => grid.iter().find_map(|(axis, position)| axis.file(name, *position)),
    }
}

/// Finds the first unit with these parameter values. The error is the first unmatched pair.
pub(super) fn find<'a>(
    axes: &[Axis],
    values: &'a [(String, String)],
) -> Result<u32, &'a (String, String)> {
    let unknown = |(name, _): &&(String, String)| {
        !axes.iter().any(|axis| axis.name == *name || axis.titles().any(|title| title == *name))
    };
    if let Some(pair) = values.iter().find(unknown) {
        return Err(pair);
    }
    let mut index = 0;
    for axis in axes {
        let constraints: Vec<&(String, String)> = values
            .iter()
            .filter(|(name, _)| axis.name == *name || axis.titles().any(|title| title == *name))
            .collect();
        let has_value = |position: u64, (name, value): &(String, String)| {
            texts(&[(axis, position)]).get(name.as_str()) == Some(value)
        };
        let position = match constraints.as_slice() {
            [] => 0,
            [first, ..] => (0..axis.values.count())
                .find(|position| constraints.iter().all(|pair| has_value(*position, pair)))
                .ok_or(*first)?,
        };
        index = index * axis.values.count() + position;
    }
    // A validated manifest's unit count fits a `u32`.
    Ok(u32::try_from(index).unwrap_or(u32::MAX))
}

fn named_values(axes: &[Axis], texts: &BTreeMap<&str, String>) -> Vec<(String, String)> {
    let value = |name: &str| (name.to_owned(), texts.get(name).cloned().unwrap_or_default());
    axes.iter().flat_map(Axis::titles).map(value).collect()
}
