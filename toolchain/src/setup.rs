//! What a build needs before it starts: the tools, the sysroot, libraries and an environment.

pub(crate) mod cache;
pub mod environment;
pub(crate) mod install_advice;
pub(crate) mod libc;
pub mod library;
pub mod staging;
pub mod sysroot;
pub mod tools;
pub mod wrappers;
