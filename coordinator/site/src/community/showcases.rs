//! Jobs' public descriptions. Nothing is public unless the job's scientist has stored it here.

use manyhands_core::base::id::JobId;
use manyhands_core::query;
use manyhands_core::store::Store;
use manyhands_proto::v1::Showcase;
use manyhands_store::sql::{Queries as _, Result, Sql, params};

/// A job, and the workflows whose description it shows if it has none.
#[derive(Clone, Debug)]
pub struct ShowcaseSource {
    job: JobId,
    workflows: Vec<JobId>,
}

/// Looks up the workflows of those jobs that exist, and are neither deleted nor confidential.
pub fn showcase_sources(store: &dyn Store, jobs: &[JobId]) -> Result<Vec<ShowcaseSource>> {
    let mut sources = Vec::new();
    for id in jobs {
        let job = store.job(*id)?.filter(|job| job.deleted_at.is_none());
        let Some(job) = job.filter(|job| !job.restrictions.is_confidential) else { continue };
        let workflows = query::workflows_of(store, &job)?.into_iter().rev();
        let workflows = workflows.filter(|it| it.submitter == job.submitter).map(|it| it.id);
        sources.push(ShowcaseSource { job: job.id, workflows: workflows.collect() });
    }
    Ok(sources)
}

impl ShowcaseSource {
    fn find<T>(&self, read: impl Fn([i64; 1]) -> Result<Option<T>>) -> Result<Option<T>> {
        let ids = [&self.job].into_iter().chain(&self.workflows);
        ids.map(|id| read([id.0.cast_signed()])).find_map(Result::transpose).transpose()
    }
}

pub(super) fn get(db: &dyn Sql, source: &ShowcaseSource) -> Result<Option<Showcase>> {
    let sql =
        "select title, summary, link, cast(length(picture) as bigint) from showcase where job = ?1";
    let decode = |(title, summary, link, bytes): (_, _, _, i64)| {
        Ok(Showcase { job: source.job.0, title, summary, link, has_picture: bytes > 0 })
    };
    source.find(|id| db.one(sql, id, decode))
}

pub(super) fn picture(db: &dyn Sql, source: &ShowcaseSource) -> Result<Option<Vec<u8>>> {
    let sql = "select picture from showcase where job = ?1";
    let picture: Option<Vec<u8>> = source.find(|id| db.one(sql, id, |(bytes,)| Ok(bytes)))?;
    Ok(picture.filter(|bytes| !bytes.is_empty()))
}

/// Without a new `picture`, the stored one is kept.
pub(super) fn set(db: &dyn Sql, showcase: &Showcase, picture: Option<&[u8]>) -> Result<()> {
    let Showcase { job, title, summary, link, .. } = showcase;
    let sql = "insert into showcase values (?1, ?2, ?3, ?4, ?5) on conflict (job) do update
        set title = ?2, summary = ?3, link = ?4, picture = coalesce(?6, showcase.picture)";
    let initial = picture.unwrap_or_default();
    db.execute(sql, params![job.cast_signed(), title, summary, link, initial, picture]).map(drop)
}

pub(super) fn remove(db: &dyn Sql, job: JobId) -> Result<()> {
    db.execute("delete from showcase where job = ?1", [job.0.cast_signed()]).map(drop)
}
