//! Writes LLVM IR as text.

mod builder;
mod value;

pub(crate) use self::builder::{Builder, Label, Likelihood, METADATA, Region, Variable};
pub(crate) use self::value::{Type, Value, list};
