//! Converts leases and the replies to renewals.

use manyhands_core::api::command::Renewal;
use manyhands_core::api::reply::{LeaseGrant, Renewed};
use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::limits::{INPUTS_MAX, PRIVATE_INPUTS_MAX};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::host::lease::Replay;
use manyhands_core::job::private::InputKey;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::unit::replica::Output;

use crate::convert::error::WireError;
use crate::convert::field::{
    array, check_count, digest, digest_bytes, if_set, list, nested, optional,
};
use crate::v1;

impl From<LeaseGrant> for v1::Lease {
    fn from(lease: LeaseGrant) -> Self {
        Self {
            replica: Some(lease.replica.into()),
            deadline_at_ms: lease.deadline_at.0,
            resume: lease.resume_from.map(Into::into),
            hard_deadline_at_ms: lease.hard_deadline_at.0,
            replay: lease.replay.map(Into::into),
            raised: (!lease.raised_limits().is_empty()).then(|| lease.raised_limits().into()),
            input_keys: Vec::new(),
            inputs_digest: lease.inputs.as_ref().map(digest_bytes).unwrap_or_default(),
            inputs: None,
            expected_cpu_ms: lease.expected_cpu.map(|cpu| cpu.0),
            allows_tier: lease.allows_tier,
        }
    }
}

impl TryFrom<v1::Lease> for LeaseGrant {
    type Error = WireError;

    fn try_from(wire: v1::Lease) -> Result<Self, WireError> {
        Ok(Self {
            replica: nested("replica", wire.replica)?,
            deadline_at: Timestamp(wire.deadline_at_ms),
            hard_deadline_at: Timestamp(wire.hard_deadline_at_ms),
            resume_from: optional("resume", wire.resume)?,
            replay: wire.replay.map(Into::into),
            raised: wire.raised.unwrap_or_default().into(),
            inputs: if_set(&wire.inputs_digest, |bytes| digest("inputs_digest", bytes))?,
            expected_cpu: wire.expected_cpu_ms.map(Span),
            allows_tier: wire.allows_tier,
        })
    }
}

/// Decodes the keys of a lease's private inputs.
///
/// # Errors
/// If there are too many keys, or one does not have 32 bytes.
pub fn input_keys(lease: &v1::Lease) -> Result<Vec<InputKey>, WireError> {
    check_count("input_keys", PRIVATE_INPUTS_MAX + 1, lease.input_keys.len())?;
    lease.input_keys.iter().map(|key| array("input_keys", key).map(InputKey)).collect()
}

impl From<Vec<Output>> for v1::UnitInputs {
    fn from(files: Vec<Output>) -> Self {
        Self { files: files.into_iter().map(Into::into).collect(), next: None }
    }
}

impl TryFrom<v1::UnitInputs> for Vec<Output> {
    type Error = WireError;

    fn try_from(wire: v1::UnitInputs) -> Result<Self, WireError> {
        list("files", INPUTS_MAX, wire.files)
    }
}

impl From<RaisedLimits> for v1::RaisedLimits {
    fn from(raised: RaisedLimits) -> Self {
        Self { memory_bytes: raised.memory_bytes, cpu_ms: raised.cpu_ms.map(|cpu| cpu.0) }
    }
}

impl From<v1::RaisedLimits> for RaisedLimits {
    /// Not validated here, because the valid range depends on the manifest: see
    /// [`RaisedLimits::check`].
    fn from(wire: v1::RaisedLimits) -> Self {
        Self { memory_bytes: wire.memory_bytes, cpu_ms: wire.cpu_ms.map(Span) }
    }
}

impl From<Replay> for v1::Replay {
    fn from(replay: Replay) -> Self {
        let Replay { until_step, keep_state } = replay;
        Self { until_step, keep_state }
    }
}

impl From<v1::Replay> for Replay {
    fn from(wire: v1::Replay) -> Self {
        let v1::Replay { until_step, keep_state } = wire;
        Self { until_step, keep_state }
    }
}

/// Splits the replies to `renewals`, which are in the same order, into two messages for the host:
/// the extended leases, and the replicas to abort.
#[must_use]
pub fn renewed(renewals: &[Renewal], replies: Vec<Renewed>) -> (v1::Renewed, v1::Abort) {
    let mut leases = Vec::new();
    let mut replicas = Vec::new();
    for (renewal, reply) in renewals.iter().zip(replies) {
        match reply {
            Renewed::Until(deadline_at) => leases.push(renewed_lease(renewal.replica, deadline_at)),
            Renewed::Lost(_) => replicas.push(renewal.replica.into()),
        }
    }
    (v1::Renewed { leases }, v1::Abort { replicas })
}

fn renewed_lease(replica: ReplicaId, deadline_at: Timestamp) -> v1::Lease {
    // Omit the fields that a renewal does not change.
    let replica = Some(replica.into());
    v1::Lease { replica, deadline_at_ms: deadline_at.0, ..v1::Lease::default() }
}
