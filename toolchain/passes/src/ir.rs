//! Passes on the unoptimised LLVM IR of one file, which they edit as text.
//!
//! Linking LLVM would tie `manyhands` to one build of it. In exchange, each pass has a check that
//! finds what it should have edited and did not, so that new syntax cannot pass unnoticed.

pub mod allocations;
pub mod casts;
pub mod common_blocks;
pub(crate) mod common_symbols;
pub mod embedded_files;
pub mod fortran;
pub mod int128;
pub(crate) mod markers;
pub(crate) mod pipeline;
pub(crate) mod placeholders;
#[cfg(test)]
mod tests;
pub mod varargs;
