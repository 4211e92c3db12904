//! Tombstones for the volunteers and hosts that statistics sites must delete.
//!
//! A tombstone is written in the transaction that removes a name or a listing, even without credit:
//! the row may have been exported before its credit was revoked, or by an earlier release.

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_store::sql::{Queries as _, Result, Sql};

use crate::async_sql::count;
use crate::clock;

/// How long a tombstone is exported, as in BOINC. Older ones are only filtered out, so a clock that
/// is briefly ahead loses none. There is at most one for each volunteer and host.
const EXPORTED_FOR: Span = Span::hours(60 * 24);

/// The numbers are stored.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Kind {
    Volunteer = 1,
    Host = 2,
}

/// Adds a tombstone if a row stops being public, and removes it if the row becomes public. The
/// caller provides the transaction.
pub(super) fn update(
    db: &dyn Sql,
    kind: Kind,
    id: u64,
    was_public: bool,
    is_public: bool,
) -> Result<()> {
    if is_public {
        let sql = "delete from deletion where kind = ?1 and id = ?2";
        db.execute(sql, [kind as i64, id.cast_signed()])?;
    } else if was_public {
        insert(db, kind, id)?;
    }
    Ok(())
}

fn insert(db: &dyn Sql, kind: Kind, id: u64) -> Result<()> {
    let sql =
        "insert into deletion values (?1, ?2, ?3) on conflict (kind, id) do update set at = ?3";
    db.execute(sql, [kind as i64, id.cast_signed(), clock::now().0.cast_signed()]).map(drop)
}

/// The ids to export as deleted, in ascending order.
pub(crate) fn recent(db: &dyn Sql, kind: Kind, now: Timestamp) -> Result<Vec<u64>> {
    let since = now.0.saturating_sub(EXPORTED_FOR.0).cast_signed();
    let sql = "select id from deletion where kind = ?1 and at > ?2 order by id";
    db.list(sql, [kind as i64, since], |(id,)| Ok(count(id)))
}

pub(crate) fn is_backfilled(db: &dyn Sql) -> Result<bool> {
    Ok(db.number("select count(*) from deletion_backfill", ())? > Some(0))
}

/// Adds tombstones for rows that were erased while this database recorded none.
pub(crate) fn backfill(db: &dyn Sql, erased: &[(Kind, u64)]) -> Result<()> {
    db.atomically(|| {
        erased.iter().try_for_each(|(kind, id)| insert(db, *kind, *id))?;
        let sql = "insert into deletion_backfill values (?1) on conflict (at) do nothing";
        db.execute(sql, [clock::now().0.cast_signed()]).map(drop)
    })
}
