//! The state of one command's propagation to dependent units: its rows, its update queue and its
//! read budget.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use crate::base::counter;
use crate::base::id::{JobId, UnitId};
use crate::base::limits::UPDATE_READS;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::engine::unit::advance::end_job_if_last;
use crate::job::JobState;
use crate::job::workflow::{Links, Update};
use crate::query::reuse::Finder;
use crate::store::{Store, StoreError, Write};
use crate::unit::WorkUnit;

/// See [`Pass::should_yield`].
const CHANGES_MAX: usize = 64;

pub(super) struct Pass<'a> {
    pub(super) store: &'a dyn Store,
    pub(super) rows: Rows,
    queue: VecDeque<Update>,
    /// The number of updates taken from the stored queue.
    popped: usize,
    reads: usize,
    links: BTreeMap<JobId, Arc<Links>>,
    /// Jobs that had an update, and so may have to be reopened or ended.
    updated: BTreeSet<JobId>,
    /// The writes that append to the stored queue.
    deferred: Vec<Write>,
    pub(super) finder: Finder,
}

impl<'a> Pass<'a> {
    /// Starts a pass with the updates from the front of the stored queue.
    pub(super) fn new(store: &'a dyn Store, stored: Vec<Update>) -> Result<Self, StoreError> {
        let (rows, queue, links, updated, deferred, finder) = Default::default();
        let popped = stored.len();
        let mut pass =
            Self { store, rows, queue, popped, reads: 0, links, updated, deferred, finder };
        for update in stored {
            pass.push(update)?;
            let updates = &mut pass.rows.job_mut(update.job).workflow.updates;
            *updates = counter::minus(*updates, update.delays_end().into());
        }
        Ok(pass)
    }

    pub(super) fn push(&mut self, update: Update) -> Result<(), StoreError> {
        self.touch(update.job)?;
        self.queue.push_back(update);
        Ok(())
    }

    /// Loads a job that may have to be reopened or ended when the pass is over.
    pub(super) fn touch(&mut self, job: JobId) -> Result<(), StoreError> {
        self.updated.insert(job);
        self.rows.load_job(self.store, job)
    }

    /// Pops the next update, unless the read budget is spent.
    pub(super) fn next(&mut self) -> Option<Update> {
        if self.is_spent() { None } else { self.queue.pop_front() }
    }

    pub(super) fn is_spent(&self) -> bool {
        self.reads >= UPDATE_READS
    }

    /// Whether an update over many units should queue its rest. It also does so after causing many
    /// changes, so that those are processed in this pass instead of filling the stored queue.
    pub(super) fn should_yield(&self, cx: &Context<'_>) -> bool {
        self.is_spent() || cx.changes.len() >= CHANGES_MAX
    }

    pub(super) fn charge(&mut self, reads: usize) {
        self.reads += reads;
    }

    /// Returns the edges of a dependent job, and loads the jobs that it reads.
    pub(super) fn links(&mut self, job: JobId) -> Result<Arc<Links>, StoreError> {
        if let Some(links) = self.links.get(&job) {
            return Ok(Arc::clone(links));
        }
        let missing = || StoreError::Missing { what: format!("job {job}'s dependency list") };
        let links = self.store.links(job)?.ok_or_else(missing)?;
        links.jobs.iter().try_for_each(|source| self.rows.load_job(self.store, *source))?;
        self.links.insert(job, Arc::clone(&links));
        Ok(links)
    }

    /// Inspects a unit without caching its row, since a unit may have thousands of predecessors.
    pub(super) fn peek<T>(
        &mut self,
        id: UnitId,
        inspect: impl FnOnce(Option<&WorkUnit>, &Rows) -> T,
    ) -> Result<T, StoreError> {
        self.charge(1);
        Ok(match self.rows.unit(id) {
            Some(unit) => inspect(Some(unit), &self.rows),
            None => inspect(self.store.unit(id)?.as_ref(), &self.rows),
        })
    }

    /// Reads a page of a job's rows. Returns the units that `filter` accepts, and the index of the
    /// next page. Rows that this pass has changed or created are seen in their new state.
    pub(super) fn page(
        &mut self,
        job: JobId,
        from: u32,
        limit: usize,
        filter: impl Fn(&WorkUnit) -> bool,
    ) -> Result<(Vec<UnitId>, Option<u32>), StoreError> {
        let page = self.store.units(job, from, limit)?;
        self.charge(page.len());
        let next = page.last().filter(|_| page.len() == limit).map(|unit| unit.id.index + 1);
        let stored = page.iter().filter(|unit| self.rows.unit(unit.id).is_none());
        let cached = self.rows.units_in(job.unit(from)..job.unit(next.unwrap_or(u32::MAX)));
        Ok((stored.chain(cached).filter(|unit| filter(unit)).map(|unit| unit.id).collect(), next))
    }

    /// Moves the rest of the queue to the store, and reopens or ends the jobs that were updated.
    /// Returns whether there were any.
    pub(super) fn defer(&mut self, cx: &mut Context<'_>) -> bool {
        for update in std::mem::take(&mut self.queue) {
            self.rows.job_mut(update.job).workflow.updates += u32::from(update.delays_end());
            cx.effects.expire_at(cx.now);
            self.deferred.push(Write::PushUpdate(update));
        }
        let updated = std::mem::take(&mut self.updated);
        updated.iter().for_each(|job| self.end_or_reopen(*job, cx));
        !updated.is_empty()
    }

    pub(super) fn into_writes(self) -> Vec<Write> {
        let popped = (self.popped > 0).then_some(Write::PopUpdates(self.popped));
        self.rows.into_writes().into_iter().chain(popped).chain(self.deferred).collect()
    }

    fn end_or_reopen(&mut self, id: JobId, cx: &mut Context<'_>) {
        let job = self.rows.job(id);
        if job.is_exhausted() && (job.workflow.updates == 0 || !job.may_release()) {
            end_job_if_last(&mut self.rows, id, cx);
        } else if job.state == JobState::Finished {
            let job = self.rows.job_mut(id);
            (job.state, job.ended_at) = (JobState::Open, None);
            cx.effects.job_changed(id);
        }
    }
}
