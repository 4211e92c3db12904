//! Verified work by volunteer, period and job. Each row of the ledger is added once, so no page costs more for a longer ledger.

use std::collections::BTreeMap;

use manyhands_core::base::id::{JobId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use manyhands_store::sql::{Queries as _, Result, Sql, params};

use super::database::count;
use super::people::Profile;
use crate::store::sqlite::Payment;

pub(crate) const DAY_MS: u64 = 86_400_000;

/// Days of which sums are kept.
const DAYS: i64 = 90;

/// Rows of one page of a list.
pub(crate) const PAGE: u8 = 50;

/// Stands for all volunteers together.
pub(crate) const EVERYBODY: VolunteerId = VolunteerId(0);

/// A day or a month in universal time, or all time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Period(i64);

impl Period {
    pub(crate) const ALL: Self = Self(0);

    pub(crate) fn day(at: Timestamp) -> Self {
        Self((at.0 / DAY_MS).cast_signed())
    }

    pub(crate) fn month(at: Timestamp) -> Self {
        let moment = jiff::Timestamp::from_millisecond(at.0.cast_signed()).unwrap_or_default();
        let of_month = jiff::tz::Offset::UTC.to_datetime(moment).day();
        Self(i64::from(of_month) - 1 - Self::day(at).0)
    }
}

/// How much was verified.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Work {
    pub(crate) credit: MicroCredits,
    pub(crate) results: u64,
}

/// Rows of the ledger, added up on their way to the database.
#[derive(Debug, Default)]
pub(crate) struct Sums {
    /// Credit and results by day, job and volunteer.
    sums: BTreeMap<[u64; 3], [i64; 2]>,
    pub(crate) rows: u64,
}

impl Sums {
    pub(crate) fn add(&mut self, paid: &Payment) {
        plus(
            &mut self.sums,
            [paid.at.0 / DAY_MS, paid.job.0, paid.volunteer.0],
            [paid.micro_credits, paid.results],
        );
        self.rows += 1;
    }

    /// Adds them to what is there, and drops periods that nobody is shown any more. Does nothing
    /// if the sums no longer end after `summed` rows: another coordinator was quicker.
    pub(crate) fn keep(&self, db: &dyn Sql, summed: u64, now: Timestamp) -> Result<()> {
        let oldest = Period::day(now).0 - DAYS;
        let (mut work, mut helped) = (BTreeMap::new(), BTreeMap::new());
        for ([day, job, volunteer], sum) in &self.sums {
            let (at, volunteer) = (Timestamp(day * DAY_MS), volunteer.cast_signed());
            let shown =
                [Period::day(at), Period::month(at)].into_iter().filter(|it| it.0.abs() > oldest);
            for Period(period) in shown.chain([Period::ALL]) {
                plus(&mut work, [period, volunteer], *sum);
                plus(&mut work, [period, 0], *sum);
            }
            plus(&mut helped, [volunteer, job.cast_signed()], *sum);
        }
        db.atomically(|| {
            let advance = "update summed set rows = rows + ?1 where rows = ?2";
            if db.execute(advance, [self.rows, summed].map(u64::cast_signed))? == 0 {
                return Ok(());
            }
            add(db, ("work", "period, volunteer"), work)?;
            add(db, ("helped", "volunteer, job"), helped)?;
            for range in [[1, oldest], [-oldest, -1]] {
                db.execute("delete from work where period between ?1 and ?2", range)?;
            }
            Ok(())
        })
    }
}

fn add(db: &dyn Sql, (table, key): (&str, &str), sums: BTreeMap<[i64; 2], [i64; 2]>) -> Result<()> {
    let sql = format!(
        "insert into {table} values (?1, ?2, ?3, ?4) on conflict ({key}) do update
         set credit = {table}.credit + ?3, results = {table}.results + ?4"
    );
    sums.into_iter().try_for_each(|([first, second], [credit, results])| {
        db.execute(&sql, [first, second, credit, results]).map(drop)
    })
}

fn plus<K: Ord>(sums: &mut BTreeMap<K, [i64; 2]>, key: K, more: [i64; 2]) {
    let sum = sums.entry(key).or_default();
    *sum = [sum[0] + more[0], sum[1] + more[1]];
}

/// How many rows of the ledger are in the sums.
pub(crate) fn summed(db: &dyn Sql) -> Result<u64> {
    Ok(db.number("select rows from summed", ())?.unwrap_or(0))
}

/// Has all of the ledger added up again.
pub(crate) fn clear(db: &dyn Sql) -> Result<()> {
    let statements = ["update summed set rows = 0", "delete from work", "delete from helped"];
    db.atomically(|| statements.iter().try_for_each(|sql| db.execute(sql, ()).map(drop)))
}

pub(crate) fn of(db: &dyn Sql, volunteer: VolunteerId, period: Period) -> Result<Work> {
    let sql = "select credit, results from work where period = ?1 and volunteer = ?2";
    let key = [period.0, volunteer.0.cast_signed()];
    Ok(db.one(sql, key, |(credit, results)| Ok(work(credit, results)))?.unwrap_or_default())
}

/// Credit of the last days, today last.
pub(crate) fn days(
    db: &dyn Sql,
    volunteer: VolunteerId,
    now: Timestamp,
) -> Result<Vec<MicroCredits>> {
    let today = Period::day(now).0;
    (today - DAYS + 1..=today).map(|day| Ok(of(db, volunteer, Period(day))?.credit)).collect()
}

/// How many volunteers have more than this.
pub(crate) fn above(db: &dyn Sql, credit: MicroCredits) -> Result<u64> {
    let sql = "select count(*) from work where period = 0 and volunteer > 0 and credit > ?1";
    Ok(db.number(sql, [credit.0.cast_signed()])?.unwrap_or(0))
}

/// How many jobs a volunteer has helped with, and the last ten.
pub(crate) fn jobs(db: &dyn Sql, volunteer: VolunteerId) -> Result<(u64, Vec<(JobId, Work)>)> {
    let of = [volunteer.0.cast_signed()];
    let all = "select count(*) from helped where volunteer = ?1 and results > 0";
    let last = "select credit, results, job from helped where volunteer = ?1 and results > 0 order by job desc limit 10";
    Ok((
        db.number(all, of)?.unwrap_or(0),
        db.list(last, of, |(credit, results, job)| Ok((JobId(count(job)), work(credit, results))))?,
    ))
}

/// A page of volunteers, those with the most credit first: all who have any, or all of one team, or all with
/// `sought` in their names.
pub(crate) fn leaders(
    db: &dyn Sql,
    period: Period,
    team: Option<&str>,
    sought: &str,
    skip: u32,
) -> Result<Vec<(VolunteerId, Profile, Work)>> {
    let leader = |(credit, results, id, name, team)| {
        Ok((VolunteerId(count(id)), Profile { name, team }, work(credit, results)))
    };
    if team.is_none() && sought.is_empty() {
        let sql = "select credit, results, volunteer, coalesce(name, ''), coalesce(team, '')
                   from (select * from work where period = ?1 and volunteer > 0 and credit > 0
                         order by credit desc, volunteer limit ?2 offset ?3) as page
                   left join profile using (volunteer) order by 1 desc, 3";
        return db.list(sql, params![period.0, PAGE, skip], leader);
    }
    let sql = "select coalesce(credit, 0), coalesce(results, 0), profile.volunteer, name, team
               from profile left join work on period = ?1 and work.volunteer = profile.volunteer
               where lower(team) = lower(coalesce(?2, team)) and instr(lower(name), lower(?3)) > 0
               order by 1 desc, 3 limit ?4 offset ?5";
    db.list(sql, params![period.0, team, sought, PAGE, skip], leader)
}

/// A page of teams with how many members each has, those whose members have the most credit first.
pub(crate) fn teams(
    db: &dyn Sql,
    period: Period,
    sought: &str,
    skip: u32,
) -> Result<Vec<(String, u64, Work)>> {
    let sql = "select cast(coalesce(sum(credit), 0) as bigint),
                      cast(coalesce(sum(results), 0) as bigint), team, count(*)
               from profile left join work on period = ?1 and work.volunteer = profile.volunteer
               where team > '' and instr(lower(team), lower(?4)) > 0
               group by team order by 1 desc, team limit ?2 offset ?3";
    db.list(sql, params![period.0, PAGE, skip, sought], |(credit, results, team, members)| {
        Ok((team, count(members), work(credit, results)))
    })
}

fn work(credit: i64, results: i64) -> Work {
    Work { credit: MicroCredits(count(credit)), results: count(results) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::community::people::choose;

    #[test]
    fn work_is_summed_by_period_and_team_without_what_was_taken_back() {
        let db = rusqlite::Connection::open_in_memory().unwrap();
        db.execute_batch(include_str!("0001_start.sql")).unwrap();
        // The 23rd of a month.
        let now = Timestamp(1_798_000_000_000);
        for (days_ago, volunteer, micro_credits) in
            [(400, 1, 100), (23, 1, 20), (22, 2, 7), (1, 3, 500), (0, 1, 2), (0, 3, -500)]
        {
            let (at, volunteer) = (Timestamp(now.0 - days_ago * DAY_MS), VolunteerId(volunteer));
            let mut sums = Sums::default();
            sums.add(&Payment {
                job: JobId(1),
                volunteer,
                at,
                micro_credits,
                results: micro_credits.signum(),
            });
            sums.keep(&db, summed(&db).unwrap(), now).unwrap();
        }
        let board = |period| {
            let leaders = leaders(&db, period, None, "", 0).unwrap();
            leaders.iter().map(|(id, _, work)| (id.0, work.credit.0)).collect::<Vec<_>>()
        };
        assert_eq!(board(Period::ALL), [(1, 122), (2, 7)]);
        assert_eq!(board(Period::month(now)), [(2, 7), (1, 2)]);
        assert_eq!(board(Period::day(now)), [(1, 2)]);
        Sums { rows: 1, ..Sums::default() }.keep(&db, 5, now).unwrap();
        assert_eq!(summed(&db).unwrap(), 6, "rows that were added already are not added again");
        assert_eq!(jobs(&db, VolunteerId(3)).unwrap(), (0, Vec::new()));
        assert_eq!(
            days(&db, VolunteerId(2), now).unwrap().iter().rev().position(|it| it.0 == 7),
            Some(22)
        );

        for (volunteer, team) in [(1, "Owls"), (2, "OWLS"), (9, "owls")] {
            choose(
                &db,
                VolunteerId(volunteer),
                &Profile { name: String::new(), team: team.into() },
            )
            .unwrap();
        }
        let all = Work { credit: MicroCredits(129), results: 4 };
        assert_eq!(of(&db, EVERYBODY, Period::ALL).unwrap(), all);
        assert_eq!(teams(&db, Period::ALL, "oW", 0).unwrap(), [("Owls".to_owned(), 3, all)]);
        assert_eq!(teams(&db, Period::ALL, "%", 0).unwrap(), []);
        assert_eq!(leaders(&db, Period::ALL, Some("owls"), "", 0).unwrap().len(), 3);
    }
}
