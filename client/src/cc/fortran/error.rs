//! Errors of the Fortran compiler.

use std::io;
use std::path::PathBuf;

use thiserror::Error;

use crate::cc::sysroot::SysrootError;

/// Why Fortran cannot be compiled.
#[derive(Debug, Error)]
pub enum FortranError {
    /// There is no translator.
    #[error("Fortran needs the program `f2c`. On Debian and Ubuntu: apt install f2c")]
    NoTranslator,
    /// The library is not compiled yet, and its source is not known.
    #[error(
        "Fortran needs the source of f2c's library, once. Unpack https://netlib.org/f2c/libf2c.zip, or run \
         `apt-get source libf2c2`. Then name the folder with `f2c.h0` in LIBF2C"
    )]
    NoLibrary,
    /// A source of Fortran 90 or later.
    #[error("{}: only Fortran 77 can be compiled for the grid", .0.display())]
    Modern(PathBuf),
    /// The translator has said what is wrong.
    #[error("{}: invalid Fortran 77; the lines above say where", .0.display())]
    Invalid(PathBuf),
    /// A source cannot be read, or what became of it not written.
    #[error("{}: {}", path.display(), manyhands_os::advice::file(source))]
    File {
        /// The source.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
    /// The library cannot be compiled.
    #[error(transparent)]
    Library(#[from] SysrootError),
}
