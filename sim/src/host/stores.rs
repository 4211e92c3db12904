//! What a host asks for that fills a store by a rule of its own.

use manyhands_core::base::id::JobId;
use manyhands_core::base::time::Timestamp;
use manyhands_core::worker::fetch::HELD_MAX;

use super::{Around, Host};
use crate::chance::scaled;
use crate::message::Uplink;
use crate::scenario::{JobPlan, Stores};
use crate::workload::Workload;

impl Host {
    /// Wishes for leases, if it wants other ones than it wished for.
    pub(super) fn fill(&mut self, stores: Stores, around: &mut Around<'_>) {
        let population = around.population;
        let computing = self.held.iter().filter(|held| held.is_computing()).count();
        let each = scaled(around.workload.newest(around.now).cost_mean(), 1.0 / population.speed);
        // What was answered and not yet acknowledged is leased still.
        let room = HELD_MAX.saturating_sub(self.held.len());
        let room = u16::try_from(room).unwrap_or(u16::MAX);
        let wanted = stores.wanted(population.slots, computing, each).min(room);
        if wanted == 0 || wanted == self.wished {
            return;
        }
        self.wished = wanted;
        around.out.push(Uplink::Want(wanted, around.habits.outlook(self.place)));
    }
}

impl Workload {
    /// The job that was handed in last, or will be first: by its units a host estimates how long one takes. So it knows their
    /// true mean, as if the scientist had told it. Few do.
    fn newest(&self, now: Timestamp) -> &JobPlan {
        let is_in = |job: &JobId| self.plan(*job).submit_at.span() <= now.since(Timestamp(0));
        let last = (1..).map(JobId).take(self.count()).take_while(is_in).last();
        self.plan(last.unwrap_or(JobId(1)))
    }
}
