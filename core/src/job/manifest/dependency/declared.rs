//! A dependency as the manifest declares it.

use crate::base::digest::Digest;
use crate::job::manifest::artefact::Source;
use crate::job::manifest::axis::Axis;

/// One input that units take from the outputs of other units, their predecessors.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dependency {
    /// Which units are the predecessors.
    pub origin: Origin,
    /// The name of their output. With named inputs, it may be a pattern and have placeholders.
    pub output: String,
    /// The input's path; `None` for the standard input. If a unit has several
    /// predecessors, this is a folder, or a template with placeholders for the gathered axes.
    pub path: Option<String>,
    /// What happens if a predecessor does not provide the output.
    pub if_missing: IfMissing,
    /// Whether the unit only requires that the output exists, and gets no file.
    pub is_control: bool,
}

/// How a unit treats a predecessor that has ended without the output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum IfMissing {
    /// The unit fails.
    #[default]
    Fail,
    /// The output is optional. A unit that gathers runs without it, and any other is skipped. The
    /// unit still fails if the predecessor did.
    Skip,
    /// The input is optional. The unit runs without it, even if the predecessor failed.
    Omit,
}

/// Where a [`Dependency`] finds its predecessors.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin {
    /// The unit one step earlier on the job's first axis, which counts the generations.
    Previous {
        /// The file that the first generation reads instead.
        first: Option<Source>,
        /// If a unit reads several units of that generation: one entry for each axis of the job.
        gathered: Vec<AxisMatch>,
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
    /// The positions at which parameters have certain values.
    Where {
        /// The other job's axis.
        axis: Axis,
        /// Each parameter's name, and its value with placeholders for the reader's parameters.
        conditions: Vec<(String, String)>,
    },
}

impl AxisMatch {
    /// The other job's axis, if a predecessor's value on it may differ from the reader's.
    #[must_use]
    pub fn axis(&self) -> Option<&Axis> {
        match self {
            Self::All(axis) | Self::Where { axis, .. } => Some(axis),
            Self::Same(_) | Self::At { .. } => None,
        }
    }

    /// The length of the other job's axis, given those of the reader's; 0 if this is invalid.
    pub(super) fn length(&self, lengths: &[u32]) -> u32 {
        match self {
            Self::Same(number) => lengths.get(*number).copied().unwrap_or(0),
            Self::At { position, length } if position < length => *length,
            Self::At { .. } => 0,
            Self::All(axis) | Self::Where { axis, .. } => axis.length(),
        }
    }
}

impl Dependency {
    /// An input that is required.
    #[must_use]
    pub fn new(origin: Origin, output: String, path: Option<String>) -> Self {
        Self { origin, output, path, if_missing: IfMissing::Fail, is_control: false }
    }

    /// Whether a unit may have several predecessors through this dependency.
    #[must_use]
    pub fn gathers(&self) -> bool {
        matches!(self.origin, Origin::Stage { selection: Selection::Listed { .. }, .. })
            || self.matches().iter().any(|it| matches!(it, AxisMatch::All(_)))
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
            Origin::Previous { first, .. } => first.as_ref(),
            Origin::Stage { .. } => None,
        }
    }

    /// Whether only the first generation has this input.
    #[must_use]
    pub fn is_first_only(&self) -> bool {
        matches!(self.origin, Origin::Stage { is_first_only: true, .. })
    }

    /// How the axes of the predecessors' job are matched. Empty for listed pairs, and for one unit
    /// of the previous generation.
    #[must_use]
    pub fn matches(&self) -> &[AxisMatch] {
        match &self.origin {
            Origin::Stage { selection: Selection::Grid(matches), .. }
            | Origin::Previous { gathered: matches, .. } => matches,
            Origin::Stage { selection: Selection::Listed { .. }, .. } => &[],
        }
    }

    /// Whether it reads only the last position of the other job's first axis. If that job's
    /// generations stop early, the last one that ran takes its place.
    #[must_use]
    pub fn reads_last_generation(&self) -> bool {
        let first = self.matches().first();
        matches!(first, Some(AxisMatch::At { position, length }) if position + 1 == *length)
    }

    /// Whether it can be expressed only with named inputs.
    #[must_use]
    pub fn needs_names(&self) -> bool {
        let gathers_generation = self.source().is_none() && !self.matches().is_empty();
        let is_joined = self.matches().iter().any(|it| matches!(it, AxisMatch::Where { .. }));
        gathers_generation || is_joined || self.is_control || self.if_missing != IfMissing::Fail
    }
}
