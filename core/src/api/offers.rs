//! The queue of hosts that wait for work, which the coordinator and the simulator share.
//!
//! New work is offered to as many hosts as it takes, the longest waiting first. A host passes on
//! what it cannot use. Work that nobody takes must not cost a request of every host, so there are
//! three tiers:
//!
//! | tier | hosts | offers | otherwise |
//! |---|---|---|---|
//! | idle | have a free slot | all | |
//! | backed off | declined an offer in a long queue | a few tries per offer | poll, with backoff |
//! | busy | could only prefetch | the tries that are left | are called when a slot is free |
//!
//! So an offer costs a bounded number of requests, apart from those of idle hosts. Each of these
//! backs off when it declines, and soon asks at most twice in [`DECLINED_MAX`].

use std::collections::BTreeMap;

use crate::api::poll_backoff::{self, PollBackoff};
use crate::api::reply::Leased;
use crate::base::time::Span;

/// Up to so many hosts with free slots, none backs off.
const SHORT_QUEUE: usize = 16;

/// How many hosts that are backed off or busy may decline one offer.
const TRIES: u8 = 8;

/// The first and the longest backoff after a declined offer.
const DECLINED_MIN: Span = Span::seconds(1);
const DECLINED_MAX: Span = Span::seconds(30);

/// Work that a host may ask for now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Offer {
    /// About how many leases.
    pub share: u32,
    /// Only hosts with an earlier ticket may get it, so none gets it twice.
    before: u64,
    tries: u8,
}

impl Offer {
    /// Wakes one host, and is not passed on.
    pub const FOR_ONE: Self = Self { share: 0, before: 0, tries: 0 };

    /// What is left after a host has taken `leases`.
    #[must_use]
    pub fn minus(self, leases: u32) -> Self {
        Self { share: self.share.saturating_sub(leases), ..self }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Tier {
    Idle,
    BackedOff,
    Busy,
}

/// A lease request that got nothing.
#[derive(Clone, Copy, Debug, Default)]
pub struct Miss {
    /// The queue's [epoch](OfferQueue::epoch) when the request was made.
    pub epoch: u64,
    /// Whether there may be work that no offer will announce.
    pub has_unseen: bool,
    /// Whether all slots of the host have work.
    pub is_busy: bool,
}

impl Miss {
    /// From the engine's reply.
    #[must_use]
    pub fn new(epoch: u64, reply: &Leased) -> Self {
        Self { epoch, has_unseen: poll_backoff::is_some_left(reply.idle), is_busy: reply.is_busy }
    }
}

/// One host's place in the queue, and its misses since its last lease.
#[derive(Clone, Copy, Debug, Default)]
pub struct Waiter {
    ticket: Option<(Tier, u64)>,
    last_epoch: Option<u64>,
    retries: PollBackoff,
    declines: u8,
}

impl Waiter {
    /// The host got a lease.
    pub fn reset(&mut self) {
        *self = Self { ticket: self.ticket, ..Self::default() };
    }
}

/// Waiting hosts, each with how many leases it would take.
#[derive(Debug)]
pub struct OfferQueue<H> {
    tiers: [BTreeMap<u64, (H, u32)>; 3],
    next_ticket: u64,
    epoch: u64,
}

impl<H> Default for OfferQueue<H> {
    fn default() -> Self {
        Self { tiers: Default::default(), next_ticket: 0, epoch: 0 }
    }
}

impl<H> OfferQueue<H> {
    /// How many offers there have been.
    #[must_use]
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// New work, for the hosts that wait now.
    pub fn offer(&mut self, share: u32) -> Offer {
        self.epoch += 1;
        Offer { share, before: self.next_ticket, tries: TRIES }
    }

    /// Queues a host after a miss. Returns how soon it must ask again, even without an offer.
    pub fn join(&mut self, waiter: &mut Waiter, host: H, want: u32, miss: Miss) -> Option<Span> {
        self.leave(waiter);
        let (tier, ask_in) = self.classify(waiter, miss);
        waiter.ticket = Some((tier, self.next_ticket));
        self.tiers[tier as usize].insert(self.next_ticket, (host, want));
        self.next_ticket += 1;
        ask_in
    }

    fn classify(&self, waiter: &mut Waiter, miss: Miss) -> (Tier, Option<Span>) {
        if miss.is_busy {
            waiter.reset();
            return (Tier::Busy, None);
        }
        let [idle, backed_off, _] = &self.tiers;
        let has_declined = waiter.last_epoch.replace(miss.epoch).is_some_and(|it| it != miss.epoch);
        if has_declined && idle.len() + backed_off.len() >= SHORT_QUEUE {
            let wait = DECLINED_MIN.doubled(waiter.declines.into(), DECLINED_MAX);
            waiter.declines = waiter.declines.saturating_add(1);
            return (Tier::BackedOff, Some(wait));
        }
        // An offer that was made during the request has passed this host by.
        if miss.has_unseen || miss.epoch != self.epoch {
            return (Tier::Idle, Some(waiter.retries.missed().unwrap_or(Span::ZERO)));
        }
        waiter.retries.ends();
        (Tier::Idle, None)
    }

    /// Takes a host out, if it is queued.
    pub fn leave(&mut self, waiter: &mut Waiter) {
        if let Some((tier, ticket)) = waiter.ticket.take() {
            self.tiers[tier as usize].remove(&ticket);
        }
    }

    /// Takes out the next host for an offer. Returns it with its part, and the rest of the offer.
    pub fn next(&mut self, offer: Offer) -> Option<(H, Offer, Offer)> {
        let open = if offer.tries > 0 { self.tiers.len() } else { 1 };
        let tiers = self.tiers.iter_mut().take(open).enumerate();
        let mut firsts = tiers.filter_map(|(tier, hosts)| Some((tier, hosts.first_entry()?)));
        let (tier, first) = firsts.find(|(_, it)| offer.share > 0 && *it.key() < offer.before)?;
        let (host, want) = first.remove();
        let tries = offer.tries - u8::from(tier != Tier::Idle as usize);
        let part = Offer { share: want.min(offer.share), tries, ..offer };
        Some((host, part, offer.minus(part.share)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Hosts that want one lease each, and never get one.
    struct Hosts {
        queue: OfferQueue<usize>,
        waiters: Vec<Waiter>,
        is_busy: bool,
    }

    impl Hosts {
        fn new(count: usize, is_busy: bool) -> Self {
            let (queue, waiters) = (OfferQueue::default(), vec![Waiter::default(); count]);
            let mut hosts = Self { queue, waiters, is_busy };
            (0..count).for_each(|host| assert_eq!(hosts.miss(host), None));
            hosts
        }

        fn miss(&mut self, host: usize) -> Option<Span> {
            let miss = Miss { epoch: self.queue.epoch(), has_unseen: false, is_busy: self.is_busy };
            self.queue.join(&mut self.waiters[host], host, 1, miss)
        }

        /// Offers one lease. Returns each asked host's time to its next poll.
        fn decline(&mut self) -> Vec<Option<Span>> {
            let (mut offer, mut polls) = (self.queue.offer(1), Vec::new());
            while let Some((host, part, _)) = self.queue.next(offer) {
                polls.push(self.miss(host));
                offer = part;
            }
            polls
        }
    }

    #[test]
    fn short_queue_gets_every_offer_and_never_polls() {
        let mut hosts = Hosts::new(SHORT_QUEUE, false);
        for _ in 0..3 {
            assert_eq!(hosts.decline(), [None; SHORT_QUEUE]);
        }
    }

    #[test]
    fn long_queue_backs_off_after_one_declined_offer() {
        let mut hosts = Hosts::new(1_000, false);
        assert_eq!(hosts.decline(), [Some(DECLINED_MIN); 1_000]);
        for _ in 0..1_000 {
            let polls = hosts.decline();
            assert_eq!(polls.len(), usize::from(TRIES));
            assert!(polls.iter().all(|poll| poll.is_some_and(|it| it <= DECLINED_MAX)));
        }
        assert_eq!(hosts.decline()[0], Some(DECLINED_MAX));
    }

    #[test]
    fn backed_off_host_is_first_again_after_a_quiet_period() {
        let mut hosts = Hosts::new(100, false);
        hosts.decline();
        assert_eq!(hosts.miss(70), None);
        let offer = hosts.queue.offer(1);
        assert_eq!(hosts.queue.next(offer).map(|(host, ..)| host), Some(70));
    }

    #[test]
    fn large_offer_reaches_all_backed_off_hosts() {
        let mut hosts = Hosts::new(100, false);
        hosts.decline();
        let (mut offer, mut reached) = (hosts.queue.offer(500), 0);
        while let Some((_, _, rest)) = hosts.queue.next(offer) {
            (offer, reached) = (rest, reached + 1);
        }
        assert_eq!((reached, offer.share), (100, 400));
    }

    #[test]
    fn busy_hosts_get_a_few_tries_and_never_poll() {
        assert_eq!(Hosts::new(1_000, true).decline(), [None; TRIES as usize]);
    }
}
