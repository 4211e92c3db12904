//! Configures clang and flang to build programs that were written for Linux.
//! `toolchain/README.md` has the map.
//!
//! - `options` translates a build's command line;
//! - `source` corrects code that GCC accepts and that clang or flang does not;
//! - `link` has what only a link needs;
//! - `setup` finds the tools, and defines the sysroot, the libraries and a build's environment;
//! - `legacy` is kept for compatibility: `-m32` and f2c.

mod compat;
pub mod internal;
mod legacy;
mod link;
mod options;
mod setup;
mod source;

#[doc(hidden)]
pub use self::compat::ir;
pub use self::legacy::{common_symbols, f2c as fortran, sysroot32 as sysroot};
#[doc(hidden)]
pub use self::link::{shared_library, short_functions};
#[doc(hidden)]
pub use self::options::{abi, boinc, jobs};
pub use self::options::{arguments, dialect, response_file, sanitizer};
#[doc(hidden)]
pub use self::setup::sysroot as sysroot64;
pub use self::setup::{environment, library, staging, tools, wrappers};
pub use self::source::diagnostics;
#[doc(hidden)]
pub use self::source::gfortran;
