//! The reason why a module or a function stays in wasmtime.

use manyhands_wasm::refusal::Refusal;
use thiserror::Error;

/// The reason why a module or a function stays in wasmtime.
#[derive(Debug, Error)]
pub enum Unsupported {
    /// It uses something that the tier leaves to wasmtime.
    #[error("the optimising tier does not support {0}")]
    Feature(&'static str),
    /// The module is not valid.
    #[error(transparent)]
    Malformed(#[from] Refusal),
}

impl From<wasmparser::BinaryReaderError> for Unsupported {
    fn from(error: wasmparser::BinaryReaderError) -> Self {
        Self::Malformed(error.into())
    }
}

pub(crate) type Result<T> = std::result::Result<T, Unsupported>;

pub(crate) const INSTRUCTION: Unsupported = Unsupported::Feature("this instruction");
