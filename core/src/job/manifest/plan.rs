//! A stage's axes and inputs as the scientist states them, before they are linked to other stages.

use std::collections::BTreeMap;

use super::axis::Axis;
use super::dependency::Dependency;
use crate::base::digest::Digest;

/// What [`link`](crate::job::stage::link) turns into a job's axes and dependencies.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StagePlan {
    /// The axes that the stage declares itself.
    pub axes: Vec<Axis>,
    /// The name of the one that counts generations.
    pub generations: Option<String>,
    /// The inputs from other units.
    pub inputs: Vec<PlannedInput>,
    /// The axis whose values an earlier stage writes.
    pub fan_out: Option<FanOut>,
}

/// An input from other units.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannedInput {
    /// The dependency. Unless it lists pairs, its selection is still empty.
    pub dependency: Dependency,
    /// Whether one unit reads many.
    pub gathers: bool,
    /// The parameters on which the gathered units agree with the reader.
    pub group_by: Vec<String>,
    /// The required values of parameters. They may have placeholders.
    pub at: BTreeMap<String, String>,
}

/// An axis that has values for each unit of another stage, taken from that unit's outputs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FanOut {
    /// The axis's name.
    pub name: String,
    /// The manifest digest of the other stage.
    pub source: Digest,
    /// The output's name, or a pattern for [`Items::Files`]. It may have placeholders.
    pub output: String,
    /// What the values are.
    pub items: Items,
    /// Whether a unit that lacks the output gives no values, instead of one unit that fails.
    pub is_optional: bool,
    /// Whether [`Items::Files`] are in their natural order, instead of alphabetical.
    pub has_natural_order: bool,
}

/// The values of a [`FanOut`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Items {
    /// The names of the matching outputs.
    Files,
    /// The lines of the output.
    Lines,
    /// The rows of a table, of which these columns become parameters.
    Rows(Vec<String>),
}

impl StagePlan {
    /// The manifest digests of the stages that it refers to.
    pub fn sources(&self) -> impl Iterator<Item = Digest> {
        let inputs = self.inputs.iter().filter_map(|input| input.dependency.source());
        self.fan_out.iter().map(|fan_out| fan_out.source).chain(inputs)
    }
}

impl FanOut {
    /// The names of the parameters that it adds.
    #[must_use]
    pub fn columns(&self) -> &[String] {
        match &self.items {
            Items::Files | Items::Lines => std::slice::from_ref(&self.name),
            Items::Rows(columns) => columns,
        }
    }
}
