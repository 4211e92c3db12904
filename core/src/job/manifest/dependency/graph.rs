//! The edges of all dependencies of a job, within their limits.

use super::edges::{Edges, Reader};
use super::{Dependency, DependencyError, Origin, Selection};
use crate::base::limits::{DEPENDENCIES_MAX, EDGES_MAX, LISTED_EDGES_MAX};
use crate::job::manifest::axis::Axis;

/// A job's dependencies, checked and indexed in both directions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Dependencies {
    lengths: Vec<u32>,
    /// The job's axes, if its inputs are [named](Self::is_named).
    pub(super) axes: Option<Vec<Axis>>,
    pub(super) list: Vec<Dependency>,
    pub(super) edges: Vec<Edges>,
    /// Whether the outputs that match a pattern are in their natural order.
    pub(crate) has_natural_order: bool,
}

/// A unit whose outputs another unit reads through one dependency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Predecessor {
    /// The number of the dependency.
    pub dependency: usize,
    /// The unit's index in the dependency's job.
    pub unit: u32,
    /// Its position among the dependency's predecessors.
    pub(super) nth: u32,
    /// The index of the unit that reads it.
    pub(super) reader: u32,
}

impl Dependencies {
    /// Indexes the dependencies of a job whose axes have these lengths.
    ///
    /// # Errors
    /// If they do not fit the axes, or exceed a limit.
    pub fn new(lengths: Vec<u32>, list: Vec<Dependency>) -> Result<Self, DependencyError> {
        Self::index(lengths, None, list)
    }

    /// Like [`new`](Self::new), for a job with these axes and [named](Self::is_named) inputs.
    ///
    /// # Errors
    /// As [`new`](Self::new).
    pub fn named(axes: &[Axis], list: Vec<Dependency>) -> Result<Self, DependencyError> {
        Self::index(axes.iter().map(Axis::length).collect(), Some(axes), list)
    }

    fn index(
        lengths: Vec<u32>,
        axes: Option<&[Axis]>,
        list: Vec<Dependency>,
    ) -> Result<Self, DependencyError> {
        if list.is_empty() {
            return Ok(Self::default());
        }
        let mut reader =
            Reader { lengths: &lengths, axes: axes.unwrap_or_default(), joined_values: 0 };
        let edges = list.iter().map(|it| Edges::new(&mut reader, &it.origin));
        let edges = edges.collect::<Result<_, _>>()?;
        let axes = axes.map(<[_]>::to_vec);
        let this = Self { edges, lengths, axes, list, has_natural_order: false };
        check_sizes(&this)?;
        Ok(this)
    }

    /// Whether a predecessor may give any number of files. Their paths are then sent to workers,
    /// and are part of the inputs' digest. Otherwise the manifest alone decides the paths.
    #[must_use]
    pub fn is_named(&self) -> bool {
        self.axes.is_some()
    }

    /// The lengths of the job's axes.
    #[must_use]
    pub fn lengths(&self) -> &[u32] {
        &self.lengths
    }

    /// The dependencies, in the order of the manifest.
    #[must_use]
    pub fn list(&self) -> &[Dependency] {
        &self.list
    }

    /// Whether the job's units are independent.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.list.is_empty()
    }

    /// The number of units in one generation, if the job has generations.
    #[must_use]
    pub fn generation_units(&self) -> Option<u32> {
        self.edges.iter().find_map(Edges::generation_units)
    }

    /// The predecessors of a unit, in the order of its inputs.
    pub fn predecessors(&self, index: u32) -> impl Iterator<Item = Predecessor> {
        self.predecessors_from(index, 0)
    }

    /// Like [`Self::predecessors`], but skips the first `skip` without iterating over them.
    pub fn predecessors_from(
        &self,
        index: u32,
        mut skip: u32,
    ) -> impl Iterator<Item = Predecessor> {
        self.edges.iter().enumerate().flat_map(move |(dependency, edges)| {
            let count = edges.fan_in(index);
            let from = skip.min(count);
            skip -= from;
            (from..count).filter_map(move |nth| {
                let unit = edges.predecessor(index, nth)?;
                Some(Predecessor { dependency, unit, nth, reader: index })
            })
        })
    }

    /// The `nth` unit that reads the unit `predecessor` through a dependency.
    #[must_use]
    pub fn dependent(&self, dependency: usize, predecessor: u32, nth: u32) -> Option<u32> {
        self.edges.get(dependency)?.dependent(predecessor, nth)
    }

    /// The number of units that read the unit `predecessor` through a dependency.
    #[must_use]
    pub fn fan_out(&self, dependency: usize, predecessor: u32) -> u32 {
        self.edges.get(dependency).map_or(0, |edges| edges.fan_out(predecessor))
    }

    /// Units with their number of predecessors through a dependency. Every other unit that has
    /// this input is like one of them.
    pub(crate) fn fan_ins(&self, dependency: usize) -> Vec<(u32, u32)> {
        self.edges[dependency].fan_ins()
    }

    /// The number of units in the job that a dependency reads from.
    #[must_use]
    pub fn source_units(&self, dependency: usize) -> u32 {
        self.edges.get(dependency).map_or(0, Edges::source_units)
    }
}

fn check_sizes(dependencies: &Dependencies) -> Result<(), DependencyError> {
    let listed = |it: &Dependency| match &it.origin {
        Origin::Stage { selection: Selection::Listed { pairs, .. }, .. } => Some(pairs.len()),
        Origin::Stage { selection: Selection::Grid(_), .. } | Origin::Previous { .. } => None,
    };
    let counts = [
        ("inputs from other units", dependencies.list.len(), DEPENDENCIES_MAX),
        ("`pairs`", dependencies.list.iter().filter_map(listed).sum(), LISTED_EDGES_MAX),
    ];
    if let Some((what, count, max)) = counts.into_iter().find(|(_, count, max)| count > max) {
        return Err(DependencyError::TooMany { what, count, max });
    }
    let units: u64 = dependencies.lengths.iter().copied().map(u64::from).product();
    match dependencies.edges.iter().map(|edges| edges.size(units)).sum() {
        edges if edges > EDGES_MAX => Err(DependencyError::Edges(edges)),
        _ => Ok(()),
    }
}
