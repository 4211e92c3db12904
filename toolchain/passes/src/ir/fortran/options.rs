//! The settings of the passes.

use std::collections::BTreeMap;

/// The effects of gfortran's options that flang cannot provide.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Options {
    /// Whether the native build is optimised. The code is optimised in any case.
    pub is_optimised: bool,
    /// How local variables without `SAVE` start.
    pub locals: Locals,
    /// Whether an external name that contains an underscore ends with two.
    pub has_second_underscore: bool,
    /// The arguments of libgfortran's `set_NAME` functions, which the main program calls.
    pub settings: BTreeMap<&'static str, u32>,
}

/// How local variables without `SAVE` start.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Locals {
    /// With their values from the last call, if the code may rely on that.
    #[default]
    Retained,
    /// Undefined, because calls may overlap.
    Automatic,
    /// As zero.
    Zeroed,
}
