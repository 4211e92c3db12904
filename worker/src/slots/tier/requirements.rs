//! Checks what the optimising tier needs of a machine.

use std::env;
use std::path::PathBuf;

use manyhands_os::user_cache;
use manyhands_sandbox::internal::tier::{CLANG, is_supported};

/// Within the cache of `manyhands cc`.
const INSTALLED_CLANG_FOLDER: &str = "compiler-22/bin";

/// Fails, with the reason, if the machine cannot run optimised code safely.
pub(crate) fn availability(has_isolation: bool) -> Result<(), &'static str> {
    match (is_supported(), has_isolation) {
        (false, _) => Err("it needs Linux, and an x86-64 processor with AVX2"),
        (true, false) => Err("it needs Landlock and seccomp, and this system lacks one"),
        (true, true) => Ok(()),
    }
}

/// The compiler that `manyhands cc --install compiler` has installed, or else the system's of the
/// same version. The owner may install it while the worker runs.
pub(crate) fn find_clang() -> Option<PathBuf> {
    let installed = user_cache::folder("cc").map(|cache| cache.join(INSTALLED_CLANG_FOLDER));
    let path = env::var_os("PATH");
    let folders = installed.into_iter().chain(path.iter().flat_map(env::split_paths));
    folders.map(|folder| folder.join(CLANG)).find(|it| it.is_absolute() && it.is_file())
}

/// Like [`find_clang`], with advice if there is none.
pub(crate) fn require_clang() -> Result<PathBuf, &'static str> {
    find_clang().ok_or("its compiler is missing; run `manyhands cc --install compiler`")
}
