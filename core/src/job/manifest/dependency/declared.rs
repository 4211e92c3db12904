//! A dependency as the manifest declares it.

use std::collections::BTreeMap;

use crate::base::digest::Digest;
use crate::job::manifest::artefact::Source;
use crate::job::manifest::axis::{Axis, positions, texts};

/// One input that units take from the outputs of other units, their predecessors.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dependency {
    /// Which units are the predecessors.
    pub origin: Origin,
    /// The name of their output.
    pub output: String,
    /// The input's path; `None` for the standard input. If a unit has several
    /// predecessors, this is a folder, or a template with placeholders for the gathered axes.
    pub path: Option<String>,
}

/// Where a [`Dependency`] finds its predecessors.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin {
    /// The unit one step earlier on the job's first axis, which counts the generations.
    Previous {
        /// The file that the first generation reads instead.
        first: Option<Source>,
    },
    /// Units of another job.
    Stage {
        /// The digest of that job's manifest.
        manifest: Digest,
        /// Selects the predecessors among that job's units.
        selection: Selection,
        /// Whether only the first generation has this input.
        is_first_only: bool,
    },
}

/// Maps each unit to its predecessors in another job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Selection {
    /// One entry for each axis of the other job, in its order.
    Grid(Vec<AxisMatch>),
    /// An explicit graph.
    Listed {
        /// The number of units in the other job.
        units_total: u32,
        /// Pairs of a unit and a predecessor, in ascending order.
        pairs: Vec<(u32, u32)>,
    },
}

/// Which positions on an axis of the other job a unit reads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AxisMatch {
    /// The unit's own position on the axis of this job that has the given index.
    Same(usize),
    /// One position.
    At {
        /// The position, from 0.
        position: u32,
        /// The length of the axis.
        length: u32,
    },
    /// All positions: the axis is gathered.
    All(Axis),
}

impl Dependency {
    /// Whether a unit may have several predecessors through this dependency.
    #[must_use]
    pub fn gathers(&self) -> bool {
        matches!(self.origin, Origin::Stage { selection: Selection::Listed { .. }, .. })
            || self.gathered_axes().next().is_some()
    }

    /// The manifest digest of the predecessors' job; `None` if they are in the same job.
    #[must_use]
    pub fn source(&self) -> Option<Digest> {
        match self.origin {
            Origin::Previous { .. } => None,
            Origin::Stage { manifest, .. } => Some(manifest),
        }
    }

    /// The file that the first generation reads instead of a predecessor's output.
    #[must_use]
    pub fn first(&self) -> Option<&Source> {
        match &self.origin {
            Origin::Previous { first } => first.as_ref(),
            Origin::Stage { .. } => None,
        }
    }

    pub(super) fn gathered_axes(&self) -> impl DoubleEndedIterator<Item = &Axis> {
        let matches = match &self.origin {
            Origin::Stage { selection: Selection::Grid(matches), .. } => matches.as_slice(),
            Origin::Stage { selection: Selection::Listed { .. }, .. } | Origin::Previous { .. } => {
                &[]
            }
        };
        matches
            .iter()
            .filter_map(|it| if let AxisMatch::All(axis) = it { Some(axis) } else { None })
    }

    /// The parameters of the `nth` predecessor on the gathered axes.
    pub(super) fn gathered_values(&self, nth: u32) -> BTreeMap<&str, String> {
        texts(&positions(self.gathered_axes(), nth))
    }
}
