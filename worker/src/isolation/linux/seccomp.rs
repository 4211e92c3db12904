//! Restricts system calls with two seccomp filters. The first kills the process on a call that no
//! slot ever makes. The second allows the calls that a slot needs, and fails all others with
//! `ENOSYS`. The kernel runs both and applies the stricter verdict.

mod allowed;
mod forbidden;
mod rules;

use std::io;

use nix::libc;
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter, TargetArch, apply_filter};

pub(super) use self::rules::Role;
use crate::isolation::IsolationLayer;

const NAME: &str = "system calls";

pub(super) fn apply(role: Role) -> io::Result<IsolationLayer> {
    let Ok(arch) = TargetArch::try_from(std::env::consts::ARCH) else {
        return Ok(missing("no seccomp filter exists for this CPU architecture"));
    };
    let allowed = allowed::calls(role).map_err(io::Error::other)?;
    let count = allowed.len();
    // Use `ENOSYS` instead of `EPERM`, because libraries have fallbacks only for missing calls.
    let not_implemented = SeccompAction::Errno(libc::ENOSYS.unsigned_abs());
    let forbidden = forbidden::calls(role).map_err(io::Error::other)?;
    let filters = [
        SeccompFilter::new(forbidden, SeccompAction::Allow, SeccompAction::KillProcess, arch),
        SeccompFilter::new(allowed, not_implemented, SeccompAction::Allow, arch),
    ];
    for filter in filters {
        let program = filter.and_then(BpfProgram::try_from).map_err(io::Error::other)?;
        match apply_filter(&program) {
            Ok(()) => {}
            // The kernel lacks seccomp, or an emulator refuses a filter that would apply to it.
            Err(seccompiler::Error::Seccomp(error)) if is_unsupported(&error) => {
                return Ok(missing("this kernel or emulator does not support seccomp"));
            }
            Err(error) => return Err(io::Error::other(error)),
        }
    }
    Ok(IsolationLayer::active(NAME, format!("seccomp allows only {count} system calls")))
}

fn is_unsupported(error: &io::Error) -> bool {
    matches!(error.raw_os_error(), Some(libc::ENOSYS | libc::EINVAL))
}

fn missing(cause: &str) -> IsolationLayer {
    let risk = "a program that escapes the sandbox could use the network and start programs";
    IsolationLayer::missing(NAME, format!("{cause}, so {risk}"))
}
