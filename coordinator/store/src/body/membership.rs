//! The stored encoding of a host's group, admission and pending change.

use manyhands_core::base::id::{HostId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::{Admission, Membership, PendingChange};
use manyhands_core::store::StoreError;
use prost::Message;

use crate::codec::{digest, group};

#[derive(Clone, PartialEq, Message)]
pub(super) struct MembershipBody {
    #[prost(string, optional, tag = "1")]
    group: Option<String>,
    /// At most one of this and the next two fields is set.
    #[prost(bytes = "vec", optional, tag = "2")]
    invite: Option<Vec<u8>>,
    #[prost(uint64, optional, tag = "3")]
    copy_of: Option<u64>,
    #[prost(bool, tag = "4")]
    awaits_approval: bool,
    #[prost(uint64, optional, tag = "5")]
    due_at: Option<u64>,
    #[prost(uint64, optional, tag = "6")]
    merge_into: Option<u64>,
}

impl From<&Membership> for MembershipBody {
    fn from(membership: &Membership) -> Self {
        let mut body = Self {
            group: membership.group.as_ref().map(ToString::to_string),
            due_at: membership.pending.map(|it| it.due_at.0),
            merge_into: membership.pending.and_then(|it| it.merge_into).map(|id| id.0),
            ..Self::default()
        };
        match membership.admission {
            Admission::Direct => {}
            Admission::Invite(token) => body.invite = Some(token.0.to_vec()),
            Admission::Copy(host) => body.copy_of = Some(host.0),
            Admission::Awaited => body.awaits_approval = true,
        }
        body
    }
}

impl TryFrom<MembershipBody> for Membership {
    type Error = StoreError;

    fn try_from(body: MembershipBody) -> Result<Self, StoreError> {
        let admission = match (&body.invite, body.copy_of) {
            _ if body.awaits_approval => Admission::Awaited,
            (Some(token), _) => Admission::Invite(digest(token)?),
            (None, Some(host)) => Admission::Copy(HostId(host)),
            (None, None) => Admission::Direct,
        };
        let merge_into = body.merge_into.map(VolunteerId);
        let pending = body.due_at.map(|at| PendingChange { due_at: Timestamp(at), merge_into });
        Ok(Self { group: group(body.group)?, admission, pending })
    }
}
