//! Counts the hosts that are eligible for a unit, and the others by the reason why they are not.

use std::fmt;

use crate::base::id::HostId;
use crate::base::limits::PAGE_MAX;
use crate::base::plural::counted;
use crate::host::Host;
use crate::internal::HostList;
use crate::job::Job;
use crate::job::requirement::Misfit;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;
use crate::unit::eligibility::Eligibility;

/// Counting stops at this many eligible hosts.
const ELIGIBLE_MAX: usize = 100;

/// Host counts by eligibility for one unit.
#[derive(Default)]
pub(super) struct Candidates {
    eligible: usize,
    /// Whether all eligible hosts are known to be disconnected.
    are_absent: bool,
    unfit: usize,
    /// Hosts that are not in the job's group.
    outside: usize,
    /// Hosts whose volunteer already has a replica of the unit.
    same_volunteer: usize,
    /// Hosts of other volunteers, in the address block of a host that has a replica of the unit.
    same_block: usize,
    suspended: usize,
    revoked: usize,
    unadmitted: usize,
    erased: usize,
}

impl Candidates {
    /// Counts the connected hosts, and also the absent ones if no connected host is eligible.
    /// Without a roster, counts all stored hosts.
    pub(super) fn count(
        store: &dyn Store,
        roster: Option<&HostList>,
        job: &Job,
        unit: Option<&WorkUnit>,
    ) -> Result<Self, StoreError> {
        let mut candidates = Self::default();
        let Some(HostList { connected, absent }) = roster else {
            let mut page = store.hosts(None, PAGE_MAX)?;
            while let Some(last) = page.last().filter(|_| candidates.eligible < ELIGIBLE_MAX) {
                page.iter().for_each(|host| candidates.add(host, job, unit));
                page = store.hosts(Some(last.id), PAGE_MAX)?;
            }
            return Ok(candidates);
        };
        candidates.add_all(store, connected, job, unit)?;
        if candidates.eligible == 0 {
            candidates.are_absent = true;
            candidates.add_all(store, absent, job, unit)?;
        }
        Ok(candidates)
    }

    fn add_all(
        &mut self,
        store: &dyn Store,
        hosts: &[HostId],
        job: &Job,
        unit: Option<&WorkUnit>,
    ) -> Result<(), StoreError> {
        for id in hosts {
            store.host(*id)?.iter().for_each(|host| self.add(host, job, unit));
            if self.eligible >= ELIGIBLE_MAX {
                break;
            }
        }
        Ok(())
    }

    fn add(&mut self, host: &Host, job: &Job, unit: Option<&WorkUnit>) {
        let is_barred = unit.is_some_and(|unit| unit.eligibility(host) == Eligibility::Barred);
        let raised = unit.map(WorkUnit::raised_limits).unwrap_or_default();
        let is_same_block = is_barred && unit.is_some_and(|unit| !has_volunteer(unit, host));
        let group = match host.fits(job).and_then(|()| raised.fits(&host.capabilities)) {
            _ if host.is_forgotten() => &mut self.erased,
            _ if host.is_suspended() => &mut self.suspended,
            _ if host.is_removed() || host.awaits_approval() => &mut self.unadmitted,
            _ if !host.is_active() => &mut self.revoked,
            Err(Misfit::Group) => &mut self.outside,
            Err(_) => &mut self.unfit,
            Ok(()) if is_same_block => &mut self.same_block,
            Ok(()) if is_barred => &mut self.same_volunteer,
            Ok(()) => &mut self.eligible,
        };
        *group += 1;
    }
}

/// Whether the host's volunteer has a replica of the unit, on any host.
fn has_volunteer(unit: &WorkUnit, host: &Host) -> bool {
    unit.attempts().any(|replica| host.belongs_to(replica.volunteer))
}

impl fmt::Display for Candidates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.eligible > 0 {
            let prefix = if self.eligible < ELIGIBLE_MAX { "" } else { "at least " };
            let hosts = counted(self.eligible, "eligible host");
            let status = if self.are_absent { "is connected" } else { "has asked for it yet" };
            return write!(f, "{prefix}{hosts}, but none {status}");
        }
        let groups = [
            (self.outside, "outside the job's group"),
            (self.unfit, "cannot run it"),
            (self.same_volunteer, "owned by a volunteer who already got this unit"),
            (
                self.same_block,
                "sharing a network with a host that got this unit (see `own_networks`)",
            ),
            (self.suspended, "suspended"),
            (self.revoked, "revoked by the operator"),
            (self.unadmitted, "removed or awaiting approval"),
            (self.erased, "erased"),
        ];
        let groups = groups.iter().filter(|(count, _)| *count > 0);
        let groups: Vec<String> = groups.map(|(count, label)| format!("{count} {label}")).collect();
        match groups.as_slice() {
            [] => write!(f, "no host has joined"),
            groups => write!(f, "no eligible host: {}", groups.join(", ")),
        }
    }
}
