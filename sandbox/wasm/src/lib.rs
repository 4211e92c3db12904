//! Reads, validates and edits WebAssembly modules.
//!
//! Shared by `manyhands-prepare`, which rewrites a module for the sandbox, and `manyhands-passes`,
//! the compiler's post-link passes.

pub mod abi;
pub mod backtrace;
pub mod checkpointable;
pub mod features;
pub mod info;
pub mod interface;
pub mod internal;
pub mod legacy;
pub mod lines;
pub mod names;
pub mod operator;
pub mod refusal;
pub mod splice;
pub mod weight;
pub mod wide;
