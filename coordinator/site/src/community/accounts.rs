//! The site's side of accounts: the names of computers, and the totals of merged volunteers.
//!
//! The ledger keeps the volunteer that each host enrolled under. So the table `merged` repeats the
//! engine's merges, and totals are stored under the current owner.

use manyhands_core::base::id::{HostId, VolunteerId};
use manyhands_store::sql::{Queries as _, Result, Sql, params};

use super::deletions::{self, Kind};
use super::profiles::{self, Profile};
use super::totals;
use crate::async_sql::count;

/// What a volunteer has set for one of their computers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Computer {
    /// Replaces the host's nickname on its owner's page; empty if not set.
    pub(crate) name: String,
    /// Whether the computer is in the public statistics.
    pub(crate) is_listed: bool,
}

pub(crate) fn computer(db: &dyn Sql, host: HostId) -> Result<Computer> {
    let sql = "select name, is_listed from computer where host = ?1";
    let row =
        db.one(sql, [host.0.cast_signed()], |(name, is_listed)| Ok(Computer { name, is_listed }));
    Ok(row?.unwrap_or_default())
}

pub(crate) fn set_computer(db: &dyn Sql, host: HostId, computer: &Computer) -> Result<()> {
    db.atomically(|| write_computer(db, host, computer))?;
    db.purge_log()
}

fn write_computer(db: &dyn Sql, host: HostId, new: &Computer) -> Result<()> {
    deletions::update(db, Kind::Host, host.0, computer(db, host)?.is_listed, new.is_listed)?;
    let host = host.0.cast_signed();
    let sql = "insert into computer values (?1, ?2, ?3)
        on conflict (host) do update set name = ?2, is_listed = ?3";
    match *new == Computer::default() {
        true => db.execute("delete from computer where host = ?1", [host])?,
        false => db.execute(sql, params![host, new.name, new.is_listed])?,
    };
    Ok(())
}

/// Replaces the profile of the owner of `hosts`. Removing the name also unlists them, because
/// statistics sites know whose they are.
pub(crate) fn set_profile(
    db: &dyn Sql,
    id: VolunteerId,
    hosts: &[HostId],
    profile: &Profile,
) -> Result<()> {
    db.atomically(|| {
        if profile.name.is_empty() && !profiles::get(db, id)?.name.is_empty() {
            for host in hosts {
                write_computer(db, *host, &Computer { is_listed: false, ..computer(db, *host)? })?;
            }
        }
        profiles::write(db, id, profile)
    })?;
    db.purge_log()
}

/// The hosts that have a row, or only the listed ones.
pub(crate) fn computers(db: &dyn Sql, only_listed: bool) -> Result<Vec<HostId>> {
    let sql = "select host from computer where is_listed >= ?1 order by host";
    db.list(sql, [only_listed], |(host,)| Ok(HostId(count(host))))
}

/// The account that a volunteer is part of.
pub(crate) fn owner(db: &dyn Sql, volunteer: VolunteerId) -> Result<VolunteerId> {
    let sql = "select owner from merged where volunteer = ?1";
    Ok(db.number(sql, [volunteer.0.cast_signed()])?.map_or(volunteer, VolunteerId))
}

/// Moves a volunteer's totals and profile to `owner`, who keeps their own name and team if they
/// have any. Idempotent.
pub(crate) fn merge(db: &dyn Sql, volunteer: VolunteerId, owner: VolunteerId) -> Result<()> {
    db.atomically(|| {
        totals::transfer(db, volunteer, owner)?;
        let sql =
            "insert into merged values (?1, ?2) on conflict (volunteer) do update set owner = ?2";
        db.execute(sql, [volunteer.0, owner.0].map(u64::cast_signed))?;
        let (old, kept) = (profiles::get(db, volunteer)?, profiles::get(db, owner)?);
        let first = |kept: String, old| if kept.is_empty() { old } else { kept };
        let profile =
            Profile { name: first(kept.name, old.name), team: first(kept.team, old.team) };
        profiles::write(db, volunteer, &Profile::default())?;
        profiles::write(db, owner, &profile)
    })?;
    db.purge_log()
}
