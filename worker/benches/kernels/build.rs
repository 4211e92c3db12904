//! Builds the guest programs natively, once for a generic CPU and once for this machine's CPU.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use super::Failure;

/// The folders with the native executables.
pub(super) struct NativeBuilds {
    /// Built for the architecture's baseline CPU.
    pub(super) baseline: PathBuf,
    /// Built with `target-cpu=native`.
    pub(super) tuned: PathBuf,
}

/// The path of the workspace with the guest programs.
pub(super) fn tasks_folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../tasks")
}

pub(super) fn build_all() -> Result<NativeBuilds, Failure> {
    Ok(NativeBuilds {
        baseline: build_native("kernels-baseline", "")?,
        tuned: build_native("kernels-native", "-C target-cpu=native")?,
    })
}

fn build_native(name: &str, flags: &str) -> Result<PathBuf, Failure> {
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let cargo = env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut command = Command::new(cargo);
    command.args(["build", "--release", "--locked", "--bins"]);
    command.args(["-p", "kernels", "-p", "mersenne", "-p", "dedoppler"]);
    command.current_dir(tasks_folder()).env("CARGO_TARGET_DIR", &target).env("RUSTFLAGS", flags);
    command.env_remove("CARGO_ENCODED_RUSTFLAGS");
    let status = command.status().map_err(|error| format!("cannot start cargo: {error}"))?;
    if !status.success() {
        let message = format!("native build with RUSTFLAGS={flags:?} failed ({status})");
        return Err(message.into());
    }
    Ok(fs::canonicalize(target.join("release"))?)
}
