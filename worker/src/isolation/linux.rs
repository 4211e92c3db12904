//! OS-level isolation on Linux: `no_new_privs`, resource limits, Landlock and seccomp.

mod files;
mod limits;
mod seccomp;

use std::io;

use nix::sys::prctl;

use crate::isolation::{AllowedPaths, IsolationLayer};

pub(super) fn apply(allowed: &AllowedPaths) -> io::Result<Vec<IsolationLayer>> {
    // Seccomp comes last, because it blocks the calls that set up the other layers.
    Ok(vec![drop_privileges()?, limits::apply()?, files::apply(allowed)?, seccomp::apply()?])
}

pub(super) fn narrow(allowed: &AllowedPaths) -> io::Result<()> {
    files::apply(allowed).map(drop)
}

/// Prevents privilege gain through `exec`, and hides the process's memory from all users but root.
/// This also stops piped core dumps, which ignore `RLIMIT_CORE`.
fn drop_privileges() -> io::Result<IsolationLayer> {
    prctl::set_no_new_privs()?;
    prctl::set_dumpable(false)?;
    Ok(IsolationLayer::active("privileges", "programs cannot gain privileges"))
}
