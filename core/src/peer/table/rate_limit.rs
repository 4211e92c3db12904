//! Rate-limits outgoing dials, so that a list of addresses cannot be used to flood a target.

use std::collections::BTreeMap;

use super::super::address::{PeerAddress, Reach, Subnet};
use crate::base::time::{Span, Timestamp};

/// Burst size, in dials.
const BURST: u64 = 4;
/// Sustained interval between dials.
const INTERVAL: Span = Span::seconds(1);
/// Minimum interval between dials to one public subnet.
const SUBNET_INTERVAL: Span = Span::seconds(30);

/// Recent dials. `subnets` is bounded by the number of dials possible in [`SUBNET_INTERVAL`].
#[derive(Clone, Debug, Default)]
pub(super) struct DialLimiter {
    /// Each dial advances this time by [`INTERVAL`].
    spent_until: Option<Timestamp>,
    subnets: BTreeMap<Subnet, Timestamp>,
}

impl DialLimiter {
    /// Whether the overall limit allows a dial now.
    pub(super) fn is_open(&self, now: Timestamp) -> bool {
        let ahead = self.spent_until.map_or(Span::ZERO, |until| until.since(now));
        ahead.0 <= INTERVAL.0 * (BURST - 1)
    }

    /// Whether the per-subnet limit allows a dial to `address` now.
    pub(super) fn allows(&self, address: &PeerAddress, now: Timestamp) -> bool {
        let last = self.subnets.get(&address.subnet());
        address.reach() != Reach::PUBLIC || last.is_none_or(|at| now.since(*at) >= SUBNET_INTERVAL)
    }

    pub(super) fn record_dial(&mut self, address: &PeerAddress, now: Timestamp) {
        let from = self.spent_until.map_or(now, |until| until.max(now));
        self.spent_until = Some(from.plus(INTERVAL));
        self.subnets.retain(|_, at| now.since(*at) < SUBNET_INTERVAL);
        if address.reach() == Reach::PUBLIC {
            self.subnets.insert(address.subnet(), now);
        }
    }
}
