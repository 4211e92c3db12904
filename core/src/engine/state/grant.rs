//! Builds the description of a lease that is sent to its host.

use crate::api::reply::LeaseGrant;
use crate::host::lease::Lease;
use crate::job::raised_limits::RaisedLimits;

/// A grant for a full run from the start, without inputs from other units.
pub(crate) fn new(lease: Lease, raised: RaisedLimits) -> LeaseGrant {
    let Lease { replica, deadline_at, hard_deadline_at, .. } = lease;
    let (resume_from, replay, inputs) = (None, None, None);
    LeaseGrant {
        replica,
        deadline_at,
        hard_deadline_at,
        resume_from,
        replay,
        raised,
        inputs,
        expected_cpu: None,
        allows_tier: false,
    }
}
