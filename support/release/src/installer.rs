//! The script that installs Manyhands from a grid, on Linux and macOS.

use manyhands_os::internal::shell_quote;

use crate::key::Key;
use crate::store::Program;

const SCRIPT: &str = include_str!("install.sh");

/// The line of the script that the grid's settings replace.
const PLACEHOLDER: &str = "releases='' key='' programs=''";

/// The script for a grid that serves its files at the URL `releases`.
#[must_use]
pub fn install_script(releases: &str, key: Option<&Key>, programs: &[Program]) -> String {
    let line = |Program { system, version, file, .. }: &Program| {
        format!("\n{system} {version} {} {} {}", file.name, file.size_bytes, file.digest)
    };
    let programs: String = programs.iter().map(line).collect();
    let key = key.map(Key::to_string).unwrap_or_default();
    let [releases, key, programs] = [releases, &key, &programs].map(shell_quote);
    SCRIPT.replace(PLACEHOLDER, &format!("releases={releases}\nkey={key}\nprograms={programs}"))
}
