//! Errors of the Fortran compiler.

use std::io;
use std::path::PathBuf;

use thiserror::Error;

use crate::legacy::sysroot32::SysrootError;

/// A failure to compile Fortran.
#[derive(Debug, Error)]
pub enum FortranError {
    /// `f2c` is not installed.
    #[error("Fortran needs the program `f2c`. On Debian and Ubuntu: apt install f2c")]
    NoTranslator,
    /// The runtime library has not been built, and its source was not provided.
    #[error(
        "the first Fortran build needs the source of libf2c. Unpack \
         https://netlib.org/f2c/libf2c.zip or run `apt-get source libf2c2`, then set LIBF2C to \
         the folder that contains `f2c.h0`"
    )]
    NoLibrary,
    /// A source file is in Fortran 90 or later.
    #[error("{}: only Fortran 77 can be compiled without flang", .0.display())]
    Modern(PathBuf),
    /// The translator rejected the source, and has printed its errors.
    #[error("{}: invalid Fortran 77; see the errors above", .0.display())]
    Invalid(PathBuf),
    /// A source cannot be read, or its translation cannot be written.
    #[error("{}: {}", path.display(), manyhands_os::advice::file(source))]
    File {
        /// The source.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The library cannot be compiled.
    #[error(transparent)]
    Library(#[from] SysrootError),
}
