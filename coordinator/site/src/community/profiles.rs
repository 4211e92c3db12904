//! Volunteers' display names and teams. A name is stored in one row only, so deleting that row
//! erases it everywhere.

use manyhands_core::base::id::VolunteerId;
use manyhands_core::store::Store;
use manyhands_store::sql::{Queries as _, Result, Sql, params};
use unicode_normalization::UnicodeNormalization as _;

use super::deletions::{self, Kind};
use crate::async_sql::count;

/// A volunteer's public details. An empty string means not set.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Profile {
    /// The display name.
    pub name: String,
    /// The team's name.
    pub team: String,
}

pub(crate) fn get(db: &dyn Sql, id: VolunteerId) -> Result<Profile> {
    let sql = "select name, team from profile where volunteer = ?1";
    let profile = db.one(sql, [id.0.cast_signed()], |(name, team)| Ok(Profile { name, team }));
    Ok(profile?.unwrap_or_default())
}

/// The volunteers who have a profile.
pub(crate) fn volunteers(db: &dyn Sql) -> Result<Vec<VolunteerId>> {
    db.list("select volunteer from profile", (), |(id,)| Ok(VolunteerId(count(id))))
}

/// Whether another volunteer has this name.
pub(crate) fn is_name_shared(db: &dyn Sql, id: VolunteerId, name: &str) -> Result<bool> {
    let sql = "select count(*) from profile where volunteer != ?1 and lower(name) = lower(?2)";
    Ok(!name.is_empty() && db.number(sql, params![id.0.cast_signed(), name])? > Some(0))
}

/// Replaces a profile, and purges the old one from the write-ahead log.
pub(crate) fn set(db: &dyn Sql, id: VolunteerId, profile: &Profile) -> Result<()> {
    db.atomically(|| write(db, id, profile))?;
    db.purge_log()
}

/// Replaces a profile. An existing team keeps its spelling. The caller provides the transaction.
pub(super) fn write(db: &dyn Sql, id: VolunteerId, profile: &Profile) -> Result<()> {
    let had_name = !get(db, id)?.name.is_empty();
    deletions::update(db, Kind::Volunteer, id.0, had_name, !profile.name.is_empty())?;
    let id = id.0.cast_signed();
    if *profile == Profile::default() {
        db.execute("delete from profile where volunteer = ?1", [id])?;
    } else {
        let sql = "insert into profile values (?1, ?2, coalesce(
                       (select min(team) from profile
                        where lower(team) = lower(?3) and volunteer != ?1), ?3))
                   on conflict (volunteer) do update set name = ?2, team = excluded.team";
        db.execute(sql, params![id, profile.name, profile.team])?;
    }
    Ok(())
}

/// The spelling of an existing team that differs from `team` only in case, or in how its accents
/// are encoded. Otherwise `team` itself.
pub(crate) fn existing_team(db: &dyn Sql, team: String, except: VolunteerId) -> Result<String> {
    let sql = "select distinct team from profile where team > '' and volunteer != ?1";
    let mut teams: Vec<String> = db.list(sql, [except.0.cast_signed()], |(team,)| Ok(team))?;
    let key = team_key(&team);
    teams.retain(|other| team_key(other) == key);
    Ok(if teams.contains(&team) { team } else { teams.into_iter().min().unwrap_or(team) })
}

fn team_key(team: &str) -> String {
    team.to_lowercase().nfc().collect()
}

pub(crate) fn dissolve_team(db: &dyn Sql, team: &str) -> Result<()> {
    db.execute("update profile set team = '' where lower(team) = lower(?1)", [team]).map(drop)
}

/// Filters `volunteers` to those who have no hosts left, because all of them were erased.
pub fn departed_volunteers(
    store: &dyn Store,
    volunteers: impl IntoIterator<Item = VolunteerId>,
) -> Result<Vec<VolunteerId>> {
    let mut departed = Vec::new();
    for volunteer in volunteers {
        departed.extend(store.hosts_of(volunteer, 1)?.is_empty().then_some(volunteer));
    }
    Ok(departed)
}
