//! The stored encodings of invites, volunteers and scientists' accounts.

use manyhands_core::account::Account;
use manyhands_core::account::invite::{Invite, Role};
use manyhands_core::account::quota::Quota;
use manyhands_core::base::id::{HostId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::host::volunteer::Volunteer;
use manyhands_core::internal::{AdminRole, FirstCode};
use manyhands_core::store::StoreError;
use prost::Message;

use crate::codec::{corrupt, digest, group, key, unsigned};

/// An `Invite` without its token.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct InviteBody {
    #[prost(bool, tag = "1")]
    is_scientist: bool,
    /// Set only in invites for hosts.
    #[prost(string, optional, tag = "2")]
    volunteer: Option<String>,
    #[prost(uint32, tag = "3")]
    uses_left: u32,
    #[prost(uint64, tag = "4")]
    expires_at: u64,
    #[prost(string, optional, tag = "5")]
    group: Option<String>,
}

/// An `Account` without its key.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct AccountBody {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(uint64, tag = "2")]
    admitted_at: u64,
    /// Absent in older formats, which implies the default share.
    #[prost(uint32, optional, tag = "3")]
    share: Option<u32>,
    #[prost(uint32, optional, tag = "4")]
    jobs_max: Option<u32>,
    #[prost(uint32, optional, tag = "5")]
    units_max: Option<u32>,
    #[prost(uint64, optional, tag = "6")]
    stored_bytes_max: Option<u64>,
    /// The administrative role, from 1 to 3.
    #[prost(uint32, optional, tag = "7")]
    rank: Option<u32>,
    #[prost(uint64, optional, tag = "8")]
    revoked_at: Option<u64>,
}

impl From<&Invite> for InviteBody {
    fn from(invite: &Invite) -> Self {
        let (is_scientist, volunteer) = match &invite.role {
            Role::Scientist => (true, None),
            Role::Host { volunteer } => (false, volunteer.clone()),
        };
        let expires_at = invite.expires_at.0;
        let group = invite.group.as_ref().map(ToString::to_string);
        Self { is_scientist, volunteer, uses_left: invite.uses_left, expires_at, group }
    }
}

/// The name of the volunteer that the invited host will belong to, if any.
pub(crate) fn invited_volunteer(invite: &Invite) -> Option<&str> {
    match &invite.role {
        Role::Host { volunteer } => volunteer.as_deref(),
        Role::Scientist => None,
    }
}

impl From<&Account> for AccountBody {
    fn from(account: &Account) -> Self {
        let Quota { share, jobs_max, units_max, stored_bytes_max } = account.quota();
        Self {
            name: account.name.clone(),
            admitted_at: account.admitted_at.0,
            share: Some(share),
            jobs_max,
            units_max,
            stored_bytes_max,
            rank: account.role().map(|rank| match rank {
                AdminRole::VIEWER => 1,
                AdminRole::OPERATOR => 2,
                AdminRole::OWNER => 3,
            }),
            revoked_at: account.revoked_at.map(|at| at.0),
        }
    }
}

pub(crate) fn invite((token, body): (Vec<u8>, Vec<u8>)) -> Result<Invite, StoreError> {
    let body = InviteBody::decode(&*body).map_err(|error| corrupt("invite", error))?;
    let volunteer = body.volunteer;
    Ok(Invite {
        token: digest(&token)?,
        role: if body.is_scientist { Role::Scientist } else { Role::Host { volunteer } },
        group: group(body.group)?,
        uses_left: body.uses_left,
        expires_at: Timestamp(body.expires_at),
    })
}

pub(crate) fn account((public_key, body): (Vec<u8>, Vec<u8>)) -> Result<Account, StoreError> {
    let body = AccountBody::decode(&*body).map_err(|error| corrupt("account", error))?;
    let AccountBody { share, jobs_max, units_max, stored_bytes_max, .. } = body;
    let share = share.unwrap_or_else(|| Quota::default().share);
    let quota = Quota { share, jobs_max, units_max, stored_bytes_max };
    Ok(Account {
        key: key(&public_key)?,
        name: body.name,
        admitted_at: Timestamp(body.admitted_at),
        terms: quota,
        rank: body.rank.map(rank).transpose()?,
        revoked_at: body.revoked_at.map(Timestamp),
    })
}

/// `id, name, joined_at, merged_into, link, link_expires_at, recovery, first_code_by,
/// first_code_until`
type VolunteerColumns = (i64, Option<String>, i64, Number, Code, Number, Code, Number, Number);
type Number = Option<i64>;
type Code = Option<Vec<u8>>;

pub(crate) fn volunteer(columns: VolunteerColumns) -> Result<Volunteer, StoreError> {
    let (id, name, joined_at, merged_into, link, link_expires_at, recovery, by, until) = columns;
    let id_of = |id| unsigned("volunteer id", id).map(VolunteerId);
    let time = |at| unsigned("time of a volunteer", at).map(Timestamp);
    let code = |code: Code| code.as_deref().map(digest).transpose();
    let by = by.map(|id| unsigned("host id", id).map(HostId)).transpose()?;
    Ok(Volunteer {
        first_code: by.zip(until.map(time).transpose()?).map(|(by, until)| FirstCode { by, until }),
        merged_into: merged_into.map(id_of).transpose()?,
        link: code(link)?.zip(link_expires_at.map(time).transpose()?),
        recovery: code(recovery)?,
        ..Volunteer::new(id_of(id)?, name, time(joined_at)?)
    })
}

fn rank(number: u32) -> Result<AdminRole, StoreError> {
    match number {
        1 => Ok(AdminRole::VIEWER),
        2 => Ok(AdminRole::OPERATOR),
        3 => Ok(AdminRole::OWNER),
        _ => Err(corrupt("rank", number)),
    }
}
