//! Invariants of hosts, in particular that erased data stays erased.

use std::collections::BTreeMap;

use super::violation::{Violation, broken, ensure};
use crate::base::id::HostId;
use crate::base::time::Timestamp;
use crate::host::Host;

/// A forgotten host has no personal data.
pub(super) fn check(host: &Host) -> Result<(), Violation> {
    if !host.is_forgotten() {
        return Ok(());
    }
    let capabilities = &host.capabilities;
    let has_resources = capabilities.slots > 0
        || capabilities.memory_bytes > 0
        || !capabilities.profiles.is_empty();
    let is_described = has_resources
        || !capabilities.os.is_empty()
        || !host.nickname.is_empty()
        || host.errors.is_some();
    let has_history = host.block.is_some() || host.pardoned.is_some() || host.revoked.is_some();
    let has_timestamps = host.seen_at > Timestamp(0) || host.enrolled_at > Timestamp(0);
    let is_erased = !is_described && !has_history && !has_timestamps;
    ensure!(is_erased, "host {} is forgotten but has data: {host:?}", host.id)
}

/// A host keeps its id, key and volunteer. A forgotten host stays forgotten and gets no new leases.
pub(super) fn check_step(old: &Host, after: &BTreeMap<HostId, Host>) -> Result<(), Violation> {
    let new = after.get(&old.id);
    let new = new.ok_or_else(|| broken(format_args!("host {} has vanished", old.id)))?;
    let is_same = (new.key, new.volunteer) == (old.key, old.volunteer);
    ensure!(is_same, "host {} changed its key or volunteer", old.id)?;
    if !old.is_forgotten() {
        return Ok(());
    }
    let is_still_forgotten = new.forgotten_at == old.forgotten_at;
    ensure!(is_still_forgotten, "host {} is no longer forgotten", old.id)?;
    let has_no_new_lease = new.leases.iter().all(|lease| old.lease(lease.replica).is_some());
    ensure!(has_no_new_lease, "host {} is forgotten, and got a lease", old.id)
}
