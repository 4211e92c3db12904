//! Rate limits for peer exchange, in which neighbours request the other members of a swarm.

use crate::base::time::{Span, Timestamp};

/// Minimum interval between responses to one neighbour.
pub const RESPONSE_INTERVAL: Span = Span::seconds(5);

/// Maximum responses expected from a neighbour. Further requests are sent, but not counted.
const PENDING_MAX: u8 = 8;

/// Peer exchange state of one connection. Either side may send requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PeerExchange {
    /// This host's unanswered requests.
    pending: u8,
    responded_at: Option<Timestamp>,
}

impl PeerExchange {
    /// Records that this host sent a request.
    pub fn record_request(&mut self) {
        self.pending = self.pending.saturating_add(1).min(PENDING_MAX);
    }

    /// Records a response. Returns `false` if it was unsolicited, which is a protocol violation.
    #[must_use]
    pub fn accept_response(&mut self) -> bool {
        let was_requested = self.pending > 0;
        self.pending = self.pending.saturating_sub(1);
        was_requested
    }

    /// Whether the rate limit allows a response now.
    #[must_use]
    pub fn may_respond(&self, now: Timestamp) -> bool {
        self.responded_at.is_none_or(|at| now.since(at) >= RESPONSE_INTERVAL)
    }

    /// Records that this host sent a response.
    pub fn record_response_sent(&mut self, now: Timestamp) {
        self.responded_at = Some(now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn responses_need_a_request_and_are_rate_limited() {
        let now = Timestamp(1_000);
        let mut exchange = PeerExchange::default();
        assert!(!exchange.accept_response(), "no request was sent");
        // A slow neighbour may answer two requests in a row.
        exchange.record_request();
        exchange.record_request();
        assert_eq!([(); 3].map(|()| exchange.accept_response()), [true, true, false]);
        (0..1_000).for_each(|_| exchange.record_request());
        assert_eq!((0..1_000).filter(|_| exchange.accept_response()).count(), PENDING_MAX.into());
        assert!(exchange.may_respond(now));
        exchange.record_response_sent(now);
        assert!(!exchange.may_respond(now.plus(Span::seconds(4))));
        assert!(exchange.may_respond(now.plus(Span::seconds(5))));
    }
}
