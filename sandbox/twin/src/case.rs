//! A test case: a guest and a unit, whose result must be the same on every machine.

use manyhands_sandbox::{Limits, Unit};

/// A guest module and the unit to run it on.
#[derive(Clone, Debug)]
pub struct Case {
    /// `group/name`, where the group is the part of the corpus that the case comes from.
    pub name: String,
    /// The module before preparation.
    pub wasm: Vec<u8>,
    /// The guest's inputs and limits.
    pub unit: Unit,
}

impl Case {
    /// Creates a case without arguments or inputs.
    #[must_use]
    pub fn new(name: String, wasm: Vec<u8>) -> Self {
        Self { name, wasm, unit: unit(&["program"]) }
    }
}

/// A unit with these arguments and no inputs.
pub(crate) fn unit(args: &[&str]) -> Unit {
    Unit {
        args: args.iter().map(|&arg| arg.to_owned()).collect(),
        seed: [7; 32],
        limits: Limits { memory_bytes: 64 << 20, ..Limits::default() },
        ..Unit::default()
    }
}
