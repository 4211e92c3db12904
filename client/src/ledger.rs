//! Exports the credit ledger to a file, and verifies such a file offline.

mod export;
mod verify;

pub use export::{ExportError, export};
pub use verify::{Verified, VerifyError, verify};
