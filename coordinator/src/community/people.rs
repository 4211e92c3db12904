//! What volunteers want to be called, and their teams. Each name stands in one row, so taking it back there is enough.

use manyhands_core::base::id::VolunteerId;
use manyhands_core::store::Store as _;
use manyhands_store::sql::{Queries as _, Result, Sql, params};

use super::database::{Community, count};
use crate::engine::{EngineError, Reader};

/// What a volunteer has chosen; empty is nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Profile {
    pub(crate) name: String,
    pub(crate) team: String,
}

pub(crate) fn profile(db: &dyn Sql, of: VolunteerId) -> Result<Profile> {
    let sql = "select name, team from profile where volunteer = ?1";
    let found = db.one(sql, [of.0.cast_signed()], |(name, team)| Ok(Profile { name, team }));
    Ok(found?.unwrap_or_default())
}

/// All who have chosen something.
pub(crate) fn all(db: &dyn Sql) -> Result<Vec<VolunteerId>> {
    db.list("select volunteer from profile", (), |(id,)| Ok(VolunteerId(count(id))))
}

/// Replaces what was chosen, also in the database's log. A team keeps the spelling that it has.
pub(crate) fn choose(db: &dyn Sql, of: VolunteerId, profile: &Profile) -> Result<()> {
    let of = of.0.cast_signed();
    if *profile == Profile::default() {
        db.execute("delete from profile where volunteer = ?1", [of])?;
    } else {
        let sql = "insert into profile values (?1, ?2, coalesce(
                       (select min(team) from profile
                        where lower(team) = lower(?3) and volunteer != ?1), ?3))
                   on conflict (volunteer) do update set name = ?2, team = excluded.team";
        db.execute(sql, params![of, profile.name, profile.team])?;
    }
    db.purge_log()
}

/// Its members have no team any more.
pub(crate) fn dissolve(db: &dyn Sql, team: &str) -> Result<()> {
    db.execute("update profile set team = '' where lower(team) = lower(?1)", [team]).map(drop)
}

/// Takes back the choices of those among these whose hosts are all forgotten.
pub(crate) async fn forget_those_who_left(
    community: &Community,
    reader: &Reader,
    among: Vec<VolunteerId>,
) -> std::result::Result<(), EngineError> {
    let left = reader.read(move |store| {
        let mut left = Vec::new();
        for volunteer in among {
            left.extend(store.hosts_of(volunteer, 1)?.is_empty().then_some(volunteer));
        }
        Ok(left)
    });
    let left = left.await?;
    community
        .write(|db| left.into_iter().try_for_each(|of| choose(db, of, &Profile::default())))
        .await
}
