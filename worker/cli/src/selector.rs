//! Finds the worker that a command is for.

use std::path::PathBuf;

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_worker::config::RawConfig;

use crate::context::Context;
use crate::settings::{read_config, read_folder_settings};

/// The data folder of the system-wide service.
pub(super) fn service_data() -> PathBuf {
    if !cfg!(windows) {
        return "/var/lib/manyhands-worker".into();
    }
    let program_data = std::env::var_os("ProgramData").unwrap_or_else(|| r"C:\ProgramData".into());
    PathBuf::from(program_data).join(r"Manyhands\worker")
}

/// Options that select a worker.
#[derive(Debug, Args)]
pub(crate) struct WorkerSelector {
    /// The worker's data folder [default: the folder in the settings file, or your user's worker
    /// folder, or the system service's folder]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// The worker's settings file, which specifies the data folder
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

impl WorkerSelector {
    pub(crate) fn folder(self, context: &Context) -> Result<PathBuf, Failure> {
        let raw = read_config(self.config.as_deref())?;
        if let Some(folder) = self.data.or(raw.data_dir) {
            return Ok(folder);
        }
        let user_data = context.profile()?.join("worker");
        // If the folder is inaccessible, report that error instead of "no worker is running".
        let has_service = match service_data().symlink_metadata() {
            Ok(_) => true,
            Err(error) => cfg!(windows) && error.kind() == std::io::ErrorKind::PermissionDenied,
        };
        Ok(if !user_data.exists() && has_service { service_data() } else { user_data })
    }

    /// Returns the data folder and the settings. Invalid settings in the folder are ignored.
    pub(crate) fn open(self, context: &Context) -> Result<(PathBuf, RawConfig), Failure> {
        let raw = self.config.as_deref().map(|path| read_config(Some(path))).transpose()?;
        let folder = self.folder(context)?;
        let raw = raw.unwrap_or_else(|| read_folder_settings(&folder).unwrap_or_default());
        Ok((folder, raw))
    }
}
