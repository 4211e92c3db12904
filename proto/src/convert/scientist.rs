//! Converts admin messages: scientists, quotas, roles, invites and audit log entries.

use std::collections::BTreeMap;

use bytes::Bytes;
use manyhands_core::account::invite::{Invite, Role};
use manyhands_core::account::quota::{Change, Quota};
use manyhands_core::api::audit_log::AuditLogEntry;
use manyhands_core::api::command::{Appoint, Revoke};
use manyhands_core::base::id::HostId;
use manyhands_core::base::key::Key;
use manyhands_core::internal::{AdminRole, SetQuota};
use manyhands_core::query::Scientist;

use super::error::{Fault, WireError};
use super::field::{Bounded, digest, key, narrow};
use crate::internal::{WireAdminRole, WireAuditLogEntry, WireQuota};
use crate::v1;

impl From<Quota> for WireQuota {
    fn from(quota: Quota) -> Self {
        let Quota { share, jobs_max, units_max, stored_bytes_max } = quota;
        Self { share, jobs_max, units_max, stored_bytes_max }
    }
}

impl From<Scientist> for v1::Scientist {
    fn from(scientist: Scientist) -> Self {
        let Scientist { account, jobs_open, units_begun, stored_bytes } = scientist;
        let quota = account.quota();
        let role = account.role();
        Self {
            key: Bytes::copy_from_slice(account.key.as_bytes()),
            name: account.name,
            admitted_at_ms: account.admitted_at.0,
            terms: Some(quota.into()),
            jobs_open,
            units_begun,
            stored_bytes,
            rank: role.map_or(WireAdminRole::Unspecified, Into::into).into(),
            revoked_at_ms: account.revoked_at.map(|at| at.0),
        }
    }
}

impl From<AdminRole> for WireAdminRole {
    fn from(rank: AdminRole) -> Self {
        match rank {
            AdminRole::VIEWER => Self::VIEWER,
            AdminRole::OPERATOR => Self::OPERATOR,
            AdminRole::OWNER => Self::OWNER,
        }
    }
}

impl TryFrom<v1::AppointRequest> for Appoint {
    type Error = WireError;

    fn try_from(wire: v1::AppointRequest) -> Result<Self, WireError> {
        let rank = match WireAdminRole::try_from(wire.rank) {
            Ok(WireAdminRole::Unspecified) => None,
            Ok(WireAdminRole::VIEWER) => Some(AdminRole::VIEWER),
            Ok(WireAdminRole::OPERATOR) => Some(AdminRole::OPERATOR),
            Ok(WireAdminRole::OWNER) => Some(AdminRole::OWNER),
            Err(_) => return Err(WireError::new("rank", Fault::Unknown(wire.rank))),
        };
        Ok(Self { scientist: key("key", &wire.key)?, rank })
    }
}

impl TryFrom<v1::RevokeRequest> for Revoke {
    type Error = WireError;

    fn try_from(wire: v1::RevokeRequest) -> Result<Self, WireError> {
        use v1::revoke_request::What;
        Ok(match wire.what.ok_or_else(|| WireError::missing("what"))? {
            What::Invite(id) => Self::Invite(digest("invite", &id)?),
            What::Scientist(scientist) => Self::Scientist(key("scientist", &scientist)?),
            What::Host(host) => Self::Host { host: HostId(host), reason: wire.reason },
        })
    }
}

impl From<Invite> for v1::Invited {
    fn from(invite: Invite) -> Self {
        let (role, volunteer) = match invite.role {
            Role::Host { volunteer } => (v1::Role::Host, volunteer.unwrap_or_default()),
            Role::Scientist => (v1::Role::Scientist, String::new()),
        };
        Self {
            id: Bytes::copy_from_slice(invite.token.as_bytes()),
            role: role.into(),
            volunteer,
            group: invite.group.map(|group| group.to_string()).unwrap_or_default(),
            uses_left: invite.uses_left,
            expires_at_ms: invite.expires_at.0,
        }
    }
}

/// Encodes an audit log entry, looking up display names in `names`.
#[must_use]
pub fn act(entry: AuditLogEntry, names: &BTreeMap<Key, String>) -> WireAuditLogEntry {
    let person = |key: Key| v1::Person {
        key: Bytes::copy_from_slice(key.as_bytes()),
        name: names.get(&key).cloned().unwrap_or_default(),
    };
    let AuditLogEntry { number, at, by, what, scientist } = entry;
    let by = Some(person(by));
    let scientist = scientist.map(person);
    WireAuditLogEntry { number, at_ms: at.0, by, what, scientist }
}

impl TryFrom<v1::AllotRequest> for SetQuota {
    type Error = WireError;

    fn try_from(wire: v1::AllotRequest) -> Result<Self, WireError> {
        let changes = [
            wire.share.map(Change::Share),
            limit_change("jobs_max", wire.jobs_max)?.map(Change::JobsMax),
            limit_change("units_max", wire.units_max)?.map(Change::UnitsMax),
            wire.stored_bytes_max.map(|limit| Change::StoredBytesMax(limit.max)),
        ];
        let changes = changes.into_iter().flatten().collect();
        Ok(Self { scientist: key("key", &wire.key)?, changes })
    }
}

/// Decodes a change to a limit: `None` leaves it unchanged, and `Some(None)` removes it.
fn limit_change<N>(field: &str, wire: Option<v1::Bound>) -> Result<Option<Option<N>>, WireError>
where
    N: TryFrom<u64> + Bounded,
{
    let convert = |limit: v1::Bound| limit.max.map(|max| narrow(field, max)).transpose();
    wire.map(convert).transpose()
}
