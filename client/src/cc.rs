//! A C and C++ compiler for the grid: clang, told what programs that were written for Linux need.
//!
//! - [`arguments`] turns the arguments of a build into those of clang: a pure function;
//! - [`tools`] finds clang and a C library for WASI;
//! - [`sysroot`] puts that library and what it lacks (`tasks/posix`) into one folder, once;
//! - [`environment`] tells `configure`, CMake and Meson of it;
//! - [`fortran`] turns Fortran 77 into C.

pub mod arguments;
pub mod environment;
mod exceptions;
mod foreign;
pub mod fortran;
mod posix;
pub mod sysroot;
pub mod tools;
mod wish;
