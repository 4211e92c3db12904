//! The parameters of a simulated swarm, and the lower bound on its completion time.

use manyhands_core::base::time::Span;

/// A blob, its origin (the coordinator), and peers that all request it at about the same time.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Plan {
    /// The number of honest peers.
    pub peers: u32,
    /// The blob's size.
    pub size_bytes: u64,
    /// The origin's uplink, in megabits per second.
    pub origin_up: f64,
    /// Each peer's uplink, in megabits per second.
    pub up: f64,
    /// Each peer's downlink, in megabits per second.
    pub down: f64,
    /// The one-way latency between any two nodes.
    pub latency: Span,
    /// The period over which the peers arrive, uniformly at random.
    pub arrival: Span,
    /// The share of peers that accept no incoming connections.
    pub dial_out: f64,
    /// The share of peers that leave, at a random time before [`bound_s`](Self::bound_s).
    pub leaving: f64,
    /// The number of additional peers that send corrupt data, relative to `peers`.
    pub poisoners: f64,
}

impl Plan {
    /// The setup of the network namespace benchmark: 64 MiB, 20 Mbit/s up and 100 Mbit/s down.
    #[must_use]
    pub fn new(peers: u32) -> Self {
        Self {
            peers,
            size_bytes: 64 * 1_024 * 1_024,
            origin_up: 20.0,
            up: 20.0,
            down: 100.0,
            latency: Span(1),
            arrival: Span(100),
            dial_out: 0.0,
            leaving: 0.0,
            poisoners: 0.0,
        }
    }

    /// The lower bound on the completion time, in seconds. The origin must send every byte once,
    /// each peer must receive every byte, and all uplinks together must send what all peers receive
    /// (Kumar and Ross, "Optimal peer-assisted file distribution", 2006).
    #[must_use]
    pub fn bound_s(&self) -> f64 {
        let megabits = self.size_bytes as f64 * 8.0 / 1e6;
        let peers = f64::from(self.peers);
        let all_uplinks = peers * megabits / (self.origin_up + peers * self.up);
        (megabits / self.origin_up).max(megabits / self.down).max(all_uplinks)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bound_is_the_slowest_of_origin_uplink_downlink_and_total_uplink() {
        let plan = Plan::new(8);
        let seconds = |plan: Plan| (plan.bound_s() * 100.0).round() / 100.0;
        let assert_bound = |plan: Plan, expected: f64| {
            assert!((seconds(plan) - expected).abs() < 0.005, "{plan:?}: {}", seconds(plan));
        };
        assert_bound(plan, 26.84);
        assert_bound(Plan { up: 5.0, ..plan }, 71.58);
        assert_bound(Plan { down: 10.0, ..plan }, 53.69);
    }
}
