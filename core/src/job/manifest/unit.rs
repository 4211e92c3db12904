//! Derives the specification of one unit from a manifest.

use std::collections::BTreeMap;

use super::artefact::{Artefact, Source};
use super::axis::{Axis, positions, texts};
use super::dependency::Dependencies;
use super::draft::Draft;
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
    /// The standard input, if it is not empty.
    pub stdin: Option<Artefact>,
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

/// Builds the specification of unit `index`, which must exist.
pub(super) fn spec(
    draft: &Draft,
    args: &[Template],
    env: &[(String, Template)],
    dependencies: &Dependencies,
    index: u32,
) -> UnitSpec {
    let grid = positions(&draft.axes, index);
    let texts: BTreeMap<&str, String> = texts(&grid);
    let artefact = |source: &Source| match source {
        Source::Fixed(artefact) => Some(artefact.clone()),
        Source::Axis(name) => {
            let (axis, position) = grid.iter().find(|(axis, _)| axis.name == *name)?;
            axis.values.artefact(*position).cloned()
        }
    };
    let inputs = draft.inputs.iter();
    let env = env.iter().map(|(name, value)| (name.clone(), value.fill(&texts)));
    let mut unit = UnitSpec {
        index,
        args: args.iter().map(|template| template.fill(&texts)).collect(),
        env: env.collect(),
        inputs: inputs.filter_map(|i| Some((i.path.clone(), artefact(&i.source)?))).collect(),
        stdin: draft.stdin.as_ref().and_then(artefact),
        values: named_values(&draft.axes, &texts),
    };
    if dependencies.generation_units().is_some_and(|units| index < units) {
        for dependency in dependencies.list() {
            if let Some(file) = dependency.first().and_then(artefact) {
                unit.add_input(dependency.path.clone(), file);
            }
        }
    }
    unit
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
