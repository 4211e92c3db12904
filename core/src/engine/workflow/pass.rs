//! One command's work on dependent units: its rows, its queue and its budget.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use crate::base::counter;
use crate::base::id::{JobId, UnitId};
use crate::base::limits::UPDATE_READS;
use crate::engine::ground::context::{Change, Context};
use crate::engine::ground::rows::Rows;
use crate::engine::unit::advance::end_job_if_last;
use crate::job::JobState;
use crate::job::workflow::{Links, Scope, Update};
use crate::store::{Store, StoreError, Write};
use crate::unit::WorkUnit;

pub(super) struct Pass<'a> {
    pub(super) store: &'a dyn Store,
    pub(super) rows: Rows,
    queue: VecDeque<Update>,
    /// How many updates were taken from the stored queue.
    popped: usize,
    reads: usize,
    links: BTreeMap<JobId, Arc<Links>>,
    /// Jobs that had an update, and so may have to be reopened or ended.
    updated: BTreeSet<JobId>,
}

impl<'a> Pass<'a> {
    /// Begins with the front of the stored queue.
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

    /// Queues the updates that a change calls for.
    pub(super) fn enqueue(&mut self, change: Change) -> Result<(), StoreError> {
        let source = match change {
            Change::Update(update) => return self.push(update),
            Change::Unit { id, .. } => id.job,
            Change::Job(job) => job,
        };
        self.rows.load_job(self.store, source)?;
        let state = &self.rows.job(source).workflow;
        let own = state.generation_units.filter(|_| matches!(change, Change::Unit { .. }));
        let readers: Vec<JobId> =
            own.map(|_| source).into_iter().chain(state.readers.clone()).collect();
        for job in readers {
            self.rows.load_job(self.store, job)?;
            let reader = self.rows.job(job);
            let scope = match change {
                // Only blocked and failed units wait for a confirmation.
                Change::Unit { is_changed: false, .. } if reader.is_complete() => continue,
                // It is evaluated in full if it is retried.
                Change::Job(_) if reader.is_taken_back() => continue,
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

    /// The next update, while there is budget.
    pub(super) fn next(&mut self) -> Option<Update> {
        if self.is_spent() { None } else { self.queue.pop_front() }
    }

    pub(super) fn is_spent(&self) -> bool {
        self.reads >= UPDATE_READS
    }

    pub(super) fn charge(&mut self, reads: usize) {
        self.reads += reads;
    }

    /// The edges of a dependent job. Loads the jobs that it reads.
    pub(super) fn links(&mut self, job: JobId) -> Result<Arc<Links>, StoreError> {
        if let Some(links) = self.links.get(&job) {
            return Ok(Arc::clone(links));
        }
        let missing = || StoreError::Missing { what: format!("the links of job {job}") };
        let links = self.store.links(job)?.ok_or_else(missing)?;
        links.jobs.iter().try_for_each(|source| self.rows.load_job(self.store, *source))?;
        self.links.insert(job, Arc::clone(&links));
        Ok(links)
    }

    /// Looks at a unit without keeping its row: a unit may have thousands of predecessors.
    pub(super) fn peek<T>(
        &mut self,
        id: UnitId,
        look: impl FnOnce(Option<&WorkUnit>, &Rows) -> T,
    ) -> Result<T, StoreError> {
        self.charge(1);
        Ok(match self.rows.unit(id) {
            Some(unit) => look(Some(unit), &self.rows),
            None => look(self.store.unit(id)?.as_ref(), &self.rows),
        })
    }

    /// Stores what is left of the queue, and reopens or ends the jobs that were updated.
    pub(super) fn finish(mut self, cx: &mut Context<'_>) -> Result<Vec<Write>, StoreError> {
        let mut left = Vec::new();
        // The end of a cancelled job is a change too.
        while !self.updated.is_empty() {
            for update in std::mem::take(&mut self.queue) {
                self.rows.job_mut(update.job).workflow.updates += u32::from(update.delays_end());
                cx.effects.due(cx.now);
                left.push(Write::PushUpdate(update));
            }
            for job in std::mem::take(&mut self.updated) {
                self.settle(job, cx);
            }
            std::mem::take(&mut cx.changes)
                .into_iter()
                .try_for_each(|change| self.enqueue(change))?;
        }
        let popped = (self.popped > 0).then_some(Write::PopUpdates(self.popped));
        Ok(self.rows.into_writes().into_iter().chain(popped).chain(left).collect())
    }

    fn settle(&mut self, id: JobId, cx: &mut Context<'_>) {
        let job = self.rows.job(id);
        if job.counts.ended() == job.units_total
            && (job.workflow.updates == 0 || !job.may_release())
        {
            end_job_if_last(&mut self.rows, id, cx);
        } else if job.state == JobState::Finished {
            let job = self.rows.job_mut(id);
            (job.state, job.ended_at) = (JobState::Open, None);
            cx.effects.changed(id);
        }
    }
}
