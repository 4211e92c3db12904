//! The simulated network, which delays, loses and duplicates messages until faults stop.

use manyhands_core::base::time::Span;

use crate::random::SimRng;
use crate::scenario::NetworkPlan;

/// The network between the hosts and the coordinator.
#[derive(Debug)]
pub struct Network {
    plan: NetworkPlan,
    rng: SimRng,
    faults_stopped: bool,
    /// The number of messages sent, including lost ones.
    pub sent: u64,
    /// The number of messages lost.
    pub lost: u64,
}

impl Network {
    /// Creates a network with the given latency and fault rates.
    #[must_use]
    pub fn new(plan: NetworkPlan, rng: SimRng) -> Self {
        Self { plan, rng, faults_stopped: false, sent: 0, lost: 0 }
    }

    /// Stops losing, duplicating and holding back messages.
    pub fn stop_faults(&mut self) {
        self.faults_stopped = true;
    }

    /// Sends a message and returns its delays: none if it is lost, and two if it is duplicated.
    pub fn send(&mut self) -> impl Iterator<Item = Span> + use<> {
        self.sent += 1;
        if self.happens(self.plan.lost.get()) {
            self.lost += 1;
            return [None, None].into_iter().flatten();
        }
        let first = Some(self.delay());
        let second = self.happens(self.plan.duplicated.get()).then(|| self.delay());
        [first, second].into_iter().flatten()
    }

    fn delay(&mut self) -> Span {
        let mut delay = self.plan.latency.span().0 + self.rng.up_to(self.plan.jitter.span()).0;
        if self.happens(self.plan.late.get()) {
            delay += self.rng.up_to(self.plan.late_by.span()).0;
        }
        Span(delay)
    }

    fn happens(&mut self, probability: f64) -> bool {
        !self.faults_stopped && self.rng.happens(probability)
    }
}
