//! Gets what the compiler needs and does not contain: LLVM, the sysroot and libraries' sources.

pub(crate) mod files;
pub(crate) mod llvm;
mod release_file;
pub(crate) mod sysroot;
