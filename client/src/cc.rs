//! A C and C++ compiler for the grid: clang, told what programs that were written for Linux need.
//!
//! - [`arguments`] turns the arguments of a build into those of clang: a pure function;
//! - [`dialect`] makes clang accept what GCC accepts, and [`diagnostics`] reads what it reports;
//! - [`library`] has the recipes for zlib and other libraries;
//! - [`tools`] finds clang and a C library for WASI;
//! - [`sysroot`] puts that library and what it lacks (`tasks/posix`) into one folder, once;
//! - [`environment`] tells `configure`, CMake and Meson of it;
//! - [`fortran`] turns Fortran 77 into C.

pub mod arguments;
pub mod common_symbols;
pub mod diagnostics;
pub mod dialect;
pub mod environment;
mod exceptions;
mod foreign;
pub mod fortran;
mod invocation;
pub mod library;
mod posix;
pub mod response_file;
pub mod sanitizer;
mod stack;
pub mod staging;
pub mod sysroot;
pub mod tools;
pub mod wrappers;
