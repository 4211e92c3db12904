//! The audit log: a permanent record of administrators' actions.

use crate::account::invite::{Invite, Role};
use crate::account::quota::Change;
use crate::api::command::{Adjust, Allot, Appoint, Command, Pardon, Revoke};
use crate::base::digest::Digest;
use crate::base::key::Key;
use crate::base::time::Timestamp;

/// So much of its id tells an invite from the others of a grid.
const LETTERS: usize = 8;

/// One action of an administrator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuditLogEntry {
    /// Its place among all of them, from 1.
    pub number: u64,
    /// When.
    pub at: Timestamp,
    /// Who: a scientist's key, or the coordinator's own.
    pub by: Key,
    /// What, beginning with a verb, such as `cancelled job 3`.
    pub what: String,
    /// The scientist whom it is about, if there is one.
    pub scientist: Option<Key>,
}

/// What a command does, and to which scientist. Names of volunteers and reasons are left out: they are kept with the host,
/// which may be forgotten.
#[must_use]
pub fn describe(command: &Command) -> (String, Option<Key>) {
    let what = match command {
        Command::Invite(invite) => invited(invite),
        Command::Cancel(cancel) => format!("cancelled job {}", cancel.job),
        Command::Retry(retry) => format!("had failed units of job {} computed again", retry.job),
        Command::Adjust(adjust) => adjusted(adjust),
        Command::Delete(delete) => format!("deleted job {}", delete.job),
        Command::Pardon(Pardon { host, reason: _ }) => format!("gave host {host} work again"),
        Command::Allot(Allot { scientist, changes }) => {
            return (allotted(changes), Some(*scientist));
        }
        Command::Appoint(Appoint { scientist, rank }) => {
            let what = match rank {
                Some(rank) => format!("gave the role `{rank}`"),
                None => "took the role back".to_owned(),
            };
            return (what, Some(*scientist));
        }
        Command::Pause(true) => "paused the grid".to_owned(),
        Command::Pause(false) => "ended the grid's pause".to_owned(),
        Command::Revoke(Revoke::Invite(token)) => format!("revoked invite {}", short(token)),
        Command::Revoke(Revoke::Scientist(scientist)) => {
            return ("revoked the right to submit jobs".to_owned(), Some(*scientist));
        }
        Command::Revoke(Revoke::Host { host, reason: _ }) => format!("revoked host {host}"),
        // Nobody is asked to decide these in a name of their own.
        Command::Enrol(_)
        | Command::Admit(_)
        | Command::Submit(_)
        | Command::Extend(_)
        | Command::CopyResults(_)
        | Command::DefineWorkflow(_)
        | Command::Discard(_)
        | Command::Come(_)
        | Command::Go(_)
        | Command::Foresee(_)
        | Command::Roster
        | Command::MarkExpiry(..)
        | Command::Repair(_)
        | Command::Request(_)
        | Command::Claim(_)
        | Command::Renew(_)
        | Command::Report(_)
        | Command::Expire
        | Command::Assimilate(_)
        | Command::Forget(_)
        | Command::Administer(_) => "did what hosts, scientists or the coordinator do".to_owned(),
    };
    (what, None)
}

fn short(id: &Digest) -> String {
    id.to_string().chars().take(LETTERS).collect()
}

fn invited(invite: &Invite) -> String {
    let uses = match invite.uses_left {
        1 => "once".to_owned(),
        uses => format!("{uses} times"),
    };
    let whom = match &invite.role {
        Role::Scientist => "a scientist",
        Role::Host { .. } => "a worker",
    };
    format!("made invite {} for {whom}, to be used {uses}", short(&invite.token))
}

fn allotted(changes: &[Change]) -> String {
    let bound = |name, max: Option<u64>| match max {
        Some(max) => format!("at most {max} {name}"),
        None => format!("any number of {name}"),
    };
    let changes = changes.iter().map(|change| match *change {
        Change::Share(share) => format!("a share of {share}"),
        Change::JobsMax(max) => bound("open jobs", max.map(Into::into)),
        Change::UnitsMax(max) => bound("units under way", max.map(Into::into)),
        Change::StoredBytesMax(max) => bound("stored bytes", max),
    });
    format!("gave {}", changes.collect::<Vec<_>>().join(", "))
}

fn adjusted(adjust: &Adjust) -> String {
    let job = adjust.job;
    let verb = |is_held| if is_held { "held" } else { "released" };
    let changes = [
        adjust.is_held.map(|is_held| format!("{} job {job}", verb(is_held))),
        adjust.priority.map(|priority| format!("set the priority of job {job} to {priority}")),
        adjust.deadline_ms.map(|deadline| format!("set the deadline of job {job} to {deadline}")),
    ];
    changes.into_iter().flatten().collect::<Vec<_>>().join(", ")
}
