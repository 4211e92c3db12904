//! Recomputes a done unit only to get its removed or lost outputs back, with the same result.

use crate::base::digest::Digest;
use crate::unit::replica::{Replica, ReplicaState, Verdict};
use crate::unit::{Restoration, UnitState, WorkUnit};

impl WorkUnit {
    /// Whether its removed or lost outputs cannot be recomputed.
    pub(crate) fn is_irreproducible(&self) -> bool {
        matches!(self.restoration(), Some(Restoration::Failed | Restoration::LacksInput))
    }

    pub(crate) fn restoration(&self) -> Option<Restoration> {
        self.dataflow.as_ref()?.restoration
    }

    /// Records what a done unit returns to if recomputing it gives other bytes.
    pub(crate) fn begin_restoration(&mut self) {
        if let UnitState::Done { .. } = self.state {
            let Self { first, reused_from, .. } = *self;
            let running = Restoration::Running { first, reused_from, inputs: self.inputs() };
            self.edit_dataflow(|it| it.restoration = Some(running));
        }
    }

    /// Whether it is being restored, but its result was not computed from these inputs.
    pub(crate) fn restores_other_inputs(&self, current: Digest) -> bool {
        matches!(
            self.restoration(),
            Some(Restoration::Running { inputs, .. }) if inputs != Some(current)
        )
    }

    /// The replicas that voted for the result that is being restored.
    pub(crate) fn restored_votes(&self) -> impl Iterator<Item = &Replica> {
        let from = match self.restoration() {
            Some(Restoration::Running { first, .. }) => first,
            Some(Restoration::Failed | Restoration::LacksInput) | None => self.first,
        };
        let earlier =
            self.replicas.iter().filter(move |it| (from..self.first).contains(&it.number));
        earlier.filter(|it| it.has_vote() && it.verdict() == Some(Verdict::Valid))
    }

    /// Makes the previous result canonical again. The new replicas lose their votes, and get
    /// neither credit nor blame. Returns the numbers of those that were leased.
    pub(crate) fn abandon_restoration(&mut self) -> Vec<u16> {
        let (Some(Restoration::Running { first, reused_from, inputs }), Some(canonical)) =
            (self.restoration(), self.previous().map(|it| it.number))
        else {
            return Vec::new();
        };
        let last_vote = self.restored_votes().map(|it| it.number).max().unwrap_or(canonical);
        let mut leased = Vec::new();
        for replica in self.replicas.iter_mut().filter(|it| it.number > last_vote) {
            replica.remove_vote();
            leased.extend((replica.state == ReplicaState::Leased).then_some(replica.number));
            if replica.class().is_none() && replica.host_error().is_none() {
                replica.state = ReplicaState::Aborted;
            }
        }
        (self.first, self.reused_from) = (first, reused_from);
        (self.state, self.ready_at) = (UnitState::Done { canonical }, None);
        self.edit_dataflow(|it| {
            (it.previous, it.inputs, it.restoration) = (None, inputs, Some(Restoration::Failed));
        });
        self.drop_inline_outputs();
        leased
    }
}
