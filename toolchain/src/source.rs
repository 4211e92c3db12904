//! Corrects a copy of source code that GCC accepts, and that clang or flang rejects or misreads.

pub mod diagnostics;
pub mod gfortran;
