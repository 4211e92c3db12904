//! Verified work by volunteer, period and job. Each row of the ledger is added once, so no page costs more for a longer ledger.

use std::collections::BTreeMap;

use manyhands_core::base::id::{JobId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use rusqlite::{Connection, Result, Row, params};

use super::database::{count, rows};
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

    /// Adds them to what is there, and drops periods that nobody is shown any more.
    pub(crate) fn keep(&self, db: &Connection, now: Timestamp) -> Result<()> {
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
        let db = db.unchecked_transaction()?;
        for (table, sums) in [("work", work), ("helped", helped)] {
            let mut add = db.prepare_cached(&format!(
                "insert into {table} values (?1, ?2, ?3, ?4)
                 on conflict do update set credit = credit + ?3, results = results + ?4"
            ))?;
            for ([first, second], [credit, results]) in sums {
                add.execute([first, second, credit, results])?;
            }
        }
        for range in [[1, oldest], [-oldest, -1]] {
            db.execute("delete from work where period between ?1 and ?2", range)?;
        }
        db.execute("update summed set rows = rows + ?1", [self.rows.cast_signed()])?;
        db.commit()
    }
}

fn plus<K: Ord>(sums: &mut BTreeMap<K, [i64; 2]>, key: K, more: [i64; 2]) {
    let sum = sums.entry(key).or_default();
    *sum = [sum[0] + more[0], sum[1] + more[1]];
}

/// How many rows of the ledger are in the sums.
pub(crate) fn summed(db: &Connection) -> Result<u64> {
    db.query_row("select rows from summed", [], |row| count(row, 0))
}

/// Has all of the ledger added up again.
pub(crate) fn clear(db: &Connection) -> Result<()> {
    let db = db.unchecked_transaction()?;
    db.execute_batch("delete from work; delete from helped; update summed set rows = 0")?;
    db.commit()
}

pub(crate) fn of(db: &Connection, volunteer: VolunteerId, period: Period) -> Result<Work> {
    let sql = "select credit, results from work where period = ?1 and volunteer = ?2";
    Ok(rows(db, sql, [period.0, volunteer.0.cast_signed()], work)?.pop().unwrap_or_default())
}

/// Credit of the last days, today last.
pub(crate) fn days(
    db: &Connection,
    volunteer: VolunteerId,
    now: Timestamp,
) -> Result<Vec<MicroCredits>> {
    let today = Period::day(now).0;
    (today - DAYS + 1..=today).map(|day| Ok(of(db, volunteer, Period(day))?.credit)).collect()
}

/// How many volunteers have more than this.
pub(crate) fn above(db: &Connection, credit: MicroCredits) -> Result<u64> {
    let sql = "select count(*) from work where period = 0 and volunteer > 0 and credit > ?1";
    db.query_row(sql, [credit.0.cast_signed()], |row| count(row, 0))
}

/// How many jobs a volunteer has helped with, and the last ten.
pub(crate) fn jobs(db: &Connection, volunteer: VolunteerId) -> Result<(u64, Vec<(JobId, Work)>)> {
    let of = [volunteer.0.cast_signed()];
    let all = "select count(*) from helped where volunteer = ?1 and results > 0";
    let last = "select credit, results, job from helped where volunteer = ?1 and results > 0 order by job desc limit 10";
    Ok((
        db.query_row(all, of, |row| count(row, 0))?,
        rows(db, last, of, |row| Ok((JobId(count(row, 2)?), work(row)?)))?,
    ))
}

/// A page of volunteers, those with the most credit first: all who have any, or all of one team, or all with
/// `sought` in their names.
pub(crate) fn leaders(
    db: &Connection,
    period: Period,
    team: Option<&str>,
    sought: &str,
    skip: u32,
) -> Result<Vec<(VolunteerId, Profile, Work)>> {
    let sql = if team.is_some() || !sought.is_empty() {
        "select coalesce(credit, 0), coalesce(results, 0), profile.volunteer, name, team
         from profile left join work on period = ?1 and work.volunteer = profile.volunteer
         where (?2 is null or team = ?2) and instr(lower(name), lower(?3)) order by 1 desc, 3 limit ?4 offset ?5"
    } else {
        "select credit, results, volunteer, coalesce(name, ''), coalesce(team, '')
         from (select * from work where period = ?1 and volunteer > 0 and credit > 0
               order by credit desc, volunteer limit ?4 offset ?5)
         left join profile using (volunteer) order by 1 desc, 3"
    };
    rows(db, sql, params![period.0, team, sought, PAGE, skip], |row| {
        Ok((
            VolunteerId(count(row, 2)?),
            Profile { name: row.get(3)?, team: row.get(4)? },
            work(row)?,
        ))
    })
}

/// A page of teams with how many members each has, those whose members have the most credit first.
pub(crate) fn teams(
    db: &Connection,
    period: Period,
    sought: &str,
    skip: u32,
) -> Result<Vec<(String, u64, Work)>> {
    let sql = "select coalesce(sum(credit), 0), coalesce(sum(results), 0), team, count(*)
               from profile left join work on period = ?1 and work.volunteer = profile.volunteer
               where team > '' and instr(lower(team), lower(?4)) group by team order by 1 desc, team limit ?2 offset ?3";
    rows(db, sql, params![period.0, PAGE, skip, sought], |row| {
        Ok((row.get(2)?, count(row, 3)?, work(row)?))
    })
}

fn work(row: &Row<'_>) -> Result<Work> {
    Ok(Work { credit: MicroCredits(count(row, 0)?), results: count(row, 1)? })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::community::people::choose;

    #[test]
    fn work_is_summed_by_period_and_team_without_what_was_taken_back() {
        let db = Connection::open_in_memory().unwrap();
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
            sums.keep(&db, now).unwrap();
        }
        let board = |period| {
            let leaders = leaders(&db, period, None, "", 0).unwrap();
            leaders.iter().map(|(id, _, work)| (id.0, work.credit.0)).collect::<Vec<_>>()
        };
        assert_eq!(board(Period::ALL), [(1, 122), (2, 7)]);
        assert_eq!(board(Period::month(now)), [(2, 7), (1, 2)]);
        assert_eq!(board(Period::day(now)), [(1, 2)]);
        assert_eq!((summed(&db), jobs(&db, VolunteerId(3))), (Ok(6), Ok((0, Vec::new()))));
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
        assert_eq!(of(&db, EVERYBODY, Period::ALL), Ok(all));
        assert_eq!(teams(&db, Period::ALL, "oW", 0).unwrap(), [("Owls".to_owned(), 3, all)]);
        assert_eq!(teams(&db, Period::ALL, "%", 0).unwrap(), []);
        assert_eq!(leaders(&db, Period::ALL, Some("owls"), "", 0).unwrap().len(), 3);
    }
}
