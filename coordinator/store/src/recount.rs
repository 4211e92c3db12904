//! A migration step of both databases: repairs jobs whose unit counts disagree with their units.
//!
//! Releases 22599bd and 0910225 could apply a late report to a cached copy of a unit that had been
//! cancelled. That revived the unit, while its job still counted it as cancelled.

use manyhands_core::job::{Counts, Job, JobState};
use prost::Message as _;

use crate::body;
use crate::codec::{narrow, signed, unit_key};
use crate::sql::{Queries as _, Result, Sql, params};

/// The number of jobs that one statement reads.
const JOBS_PER_PAGE: i64 = 1_000;

/// The number of units that one statement counts; small enough to avoid a statement timeout.
const UNITS_PER_PAGE: u32 = 100_000;

/// Recounts every job that is not deleted.
pub(crate) fn repair_jobs(connection: &impl Sql) -> Result<()> {
    let select = "select id, manifest, submitter, state, body, stored_bytes from job
                  where id > ?1 and state < ?2 order by id limit ?3";
    let mut after = 0;
    loop {
        let jobs =
            connection.list(select, [after, body::JOB_DELETING, JOBS_PER_PAGE], body::job)?;
        let Some(last) = jobs.last() else { return Ok(()) };
        after = signed(last.id.0);
        for job in jobs {
            let Some(job) = repaired(&job, count_rows(connection, &job)?) else { continue };
            tracing::warn!(job = job.id.0, "repaired the job's unit counts");
            let (state, body) = (body::job_state_column(&job), body::JobBody::from(&job));
            connection.execute(
                "update job set state = ?2, body = ?3 where id = ?1",
                params![signed(job.id.0), state, body.encode_to_vec()],
            )?;
        }
    }
}

/// Counts the units that were started; `waiting` stays zero.
fn count_rows(connection: &impl Sql, job: &Job) -> Result<Counts> {
    let select = "select state, count(*) from unit where id >= ?1 and id < ?2 group by state";
    let mut counts = Counts::default();
    for page in 0..job.units_total.div_ceil(UNITS_PER_PAGE) {
        let from = page * UNITS_PER_PAGE;
        let range = [from, from.saturating_add(UNITS_PER_PAGE)];
        let keys = range.map(|index| unit_key(job.id.unit(index)));
        for (state, rows) in connection.list::<(i64, i64), _>(select, keys, Ok)? {
            if let Some(count) = body::started_count(&mut counts, state) {
                *count += narrow::<_, u32>("unit count", rows)?;
            }
        }
    }
    Ok(counts)
}

/// The job with the counts that its started units imply, or `None` if it has them already.
fn repaired(job: &Job, started: Counts) -> Option<Job> {
    let unstarted = job.units_total.saturating_sub(started.total());
    let waiting = match job.state {
        JobState::Open | JobState::Settling(_) | JobState::Finished => unstarted,
        JobState::Cancelling { .. } | JobState::Cancelled => 0,
        // Unstarted units count as waiting unless the job was cancelled before the retry.
        JobState::Retrying { .. } => job.counts.waiting.min(unstarted),
    };
    let counts = Counts { waiting, cancelled: started.cancelled + unstarted - waiting, ..started };
    if counts == job.counts {
        return None;
    }
    if job.is_ended() && counts.ended() == job.units_total {
        return Some(Job { counts, ..job.clone() });
    }
    let state = match job.state {
        // The engine cancels the revived units again.
        JobState::Cancelling { .. } | JobState::Cancelled => JobState::Cancelling { next: 0 },
        JobState::Retrying { .. } => job.state,
        JobState::Settling(_) if counts.ended() == job.units_total => job.state,
        JobState::Open | JobState::Settling(_) | JobState::Finished => JobState::Open,
    };
    Some(Job { counts, state, ended_at: None, ..job.clone() })
}

#[cfg(test)]
mod tests {
    use manyhands_core::base::time::Timestamp;
    use manyhands_core::store::conformance::rows;
    use manyhands_core::store::{Store as _, Write};
    use manyhands_core::unit::{UnitState, WorkUnit};

    use super::*;
    use crate::SqliteStore;

    const DONE: UnitState = UnitState::Done { canonical: 0 };
    const NONE: Counts =
        Counts { waiting: 0, open: 0, validated: 0, done: 0, failed: 0, cancelled: 0, skipped: 0 };

    fn ended_job(state: JobState, units_total: u32, counts: Counts) -> Job {
        Job { state, units_total, counts, ended_at: Some(Timestamp(9)), ..rows::job(1) }
    }

    /// Stores the job and its units in format 15, and reads the job after the migration.
    fn migrated(job: &Job, units: &[(u32, UnitState)]) -> Job {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("c.db");
        let mut store = SqliteStore::open(&path).unwrap();
        let units = units.iter().cloned().map(|(index, state)| {
            Write::PutUnit(WorkUnit { state, ..rows::unit(job.id.unit(index)) })
        });
        store.apply(units.chain([Write::PutJob(Box::new(job.clone()))]).collect()).unwrap();
        let later_formats = "drop table result; drop table volunteer; drop index unit_failed;
            drop table blob_reader; drop table recipient; drop table uptime;
            create table volunteer (id integer primary key, name text, joined_at integer)";
        store.connection.execute_batch(later_formats).unwrap();
        store.connection.pragma_update(None, "user_version", 15).unwrap();
        store.close().unwrap();
        SqliteStore::open(&path).unwrap().job(job.id).unwrap().unwrap()
    }

    #[test]
    fn correct_job_is_unchanged() {
        let total = 2 * UNITS_PER_PAGE + 1;
        let counts = Counts { done: 3, cancelled: total - 3, ..NONE };
        let job = ended_job(JobState::Cancelled, total, counts);
        let edges = [UNITS_PER_PAGE - 1, UNITS_PER_PAGE, total - 1].map(|index| (index, DONE));
        let others = [(0, UnitState::Cancelled), (1, UnitState::Blocked)];
        assert_eq!(migrated(&job, &[&edges[..], &others].concat()), job);
    }

    #[test]
    fn unit_that_finished_after_cancellation_is_counted_once() {
        let wrapped = Counts { open: u32::MAX, done: 1, cancelled: 5, ..NONE };
        let job = ended_job(JobState::Cancelled, 5, wrapped);
        let counts = Counts { done: 1, cancelled: 4, ..NONE };
        assert_eq!(migrated(&job, &[(0, DONE)]), Job { counts, ..job });
    }

    #[test]
    fn revived_unit_is_cancelled_again() {
        let job = ended_job(JobState::Cancelled, 5, Counts { cancelled: 5, ..NONE });
        let counts = Counts { open: 1, cancelled: 4, ..NONE };
        let state = JobState::Cancelling { next: 0 };
        let result = migrated(&job, &[(0, UnitState::Open)]);
        assert_eq!(result, Job { counts, state, ended_at: None, ..job });
    }

    #[test]
    fn job_that_finished_early_is_reopened() {
        let job = ended_job(JobState::Finished, 2, Counts { done: 2, ..NONE });
        let counts = Counts { open: 1, done: 1, ..NONE };
        let result = migrated(&job, &[(0, DONE), (1, UnitState::Open)]);
        assert_eq!(result, Job { counts, state: JobState::Open, ended_at: None, ..job });
    }
}
