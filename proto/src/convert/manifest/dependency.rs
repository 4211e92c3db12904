//! Converts a manifest's dependencies: inputs that are outputs of other units.

use manyhands_core::base::limits::{
    AXES_MAX, AXIS_VALUE_BYTES_MAX, COLUMNS_MAX, LISTED_EDGES_MAX, NAME_BYTES_MAX, PATH_BYTES_MAX,
};
use manyhands_core::job::manifest::Dependency;
use manyhands_core::job::manifest::dependency::{AxisMatch, IfMissing, Origin, Selection};

use crate::convert::error::WireError;
use crate::convert::field::{
    bounded, check_count, digest, digest_bytes, list, nested, optional, required,
};
use crate::v1;
use crate::v1::dependency::{self as wire, axis_match, stage};

impl From<Dependency> for v1::Dependency {
    fn from(dependency: Dependency) -> Self {
        let origin = match dependency.origin {
            Origin::Previous { first, gathered } => wire::Origin::Previous(wire::Previous {
                first: first.map(Into::into),
                gathered: gathered.into_iter().map(Into::into).collect(),
            }),
            Origin::Stage { manifest, selection, is_first_only } => {
                wire::Origin::Stage(wire::Stage {
                    manifest: digest_bytes(&manifest),
                    is_first_only,
                    selection: Some(selection.into()),
                })
            }
        };
        let if_missing = match dependency.if_missing {
            IfMissing::Fail => wire::IfMissing::Fail,
            IfMissing::Skip => wire::IfMissing::Skip,
            IfMissing::Omit => wire::IfMissing::Omit,
        };
        let Dependency { output, path, is_control, .. } = dependency;
        Self { output, path, origin: Some(origin), if_missing: if_missing.into(), is_control }
    }
}

impl TryFrom<v1::Dependency> for Dependency {
    type Error = WireError;

    fn try_from(wire: v1::Dependency) -> Result<Self, WireError> {
        let origin = match required("origin", wire.origin)? {
            wire::Origin::Previous(previous) => Origin::Previous {
                first: optional("first", previous.first)?,
                gathered: list("gathered", AXES_MAX, previous.gathered)?,
            },
            wire::Origin::Stage(stage) => Origin::Stage {
                manifest: digest("manifest", &stage.manifest)?,
                selection: nested("selection", stage.selection)?,
                is_first_only: stage.is_first_only,
            },
        };
        let path = wire.path.map(|path| bounded("path", PATH_BYTES_MAX, path)).transpose()?;
        let if_missing = match wire::IfMissing::try_from(wire.if_missing) {
            Ok(wire::IfMissing::Fail) => IfMissing::Fail,
            Ok(wire::IfMissing::Skip) => IfMissing::Skip,
            Ok(wire::IfMissing::Omit) => IfMissing::Omit,
            Err(error) => return Err(WireError::domain("if_missing", &error)),
        };
        let output = bounded("output", PATH_BYTES_MAX, wire.output)?;
        Ok(Self { origin, output, path, if_missing, is_control: wire.is_control })
    }
}

impl From<Selection> for stage::Selection {
    fn from(selection: Selection) -> Self {
        match selection {
            Selection::Grid(axes) => {
                Self::Grid(wire::Grid { axes: axes.into_iter().map(Into::into).collect() })
            }
            Selection::Listed { units_total, pairs } => {
                let (units, predecessors) = pairs.into_iter().unzip();
                Self::Listed(wire::Listed { units_total, units, predecessors })
            }
        }
    }
}

impl TryFrom<stage::Selection> for Selection {
    type Error = WireError;

    fn try_from(wire: stage::Selection) -> Result<Self, WireError> {
        match wire {
            stage::Selection::Grid(grid) => list("axes", AXES_MAX, grid.axes).map(Self::Grid),
            stage::Selection::Listed(wire::Listed { units_total, units, predecessors }) => {
                check_count("units", LISTED_EDGES_MAX, units.len())?;
                if predecessors.len() != units.len() {
                    let (expected, actual) = (units.len(), predecessors.len());
                    let message = format!("expected one item per unit ({expected}), got {actual}");
                    return Err(WireError::domain("predecessors", &message));
                }
                let pairs = units.into_iter().zip(predecessors).collect();
                Ok(Self::Listed { units_total, pairs })
            }
        }
    }
}

impl From<AxisMatch> for wire::AxisMatch {
    fn from(rule: AxisMatch) -> Self {
        let kind = match rule {
            AxisMatch::Same(number) => {
                axis_match::Kind::Same(number.try_into().unwrap_or(u32::MAX))
            }
            AxisMatch::At { position, length } => {
                axis_match::Kind::At(wire::At { position, length })
            }
            AxisMatch::All(axis) => axis_match::Kind::All(axis.into()),
            AxisMatch::Where { axis, conditions } => axis_match::Kind::Matching(wire::Matching {
                axis: Some(axis.into()),
                conditions: variables(conditions),
            }),
        };
        Self { kind: Some(kind) }
    }
}

impl TryFrom<wire::AxisMatch> for AxisMatch {
    type Error = WireError;

    fn try_from(wire: wire::AxisMatch) -> Result<Self, WireError> {
        Ok(match required("kind", wire.kind)? {
            axis_match::Kind::Same(number) => Self::Same(number as usize),
            axis_match::Kind::At(wire::At { position, length }) => Self::At { position, length },
            axis_match::Kind::All(axis) => Self::All(nested("all", Some(axis))?),
            axis_match::Kind::Matching(wire::Matching { axis, conditions }) => Self::Where {
                axis: nested("axis", axis)?,
                conditions: pairs("conditions", conditions)?,
            },
        })
    }
}

pub(super) fn variables(pairs: impl IntoIterator<Item = (String, String)>) -> Vec<v1::Variable> {
    pairs.into_iter().map(|(name, value)| v1::Variable { name, value }).collect()
}

/// The names and values of conditions on parameters.
pub(super) fn pairs(
    field: &'static str,
    variables: Vec<v1::Variable>,
) -> Result<Vec<(String, String)>, WireError> {
    check_count(field, 2 * COLUMNS_MAX, variables.len())?;
    let pair = |v1::Variable { name, value }| {
        Ok((bounded(field, NAME_BYTES_MAX, name)?, bounded(field, AXIS_VALUE_BYTES_MAX, value)?))
    };
    variables.into_iter().map(pair).collect()
}
