//! Giving back what is not computed to its end here: what was begun with its checkpoint, so that another host can go on at
//! once, and what was not as soon as it would only wait here.

use std::collections::BTreeSet;

use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::limits::BATCH_MAX;
use manyhands_core::worker::governor::Wish;
use manyhands_core::worker::selfchosen::is_unnumbered;
use manyhands_proto::v1;

use super::board::Phase;
use crate::agent::{Task, Turn, reports};

impl Turn<'_> {
    /// Gives back what was not begun, if this machine does not come to it soon: it has no slot for the project, or is to end.
    pub(in crate::agent) fn give_stock_back(&mut self, slots: u32) {
        let has_no_turn = slots == 0 && !self.is_alone;
        let is_ending = self.machine.governing.wished() == Wish::Finish;
        if (has_no_turn || is_ending || self.machine.governing.is_at_rest()) && self.takes_back() {
            self.give_back_unbegun(|_| true);
        }
    }

    /// Others have nothing to do, or have answered already.
    pub(in crate::agent) fn on_call_back(&mut self, called: v1::CallBack) {
        let called = called.replicas.into_iter().take(BATCH_MAX);
        let called: BTreeSet<ReplicaId> =
            called.filter_map(|replica| ReplicaId::try_from(replica).ok()).collect();
        self.give_back_unbegun(|replica| called.contains(&replica));
    }

    fn give_back_unbegun(&mut self, is_meant: impl Fn(ReplicaId) -> bool) {
        let unbegun = self.project.board.leases().filter(|(replica, held)| {
            !held.is_begun && !matches!(held.phase, Phase::Ended) && is_meant(*replica)
        });
        let unbegun: Vec<ReplicaId> = unbegun.map(|(replica, _)| replica).collect();
        unbegun.into_iter().for_each(|replica| self.give_back(replica));
    }

    /// Whether the coordinator lets this host have again what it gives back.
    fn takes_back(&self) -> bool {
        self.project.coordinator.as_ref().is_some_and(|attached| attached.welcome.takes_back)
    }

    pub(in crate::agent) fn give_idle_back(&mut self) {
        let idle: Vec<ReplicaId> = self
            .project
            .board
            .leases()
            .filter(|(_, held)| !matches!(held.phase, Phase::Ended | Phase::Running(_)))
            .map(|(replica, _)| replica)
            .collect();
        for replica in idle {
            self.give_back(replica);
        }
    }

    /// Reports a replica as unfinished. The spool keeps the lease until that is acknowledged.
    pub(super) fn give_back(&mut self, replica: ReplicaId) {
        let Some(held) = self.project.board.get_mut(replica) else { return };
        // What nobody granted stays for the next start.
        if matches!(held.phase, Phase::Ended) || is_unnumbered(replica) {
            return;
        }
        // A renewal may have had no room.
        let (untold, is_begun) = (held.uploaded.take(), held.is_begun);
        let report = if is_begun || !self.takes_back() {
            reports::unfinished(replica, untold)
        } else {
            reports::returned(replica)
        };
        self.project.board.end(replica);
        self.project.outbox.push(replica, report);
    }

    /// Returns a lease of which nothing is held here.
    pub(in crate::agent) fn return_unheld(&mut self, replica: ReplicaId) {
        let report = if self.takes_back() { reports::returned } else { reports::aborted };
        self.project.outbox.push(replica, report(replica));
    }

    /// After a run has drained and its checkpoint was dealt with.
    pub(in crate::agent) fn on_drained(&mut self, replica: ReplicaId) {
        let is_running = self.machine.slot_of(self.at, replica).is_some();
        let is_saving = self.project.tasks.contains(Task::Checkpoint(replica));
        if self.machine.draining.is_some() && !is_running && !is_saving {
            self.give_back(replica);
        }
    }
}
