//! Reads the totals that statistics sites get.

use std::collections::BTreeMap;

use manyhands_core::base::id::VolunteerId;
use manyhands_core::base::time::Timestamp;
use manyhands_store::sql::{Queries as _, Result, Sql};

use super::profiles::Profile;
use super::totals::DAY_MS;
use crate::async_sql::count;

/// The half-life of recent average credit, as in BOINC.
const HALF_LIFE_DAYS: f64 = 7.0;

/// Amounts in credits.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Credit {
    pub(crate) total: f64,
    /// The exponential average per day.
    pub(crate) recent: f64,
}

/// Each volunteer who has a name or a team, with their credit.
pub(crate) fn members(
    db: &dyn Sql,
    now: Timestamp,
) -> Result<BTreeMap<VolunteerId, (Profile, Credit)>> {
    let profiles = db.list("select volunteer, name, team from profile", (), |(id, name, team)| {
        Ok((VolunteerId(count(id)), (Profile { name, team }, Credit::default())))
    });
    let mut members: BTreeMap<_, _> = profiles?.into_iter().collect();
    let (today, decay) = (now.0 / DAY_MS, 0.5_f64.powf(HALF_LIFE_DAYS.recip()));
    let sql = "select volunteer, period, credit from work join profile using (volunteer)
        where period >= 0";
    db.query(sql, &[], &mut |row| {
        let (day, amount) = (count(row.get(1)?), credits(count(row.get(2)?)));
        let age = i32::try_from(today.saturating_sub(day)).unwrap_or(i32::MAX);
        match members.get_mut(&VolunteerId(count(row.get(0)?))) {
            Some((_, credit)) if day == 0 => credit.total = amount,
            Some((_, credit)) => credit.recent += amount * (1.0 - decay) * decay.powi(age),
            None => {}
        }
        Ok(())
    })?;
    Ok(members)
}

/// The micro-credits of each volunteer who has any, with or without a name.
pub(crate) fn credited(db: &dyn Sql) -> Result<Vec<(VolunteerId, u64)>> {
    let sql = "select volunteer, credit from work
        where period = 0 and volunteer > 0 and credit > 0";
    db.list(sql, (), |(id, credit)| Ok((VolunteerId(count(id)), count(credit))))
}

/// Converts micro-credits.
pub(crate) fn credits(micro: u64) -> f64 {
    micro as f64 / 1e6
}
