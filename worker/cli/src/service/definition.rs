//! Describes a service independently of the service manager: its file, commands and checks.

use std::path::{Path, PathBuf};

use manyhands_console::failure::Failure;

/// The comment that marks a file as written by `install`.
pub(crate) const MARKER: &str =
    "Written by `manyhands worker install`; `manyhands worker uninstall` removes it.";

/// Precedes the data folder's path in a service file, so that `uninstall` can report it.
/// Installed files contain this text, so it cannot change.
pub(super) const DATA_MARKER: &str = "Its data folder: ";

/// The absolute paths that a service file refers to.
#[derive(Debug)]
pub(crate) struct ServicePaths<'a> {
    pub(crate) program: &'a Path,
    pub(crate) settings: &'a Path,
    pub(crate) data: &'a Path,
}

impl ServicePaths<'_> {
    /// The program, settings and data paths, escaped for XML.
    pub(super) fn xml_escaped(&self) -> Result<[String; 3], Failure> {
        let [program, settings, data] = [self.program, self.settings, self.data].map(path_text);
        Ok([escaped(program?), escaped(settings?), escaped(data?)])
    }
}

/// Escapes text for XML content or comments.
fn escaped(text: &str) -> String {
    let text = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    // Two hyphens would end the comment that names the data folder.
    text.replace("--", "-&#45;")
}

/// A service that can be installed.
#[derive(Debug)]
pub(crate) struct Service {
    /// The unit file or property list.
    pub(crate) file: PathBuf,
    /// The drop-in that native jobs need, and its text.
    pub(crate) native: Option<(PathBuf, String)>,
    /// The settings that `install --join` writes.
    pub(crate) settings: PathBuf,
    /// The data folder of a system service. A user service uses the default folder.
    pub(crate) data: Option<PathBuf>,
    /// A folder that exists only if the service manager is running.
    pub(crate) manager_folder: Option<PathBuf>,
    /// Commands that start the service after its files are written.
    pub(crate) start: Vec<Vec<String>>,
    /// Commands that stop the service before its files are removed.
    pub(crate) stop: Vec<Vec<String>>,
    /// Commands to run after the files are removed.
    pub(crate) reload: Vec<Vec<String>>,
    /// A note to print after installation.
    pub(crate) note: Option<&'static str>,
    /// Folders that the service cannot access.
    pub(super) inaccessible: &'static [&'static str],
    pub(super) describe: fn(&ServicePaths<'_>) -> Result<String, Failure>,
}

impl Service {
    /// Fails if the service manager is not running.
    pub(crate) fn check_system(&self) -> Result<(), Failure> {
        match &self.manager_folder {
            Some(manager_folder) if !manager_folder.exists() => Err(Failure::failed(format!(
                "cannot install the service: systemd is not running ({} does not exist)",
                manager_folder.display()
            ))
            .hint("configure your init system to run `manyhands worker --yes --config FILE`")),
            _ => Ok(()),
        }
    }

    /// Fails if the program is in a folder that the service cannot access.
    pub(crate) fn check_program(&self, program: &Path) -> Result<(), Failure> {
        let Some(folder) = self.inaccessible.iter().find(|it| program.starts_with(it)) else {
            return Ok(());
        };
        let message = format!("{}: a system service cannot access {folder}", program.display());
        let hint = "copy the program to a folder such as /usr/local/bin, and install from there";
        Err(Failure::bad_input(message).hint(hint))
    }

    /// Renders the service file.
    pub(crate) fn describe(&self, paths: &ServicePaths<'_>) -> Result<String, Failure> {
        (self.describe)(paths)
    }
}

/// Whether `install` wrote this text.
pub(crate) fn is_generated(text: &str) -> bool {
    text.lines().take(3).any(|line| line.contains(MARKER))
}

/// The data folder that a service file specifies.
pub(crate) fn data_folder(text: &str) -> Option<&str> {
    text.lines().find_map(|line| Some(line.split_once(DATA_MARKER)?.1.trim_end_matches(" -->")))
}

/// Converts a path for a service file, which allows only UTF-8 without control characters.
pub(super) fn path_text(path: &Path) -> Result<&str, Failure> {
    let text = path.to_str().filter(|text| !text.contains(char::is_control));
    let message = || format!("a service cannot use a path that is not printable UTF-8: {path:?}");
    text.ok_or_else(|| Failure::bad_input(message()))
}

/// Returns `path` relative to the home folder, if it is inside. A home folder of `/` is ignored.
pub(crate) fn inside_home<'a>(path: &'a Path, home: Option<&Path>) -> Option<&'a Path> {
    path.strip_prefix(home.filter(|home| home.parent().is_some())?).ok()
}

pub(super) fn command(argv: &[&str]) -> Vec<String> {
    argv.iter().map(|word| (*word).to_owned()).collect()
}
