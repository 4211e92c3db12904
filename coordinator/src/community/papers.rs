//! What scientists give back: results that everybody may see, and the papers that came of jobs.

use std::collections::BTreeSet;

use manyhands_core::base::id::{JobId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_store::sql::{Queries as _, Result, Sql, params};

use super::database::count;

/// What came of a job. It stays when the job is deleted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Paper {
    pub(crate) job: JobId,
    pub(crate) title: String,
    /// A web address, or nothing.
    pub(crate) address: String,
    pub(crate) at: Timestamp,
}

/// Those of these jobs whose results everybody may see.
pub(crate) fn published(db: &dyn Sql, among: &[JobId]) -> Result<BTreeSet<JobId>> {
    let (sql, mut found) = ("select 1 from published where job = ?1", BTreeSet::new());
    for job in among {
        found.extend(db.number(sql, [job.0.cast_signed()])?.map(|_| *job));
    }
    Ok(found)
}

pub(crate) fn publish(db: &dyn Sql, job: JobId, is_public: bool) -> Result<()> {
    let sql = if is_public {
        "insert into published values (?1) on conflict do nothing"
    } else {
        "delete from published where job = ?1"
    };
    db.execute(sql, [job.0.cast_signed()]).map(drop)
}

/// Says what came of a job; without a title, nothing did.
pub(crate) fn cite(db: &dyn Sql, paper: &Paper) -> Result<()> {
    let job = paper.job.0.cast_signed();
    if paper.title.is_empty() {
        return db.execute("delete from paper where job = ?1", [job]).map(drop);
    }
    let sql = "insert into paper values (?1, ?2, ?3, ?4)
               on conflict (job) do update set title = ?2, address = ?3";
    db.execute(sql, params![job, paper.title, paper.address, paper.at.0.cast_signed()]).map(drop)
}

pub(crate) fn of_job(db: &dyn Sql, job: JobId) -> Result<Option<Paper>> {
    Ok(db.list("select * from paper where job = ?1", [job.0.cast_signed()], paper)?.pop())
}

/// The last fifty, the newest first; a paper stands there for each of its jobs.
pub(crate) fn latest(db: &dyn Sql) -> Result<Vec<Paper>> {
    db.list("select * from paper order by at desc limit 50", (), paper)
}

/// The last fifty that rest on a volunteer's work.
pub(crate) fn helped_by(db: &dyn Sql, volunteer: VolunteerId) -> Result<Vec<Paper>> {
    let sql = "select * from paper where job in (
                   select min(job) from helped join paper using (job)
                   where volunteer = ?1 and results > 0 group by title)
               order by at desc limit 50";
    db.list(sql, [volunteer.0.cast_signed()], paper)
}

fn paper((job, title, address, at): (i64, String, String, i64)) -> Result<Paper> {
    Ok(Paper { job: JobId(count(job)), title, address, at: Timestamp(count(at)) })
}
