//! Converts the plan of a deferred stage, and the conditions that stop a job.

use manyhands_core::base::limits::{
    AXES_MAX, COLUMNS_MAX, DEPENDENCIES_MAX, NAME_BYTES_MAX, PATH_BYTES_MAX,
};
use manyhands_core::job::manifest::plan::{FanOut, Items, PlannedInput, StagePlan};
use manyhands_core::job::manifest::{Role, Stop};

use super::dependency::{pairs, variables};
use crate::convert::error::{Fault, WireError};
use crate::convert::field::{bounded, check_count, digest, digest_bytes, list, nested, optional};
use crate::v1::{self, manifest, plan};

impl From<Stop> for v1::Stop {
    fn from(Stop { output, failures }: Stop) -> Self {
        Self { output, failures }
    }
}

impl From<v1::Stop> for Stop {
    fn from(v1::Stop { output, failures }: v1::Stop) -> Self {
        Self { output, failures }
    }
}

pub(super) fn encode_role(role: &Role) -> Option<manifest::Role> {
    match role {
        Role::Plain => None,
        Role::Deferred(plan) => Some(manifest::Role::Plan((**plan).clone().into())),
        Role::Expansion(of) => Some(manifest::Role::ExpansionOf(digest_bytes(of))),
    }
}

pub(super) fn decode_role(wire: Option<manifest::Role>) -> Result<Role, WireError> {
    Ok(match wire {
        None => Role::Plain,
        Some(manifest::Role::Plan(plan)) => Role::Deferred(Box::new(nested("plan", Some(plan))?)),
        Some(manifest::Role::ExpansionOf(of)) => Role::Expansion(digest("expansion_of", &of)?),
    })
}

impl From<StagePlan> for v1::Plan {
    fn from(plan: StagePlan) -> Self {
        Self {
            axes: plan.axes.into_iter().map(Into::into).collect(),
            generations: plan.generations,
            inputs: plan.inputs.into_iter().map(Into::into).collect(),
            fan_out: plan.fan_out.map(Into::into),
        }
    }
}

impl TryFrom<v1::Plan> for StagePlan {
    type Error = WireError;

    fn try_from(wire: v1::Plan) -> Result<Self, WireError> {
        Ok(Self {
            axes: list("axes", AXES_MAX, wire.axes)?,
            generations: wire.generations,
            inputs: list("inputs", DEPENDENCIES_MAX, wire.inputs)?,
            fan_out: optional("fan_out", wire.fan_out)?,
        })
    }
}

impl From<PlannedInput> for plan::Input {
    fn from(PlannedInput { dependency, gathers, group_by, at }: PlannedInput) -> Self {
        Self { dependency: Some(dependency.into()), gathers, group_by, at: variables(at) }
    }
}

impl TryFrom<plan::Input> for PlannedInput {
    type Error = WireError;

    fn try_from(wire: plan::Input) -> Result<Self, WireError> {
        if !wire.at.is_sorted_by(|a, b| a.name < b.name) {
            return Err(WireError::new("at", Fault::NotCanonical));
        }
        Ok(Self {
            dependency: nested("dependency", wire.dependency)?,
            gathers: wire.gathers,
            group_by: names("group_by", wire.group_by)?,
            at: pairs("at", wire.at)?.into_iter().collect(),
        })
    }
}

impl From<FanOut> for plan::FanOut {
    fn from(fan_out: FanOut) -> Self {
        let FanOut { name, source, output, items, is_optional, has_natural_order } = fan_out;
        let (is_files, columns) = match items {
            Items::Files => (true, Vec::new()),
            Items::Lines => (false, Vec::new()),
            Items::Rows(columns) => (false, columns),
        };
        let source = digest_bytes(&source);
        Self { name, source, output, is_files, columns, is_optional, has_natural_order }
    }
}

impl TryFrom<plan::FanOut> for FanOut {
    type Error = WireError;

    fn try_from(wire: plan::FanOut) -> Result<Self, WireError> {
        let items = match (wire.is_files, wire.columns.is_empty()) {
            (true, true) => Items::Files,
            (false, true) => Items::Lines,
            (false, false) => Items::Rows(names("columns", wire.columns)?),
            (true, false) => return Err(WireError::new("columns", Fault::NotCanonical)),
        };
        Ok(Self {
            name: bounded("name", NAME_BYTES_MAX, wire.name)?,
            source: digest("source", &wire.source)?,
            output: bounded("output", PATH_BYTES_MAX, wire.output)?,
            items,
            is_optional: wire.is_optional,
            has_natural_order: wire.has_natural_order,
        })
    }
}

fn names(field: &'static str, names: Vec<String>) -> Result<Vec<String>, WireError> {
    check_count(field, COLUMNS_MAX, names.len())?;
    names.into_iter().map(|name| bounded(field, NAME_BYTES_MAX, name)).collect()
}
