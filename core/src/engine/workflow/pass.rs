//! The state of one command's propagation to dependent units: its rows, its update queue and its
//! read budget.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use crate::base::counter;
use crate::base::id::{JobId, UnitId};
use crate::base::limits::UPDATE_READS;
use crate::engine::state::context::{Change, Context};
use crate::engine::state::rows::Rows;
use crate::engine::unit::advance::end_job_if_last;
use crate::job::JobState;
use crate::job::workflow::{Links, Scope, Update};
use crate::store::{Store, StoreError, Write};
use crate::unit::WorkUnit;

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
}

impl<'a> Pass<'a> {
    /// Starts a pass with the updates from the front of the stored queue.
    pub(super) fn new(store: &'a dyn Store, stored: Vec<Update>) -> Result<Self, StoreError> {
        let (rows, queue, links, updated) = Default::default();
        let mut pass = Self { store, rows, queue, popped: stored.len(), reads: 0, links, updated };
        for update in stored {
            pass.push(update)?;
            let updates = &mut pass.rows.job_mut(update.job).workflow.updates;
            *updates = counter::minus(*updates, update.delays_end().into());
        }
        Ok(pass)
    }

    /// Queues the updates that a change requires.
    pub(super) fn enqueue(&mut self, change: Change) -> Result<(), StoreError> {
        let source = match change {
            Change::Update(update) => return self.push(update),
            Change::Unit { id, .. } => id.job,
            Change::Job(job) => job,
        };
        self.rows.load_job(self.store, source)?;
        let state = &self.rows.job(source).workflow;
        let has_generations = state.generation_units.is_some();
        let same_job = (has_generations && matches!(change, Change::Unit { .. })).then_some(source);
        let readers: Vec<JobId> = same_job.into_iter().chain(state.readers.clone()).collect();
        for job in readers {
            self.rows.load_job(self.store, job)?;
            let reader = self.rows.job(job);
            let scope = match change {
                // Only blocked and failed units wait for a confirmation.
                Change::Unit { is_changed: false, .. } if reader.is_complete() => continue,
                // A cancelled job is evaluated in full if it is retried.
                Change::Job(_) if reader.is_cancelled() => continue,
                Change::Unit { id, is_changed } => {
                    Scope::Dependents { of: id, is_changed, dependency: 0, nth: 0 }
                }
                Change::Job(_) | Change::Update(_) => {
                    Scope::Units { from: 0, until: reader.units_total }
                }
            };
            self.push(Update { job, scope })?;
        }
        Ok(())
    }

    fn push(&mut self, update: Update) -> Result<(), StoreError> {
        self.rows.load_job(self.store, update.job)?;
        self.updated.insert(update.job);
        self.queue.push_back(update);
        Ok(())
    }

    /// Pops the next update, unless the read budget is spent.
    pub(super) fn next(&mut self) -> Option<Update> {
        if self.is_spent() { None } else { self.queue.pop_front() }
    }

    pub(super) fn is_spent(&self) -> bool {
        self.reads >= UPDATE_READS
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

    /// Stores the rest of the queue, and reopens or ends the jobs that were updated.
    pub(super) fn finish(mut self, cx: &mut Context<'_>) -> Result<Vec<Write>, StoreError> {
        let mut deferred = Vec::new();
        // Ending a cancelled job produces further changes, so repeat until there are none.
        while !self.updated.is_empty() {
            for update in std::mem::take(&mut self.queue) {
                self.rows.job_mut(update.job).workflow.updates += u32::from(update.delays_end());
                cx.effects.expire_at(cx.now);
                deferred.push(Write::PushUpdate(update));
            }
            for job in std::mem::take(&mut self.updated) {
                self.end_or_reopen(job, cx);
            }
            let changes = std::mem::take(&mut cx.changes);
            changes.into_iter().try_for_each(|change| self.enqueue(change))?;
        }
        let popped = (self.popped > 0).then_some(Write::PopUpdates(self.popped));
        Ok(self.rows.into_writes().into_iter().chain(popped).chain(deferred).collect())
    }

    fn end_or_reopen(&mut self, id: JobId, cx: &mut Context<'_>) {
        let job = self.rows.job(id);
        if job.counts.ended() == job.units_total
            && (job.workflow.updates == 0 || !job.may_release())
        {
            end_job_if_last(&mut self.rows, id, cx);
        } else if job.state == JobState::Finished {
            let job = self.rows.job_mut(id);
            (job.state, job.ended_at) = (JobState::Open, None);
            cx.effects.job_changed(id);
        }
    }
}
