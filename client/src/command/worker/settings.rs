//! Finds the worker's settings, data folder and slot program, for all of its subcommands.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use manyhands_worker::SlotProgram;
use manyhands_worker::config::Written;

use crate::context::Context;
use crate::failure::Failure;

/// What the owner said on the worker's page, where no other settings file was named.
pub(crate) fn own_settings(folder: &Path) -> Result<Written, Failure> {
    let path = folder.join("settings.toml");
    if !path.exists() {
        return Ok(Written::default());
    }
    let written = Written { settings: Some(path.clone()), ..Written::read(&path)? };
    // Whatever else it says, it lies in the folder that it is about.
    Ok(Written { data_dir: Some(folder.to_owned()), ..written })
}

/// Has links go the way that the settings say.
pub(super) fn reach(written: &Written) {
    if let Some(proxy) = &written.proxy {
        proxy.apply();
    }
}

/// The folder from the command line, or else from the settings, or else in the profile.
pub(super) fn data_dir(
    given: Option<PathBuf>,
    written: &Written,
    context: &Context,
) -> Result<PathBuf, Failure> {
    match given.or_else(|| written.data_dir.clone()) {
        Some(folder) => Ok(folder),
        None => Ok(context.profile()?.dir().join("worker")),
    }
}

/// What a slot's process runs: this program, unless another command was given.
pub(super) fn slot_program(command: &[OsString]) -> std::io::Result<SlotProgram> {
    Ok(match command {
        [] => SlotProgram { program: this_program()?, args: vec!["slot".into()] },
        [program, args @ ..] => SlotProgram { program: program.into(), args: args.to_vec() },
    })
}

/// This very program, also when an upgrade has put another one in its place, or it was removed.
#[cfg(target_os = "linux")]
fn this_program() -> std::io::Result<PathBuf> {
    Ok(PathBuf::from("/proc/self/exe"))
}

#[cfg(not(target_os = "linux"))]
fn this_program() -> std::io::Result<PathBuf> {
    std::env::current_exe()
}
