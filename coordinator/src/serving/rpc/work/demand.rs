//! Tracks how many leases a worker wants, and when to request them from the engine.

use std::time::Duration;

use manyhands_core::api::offers::Offer;
use manyhands_core::base::time::Span;
use manyhands_core::internal::UnmetRequest;
use tokio::time::Instant;

use crate::engine::HostConnection;

/// A worker's open lease request.
#[derive(Debug, Default)]
pub(super) struct Demand {
    /// The number of leases that the worker still wants.
    pub(super) want: u32,
    /// Whether a request to the engine is in flight.
    is_requesting: bool,
    /// Whether the host became eligible for more work after that request was sent.
    is_outdated: bool,
    /// The offer that triggered that request.
    offer: Option<Offer>,
    retry_at: Option<Instant>,
}

impl Demand {
    /// Returns the number of leases to request, or `None` if no request should be sent now.
    pub(super) fn start_request(&mut self) -> Option<u16> {
        self.retry_at = None;
        if !self.can_request() {
            return None;
        }
        (self.is_requesting, self.is_outdated) = (true, false);
        Some(u16::try_from(self.want).unwrap_or(u16::MAX))
    }

    pub(super) fn can_request(&self) -> bool {
        self.want > 0 && !self.is_requesting
    }

    /// Records that the host may get more work than a request in flight will grant.
    pub(super) fn invalidate_request(&mut self) {
        self.is_outdated = self.is_requesting;
    }

    /// Whether the request must be repeated, regardless of its reply.
    pub(super) fn is_outdated(&self) -> bool {
        self.is_outdated
    }

    pub(super) fn finish_request(&mut self, connection: &HostConnection, granted: u32) {
        self.is_requesting = false;
        self.want = self.want.saturating_sub(granted);
        if granted > 0 {
            connection.reset_backoff();
        }
        if let Some(offer) = self.offer.take() {
            connection.forward_offer(offer, granted);
        }
    }

    /// Accepts an offer of work, or forwards it if the host cannot use it now.
    pub(super) fn handle_offer(&mut self, connection: &HostConnection, offer: Offer) {
        if !self.can_request() {
            self.invalidate_request();
            connection.forward_offer(offer, 0);
        } else {
            self.offer = Some(offer);
        }
    }

    /// Joins the offer queue after an empty reply. Returns whether to retry at once.
    pub(super) fn wait(&mut self, connection: &HostConnection, miss: UnmetRequest) -> bool {
        if self.want == 0 {
            return false;
        }
        let delay = connection.park(self.want, miss);
        self.retry_at = delay.map(|wait| Instant::now() + Duration::from_millis(wait.0));
        delay == Some(Span::ZERO)
    }

    /// Completes when a scheduled retry is due, or never if there is none.
    pub(super) async fn retry_due(&self) {
        match self.retry_at {
            Some(at) => tokio::time::sleep_until(at).await,
            None => std::future::pending().await,
        }
    }

    /// Forwards an unused offer to the next waiting host.
    pub(super) fn release_offer(&mut self, connection: &HostConnection) {
        if let Some(offer) = self.offer.take() {
            connection.forward_offer(offer, 0);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use manyhands_core::api::effect::Effect;
    use manyhands_core::base::id::{HostId, JobId};

    use super::*;
    use crate::engine::{Hub, Publish as _};

    fn miss(epoch: u64, needs_polling: bool) -> UnmetRequest {
        UnmetRequest { epoch, needs_polling, is_busy: false }
    }

    fn announce_work(hub: &Arc<Hub>) {
        hub.publish(vec![Effect::WorkReady { job: JobId(1), count: 1 }]);
    }

    #[test]
    fn host_without_suitable_work_backs_off() {
        let hub = Hub::new(1);
        let connection = hub.connect(HostId(1), Vec::new()).unwrap();
        let mut demand = Demand { want: 1, ..Demand::default() };
        assert_eq!((demand.start_request(), demand.start_request()), (Some(1), None));
        let epoch = || connection.epoch();
        let before = epoch();
        announce_work(&hub);
        demand.finish_request(&connection, 0);
        assert!(demand.wait(&connection, miss(before, false)), "the first miss is retried at once");
        assert_eq!(demand.start_request(), Some(1));
        demand.finish_request(&connection, 0);
        assert!(!demand.wait(&connection, miss(before, false)) && demand.retry_at.is_some());
        assert_eq!(demand.start_request(), Some(1));
        demand.finish_request(&connection, 0);
        assert!(!demand.wait(&connection, miss(epoch(), false)) && demand.retry_at.is_none());
    }

    /// No offer is made for work that already existed but that the search did not reach.
    #[test]
    fn incomplete_search_is_retried() {
        let hub = Hub::new(1);
        let connection = hub.connect(HostId(1), Vec::new()).unwrap();
        let mut demand = Demand { want: 1, ..Demand::default() };
        let epoch = || connection.epoch();
        assert_eq!(demand.start_request(), Some(1));
        demand.finish_request(&connection, 0);
        assert!(demand.wait(&connection, miss(epoch(), true)), "the first retry is immediate");
        for _ in 0..20 {
            assert_eq!(demand.start_request(), Some(1));
            demand.finish_request(&connection, 0);
            assert!(!demand.wait(&connection, miss(epoch(), true)) && demand.retry_at.is_some());
        }
        assert_eq!(demand.start_request(), Some(1));
        demand.finish_request(&connection, 0);
        assert!(!demand.wait(&connection, miss(epoch(), false)) && demand.retry_at.is_none());
    }

    /// Otherwise the host would wait forever for an offer that it has already had.
    #[test]
    fn offer_during_a_request_triggers_another_request() {
        let hub = Hub::new(1);
        let mut connection = hub.connect(HostId(1), Vec::new()).unwrap();
        let mut demand = Demand { want: 2, ..Demand::default() };
        assert_eq!(demand.start_request(), Some(2));
        hub.publish(vec![Effect::Refill { host: HostId(1) }]);
        let offer = connection.offers.try_recv().unwrap();
        demand.handle_offer(&connection, offer);
        demand.finish_request(&connection, 1);
        assert!(demand.is_outdated());
        assert_eq!((demand.start_request(), demand.is_outdated()), (Some(1), false));
    }

    #[test]
    fn unused_offer_is_forwarded() {
        let hub = Hub::new(2);
        let [mut first, mut second] =
            [1, 2].map(|host| hub.connect(HostId(host), Vec::new()).unwrap());
        first.park(1, miss(first.epoch(), false));
        second.park(1, miss(second.epoch(), false));
        announce_work(&hub);
        let mut demand = Demand { want: 1, ..Demand::default() };
        let offer = first.offers.try_recv().unwrap();
        demand.handle_offer(&first, offer);
        assert_eq!(demand.start_request(), Some(1));
        demand.release_offer(&first);
        assert!(second.offers.try_recv().is_ok());
    }
}
