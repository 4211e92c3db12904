//! The audit log: a permanent record of administrators' actions, and of changes to accounts.

use crate::account::invite::{Invite, Role};
use crate::account::quota::Change;
use crate::api::command::{Adjust, Appoint, Command, Pardon, Revoke};
use crate::base::digest::Digest;
use crate::base::group::SetGroup;
use crate::base::key::Key;
use crate::base::plural::counted;
use crate::base::time::Timestamp;
use crate::internal::{
    ConnectCommand, DisconnectCommand, ForecastCommand, SetQuota, SetQuotaCommand,
};

/// Number of characters of an invite's id that are shown, enough to identify it within a grid.
const SHORT_ID_CHARS: usize = 8;

/// One action of an administrator or a volunteer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuditLogEntry {
    /// The entry's sequence number, starting at 1.
    pub number: u64,
    /// The time of the action.
    pub at: Timestamp,
    /// The key of a scientist, a host or the coordinator.
    pub by: Key,
    /// A description that starts with a verb, such as `cancelled job 3`.
    pub what: String,
    /// The scientist affected by the action, if any.
    pub scientist: Option<Key>,
}

/// Returns a command's description and the scientist it affects. Volunteer names and reasons are
/// omitted: they are stored with the host, so that they can be erased.
#[must_use]
pub fn describe(command: &Command) -> (String, Option<Key>) {
    let description = match command {
        Command::Invite(invite) => describe_invite(invite),
        Command::Cancel(cancel) => format!("cancelled job {}", cancel.job),
        Command::Retry(retry) => format!("retried the failed units of job {}", retry.job),
        Command::Adjust(adjust) => describe_adjustment(adjust),
        Command::Delete(delete) => format!("deleted job {}", delete.job),
        Command::Pardon(Pardon { host, reason: _ }) => format!("pardoned host {host}"),
        SetQuotaCommand(SetQuota { scientist, changes }) => {
            return (describe_quota_changes(changes), Some(*scientist));
        }
        Command::Appoint(Appoint { scientist, rank }) => {
            let description = match rank {
                Some(rank) => format!("granted the role `{rank}`"),
                None => "removed the administrative role".to_owned(),
            };
            return (description, Some(*scientist));
        }
        Command::Pause(true) => "paused the grid".to_owned(),
        Command::Pause(false) => "resumed the grid".to_owned(),
        Command::Revoke(Revoke::Invite(token)) => format!("revoked invite {}", short_id(token)),
        Command::Revoke(Revoke::Scientist(scientist)) => {
            return ("revoked the right to submit jobs".to_owned(), Some(*scientist));
        }
        Command::Revoke(Revoke::Host { host, reason: _ }) => format!("revoked host {host}"),
        Command::Approve(host) => format!("approved host {host}"),
        Command::SetGroup(SetGroup { host, group }) => match group {
            Some(group) => format!("put host {host} in the group `{group}`"),
            None => format!("took host {host} out of its group"),
        },
        // These commands are never wrapped in `Administer`.
        Command::Enrol(_)
        | Command::Admit(_)
        | Command::Submit(_)
        | Command::Extend(_)
        | Command::CopyResults(_)
        | Command::DefineWorkflow(_)
        | Command::Discard(_)
        | Command::IndexResults(_)
        | Command::Expand(_)
        | ConnectCommand(_)
        | DisconnectCommand(_)
        | ForecastCommand(_)
        | &Command::LIST_HOSTS
        | Command::MarkExpiry(..)
        | Command::Repair(_)
        | Command::Request(_)
        | Command::Claim(_)
        | Command::Renew(_)
        | Command::Report(_)
        | Command::Expire
        | Command::Assimilate(_)
        | Command::Forget(_)
        | Command::SetCode(_)
        | Command::Merge(_)
        | Command::ChangeAccount(_)
        | Command::CompleteMerge(_)
        | Command::SetBlobAccess(_)
        | Command::SetUptime(_)
        | Command::Administer(_) => "ran a non-administrative command".to_owned(),
    };
    (description, None)
}

pub(crate) fn short_id(id: &Digest) -> String {
    id.to_string().chars().take(SHORT_ID_CHARS).collect()
}

fn describe_invite(invite: &Invite) -> String {
    let role = match &invite.role {
        Role::Scientist => "a scientist",
        Role::Host { .. } => "a worker",
    };
    let uses = counted(invite.uses_left as usize, "use");
    let group = invite.group.as_ref().map(|group| format!(" in the group `{group}`"));
    let role = format!("{role}{}", group.unwrap_or_default());
    format!("created invite {} for {role}, valid for {uses}", short_id(&invite.token))
}

fn describe_quota_changes(changes: &[Change]) -> String {
    let limit = |name, max: Option<u64>| match max {
        Some(max) => format!("maximum {name} {max}"),
        None => format!("unlimited {name}"),
    };
    let changes = changes.iter().map(|change| match *change {
        Change::Share(share) => format!("share {share}"),
        Change::JobsMax(max) => limit("open jobs", max.map(Into::into)),
        Change::UnitsMax(max) => limit("units in progress", max.map(Into::into)),
        Change::StoredBytesMax(max) => limit("stored bytes", max),
    });
    format!("changed the quota: {}", changes.collect::<Vec<_>>().join(", "))
}

fn describe_adjustment(adjust: &Adjust) -> String {
    let job = adjust.job;
    let verb = |is_held| if is_held { "held" } else { "released" };
    let changes = [
        adjust.is_held.map(|is_held| format!("{} job {job}", verb(is_held))),
        adjust.priority.map(|priority| format!("set the priority of job {job} to {priority}")),
        adjust.deadline_ms.map(|time| format!("set the deadline per unit of job {job} to {time}")),
    ];
    changes.into_iter().flatten().collect::<Vec<_>>().join(", ")
}
