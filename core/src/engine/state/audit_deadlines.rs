//! Deadlines for assigned auditors. At the end of a job a host gets many audits at once and
//! computes them in sequence, so it is not late while earlier ones are pending.

use std::collections::BTreeMap;

use crate::base::id::HostId;
use crate::base::time::Span;
use crate::host::Host;
use crate::store::{Store, StoreError};

/// A host's queue is counted up to this length. Further audits get no later deadline, and are
/// reassigned if they miss it.
const QUEUE_MAX: usize = 64;

/// The number of audits assigned to each candidate auditor.
#[derive(Default)]
pub(crate) struct AuditDeadlines(BTreeMap<HostId, u32>);

impl AuditDeadlines {
    /// Loads the queue lengths of these hosts.
    pub(crate) fn load<'a>(
        &mut self,
        store: &dyn Store,
        hosts: impl Iterator<Item = &'a HostId>,
    ) -> Result<(), StoreError> {
        for host in hosts {
            if !self.0.contains_key(host) {
                let queued = store.audit_count(*host, QUEUE_MAX)?;
                self.0.insert(*host, u32::try_from(queued).unwrap_or(u32::MAX));
            }
        }
        Ok(())
    }

    /// Adds an audit to the host's queue and returns its timeout: one lease period, plus one for
    /// each round of earlier audits that fills all of the host's slots.
    pub(crate) fn assign(&mut self, host: &Host, lease: Span) -> Span {
        let queued = self.0.entry(host.id).or_default();
        let rounds_ahead = *queued / u32::from(host.capabilities.slots.max(1));
        *queued = queued.saturating_add(1);
        Span(lease.0.saturating_mul(u64::from(rounds_ahead) + 1))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::store::conformance::rows::host;

    #[test]
    fn timeout_grows_with_the_queue_of_earlier_audits() {
        let mut host = host(1, &[]);
        Arc::make_mut(&mut host.capabilities).slots = 2;
        let mut deadlines = AuditDeadlines::default();
        let minutes: Vec<u64> =
            (0..5).map(|_| deadlines.assign(&host, Span::minutes(10)).0 / 60_000).collect();
        assert_eq!(minutes, [10, 10, 20, 20, 30]);
    }
}
