//! Reads and writes the settings file for the web page's form and for the command line.

use std::collections::BTreeMap;
use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use manyhands_core::base::text::decode;
use manyhands_os::{advice, disk};
use manyhands_proto::invite::Invite;
use serde::Serialize;
use tokio::sync::Mutex;

use crate::config::form::{self, Field, FormError};
use crate::config::{Config, UsagePolicy};

/// Larger settings files are rejected.
const BYTES_MAX: u64 = 1 << 20;

/// The limit on changes in one request.
pub(super) const CHANGES_MAX: usize = 512;

/// The settings form of a running worker.
#[derive(Debug)]
pub(super) struct Preferences {
    config: Config,
    /// The fields as they were when the worker started.
    at_start: Vec<Field>,
    /// Serialises changes.
    write_lock: Mutex<()>,
}

/// The form's contents, as sent to the browser.
#[derive(Debug, Serialize)]
pub(super) struct FormView {
    /// The path of the settings file.
    file: String,
    fields: Vec<Field>,
}

/// Why the settings cannot be read or changed.
#[derive(Debug)]
pub(super) enum PreferencesError {
    /// A value is invalid.
    Invalid(FormError),
    /// The file cannot be read or written.
    File(String),
}

impl Preferences {
    pub(super) fn new(config: Config) -> Self {
        // A read error is reported later, when the form is requested.
        let at_start = form::fields(&read(&config.settings).unwrap_or_default());
        Self { config, at_start, write_lock: Mutex::default() }
    }

    /// Reads the form's current contents.
    pub(super) fn view(&self) -> Result<FormView, PreferencesError> {
        let path = &self.config.settings;
        let text = read(path).map_err(PreferencesError::File)?;
        let mut fields = form::fields(&text);
        form::mark_pending_restart(&mut fields, &self.at_start, &self.config);
        Ok(FormView { file: path.display().to_string(), fields })
    }

    /// Applies all changes to the file or none, and returns the new usage policy.
    pub(super) async fn change(
        &self,
        changes: &BTreeMap<String, String>,
    ) -> Result<UsagePolicy, PreferencesError> {
        let _guard = self.write_lock.lock().await;
        let path = &self.config.settings;
        let text = read(path).map_err(PreferencesError::File)?;
        let (text, policy) =
            form::apply_changes(&text, changes, &self.config).map_err(PreferencesError::Invalid)?;
        write(path, &text).map_err(PreferencesError::File)?;
        Ok(policy)
    }
}

/// Validates one setting and writes it to the settings file. `name` is its dotted key, such as
/// `peers.mode`.
///
/// # Errors
/// A message if the value or the file is invalid, or the file cannot be read or written.
pub fn set_preference(config: &Config, name: &str, value: &str) -> Result<(), String> {
    let path = &config.settings;
    let text = read(path)?;
    let changes = BTreeMap::from([(name.to_owned(), value.to_owned())]);
    let (text, _) = form::apply_changes(&text, &changes, config).map_err(|error| error.message)?;
    write(path, &text)
}

/// Adds a project to a settings file or replaces its invite, and sets the nickname if one is given.
/// The rest of the file is preserved. A missing file is created.
///
/// # Errors
/// A message if the file is invalid or cannot be read or written, or if it has too many projects.
pub fn add_project(path: &Path, invite: &Invite, nickname: Option<&str>) -> Result<(), String> {
    let text = read(path)?;
    let text = form::add_project(&text, path, invite, nickname)?;
    write(path, &text)
}

fn read(path: &Path) -> Result<String, String> {
    read_file(path).map_err(|error| file_error("read", path, &error))
}

fn write(path: &Path, text: &str) -> Result<(), String> {
    write_file(path, text).map_err(|error| file_error("write", path, &error))
}

fn file_error(verb: &str, path: &Path, error: &io::Error) -> String {
    format!("cannot {verb} the settings in {}: {}", path.display(), advice::new_file(error))
}

/// Reads the file. A missing file counts as empty.
fn read_file(path: &Path) -> io::Result<String> {
    match path.metadata() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        Err(error) => Err(error),
        Ok(metadata) if metadata.len() > BYTES_MAX => Err(io::ErrorKind::FileTooLarge.into()),
        Ok(_) => decode(fs::read(path)?)
            .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error)),
    }
}

/// Replaces the file atomically and keeps its permissions. A new file is private, because it may
/// contain an invite.
fn write_file(path: &Path, text: &str) -> io::Result<()> {
    // Replace a symlink's target, not the symlink.
    let path = fs::canonicalize(path).unwrap_or_else(|_missing| path.to_owned());
    let new = PathBuf::from(format!("{}.new", path.display()));
    let mut file =
        disk::private(OpenOptions::new().write(true).create(true).truncate(true)).open(&new)?;
    if let Ok(metadata) = path.metadata() {
        file.set_permissions(metadata.permissions())?;
    }
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    disk::rename(&new, &path)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;
    use crate::testing::minimal_settings;

    fn preferences(settings: PathBuf) -> Preferences {
        Preferences::new(Config::new(minimal_settings(settings)).unwrap())
    }

    fn changes(name: &str, value: &str) -> BTreeMap<String, String> {
        BTreeMap::from([(name.to_owned(), value.to_owned())])
    }

    #[tokio::test]
    async fn only_valid_changes_are_written() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("settings.toml");
        let preferences = preferences(path.clone());
        assert!(preferences.view().unwrap().fields.iter().all(|field| field.line.is_none()));

        let policy = preferences.change(&changes("limits.idle.cpu", "40")).await.unwrap();
        assert_eq!(policy.limits.idle.cpu_percent, 40);
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        let text = fs::read_to_string(&path).unwrap();

        let error = preferences.change(&changes("limits.idle.cpu", "400")).await.unwrap_err();
        let PreferencesError::Invalid(error) = error else { panic!("{error:?}") };
        assert!(error.field.is_some(), "{error:?}");
        assert_eq!(fs::read_to_string(&path).unwrap(), text);
    }

    #[tokio::test]
    async fn fields_that_need_a_restart_show_the_running_value() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("settings.toml");
        fs::write(&path, "[peers]\nmode = \"off\"\n").unwrap();
        let preferences = preferences(path);
        let running_value = |name: &str| {
            let fields = preferences.view().unwrap().fields;
            fields.into_iter().find(|field| field.name == name).unwrap().running_value
        };
        assert_eq!(running_value("peers.mode"), None, "nothing was changed");
        // This test's worker runs with the defaults, as if its command line overrode the file.
        for (name, new, running) in [
            ("peers.mode", "full", "lan"),
            ("peers.upload_max", "1 MiB", "half"),
            ("page.listen", "127.0.0.1:7655", "any free port"),
            ("slots", "3", &crate::probe::cores().to_string()),
        ] {
            preferences.change(&changes(name, new)).await.unwrap();
            assert_eq!(running_value(name).as_deref(), Some(running), "{name}");
        }
        preferences.change(&changes("peers.upload_max", "")).await.unwrap();
        assert_eq!(running_value("peers.upload_max"), None, "the change was reverted");
        preferences.change(&changes("limits.idle.cpu", "40")).await.unwrap();
        assert_eq!(running_value("limits.idle.cpu"), None, "limits apply immediately");
    }

    #[tokio::test]
    async fn write_error_names_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let preferences = preferences(folder.path().join("gone/settings.toml"));
        let error = preferences.change(&changes("limits.idle.cpu", "40")).await.unwrap_err();
        let PreferencesError::File(message) = error else { panic!("{error:?}") };
        assert!(message.contains("gone/settings.toml"), "{message}");
    }
}
