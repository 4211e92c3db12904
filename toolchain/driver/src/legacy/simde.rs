//! For `-m32`, installs SIMDe when a program first includes the x86 intrinsics.

use std::path::Path;

use manyhands_console::failure::Failure;
use manyhands_toolchain::internal::sysroot;
use manyhands_toolchain::staging::create_once;

use crate::compiler::cache;
use crate::download::files::{cannot_write, shell};

/// The folder of the headers, as `#include` names it.
pub(crate) const NAME: &str = "manyhands-simde";
const PARENT: &str = "include/x86";

/// Copies it from the 64-bit sysroot if that is installed, and otherwise downloads it.
pub(crate) fn install(sysroot: &Path) -> Result<(), Failure> {
    let shipped = sysroot::folder(&cache()?).join(PARENT).join(NAME);
    let fill = |staging: &Path| {
        let folder = staging.join(NAME);
        let result = if shipped.is_dir() {
            shell(r#"cp -R "$1" "$2""#, &[&shipped, &folder], staging)
        } else {
            let script = sysroot::write_build_script(staging)?.with_file_name("simde.sh");
            shell(r#"bash "$1" "$2""#, &[&script, &folder], staging)
        };
        result.map(|()| folder).map_err(|problem| {
            Failure::failed(format!("cannot install the x86 intrinsics: {problem}"))
                .hint("offline, run `manyhands cc --install sysroot --from FILE` first")
        })
    };
    create_once(sysroot.join(PARENT).join(NAME), cannot_write, fill).map(drop)
}
