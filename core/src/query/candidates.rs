//! Counts the hosts that may get a unit, and why the others may not.

use std::fmt;

use crate::api::reply::Roster;
use crate::base::id::HostId;
use crate::base::limits::PAGE_MAX;
use crate::base::plural::hosts;
use crate::host::Host;
use crate::job::Job;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;
use crate::unit::eligibility::Eligibility;

/// Counting stops at so many hosts that may get the unit.
const WILLING_MAX: usize = 100;

/// Hosts by whether they may have a unit.
#[derive(Default)]
pub(super) struct Candidates {
    willing: usize,
    /// Whether all of those are known to be absent.
    are_absent: bool,
    unfit: usize,
    involved: usize,
    /// Of other volunteers, but in the address block of a host that had the unit.
    next_door: usize,
    suspended: usize,
    revoked: usize,
    forgotten: usize,
}

impl Candidates {
    /// Counts the connected hosts, and the absent ones if no connected one may get the unit.
    /// Without a roster, it counts the stored hosts.
    pub(super) fn count(
        store: &dyn Store,
        roster: Option<&Roster>,
        job: &Job,
        unit: Option<&WorkUnit>,
    ) -> Result<Self, StoreError> {
        let mut all = Self::default();
        let Some(Roster { connected, absent }) = roster else {
            let mut page = store.hosts(None, PAGE_MAX)?;
            while let Some(last) = page.last().filter(|_| all.willing < WILLING_MAX) {
                page.iter().for_each(|host| all.add(host, job, unit));
                page = store.hosts(Some(last.id), PAGE_MAX)?;
            }
            return Ok(all);
        };
        all.add_all(store, connected, job, unit)?;
        if all.willing == 0 {
            all.are_absent = true;
            all.add_all(store, absent, job, unit)?;
        }
        Ok(all)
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
            if self.willing >= WILLING_MAX {
                break;
            }
        }
        Ok(())
    }

    fn add(&mut self, host: &Host, job: &Job, unit: Option<&WorkUnit>) {
        let is_known = unit.is_some_and(|unit| unit.eligibility(host) == Eligibility::Barred);
        let raised = unit.map(WorkUnit::raised_limits).unwrap_or_default();
        let is_next_door = is_known && unit.is_some_and(|unit| !has_volunteer(unit, host));
        let group = match host.fits(job).and_then(|()| raised.fits(&host.capabilities)) {
            _ if host.is_forgotten() => &mut self.forgotten,
            _ if host.is_suspended() => &mut self.suspended,
            _ if !host.is_active() => &mut self.revoked,
            Err(_) => &mut self.unfit,
            Ok(()) if is_next_door => &mut self.next_door,
            Ok(()) if is_known => &mut self.involved,
            Ok(()) => &mut self.willing,
        };
        *group += 1;
    }
}

/// Whether the host's volunteer had the unit, from wherever.
fn has_volunteer(unit: &WorkUnit, host: &Host) -> bool {
    unit.copies().any(|replica| replica.volunteer == host.volunteer)
}

impl fmt::Display for Candidates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { willing, unfit, involved, next_door, suspended, revoked, forgotten, .. } = self;
        if *willing > 0 {
            let (bound, hosts) =
                (if *willing < WILLING_MAX { "" } else { "at least " }, hosts(*willing));
            let when =
                if self.are_absent { "but none is connected" } else { "and will when asking next" };
            return write!(f, "{bound}{hosts} may have it, {when}");
        }
        let groups = [
            (unfit, "cannot run it"),
            (involved, "of volunteers who had it"),
            (next_door, "in the public address block of one who had it (see `own_networks`)"),
            (suspended, "suspended"),
            (revoked, "revoked by the operator"),
            (forgotten, "forgotten"),
        ];
        let groups = groups.iter().filter(|(count, _)| **count > 0);
        let groups: Vec<String> = groups.map(|(count, what)| format!("{count} {what}")).collect();
        match groups.as_slice() {
            [] => write!(f, "no host has joined"),
            groups => write!(f, "no host may have it: {}", groups.join(", ")),
        }
    }
}
