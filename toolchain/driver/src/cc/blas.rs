//! Installs BLAS and LAPACK when a build first needs them, since builds take them for granted.

use std::env;
use std::ffi::OsString;
use std::process::{Command, Stdio};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_toolchain::diagnostics::{missing_library, without_colour};
use manyhands_toolchain::library::{self, Library, Store};

use crate::compiler::{Compiler, cache};
use crate::journal;

const NAMES: [&str; 2] = ["openblas", "lapack"];

/// Installs the library whose absence clang's `diagnostics` show.
pub(crate) fn install(
    compiler: &Compiler,
    arguments: &[OsString],
    diagnostics: &str,
) -> Result<(), Failure> {
    let store = Store::of(&compiler.tools, &cache()?);
    let has_openblas = arguments.iter().any(|it| it == "-lopenblas");
    let missing = diagnostics.lines().filter_map(|line| needed(line, has_openblas));
    let mut names: Vec<_> =
        missing.filter(|it| !store.prefix(it).is_dir()).map(|it| it.name).collect();
    names.dedup();
    if names.is_empty() {
        return Ok(());
    }
    let list = names.join(" and ");
    Terminal::detect()
        .note(&format!("manyhands cc: installing {list} (first use only, some minutes)"));
    let mut install = Command::new(env::current_exe()?);
    #[cfg(unix)]
    std::os::unix::process::CommandExt::arg0(&mut install, "manyhands");
    // The caller's `make` passes its variables on in `MAKEFLAGS`.
    install.args(["cc", "--install"]).args(names).env_remove("MAKEFLAGS");
    // A failed installation shows its own error, and clang's follows.
    install.env_remove(journal::VARIABLE).stdin(Stdio::null()).status()?;
    Ok(())
}

/// `-lopenblas` includes LAPACK, which is built only if the program calls it.
fn needed(diagnostic: &str, has_openblas: bool) -> Option<&'static Library> {
    let diagnostic = without_colour(diagnostic);
    let (_, message) = diagnostic.split_once("error: ")?;
    if let Some((_, symbol)) = message.split_once("undefined symbol: ") {
        let is_routine = symbol.starts_with(['c', 'd', 'i', 's', 'z']) && symbol.ends_with('_');
        return library::all().find(|it| it.name == "lapack" && has_openblas && is_routine);
    }
    missing_library(message).filter(|it| NAMES.contains(&it.name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_linear_algebra_is_installed_on_demand() {
        let name = |text: &str, has_openblas| {
            needed(&format!("tool: error: {text}"), has_openblas).map(|it| it.name)
        };
        assert_eq!(name("'cblas.h' file not found", false), Some("openblas"));
        assert_eq!(name("unable to find library -llapack", false), Some("lapack"));
        assert_eq!(name("unable to find library -lgsl", false), None);
        let routine = "a.o: undefined symbol: dgesv_";
        assert_eq!([true, false].map(|it| name(routine, it)), [Some("lapack"), None]);
    }
}
