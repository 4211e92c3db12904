//! What a worker still wants, and when to ask the engine for it.

use std::time::Duration;

use manyhands_core::api::offers::{Miss, Offer};
use manyhands_core::base::time::Span;
use tokio::time::Instant;

use crate::hub::HostConnection;

/// A worker's standing wish.
#[derive(Debug, Default)]
pub(super) struct Wishes {
    /// Leases that the worker would still take.
    pub(super) want: u32,
    /// Whether the engine is being asked.
    is_asking: bool,
    /// Whether it may have more than when the engine was asked: the answer under way does not know of it.
    is_outdated: bool,
    /// The offer on which the engine is being asked.
    offer: Option<Offer>,
    look_at: Option<Instant>,
}

impl Wishes {
    /// How many leases to ask the engine for, if it is to be asked now.
    pub(super) fn ask(&mut self) -> Option<u16> {
        self.look_at = None;
        if !self.may_ask() {
            return None;
        }
        (self.is_asking, self.is_outdated) = (true, false);
        Some(u16::try_from(self.want).unwrap_or(u16::MAX))
    }

    /// Whether there is something to ask for, and the engine is not being asked.
    pub(super) fn may_ask(&self) -> bool {
        self.want > 0 && !self.is_asking
    }

    /// The host may have more than before.
    pub(super) fn may_have_more(&mut self) {
        self.is_outdated = self.is_asking;
    }

    /// Whether the engine is to be asked again whatever it answered.
    pub(super) fn is_outdated(&self) -> bool {
        self.is_outdated
    }

    /// The engine granted so many.
    pub(super) fn granted(&mut self, connection: &HostConnection, granted: u32) {
        self.is_asking = false;
        self.want = self.want.saturating_sub(granted);
        if granted > 0 {
            connection.reset_backoff();
        }
        if let Some(offer) = self.offer.take() {
            connection.pass_on(offer, granted);
        }
    }

    /// Work is offered: it is taken up, or passed on by a host that can do nothing with it.
    pub(super) fn take_up(&mut self, connection: &HostConnection, offer: Offer) {
        if !self.may_ask() {
            self.may_have_more();
            connection.pass_on(offer, 0);
        } else {
            self.offer = Some(offer);
        }
    }

    /// There was no work: waits in the queue. Returns whether to ask again at once.
    pub(super) fn wait(&mut self, connection: &HostConnection, miss: Miss) -> bool {
        if self.want == 0 {
            return false;
        }
        let ask_in = connection.park(self.want, miss);
        self.look_at = ask_in.map(|wait| Instant::now() + Duration::from_millis(wait.0));
        ask_in == Some(Span::ZERO)
    }

    /// Waits until it is time for another look; for ever, if there is none to be taken.
    pub(super) async fn another_look(&self) {
        match self.look_at {
            Some(at) => tokio::time::sleep_until(at).await,
            None => std::future::pending().await,
        }
    }

    /// The worker goes away: what it was offered is for others.
    pub(super) fn give_up(&mut self, connection: &HostConnection) {
        if let Some(offer) = self.offer.take() {
            connection.pass_on(offer, 0);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use manyhands_core::api::effect::Effect;
    use manyhands_core::base::id::{HostId, JobId};

    use super::*;
    use crate::hub::Hub;

    fn miss(epoch: u64, has_unseen: bool) -> Miss {
        Miss { epoch, has_unseen, is_busy: false }
    }

    fn work(hub: &Arc<Hub>) {
        hub.release(vec![Effect::WorkReady { job: JobId(1), count: 1 }]);
    }

    #[test]
    fn a_host_for_which_no_work_fits_asks_ever_more_rarely() {
        let hub = Hub::new(1);
        let connection = hub.connect(HostId(1), Vec::new()).unwrap();
        let mut wishes = Wishes { want: 1, ..Wishes::default() };
        assert_eq!((wishes.ask(), wishes.ask()), (Some(1), None));
        let before = connection.epoch();
        work(&hub);
        wishes.granted(&connection, 0);
        assert!(
            wishes.wait(&connection, miss(before, false)),
            "the first miss is made good at once"
        );
        assert_eq!(wishes.ask(), Some(1));
        wishes.granted(&connection, 0);
        assert!(!wishes.wait(&connection, miss(before, false)) && wishes.look_at.is_some());
        assert_eq!(wishes.ask(), Some(1));
        wishes.granted(&connection, 0);
        assert!(
            !wishes.wait(&connection, miss(connection.epoch(), false)) && wishes.look_at.is_none()
        );
    }

    /// Nobody calls for work that was there before and was not seen.
    #[test]
    fn a_host_whose_look_was_cut_short_looks_again() {
        let hub = Hub::new(1);
        let connection = hub.connect(HostId(1), Vec::new()).unwrap();
        let mut wishes = Wishes { want: 1, ..Wishes::default() };
        assert_eq!(wishes.ask(), Some(1));
        wishes.granted(&connection, 0);
        assert!(wishes.wait(&connection, miss(connection.epoch(), true)), "once at once");
        for _ in 0..20 {
            assert_eq!(wishes.ask(), Some(1));
            wishes.granted(&connection, 0);
            assert!(
                !wishes.wait(&connection, miss(connection.epoch(), true))
                    && wishes.look_at.is_some()
            );
        }
        assert_eq!(wishes.ask(), Some(1));
        wishes.granted(&connection, 0);
        assert!(
            !wishes.wait(&connection, miss(connection.epoch(), false)) && wishes.look_at.is_none()
        );
    }

    /// Else it would wait for ever for a call that it had already.
    #[test]
    fn who_is_called_while_it_asks_asks_again() {
        let hub = Hub::new(1);
        let mut connection = hub.connect(HostId(1), Vec::new()).unwrap();
        let mut wishes = Wishes { want: 2, ..Wishes::default() };
        assert_eq!(wishes.ask(), Some(2));
        hub.release(vec![Effect::Refill { host: HostId(1) }]);
        let offer = connection.offers.try_recv().unwrap();
        wishes.take_up(&connection, offer);
        wishes.granted(&connection, 1);
        assert!(wishes.is_outdated());
        assert_eq!((wishes.ask(), wishes.is_outdated()), (Some(1), false));
    }

    #[test]
    fn an_offer_that_came_to_nothing_is_passed_on() {
        let hub = Hub::new(2);
        let [mut first, mut second] =
            [1, 2].map(|host| hub.connect(HostId(host), Vec::new()).unwrap());
        first.park(1, miss(first.epoch(), false));
        second.park(1, miss(second.epoch(), false));
        work(&hub);
        let mut wishes = Wishes { want: 1, ..Wishes::default() };
        let offer = first.offers.try_recv().unwrap();
        wishes.take_up(&first, offer);
        assert_eq!(wishes.ask(), Some(1));
        wishes.give_up(&first);
        assert!(second.offers.try_recv().is_ok());
    }
}
