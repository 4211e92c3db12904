//! Internal to Manyhands: only our own crates may use this module, and any release may change it.

use std::path::{Path, PathBuf};

pub use crate::legacy::{f2c, sysroot32};
pub use crate::link::interposition::interposed;
pub use crate::setup::cache::{SysrootError, cache};
pub use crate::setup::install_advice::{InstallAdvice, LLVM_VERSION};
pub use crate::setup::sysroot;
use crate::setup::tools::SearchPaths;
pub use crate::source::gfortran::edits::Edits;
pub use crate::source::gfortran::modules::correct as correct_modules;
use crate::source::gfortran::{Request, Source, includes};

/// Like [`includes::expand`], with the lines that it has edited.
#[must_use]
pub fn expand_fortran(request: &Request, source: &Source, text: &str) -> (String, Edits) {
    includes::expand_with_edits(request, source, text)
}

/// The folder in `cache` in which `manyhands cc --install compiler` installs LLVM.
#[must_use]
pub fn compiler_folder(cache: &Path) -> PathBuf {
    cache.join(format!("compiler-{LLVM_VERSION}"))
}

/// The clang in an installation of LLVM.
#[must_use]
pub fn clang_in(prefix: &Path) -> PathBuf {
    prefix.join(format!("bin/clang-{LLVM_VERSION}"))
}

impl SearchPaths {
    /// Selects the compiler that is installed in `cache`, unless the user has chosen another.
    #[must_use]
    pub fn preferring_installed(&self, cache: &Path) -> Self {
        let installed = Some(clang_in(&compiler_folder(cache)));
        let installed = installed.filter(|clang| self.sdk.is_none() && clang.is_file());
        Self { clang: self.clang.clone().or(installed), ..self.clone() }
    }

    /// Finds a program in `PATH`.
    #[must_use]
    pub fn find_program(&self, name: &str) -> Option<PathBuf> {
        self.program(name)
    }
}
