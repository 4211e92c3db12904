//! Matches the axes of a stage with those of the stages and jobs that it reads.

use std::collections::BTreeSet;

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::dependency::{AxisMatch, Origin, Selection};
use manyhands_core::job::manifest::{Artefact, Axis, Dependency, Manifest, Values};
use toml::Spanned;

use crate::job_file::source::SourceText;
use crate::job_file::workflow_error::{WorkflowError, choices};
use crate::job_file::written::{Input, Written};
use crate::job_file::{JobFileError, axes};

/// The axes of a stage while its inputs are read.
pub(super) struct Grid<'a> {
    source: &'a SourceText,
    /// Its own axes, then those that it takes over.
    axes: Vec<Axis>,
    own: usize,
    /// The axis that counts generations.
    generations: Option<usize>,
    /// The axes whose files its units read.
    read: BTreeSet<String>,
}

impl<'a> Grid<'a> {
    pub(super) fn new(
        source: &'a SourceText,
        written: &Written,
        axes: Vec<Axis>,
    ) -> Result<Self, JobFileError> {
        let origins = written.origins();
        let mut generations: Option<usize> = None;
        for name in origins.iter().filter_map(|input| input.previous.as_ref()) {
            let found = position(source, ("previous", "this job"), &axes, name)?;
            if let Some(other) = generations.replace(found).filter(|other| *other != found) {
                let error = WorkflowError::TwoGenerationAxes(axes[other].name.clone());
                return Err(source.error(name.span(), error.into()));
            }
        }
        let inputs = written.input.iter().map(Spanned::get_ref).chain(&origins).map(|it| &it.axis);
        let read = inputs.chain(written.stdin.iter().map(|it| &it.get_ref().axis)).flatten();
        let read = read.map(|name| name.get_ref().clone()).collect();
        Ok(Self { source, own: axes.len(), axes, generations, read })
    }

    /// Which units of `producer` each unit reads. Takes over the axes that they share.
    pub(super) fn select(
        &mut self,
        written: &Spanned<Input>,
        producer: &Producer<'_>,
        is_first_only: bool,
    ) -> Result<Selection, JobFileError> {
        let (input, theirs) = (written.get_ref(), &producer.manifest.draft().axes);
        if let Some(pairs) = &input.pairs {
            let pairs: BTreeSet<(u32, u32)> = pairs.iter().copied().collect();
            return Ok(Selection::Listed {
                units_total: producer.manifest.units_total(),
                pairs: pairs.into_iter().collect(),
            });
        }
        let find = |key, name: &Spanned<String>| {
            position(self.source, (key, &producer.label), theirs, name)
        };
        let grouped = input.group_by.iter().flat_map(Spanned::get_ref);
        let grouped: Vec<usize> =
            grouped.map(|name| find("group_by", name)).collect::<Result<_, _>>()?;
        for (name, value) in &input.at {
            find("at", &Spanned::new(value.span(), name.clone()))?;
        }
        let gathers = input.gather || input.group_by.is_some();
        let mut matches = Vec::new();
        for (number, axis) in theirs.iter().enumerate() {
            matches.push(match input.at.get(&axis.name) {
                Some(value) => self.at(axis, value)?,
                None if gathers && !grouped.contains(&number) => {
                    AxisMatch::All(without_files(axis))
                }
                None => AxisMatch::Same(self.share(axis, is_first_only).ok_or_else(|| {
                    let error = WorkflowError::AxisConflict {
                        origin: producer.label.clone(),
                        axis: axis.name.clone(),
                    };
                    self.source.error(written.span(), error.into())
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

    fn at(&self, axis: &Axis, written: &Spanned<toml::Value>) -> Result<AxisMatch, JobFileError> {
        let value = axes::text(self.source, "input.at", written)?;
        let length = u32::try_from(axis.values.count()).unwrap_or(u32::MAX);
        let found = match (value.as_str(), &axis.values) {
            (_, Values::List(values))
                if let Some(found) = values.iter().position(|it| *it == value) =>
            {
                found.try_into().ok()
            }
            ("first", _) => Some(0),
            ("last", _) => length.checked_sub(1),
            _ => (0..length)
                .find(|position| axis.values.text((*position).into()).as_ref() == Some(&value)),
        };
        let unknown = || {
            self.source.error(
                written.span(),
                WorkflowError::UnknownValue { axis: axis.name.clone(), value }.into(),
            )
        };
        found.map(|position| AxisMatch::At { position, length }).ok_or_else(unknown)
    }

    /// The number of this stage's equal axis; `None` if it has a different one of that name.
    fn share(&mut self, theirs: &Axis, is_first_only: bool) -> Option<usize> {
        let Some(number) = self.axes.iter().position(|axis| axis.name == theirs.name) else {
            self.axes.push(if self.read.contains(&theirs.name) {
                theirs.clone()
            } else {
                without_files(theirs)
            });
            return Some(self.axes.len() - 1);
        };
        let is_pinned = is_first_only && self.generations == Some(number);
        (!is_pinned && without_files(&self.axes[number]) == without_files(theirs)).then_some(number)
    }

    /// The axes in their final order, to which the dependencies are adjusted.
    pub(super) fn finish(self, dependencies: &mut [Dependency]) -> Vec<Axis> {
        let others = (self.own..self.axes.len())
            .chain(0..self.own)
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
    (key, origin): (&'static str, &str),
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

/// The files on an axis.
pub(super) fn files(axis: &Axis) -> &[Artefact] {
    match &axis.values {
        Values::Files(files) => files,
        Values::List(_) | Values::Range { .. } | Values::Table(_) => &[],
    }
}

/// The axis with the names of its files in their place.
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
    /// What messages call it.
    pub(super) label: String,
    /// The default folder of its gathered outputs.
    pub(super) folder: String,
    pub(super) manifest: &'a Manifest,
    pub(super) digest: Digest,
}
