//! Queries about published jobs, whose results are public, and about papers that used a job.

use std::collections::BTreeSet;

use manyhands_core::base::id::{JobId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_store::sql::{Queries as _, Result, Sql, params};

use crate::async_sql::count;

/// A paper that used a job's results. It outlives the job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Paper {
    pub(crate) job: JobId,
    pub(crate) title: String,
    /// A URL, or empty.
    pub(crate) address: String,
    pub(crate) at: Timestamp,
}

/// The subset of `jobs` whose results are public.
pub(crate) fn published(db: &dyn Sql, jobs: &[JobId]) -> Result<BTreeSet<JobId>> {
    let (sql, mut published) = ("select 1 from published where job = ?1", BTreeSet::new());
    for job in jobs {
        published.extend(db.number(sql, [job.0.cast_signed()])?.map(|_| *job));
    }
    Ok(published)
}

pub(crate) fn set_published(db: &dyn Sql, job: JobId, is_public: bool) -> Result<()> {
    let sql = match is_public {
        true => "insert into published values (?1) on conflict do nothing",
        false => "delete from published where job = ?1",
    };
    db.execute(sql, [job.0.cast_signed()]).map(drop)
}

/// Sets a job's paper. An empty title removes it.
pub(crate) fn set(db: &dyn Sql, paper: &Paper) -> Result<()> {
    let job = paper.job.0.cast_signed();
    if paper.title.is_empty() {
        return db.execute("delete from paper where job = ?1", [job]).map(drop);
    }
    let sql = "insert into paper values (?1, ?2, ?3, ?4)
               on conflict (job) do update set title = ?2, address = ?3";
    db.execute(sql, params![job, paper.title, paper.address, paper.at.0.cast_signed()]).map(drop)
}

pub(crate) fn get(db: &dyn Sql, job: JobId) -> Result<Option<Paper>> {
    Ok(db.list("select * from paper where job = ?1", [job.0.cast_signed()], decode)?.pop())
}

/// The 50 newest rows, newest first. A paper has one row for each of its jobs.
pub(crate) fn latest(db: &dyn Sql) -> Result<Vec<Paper>> {
    db.list("select * from paper order by at desc limit 50", (), decode)
}

/// The 50 newest papers that used a volunteer's results.
pub(crate) fn for_volunteer(db: &dyn Sql, volunteer: VolunteerId) -> Result<Vec<Paper>> {
    let sql = "select * from paper where job in (
                   select min(job) from helped join paper using (job)
                   where volunteer = ?1 and results > 0 group by title)
               order by at desc limit 50";
    db.list(sql, [volunteer.0.cast_signed()], decode)
}

fn decode((job, title, address, at): (i64, String, String, i64)) -> Result<Paper> {
    Ok(Paper { job: JobId(count(job)), title, address, at: Timestamp(count(at)) })
}
