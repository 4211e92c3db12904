//! The edges of all dependencies of a job, within their limits.

use super::edges::Edges;
use super::{Dependency, DependencyError, Origin, Selection};
use crate::base::limits::{DEPENDENCIES_MAX, EDGES_MAX, LISTED_EDGES_MAX};
use crate::job::manifest::template::Template;

/// A job's dependencies, checked and indexed in both directions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Dependencies {
    lengths: Vec<u32>,
    pub(super) list: Vec<Dependency>,
    pub(super) edges: Vec<Edges>,
}

/// One input of a unit that is another unit's output.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Predecessor {
    /// The number of the dependency.
    pub dependency: usize,
    /// The index of the unit that writes it, in the dependency's job.
    pub unit: u32,
    /// Its position among the dependency's predecessors.
    pub(super) nth: u32,
}

impl Dependencies {
    /// Indexes the dependencies of a job whose axes have these lengths.
    ///
    /// # Errors
    /// If they do not fit the axes, or exceed a limit.
    pub fn new(lengths: Vec<u32>, list: Vec<Dependency>) -> Result<Self, DependencyError> {
        if list.is_empty() {
            return Ok(Self::default());
        }
        let edges = list.iter().map(|it| Edges::new(&lengths, &it.origin));
        let this = Self { edges: edges.collect::<Result<_, _>>()?, lengths, list };
        check_sizes(&this)?;
        Ok(this)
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
                Some(Predecessor { dependency, unit: edges.predecessor(index, nth)?, nth })
            })
        })
    }

    /// The `nth` unit that reads the unit `predecessor` through a dependency.
    #[must_use]
    pub fn dependent(&self, dependency: usize, predecessor: u32, nth: u32) -> Option<u32> {
        self.edges.get(dependency)?.dependent(predecessor, nth)
    }

    /// The number of units in the job that a dependency reads from.
    #[must_use]
    pub fn source_units(&self, dependency: usize) -> u32 {
        self.edges.get(dependency).map_or(0, Edges::source_units)
    }

    /// The path of an input; `None` for the standard input.
    #[must_use]
    pub fn path(&self, input: Predecessor) -> Option<String> {
        let dependency = &self.list[input.dependency];
        let path = dependency.path.as_ref()?;
        if !dependency.gathers() {
            return Some(path.clone());
        }
        if let Some(template) = Template::parse(path).ok().filter(|it| it.axes().count() > 0) {
            return Some(template.fill(&dependency.gathered_values(input.nth)));
        }
        let digits = self.source_units(input.dependency).saturating_sub(1).to_string().len();
        Some(format!("{path}/{:0digits$}/{}", input.unit, dependency.output))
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
    let edges = dependencies.list.iter().zip(&dependencies.edges);
    let edges = edges.map(|(it, edges)| {
        listed(it).map_or_else(|| units * edges.fan_in_max(), |pairs| units.max(pairs as u64))
    });
    match edges.sum() {
        edges if edges > EDGES_MAX => Err(DependencyError::Edges(edges)),
        _ => Ok(()),
    }
}
