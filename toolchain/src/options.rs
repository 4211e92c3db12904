//! Translates the command line that a build gives GCC into clang's.

pub mod abi;
pub mod arguments;
pub mod boinc;
pub mod dialect;
mod exceptions;
pub(crate) mod gcc_options;
pub(crate) mod invocation;
pub mod jobs;
pub mod response_file;
pub mod sanitizer;
mod stack;
