//! The queue of hosts that wait for work, which the coordinator and the simulator share.
//!
//! New work is offered to as many hosts as needed, longest waiting first. Whatever a host cannot
//! use passes to the next one. Work that no host can take must not trigger a request from every
//! host, so the queue has three tiers:
//!
//! | tier | hosts | offers received | other wakeups |
//! |---|---|---|---|
//! | idle | have a free slot | all | |
//! | backed off | declined an offer in a long queue | a few tries per offer | poll, with backoff |
//! | busy | could only prefetch | the remaining tries | notified when a slot is free |
//!
//! An offer therefore causes a bounded number of requests, plus those of idle hosts. An idle host
//! backs off when it declines, and soon makes at most two requests per [`DECLINED_MAX`].

use std::collections::BTreeMap;

use crate::api::poll_backoff::{self, PollBackoff};
use crate::api::reply::Leased;
use crate::base::time::Span;

/// Hosts back off only if at least this many others are waiting with free slots.
const SHORT_QUEUE: usize = 16;

/// How many hosts that are backed off or busy may decline one offer.
const TRIES: u8 = 8;

/// The first and the longest backoff after a declined offer.
const DECLINED_MIN: Span = Span::seconds(1);
const DECLINED_MAX: Span = Span::seconds(30);

/// A notice that work is available.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Offer {
    /// The approximate number of leases on offer.
    pub leases: u32,
    /// Only hosts with an earlier ticket receive the offer, so that no host receives it twice.
    cutoff: u64,
    tries: u8,
}

impl Offer {
    /// Wakes one host, and is not passed on.
    pub const FOR_ONE: Self = Self { leases: 0, cutoff: 0, tries: 0 };

    /// The remainder of the offer after a host has taken `leases`.
    #[must_use]
    pub fn minus(self, leases: u32) -> Self {
        Self { leases: self.leases.saturating_sub(leases), ..self }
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
    pub needs_polling: bool,
    /// Whether all slots of the host have work.
    pub is_busy: bool,
}

impl Miss {
    /// Describes the miss that `reply` reports.
    #[must_use]
    pub fn new(epoch: u64, reply: &Leased) -> Self {
        let needs_polling = poll_backoff::needs_polling(reply.idle);
        Self { epoch, needs_polling, is_busy: reply.is_busy }
    }
}

/// A host's position in the queue, and its misses since its last lease.
#[derive(Clone, Copy, Debug, Default)]
pub struct Waiter {
    ticket: Option<(Tier, u64)>,
    last_epoch: Option<u64>,
    retries: PollBackoff,
    declines: u8,
}

impl Waiter {
    /// Resets the backoff after the host got a lease.
    pub fn reset(&mut self) {
        *self = Self { ticket: self.ticket, ..Self::default() };
    }
}

/// The waiting hosts, each with the number of leases it wants.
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
    /// The number of offers made so far.
    #[must_use]
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// Creates an offer of this many leases for the hosts that are waiting now.
    pub fn offer(&mut self, leases: u32) -> Offer {
        self.epoch += 1;
        Offer { leases, cutoff: self.next_ticket, tries: TRIES }
    }

    /// Queues a host after a miss. Returns the delay after which it must poll, if it must.
    pub fn join(&mut self, waiter: &mut Waiter, host: H, demand: u32, miss: Miss) -> Option<Span> {
        self.leave(waiter);
        let (tier, poll_delay) = self.classify(waiter, miss);
        waiter.ticket = Some((tier, self.next_ticket));
        self.tiers[tier as usize].insert(self.next_ticket, (host, demand));
        self.next_ticket += 1;
        poll_delay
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
        // The host missed any offer that was made while its request was in flight.
        if miss.needs_polling || miss.epoch != self.epoch {
            return (Tier::Idle, Some(waiter.retries.next_delay().unwrap_or(Span::ZERO)));
        }
        waiter.retries.reset();
        (Tier::Idle, None)
    }

    /// Removes a host, if it is queued.
    pub fn leave(&mut self, waiter: &mut Waiter) {
        if let Some((tier, ticket)) = waiter.ticket.take() {
            self.tiers[tier as usize].remove(&ticket);
        }
    }

    /// Dequeues the next host for an offer. Returns the host, its part of the offer, and the rest.
    pub fn next(&mut self, offer: Offer) -> Option<(H, Offer, Offer)> {
        let tier_count = if offer.tries > 0 { self.tiers.len() } else { 1 };
        let tiers = self.tiers.iter_mut().take(tier_count).enumerate();
        let mut heads = tiers.filter_map(|(tier, hosts)| Some((tier, hosts.first_entry()?)));
        let (tier, head) = heads.find(|(_, it)| offer.leases > 0 && *it.key() < offer.cutoff)?;
        let (host, demand) = head.remove();
        let tries = offer.tries - u8::from(tier != Tier::Idle as usize);
        let part = Offer { leases: demand.min(offer.leases), tries, ..offer };
        Some((host, part, offer.minus(part.leases)))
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
            let miss =
                Miss { epoch: self.queue.epoch(), needs_polling: false, is_busy: self.is_busy };
            self.queue.join(&mut self.waiters[host], host, 1, miss)
        }

        /// Offers one lease, which every host declines. Returns each receiver's poll delay.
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
        let (mut offer, mut receivers) = (hosts.queue.offer(500), 0);
        while let Some((_, _, rest)) = hosts.queue.next(offer) {
            (offer, receivers) = (rest, receivers + 1);
        }
        assert_eq!((receivers, offer.leases), (100, 400));
    }

    #[test]
    fn busy_hosts_get_a_few_tries_and_never_poll() {
        assert_eq!(Hosts::new(1_000, true).decline(), [None; TRIES as usize]);
    }
}
