//! Internal to Manyhands: only our own crates may use this module, and any release may change it.

use std::path::PathBuf;

use manyhands_console::failure::Failure;
use manyhands_toolchain::tools::{SearchPaths, Tools};
use manyhands_toolchain::{gfortran, internal};

use crate::compiler::{cache, find_64, untested_warning};
use crate::download::llvm;
use crate::download::sysroot;

/// The parts of the toolchain that this machine has.
#[derive(Debug)]
pub struct Inventory {
    /// The compiler for 64-bit programs.
    pub tools: Result<Tools, Failure>,
    /// The warning if that compiler is untested.
    pub warning: Option<String>,
    /// The Fortran compiler that goes with it.
    pub flang: Option<PathBuf>,
    /// The installed sysroot, or else its release file beside the program.
    pub sysroot: Option<PathBuf>,
    /// The client of conda-forge that would install the compiler.
    pub conda: Option<PathBuf>,
}

impl Inventory {
    /// Looks for the parts, and installs nothing.
    ///
    /// # Errors
    /// If the user has no cache folder.
    pub fn take() -> Result<Self, Failure> {
        let (paths, cache) = (SearchPaths::detect(), cache()?);
        let tools = find_64(&paths, &cache);
        let installed = Some(internal::sysroot::folder(&cache)).filter(|it| it.is_dir());
        Ok(Self {
            warning: tools.as_ref().ok().and_then(untested_warning),
            flang: tools.as_ref().ok().and_then(|tools| gfortran::find_flang(&paths, tools)),
            sysroot: installed.or_else(sysroot::shipped_file),
            conda: llvm::find_client(),
            tools,
        })
    }
}
