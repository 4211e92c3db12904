//! Running totals of credit and verified results by volunteer, period and job. Each ledger row is
//! added once, so the cost of a page does not grow with the ledger. The table `work` has the totals
//! by period, and `helped` has the totals by job.

use std::collections::BTreeMap;

use manyhands_core::base::id::{JobId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use manyhands_store::Payment;
use manyhands_store::sql::{Queries as _, Result, Sql, params};

use super::profiles::Profile;
use crate::async_sql::count;

pub(crate) const DAY_MS: u64 = 86_400_000;

/// How many days of daily and monthly totals are retained.
const DAYS: i64 = 90;

pub(crate) const PAGE_SIZE: u8 = 50;

/// The pseudo-volunteer whose totals cover all volunteers.
pub(crate) const ALL_VOLUNTEERS: VolunteerId = VolunteerId(0);

/// A UTC day or month, or all time. 0 is all time, a positive value is a day since 1970, and a
/// negative value is the month that starts on that day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Period(i64);

impl Period {
    pub(crate) const ALL: Self = Self(0);

    pub(crate) fn day(at: Timestamp) -> Self {
        Self((at.0 / DAY_MS).cast_signed())
    }

    pub(crate) fn month(at: Timestamp) -> Self {
        let time = jiff::Timestamp::from_millisecond(at.0.cast_signed()).unwrap_or_default();
        let day_of_month = jiff::tz::Offset::UTC.to_datetime(time).day();
        Self(i64::from(day_of_month) - 1 - Self::day(at).0)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Totals {
    pub(crate) credit: MicroCredits,
    pub(crate) results: u64,
}

/// A batch of ledger rows, summed in memory.
#[derive(Debug, Default)]
pub(crate) struct LedgerSums {
    /// Credit and results by day, job and volunteer.
    sums: BTreeMap<[u64; 3], [i64; 2]>,
    pub(crate) rows: u64,
}

impl LedgerSums {
    pub(crate) fn add(&mut self, payment: &Payment) {
        let key = [payment.at.0 / DAY_MS, payment.job.0, payment.volunteer.0];
        accumulate(&mut self.sums, key, [payment.micro_credits, payment.results]);
        self.rows += 1;
    }

    /// Adds the batch to the stored totals, and deletes expired periods. Does nothing unless those
    /// totals cover exactly `offset` ledger rows: another coordinator may have added the batch
    /// first.
    pub(crate) fn store(&self, db: &dyn Sql, offset: u64, now: Timestamp) -> Result<()> {
        let oldest = Period::day(now).0 - DAYS;
        db.atomically(|| {
            let advance = "update summed set rows = rows + ?1 where rows = ?2";
            if db.execute(advance, [self.rows, offset].map(u64::cast_signed))? == 0 {
                return Ok(());
            }
            let (mut by_period, mut by_job) = (BTreeMap::new(), BTreeMap::new());
            let owners = owners(db)?;
            for ([day, job, volunteer], sum) in &self.sums {
                let owner = owners.get(&VolunteerId(*volunteer)).map_or(*volunteer, |it| it.0);
                let (at, owner) = (Timestamp(day * DAY_MS), owner.cast_signed());
                let periods = [Period::day(at), Period::month(at)].into_iter();
                let retained = periods.filter(|period| period.0.abs() > oldest);
                for Period(period) in retained.chain([Period::ALL]) {
                    accumulate(&mut by_period, [period, owner], *sum);
                    accumulate(&mut by_period, [period, 0], *sum);
                }
                accumulate(&mut by_job, [owner, job.cast_signed()], *sum);
            }
            upsert(db, "work", "period, volunteer", by_period)?;
            upsert(db, "helped", "volunteer, job", by_job)?;
            for range in [[1, oldest], [-oldest, -1]] {
                db.execute("delete from work where period between ?1 and ?2", range)?;
            }
            Ok(())
        })
    }
}

/// Each merged volunteer's owner.
pub(crate) fn owners(db: &dyn Sql) -> Result<BTreeMap<VolunteerId, VolunteerId>> {
    let id = |id| VolunteerId(count(id));
    let rows =
        db.list("select volunteer, owner from merged", (), |(from, to)| Ok((id(from), id(to))));
    Ok(rows?.into_iter().collect())
}

/// Adds one volunteer's totals to another's, and deletes them. The caller provides the transaction.
pub(super) fn transfer(db: &dyn Sql, from: VolunteerId, to: VolunteerId) -> Result<()> {
    // Locks out other coordinators that are adding ledger rows.
    db.execute("update summed set rows = rows", ())?;
    let (from, to) = ([from.0.cast_signed()], to.0.cast_signed());
    let sql = "delete from work where volunteer = ?1 returning period, credit, results";
    let work =
        db.list(sql, from, |(period, credit, results)| Ok(([period, to], [credit, results])));
    upsert(db, "work", "period, volunteer", work?.into_iter().collect())?;
    let sql = "delete from helped where volunteer = ?1 returning job, credit, results";
    let jobs = db.list(sql, from, |(job, credit, results)| Ok(([to, job], [credit, results])));
    upsert(db, "helped", "volunteer, job", jobs?.into_iter().collect())
}

fn upsert(db: &dyn Sql, table: &str, key: &str, sums: BTreeMap<[i64; 2], [i64; 2]>) -> Result<()> {
    let sql = format!(
        "insert into {table} values (?1, ?2, ?3, ?4) on conflict ({key}) do update
         set credit = {table}.credit + ?3, results = {table}.results + ?4"
    );
    sums.into_iter().try_for_each(|([first, second], [credit, results])| {
        db.execute(&sql, [first, second, credit, results]).map(drop)
    })
}

fn accumulate<K: Ord>(sums: &mut BTreeMap<K, [i64; 2]>, key: K, delta: [i64; 2]) {
    let sum = sums.entry(key).or_default();
    *sum = [sum[0] + delta[0], sum[1] + delta[1]];
}

/// The number of ledger rows that the totals cover.
pub(crate) fn summed_rows(db: &dyn Sql) -> Result<u64> {
    Ok(db.number("select rows from summed", ())?.unwrap_or(0))
}

/// Resets the totals, so that the whole ledger is summed again.
pub(crate) fn clear(db: &dyn Sql) -> Result<()> {
    let statements = [
        "update summed set rows = 0",
        "delete from work",
        "delete from helped",
        "delete from merged",
    ];
    db.atomically(|| statements.iter().try_for_each(|sql| db.execute(sql, ()).map(drop)))
}

pub(crate) fn get(db: &dyn Sql, volunteer: VolunteerId, period: Period) -> Result<Totals> {
    let sql = "select credit, results from work where period = ?1 and volunteer = ?2";
    let key = [period.0, volunteer.0.cast_signed()];
    Ok(db.one(sql, key, |(credit, results)| Ok(decode(credit, results)))?.unwrap_or_default())
}

/// Credit for each retained day, oldest first.
pub(crate) fn daily_credit(
    db: &dyn Sql,
    volunteer: VolunteerId,
    now: Timestamp,
) -> Result<Vec<MicroCredits>> {
    let today = Period::day(now).0;
    (today - DAYS + 1..=today).map(|day| Ok(get(db, volunteer, Period(day))?.credit)).collect()
}

/// The number of volunteers with more credit than `credit`.
pub(crate) fn count_above(db: &dyn Sql, credit: MicroCredits) -> Result<u64> {
    let sql = "select count(*) from work where period = 0 and volunteer > 0 and credit > ?1";
    Ok(db.number(sql, [credit.0.cast_signed()])?.unwrap_or(0))
}

/// The number of jobs that a volunteer computed for.
pub(crate) fn job_count(db: &dyn Sql, volunteer: VolunteerId) -> Result<u64> {
    let sql = "select count(*) from helped where volunteer = ?1 and results > 0";
    Ok(db.number(sql, [volunteer.0.cast_signed()])?.unwrap_or(0))
}

/// A page of a volunteer's totals by job, newest first.
pub(crate) fn jobs(
    db: &dyn Sql,
    volunteer: VolunteerId,
    before: Option<JobId>,
) -> Result<Vec<(JobId, Totals)>> {
    let before = before.and_then(|job| i64::try_from(job.0).ok()).unwrap_or(i64::MAX);
    let sql = "select credit, results, job from helped
               where volunteer = ?1 and job < ?2 and results > 0 order by job desc limit ?3";
    db.list(sql, params![volunteer.0.cast_signed(), before, PAGE_SIZE], |(credit, results, job)| {
        Ok((JobId(count(job)), decode(credit, results)))
    })
}

/// A page of volunteers by descending credit. Without a `team` or a `search` text for names, only
/// volunteers with credit are listed.
pub(crate) fn leaders(
    db: &dyn Sql,
    period: Period,
    team: Option<&str>,
    search: &str,
    skip: u32,
) -> Result<Vec<(VolunteerId, Profile, Totals)>> {
    let leader = |(credit, results, id, name, team)| {
        Ok((VolunteerId(count(id)), Profile { name, team }, decode(credit, results)))
    };
    if team.is_none() && search.is_empty() {
        let sql = "select credit, results, volunteer, coalesce(name, ''), coalesce(team, '')
                   from (select * from work where period = ?1 and volunteer > 0 and credit > 0
                         order by credit desc, volunteer limit ?2 offset ?3) as page
                   left join profile using (volunteer) order by 1 desc, 3";
        return db.list(sql, params![period.0, PAGE_SIZE, skip], leader);
    }
    let sql = "select coalesce(credit, 0), coalesce(results, 0), profile.volunteer, name, team
               from profile left join work on period = ?1 and work.volunteer = profile.volunteer
               where lower(team) = lower(coalesce(?2, team)) and instr(lower(name), lower(?3)) > 0
               order by 1 desc, 3 limit ?4 offset ?5";
    db.list(sql, params![period.0, team, search, PAGE_SIZE, skip], leader)
}

/// A page of teams with their member counts, by descending credit.
pub(crate) fn teams(
    db: &dyn Sql,
    period: Period,
    search: &str,
    skip: u32,
) -> Result<Vec<(String, u64, Totals)>> {
    let sql = "select cast(coalesce(sum(credit), 0) as bigint),
                      cast(coalesce(sum(results), 0) as bigint), team, count(*)
               from profile left join work on period = ?1 and work.volunteer = profile.volunteer
               where team > '' and instr(lower(team), lower(?4)) > 0
               group by team order by 1 desc, team limit ?2 offset ?3";
    db.list(sql, params![period.0, PAGE_SIZE, skip, search], |(credit, results, team, members)| {
        Ok((team, count(members), decode(credit, results)))
    })
}

fn decode(credit: i64, results: i64) -> Totals {
    Totals { credit: MicroCredits(count(credit)), results: count(results) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::community::profiles;

    #[test]
    fn totals_by_period_and_team_exclude_revoked_credit() {
        let db = rusqlite::Connection::open_in_memory().unwrap();
        db.execute_batch(include_str!("0001_start.sql")).unwrap();
        db.execute_batch(include_str!("0002_accounts.sql")).unwrap();
        db.execute_batch(include_str!("0003_deletions.sql")).unwrap();
        // The 23rd day of a month.
        let now = Timestamp(1_798_000_000_000);
        for (days_ago, volunteer, micro_credits) in
            [(400, 1, 100_i64), (23, 1, 20), (22, 2, 7), (1, 3, 500), (0, 1, 2), (0, 3, -500)]
        {
            let (at, volunteer) = (Timestamp(now.0 - days_ago * DAY_MS), VolunteerId(volunteer));
            let mut sums = LedgerSums::default();
            let results = micro_credits.signum();
            sums.add(&Payment { job: JobId(1), volunteer, at, micro_credits, results });
            sums.store(&db, summed_rows(&db).unwrap(), now).unwrap();
        }
        let board = |period| {
            let leaders = leaders(&db, period, None, "", 0).unwrap();
            leaders.iter().map(|(id, _, work)| (id.0, work.credit.0)).collect::<Vec<_>>()
        };
        assert_eq!(board(Period::ALL), [(1, 122), (2, 7)]);
        assert_eq!(board(Period::month(now)), [(2, 7), (1, 2)]);
        assert_eq!(board(Period::day(now)), [(1, 2)]);
        LedgerSums { rows: 1, ..LedgerSums::default() }.store(&db, 5, now).unwrap();
        assert_eq!(summed_rows(&db).unwrap(), 6, "rows are not added twice");
        assert_eq!(job_count(&db, VolunteerId(3)).unwrap(), 0);
        assert_eq!(jobs(&db, VolunteerId(3), None).unwrap(), []);
        let days = daily_credit(&db, VolunteerId(2), now).unwrap();
        assert_eq!(days.iter().rev().position(|credit| credit.0 == 7), Some(22));

        for (volunteer, team) in [(1, "Owls"), (2, "OWLS"), (9, "owls")] {
            let profile = Profile { name: String::new(), team: team.into() };
            profiles::set(&db, VolunteerId(volunteer), &profile).unwrap();
        }
        let expected = Totals { credit: MicroCredits(129), results: 4 };
        assert_eq!(get(&db, ALL_VOLUNTEERS, Period::ALL).unwrap(), expected);
        assert_eq!(teams(&db, Period::ALL, "oW", 0).unwrap(), [("Owls".to_owned(), 3, expected)]);
        assert_eq!(teams(&db, Period::ALL, "%", 0).unwrap(), []);
        assert_eq!(leaders(&db, Period::ALL, Some("owls"), "", 0).unwrap().len(), 3);
    }
}
