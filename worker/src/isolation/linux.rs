//! OS-level isolation on Linux: `no_new_privs`, resource limits, Landlock and seccomp.

mod files;
mod limits;
mod seccomp;

use std::io;
use std::path::Path;

use nix::sys::prctl;

use self::seccomp::Role;
use crate::isolation::{AllowedPaths, IsolationLayer};

/// The dynamic loader, which the kernel starts for clang.
const LOADER: &str = "/lib64/ld-linux-x86-64.so.2";

pub(super) fn apply(allowed: &AllowedPaths) -> io::Result<Vec<IsolationLayer>> {
    apply_for(Role::Slot, allowed, &[])
}

pub(super) fn narrow(allowed: &AllowedPaths) -> io::Result<()> {
    files::apply(allowed, &[]).map(drop)
}

/// Isolates a process that runs optimised code: it can only compute, and use the descriptors that
/// it has or is sent.
pub(crate) fn seal() -> io::Result<Vec<IsolationLayer>> {
    require_all(apply_for(Role::Sealed, &AllowedPaths::default(), &[])?)
}

/// Isolates a process like a slot, except that it may replace itself by `clang`.
pub(crate) fn confine_compiler(allowed: &AllowedPaths, clang: &Path) -> io::Result<()> {
    require_all(apply_for(Role::Compiler, allowed, &[clang, LOADER.as_ref()])?).map(drop)
}

/// Further restricts the file access of that process.
pub(crate) fn narrow_compiler(allowed: &AllowedPaths, clang: &Path) -> io::Result<()> {
    files::apply(allowed, &[clang, LOADER.as_ref()]).map(drop)
}

fn apply_for(
    role: Role,
    allowed: &AllowedPaths,
    programs: &[&Path],
) -> io::Result<Vec<IsolationLayer>> {
    // Seccomp comes last, because it blocks the calls that set up the other layers.
    Ok(vec![
        drop_privileges()?,
        limits::apply()?,
        files::apply(allowed, programs)?,
        seccomp::apply(role)?,
    ])
}

/// The optimising tier never runs with a layer missing.
fn require_all(layers: Vec<IsolationLayer>) -> io::Result<Vec<IsolationLayer>> {
    match layers.iter().find(|layer| !layer.is_active()) {
        Some(missing) => Err(io::Error::other(missing.to_string())),
        None => Ok(layers),
    }
}

/// Prevents privilege gain through `exec`, and hides the process's memory from all users but root.
/// This also stops piped core dumps, which ignore `RLIMIT_CORE`.
fn drop_privileges() -> io::Result<IsolationLayer> {
    prctl::set_no_new_privs()?;
    prctl::set_dumpable(false)?;
    Ok(IsolationLayer::active("privileges", "programs cannot gain privileges"))
}
