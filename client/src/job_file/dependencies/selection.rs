//! Matches the axes of a stage with those of the stages and jobs that it reads. An input *gathers*
//! an axis if one unit reads the outputs for all values of that axis.

use std::collections::BTreeSet;

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::dependency::{AxisMatch, Origin, Selection};
use manyhands_core::job::manifest::{Artefact, Axis, Dependency, Manifest, Values};
use toml::Spanned;

use crate::job_file::raw::{Input, RawJob};
use crate::job_file::source::SourceText;
use crate::job_file::workflow_error::{WorkflowError, choices};
use crate::job_file::{JobFileError, axes};

/// The axes of a stage, which grow as its inputs are resolved.
pub(super) struct StageAxes<'a> {
    source: &'a SourceText,
    /// The axes that the stage declares, followed by the inherited ones.
    axes: Vec<Axis>,
    declared_count: usize,
    /// The index of the axis that counts generations.
    generations: Option<usize>,
    /// The names of the axes whose files the stage's units read.
    input_axes: BTreeSet<String>,
}

impl<'a> StageAxes<'a> {
    pub(super) fn new(
        source: &'a SourceText,
        raw: &RawJob,
        axes: Vec<Axis>,
    ) -> Result<Self, JobFileError> {
        let origins = raw.origins();
        let mut generations: Option<usize> = None;
        for name in origins.iter().filter_map(|input| input.previous.as_ref()) {
            let index = position(source, "previous", "this job", &axes, name)?;
            if let Some(other) = generations.replace(index).filter(|other| *other != index) {
                let error = WorkflowError::TwoGenerationAxes(axes[other].name.clone());
                return Err(source.error(name.span(), error.into()));
            }
        }
        let inputs = raw.input.iter().map(Spanned::get_ref).chain(&origins).map(|it| &it.axis);
        let read = inputs.chain(raw.stdin.iter().map(|it| &it.get_ref().axis)).flatten();
        let input_axes = read.map(|name| name.get_ref().clone()).collect();
        Ok(Self { source, declared_count: axes.len(), axes, generations, input_axes })
    }

    /// Determines which units of `producer` each unit reads, and inherits the shared axes.
    pub(super) fn select(
        &mut self,
        raw: &Spanned<Input>,
        producer: &Producer<'_>,
        is_first_only: bool,
    ) -> Result<Selection, JobFileError> {
        let (input, producer_axes) = (raw.get_ref(), &producer.manifest.draft().axes);
        if let Some(pairs) = &input.pairs {
            let pairs: BTreeSet<(u32, u32)> = pairs.iter().copied().collect();
            return Ok(Selection::Listed {
                units_total: producer.manifest.units_total(),
                pairs: pairs.into_iter().collect(),
            });
        }
        let find = |key, name: &Spanned<String>| {
            position(self.source, key, &producer.label, producer_axes, name)
        };
        let grouped = input.group_by.iter().flat_map(Spanned::get_ref);
        let grouped: Vec<usize> =
            grouped.map(|name| find("group_by", name)).collect::<Result<_, _>>()?;
        for (name, value) in &input.at {
            find("at", &Spanned::new(value.span(), name.clone()))?;
        }
        let gathers = input.gather || input.group_by.is_some();
        let mut matches = Vec::new();
        for (number, axis) in producer_axes.iter().enumerate() {
            matches.push(match input.at.get(&axis.name) {
                Some(value) => self.pin(axis, value)?,
                None if gathers && !grouped.contains(&number) => {
                    AxisMatch::All(without_files(axis))
                }
                None => AxisMatch::Same(self.inherit(axis, is_first_only).ok_or_else(|| {
                    let error = WorkflowError::AxisConflict {
                        origin: producer.label.clone(),
                        axis: axis.name.clone(),
                    };
                    self.source.error(raw.span(), error.into())
                })?),
            });
        }
        // A gathering input has a folder even if it reads one unit.
        if gathers && !matches.iter().any(|it| matches!(it, AxisMatch::All(_))) {
            let values = Values::List(vec![String::new()]);
            matches.push(AxisMatch::All(Axis { name: "unit".to_owned(), values }));
        }
        Ok(Selection::Grid(matches))
    }

    fn pin(&self, axis: &Axis, raw: &Spanned<toml::Value>) -> Result<AxisMatch, JobFileError> {
        let value = axes::text(self.source, "input.at", raw)?;
        let length = u32::try_from(axis.values.count()).unwrap_or(u32::MAX);
        let index = match (value.as_str(), &axis.values) {
            (_, Values::List(values))
                if let Some(index) = values.iter().position(|it| *it == value) =>
            {
                index.try_into().ok()
            }
            ("first", _) => Some(0),
            ("last", _) => length.checked_sub(1),
            _ => (0..length)
                .find(|position| axis.values.text((*position).into()).as_ref() == Some(&value)),
        };
        let Some(position) = index else {
            let error = WorkflowError::UnknownValue { axis: axis.name.clone(), value };
            return Err(self.source.error(raw.span(), error.into()));
        };
        Ok(AxisMatch::At { position, length })
    }

    /// Returns the index of this stage's matching axis, inheriting it if necessary. Returns `None`
    /// if the stage has a different axis of the same name.
    fn inherit(&mut self, other: &Axis, is_first_only: bool) -> Option<usize> {
        let Some(number) = self.axes.iter().position(|axis| axis.name == other.name) else {
            let is_read = self.input_axes.contains(&other.name);
            self.axes.push(if is_read { other.clone() } else { without_files(other) });
            return Some(self.axes.len() - 1);
        };
        let is_pinned = is_first_only && self.generations == Some(number);
        (!is_pinned && without_files(&self.axes[number]) == without_files(other)).then_some(number)
    }

    /// Returns the axes in their final order, and updates the axis indices in `dependencies`.
    pub(super) fn finish(self, dependencies: &mut [Dependency]) -> Vec<Axis> {
        let others = (self.declared_count..self.axes.len())
            .chain(0..self.declared_count)
            .filter(|it| Some(*it) != self.generations);
        let order: Vec<usize> = self.generations.into_iter().chain(others).collect();
        for dependency in dependencies {
            let Origin::Stage { selection: Selection::Grid(matches), .. } = &mut dependency.origin
            else {
                continue;
            };
            for matched in matches {
                if let AxisMatch::Same(number) = matched {
                    *number = order.iter().position(|it| it == number).unwrap_or(*number);
                }
            }
        }
        order.into_iter().map(|number| self.axes[number].clone()).collect()
    }
}

fn position(
    source: &SourceText,
    key: &'static str,
    origin: &str,
    axes: &[Axis],
    name: &Spanned<String>,
) -> Result<usize, JobFileError> {
    axes.iter().position(|axis| axis.name == *name.get_ref()).ok_or_else(|| {
        let known = choices(axes.iter().map(|axis| axis.name.as_str()));
        let error = WorkflowError::UnknownAxis {
            key,
            origin: origin.to_owned(),
            name: name.get_ref().clone(),
            known,
        };
        source.error(name.span(), error.into())
    })
}

pub(super) fn files(axis: &Axis) -> &[Artefact] {
    match &axis.values {
        Values::Files(files) => files,
        Values::List(_) | Values::Range { .. } | Values::Table(_) => &[],
    }
}

/// Replaces an axis's files by their names.
fn without_files(axis: &Axis) -> Axis {
    match files(axis) {
        [] => axis.clone(),
        files => Axis {
            name: axis.name.clone(),
            values: Values::List(files.iter().map(|it| it.name.clone()).collect()),
        },
    }
}

/// A stage or job that an input reads.
pub(super) struct Producer<'a> {
    /// The name used in error messages.
    pub(super) label: String,
    /// The default folder of its gathered outputs.
    pub(super) folder: String,
    pub(super) manifest: &'a Manifest,
    pub(super) digest: Digest,
}
