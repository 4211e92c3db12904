//! Finds the worker's settings, data folder and slot program, for all of its subcommands.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use manyhands_console::failure::Failure;
use manyhands_worker::SlotProgram;
use manyhands_worker::config::RawConfig;

use crate::context::Context;

/// Reads the `--config` file, or returns the defaults.
pub(crate) fn read_config(path: Option<&Path>) -> Result<RawConfig, Failure> {
    path.map_or_else(|| Ok(RawConfig::default()), RawConfig::read).map_err(Failure::bad_input)
}

/// Reads `settings.toml` in a data folder, which the worker's page edits if there is no `--config`.
pub(crate) fn read_folder_settings(folder: &Path) -> Result<RawConfig, Failure> {
    let path = folder.join("settings.toml");
    if !path.exists() {
        return Ok(RawConfig::default());
    }
    let raw = read_config(Some(&path))?;
    // The file always applies to the folder that contains it.
    Ok(RawConfig { settings: Some(path), data_dir: Some(folder.to_owned()), ..raw })
}

/// The paths of a worker's settings file and data folder. The file need not exist yet.
#[derive(Clone, Debug)]
pub(super) struct Location {
    pub(super) settings: PathBuf,
    pub(super) data: PathBuf,
}

impl Location {
    /// Resolves the paths from the `--config` and `--data` options.
    pub(super) fn new(
        config: Option<&Path>,
        data: Option<PathBuf>,
        context: &Context,
    ) -> Result<Self, Failure> {
        let raw = read_config(config)?;
        let data = std::path::absolute(data_dir(data, &raw, context)?)?;
        let settings = config.map(std::path::absolute).transpose()?;
        Ok(Self { settings: settings.unwrap_or_else(|| data.join("settings.toml")), data })
    }

    /// The options that pass these paths to another process.
    #[cfg(windows)]
    pub(super) fn arguments(&self) -> [OsString; 4] {
        let Self { settings, data } = self;
        ["--config".into(), settings.into(), "--data".into(), data.into()]
    }

    /// Reads the settings file, or returns the defaults if it does not exist.
    pub(super) fn read(&self) -> Result<RawConfig, Failure> {
        let raw = read_config(self.settings.exists().then_some(self.settings.as_path()))?;
        let (settings, data_dir) = (Some(self.settings.clone()), Some(self.data.clone()));
        Ok(RawConfig { settings, data_dir, ..raw })
    }
}

/// Applies the configured proxy to this process's connections.
pub(super) fn apply_proxy(raw: &RawConfig) {
    if let Some(proxy) = &raw.proxy {
        proxy.apply();
    }
}

/// The folder from the command line, or else from the settings, or else in the profile.
pub(super) fn data_dir(
    argument: Option<PathBuf>,
    raw: &RawConfig,
    context: &Context,
) -> Result<PathBuf, Failure> {
    match argument.or_else(|| raw.data_dir.clone()) {
        Some(folder) => Ok(folder),
        None => Ok(context.profile()?.join("worker")),
    }
}

/// The command that starts a slot: this executable, unless `command` overrides it.
pub(super) fn slot_program(command: &[OsString]) -> std::io::Result<SlotProgram> {
    Ok(match command {
        [] => SlotProgram { program: current_executable()?, args: vec!["slot".into()] },
        [program, args @ ..] => SlotProgram { program: program.into(), args: args.to_vec() },
    })
}

/// The running executable, even if an upgrade has replaced or removed its file.
#[cfg(target_os = "linux")]
fn current_executable() -> std::io::Result<PathBuf> {
    Ok(PathBuf::from("/proc/self/exe"))
}

#[cfg(not(target_os = "linux"))]
fn current_executable() -> std::io::Result<PathBuf> {
    std::env::current_exe()
}
