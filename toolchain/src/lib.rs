//! A C and C++ compiler for the grid: clang, configured to build programs written for Linux.
//!
//! - [`arguments`] translates a build's arguments into clang's, without I/O;
//! - [`dialect`] makes clang accept the same code as GCC, and [`diagnostics`] parses its messages;
//! - [`library`] has the recipes for zlib and other libraries;
//! - [`tools`] finds clang and a C library for WASI;
//! - [`sysroot`] combines that library with our additions (`toolchain/libc`) for `-m32`, and
//!   `sysroot64` has the sources of the default, 64-bit libraries;
//! - `boinc` replaces BOINC's headers and libraries with ours;
//! - `shared_library` links a build's own shared libraries statically;
//! - `jobs` splits clang's work, so that `ir` can edit the LLVM IR of 64-bit code;
//! - [`environment`] configures Autoconf, CMake and Meson to use this compiler;
//! - `gfortran` makes flang stand in for gfortran; without flang, [`fortran`] turns Fortran 77
//!   into C.

#[doc(hidden)]
pub mod abi;
pub mod arguments;
#[doc(hidden)]
pub mod boinc;
pub mod common_symbols;
pub mod diagnostics;
pub mod dialect;
pub mod environment;
mod exceptions;
pub mod fortran;
mod gcc_options;
#[doc(hidden)]
pub mod gfortran;
mod install_advice;
pub mod internal;
mod invocation;
#[doc(hidden)]
pub mod ir;
#[doc(hidden)]
pub mod jobs;
pub mod library;
mod posix;
pub mod response_file;
pub mod sanitizer;
#[doc(hidden)]
pub mod shared_library;
#[doc(hidden)]
pub mod short_functions;
mod stack;
pub mod staging;
pub mod sysroot;
#[doc(hidden)]
pub mod sysroot64;
pub mod tools;
pub mod wrappers;
