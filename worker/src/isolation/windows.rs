//! OS-level isolation on Windows: an AppContainer and a job object.
//!
//! The worker sets up both before the slot starts (`container`). The slot then reports which are in
//! force. A worker's first slot also verifies that forbidden actions fail (`self_test`).

mod attempt;
mod container;
mod self_test;

use std::io;

use manyhands_os::windows::{self, job};

pub(crate) use self::attempt::StartAttempt;
pub use self::container::remove_containers;
use crate::isolation::{AllowedPaths, IsolationLayer};

pub(super) fn apply(allowed: &AllowedPaths) -> io::Result<Vec<IsolationLayer>> {
    let is_contained = windows::container::is_inside().unwrap_or(false);
    let denied = self_test::run(allowed)?;
    let suffix = if denied.is_some() { " (self-test passed)" } else { "" };
    let cause = std::env::var(attempt::FAILURE).unwrap_or_else(|_| "not enforced".to_owned());
    let container = |name, is_denied: bool, risk: &str| {
        if is_contained && is_denied {
            return IsolationLayer::active(name, format!("restricted by an AppContainer{suffix}"));
        }
        let detail = format!("a program that escapes the sandbox could {risk}");
        IsolationLayer::missing(name, format!("{detail}; AppContainer: {cause}"))
    };
    let in_job = |name, is_in_force: bool, rules: &str| match is_in_force {
        true => IsolationLayer::active(name, format!("enforced by a job object: {rules}")),
        false => IsolationLayer::missing(name, format!("not enforced by the job object: {rules}")),
    };
    Ok(vec![
        container("files", denied.is_none_or(|denied| denied.files), "access this user's files"),
        container("network", denied.is_none_or(|denied| denied.network), "use the network"),
        in_job(
            "limits",
            job::is_limited() && denied.is_none_or(|denied| denied.processes),
            "one process, limited memory, exits with the worker",
        ),
        in_job("desktop", job::is_desktop_denied(), "no access to clipboard or other windows"),
    ])
}

/// See [`CAN_NARROW`](super::CAN_NARROW).
pub(super) fn narrow(_allowed: &AllowedPaths) -> io::Result<()> {
    Ok(())
}
