//! The checks of `manyhands worker doctor`: how this machine is protected from guests, and whether
//! a worker can run on it.
//!
//! The checks change nothing permanently. They only create a temporary file and start a slot.

mod cgroup;
mod finding;
mod folder;
pub(crate) mod native;
mod system;

use std::io;
use std::path::Path;
use std::time::Duration;

use manyhands_core::base::size::Size;
use manyhands_net::link;
use manyhands_os::advice;
use manyhands_proto::identity::Identity;
use manyhands_proto::invite::Invite;
use tempfile::TempDir;
use tokio::time::timeout;

pub use self::finding::Finding;
use crate::isolation::{AllowedPaths, IsolationLayer};
use crate::probe;
use crate::slots::tier::requirements::{availability, require_clang};
use crate::slots::{Priority, Slot, SlotCommand, SlotProgram};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The name of the connection check.
const COORDINATOR: &str = "coordinator";

/// Starts the name of each isolation layer's check. Scripts match it in the JSON output.
const LAYER_PREFIX: &str = "wall: ";

/// Checks this machine, the worker's data folder, and the coordinator of each invite.
pub async fn examine(
    slots: SlotProgram,
    priority: Priority,
    data_dir: &Path,
    invites: &[Invite],
) -> Vec<Finding> {
    // This check comes first, because a running slot would count as another process in the cgroup.
    let cgroup = cgroup::check(priority);
    let mut findings = check_slot(slots, priority).await;
    findings.extend(cfg!(target_os = "linux").then_some(cgroup));
    findings.push(system::check_load());
    findings.push(check_machine());
    findings.extend(folder::check(data_dir));
    findings.push(system::check_clock());
    if invites.is_empty() {
        let detail = "not checked; pass an invite with --join or --config";
        findings.push(Finding::pass(COORDINATOR, detail));
    }
    for invite in invites {
        findings.push(check_coordinator(invite).await);
    }
    findings
}

/// The properties that a slot reports when it starts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SlotFacts {
    /// The slot's instruction set, such as `x86_64`.
    pub isa: String,
    /// The slot's layers of OS-level isolation, both active and missing.
    pub walls: Vec<IsolationLayer>,
}

/// Starts a slot as a worker would, and returns the properties that it reports.
///
/// # Errors
/// If the slot cannot be started.
pub async fn inspect_slot(slots: SlotProgram, priority: Priority) -> io::Result<SlotFacts> {
    let (slot, _folder) = start_slot(slots, priority).await?;
    let isa = slot.isa().unwrap_or_default().to_owned();
    Ok(SlotFacts { isa, walls: slot.isolation().to_vec() })
}

#[doc(hidden)]
pub async fn ask_slot(slots: SlotProgram, priority: Priority) -> io::Result<SlotFacts> {
    inspect_slot(slots, priority).await
}

/// Starts a slot with a temporary folder, which must outlive the slot.
async fn start_slot(slots: SlotProgram, priority: Priority) -> io::Result<(Slot, TempDir)> {
    let SlotProgram { program, args } = slots;
    let folder = tempfile::tempdir().map_err(|error| {
        io::Error::other(format!("cannot create a temporary folder: {}", advice::file(&error)))
    })?;
    let compiled_folder = folder.path().join("compiled");
    let paths = AllowedPaths::default();
    let command =
        SlotCommand { program, args, compiled_folder, room: paths, priority, group: None };
    let mut slot = Slot::new(command);
    slot.warm_up().await.map_err(io::Error::other)?;
    Ok((slot, folder))
}

async fn check_slot(slots: SlotProgram, priority: Priority) -> Vec<Finding> {
    let (slot, _folder) = match start_slot(slots, priority).await {
        Ok(slot) => slot,
        Err(error) => return vec![Finding::fail("slot", error.to_string())],
    };
    let isa = slot.isa().unwrap_or_default();
    let mut findings = vec![Finding::pass("slot", format!("starts and runs {isa} code"))];
    findings.extend(slot.isolation().iter().map(|layer| Finding {
        name: format!("{LAYER_PREFIX}{}", layer.name),
        is_well: layer.is_active(),
        detail: layer.detail.clone(),
    }));
    findings.push(system::check_priority(slot.process_id(), priority));
    findings
}

/// Checks what the optimising tier needs. `findings` are those of [`examine`].
pub(crate) fn check_tier(findings: &[Finding]) -> Finding {
    const NAME: &str = "optimising tier";
    let mut layers = findings.iter().filter(|it| it.name.starts_with(LAYER_PREFIX)).peekable();
    if layers.peek().is_none() {
        return Finding::fail(NAME, "not checked, because no slot started");
    }
    match availability(layers.all(Finding::has_passed)).and_then(|()| require_clang()) {
        Ok(clang) => Finding::pass(NAME, format!("on, with {}", clang.display())),
        Err(cause) => Finding::fail(NAME, format!("inactive, because {cause}")),
    }
}

fn check_machine() -> Finding {
    let cores = probe::cores();
    let plural = if cores.get() == 1 { "" } else { "s" };
    let memory = probe::memory_bytes().map_or_else(|| "unknown".into(), |n| Size(n).to_string());
    Finding::pass("machine", format!("{cores} core{plural} available; memory: {memory}"))
}

/// Connects with a throwaway key, so this does not check whether the host is allowed to join.
async fn check_coordinator(invite: &Invite) -> Finding {
    let endpoint = invite.endpoint();
    let identity = match Identity::generate() {
        Ok(identity) => identity,
        Err(error) => return Finding::fail(COORDINATOR, error.to_string()),
    };
    match timeout(CONNECT_TIMEOUT, link::connect(endpoint, &identity)).await {
        Ok(Ok(_channel)) => Finding::pass(COORDINATOR, format!("connected to {endpoint}")),
        Ok(Err(error)) => Finding::fail(COORDINATOR, error.to_string()),
        Err(_elapsed) => {
            let seconds = CONNECT_TIMEOUT.as_secs();
            Finding::fail(COORDINATOR, format!("{endpoint} did not respond within {seconds} s"))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tier_fails_unless_a_slot_has_all_isolation_layers() {
        let layer = Finding::fail(&format!("{LAYER_PREFIX}seccomp"), "missing");
        for finding in [Finding::fail("slot", "cannot start"), layer] {
            assert!(!check_tier(&[finding]).has_passed());
        }
    }
}
