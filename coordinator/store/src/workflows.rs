//! Stores the dependencies between jobs (links), and the queue of updates to dependent units.

use std::sync::Arc;

use manyhands_core::base::id::JobId;
use manyhands_core::job::workflow::{Links, Update};
use manyhands_core::store::StoreError;
use prost::Message as _;

use super::codec::signed;
use super::sql::{Queries as _, Sql, params};
use super::{SqlStore, body};

impl<C: Sql> SqlStore<C> {
    pub(super) fn put_links(&self, job: JobId, links: Arc<Links>) -> Result<(), StoreError> {
        let (job, body) = (signed(job.0), body::LinksBody::from(&*links).encode_to_vec());
        self.execute(
            "insert into links (job, body) values (?1, ?2)
             on conflict (job) do update set body = ?2",
            params![job, body],
        )?;
        self.recent.links.put(job, links);
        Ok(())
    }

    /// Links never change, so connections that only read may cache them too.
    pub(super) fn cached_links(&self, job: JobId) -> Result<Option<Arc<Links>>, StoreError> {
        let job = signed(job.0);
        let sql = "select body from links where job = ?1";
        let links = match self.recent.links.take(job) {
            Some(links) => Some(links),
            None => self.connection.one(sql, [job], body::links)?.map(Arc::new),
        };
        Ok(links.inspect(|links| self.recent.links.put(job, Arc::clone(links))))
    }

    pub(super) fn push_update(&self, update: Update) -> Result<(), StoreError> {
        self.execute(
            "insert into update_queue (id, body)
             values ((select coalesce(max(id), 0) + 1 from update_queue), ?1)",
            [body::UpdateBody::from(update).encode_to_vec()],
        )
    }

    pub(super) fn pop_updates(&self, count: usize) -> Result<(), StoreError> {
        let sql = "delete from update_queue
                   where id in (select id from update_queue order by id limit ?1)";
        self.execute(sql, [signed(count as u64)])
    }
}
