//! Gossip of *news*: signed announcements of new blobs. Hosts can use them to prefetch, and to
//! learn of work during a coordinator outage.
//!
//! As with Usenet's IHAVE and SENDME, a host offers ids to its neighbours and sends the items that
//! they request, so each item arrives about once. To cut latency, it also pushes each item to a few
//! neighbours. A new neighbour is offered all unexpired items, which heals partitions.
//!
//! The driver must pass in only news signed by one of the project's coordinators. It should call
//! [`Gossip::knows`] first, to avoid verifying duplicates.
//!
//! No worker uses this module. It remains because it was released.

mod message;

use std::collections::{BTreeMap, BTreeSet};

use rand_core::Rng;

pub use self::message::{Event, Message, NEWS_BLOBS_MAX, NEWS_LIFE, News, NewsError};
use crate::base::backoff::below;
use crate::base::digest::Digest;
use crate::base::key::Key;
use crate::base::time::{Span, Timestamp};
use crate::internal::{GossipReceived, NewsMessage};

/// Maximum news items stored.
pub const NEWS_MAX: usize = 256;
/// Maximum ids in one message.
pub const IDS_MAX: usize = 64;
/// Maximum neighbours to gossip with.
pub const GOSSIPS_MAX: usize = 32;
/// Default number of neighbours to which news is pushed without a request.
pub const UNASKED: usize = 1;
/// Timeout of a request for news.
pub const WANT_MAX: Span = Span::seconds(1);
/// Maximum fallback sources stored per request.
const OFFERS_MAX: usize = 4;

/// An outgoing message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Send {
    /// The recipient.
    pub to: Key,
    /// The message.
    pub message: Message,
}

/// An unanswered request for a news item.
#[derive(Clone, Debug)]
struct Request {
    peer: Key,
    since: Timestamp,
    /// Other neighbours that offered the item, earliest first.
    others: Vec<Key>,
}

/// One host's gossip state.
#[derive(Clone, Debug)]
pub struct Gossip {
    push_fanout: usize,
    news: BTreeMap<Digest, News>,
    pending: BTreeMap<Digest, Request>,
    /// For each neighbour, the ids that it is known to have. Always a subset of `news`.
    neighbours: BTreeMap<Key, BTreeSet<Digest>>,
}

impl Default for Gossip {
    fn default() -> Self {
        Self::new(UNASKED)
    }
}

impl Gossip {
    /// Creates a host that pushes news to `push_fanout` neighbours.
    #[must_use]
    pub fn new(push_fanout: usize) -> Self {
        Self {
            push_fanout,
            news: BTreeMap::new(),
            pending: BTreeMap::new(),
            neighbours: BTreeMap::new(),
        }
    }

    /// Whether the item is already stored, so that it need not be verified again.
    #[must_use]
    pub fn knows(&self, id: &Digest) -> bool {
        self.news.contains_key(id)
    }

    /// The stored news items.
    pub fn news(&self) -> impl Iterator<Item = &News> {
        self.news.values()
    }

    /// Applies an event, and returns the messages to send.
    pub fn handle(&mut self, event: Event, now: Timestamp, rng: &mut impl Rng) -> Vec<Send> {
        match event {
            Event::Joined(key) => self.on_joined(key),
            Event::Left(key) => {
                self.neighbours.remove(&key);
                self.retry_requests(now, |pending| pending.peer == key)
            }
            Event::Found(news) => self.on_news(&news, None, now, rng),
            GossipReceived { from, message } => match message {
                _ if !self.neighbours.contains_key(&from) => Vec::new(),
                Message::Offer(ids) => self.on_offer(from, ids, now),
                Message::Want(ids) => self.on_want(from, ids),
                NewsMessage(news) => self.on_news(&news, Some(from), now, rng),
            },
        }
    }

    /// Drops expired news, and retries requests that timed out. Call it about once per
    /// [`WANT_MAX`].
    pub fn tick(&mut self, now: Timestamp) -> Vec<Send> {
        let before = self.news.len();
        self.news.retain(|_, news| news.is_news(now));
        if self.news.len() < before {
            let news = &self.news;
            self.neighbours.values_mut().for_each(|has| has.retain(|id| news.contains_key(id)));
        }
        self.retry_requests(now, |pending| now.since(pending.since) >= WANT_MAX)
    }

    fn on_joined(&mut self, key: Key) -> Vec<Send> {
        if self.neighbours.len() >= GOSSIPS_MAX || self.neighbours.contains_key(&key) {
            return Vec::new();
        }
        self.neighbours.insert(key, BTreeSet::new());
        let ids: Vec<Digest> = self.news.keys().copied().collect();
        let offers = ids.chunks(IDS_MAX).map(|ids| Message::Offer(ids.to_vec()));
        offers.map(|message| Send { to: key, message }).collect()
    }

    fn on_offer(&mut self, from: Key, ids: Vec<Digest>, now: Timestamp) -> Vec<Send> {
        let mut missing = Vec::new();
        for id in ids.into_iter().take(IDS_MAX) {
            if self.knows(&id) {
                self.mark_known(from, id);
            } else if let Some(pending) = self.pending.get_mut(&id) {
                let is_recorded = pending.peer == from || pending.others.contains(&from);
                if !is_recorded && pending.others.len() < OFFERS_MAX {
                    pending.others.push(from);
                }
            } else if self.pending.len() < NEWS_MAX && self.has_request_capacity(&from) {
                self.pending.insert(id, Request { peer: from, since: now, others: Vec::new() });
                missing.push(id);
            }
        }
        want(from, &missing)
    }

    /// Prevents one neighbour from using up all pending requests.
    fn has_request_capacity(&self, key: &Key) -> bool {
        self.pending.values().filter(|pending| pending.peer == *key).count() < IDS_MAX
    }

    fn on_want(&mut self, from: Key, ids: Vec<Digest>) -> Vec<Send> {
        let mut sends = Vec::new();
        for id in ids.into_iter().take(IDS_MAX) {
            let Some(news) = self.news.get(&id) else { continue };
            // Each item is sent to a neighbour only once, so repeated requests cost nothing.
            if self.neighbours.get_mut(&from).is_some_and(|it| it.insert(id)) {
                sends.push(Send { to: from, message: NewsMessage(Box::new(news.clone())) });
            }
        }
        sends
    }

    fn on_news(
        &mut self,
        news: &News,
        from: Option<Key>,
        now: Timestamp,
        rng: &mut impl Rng,
    ) -> Vec<Send> {
        let id = news.id();
        self.pending.remove(&id);
        let is_new = !self.knows(&id) && news.is_news(now);
        if is_new {
            self.evict_oldest_if_full();
            self.news.insert(id, news.clone());
        }
        if let Some(from) = from {
            self.mark_known(from, id);
        }
        if !is_new {
            return Vec::new();
        }
        let mut others: Vec<Key> = {
            let lacking = self.neighbours.iter().filter(|(_, has)| !has.contains(&id));
            lacking.map(|(key, _)| *key).collect()
        };
        let mut sends = Vec::new();
        for _ in 0..self.push_fanout.min(others.len()) {
            let at = usize::try_from(below(others.len() as u64, rng)).unwrap_or(0);
            let to = others.swap_remove(at);
            self.mark_known(to, id);
            sends.push(Send { to, message: NewsMessage(Box::new(news.clone())) });
        }
        sends.extend(others.into_iter().map(|to| Send { to, message: Message::Offer(vec![id]) }));
        sends
    }

    /// Records that a neighbour has an item, so that it is not offered.
    fn mark_known(&mut self, key: Key, id: Digest) {
        if self.knows(&id)
            && let Some(has) = self.neighbours.get_mut(&key)
        {
            has.insert(id);
        }
    }

    fn evict_oldest_if_full(&mut self) {
        if self.news.len() < NEWS_MAX {
            return;
        }
        let oldest = self.news.iter().min_by_key(|(_, news)| news.issued_at()).map(|(id, _)| *id);
        if let Some(id) = oldest {
            self.news.remove(&id);
            for has in self.neighbours.values_mut() {
                has.remove(&id);
            }
        }
    }

    /// Sends each failed request to the next neighbour that offered the item.
    fn retry_requests(
        &mut self,
        now: Timestamp,
        has_failed: impl Fn(&Request) -> bool,
    ) -> Vec<Send> {
        let late =
            self.pending.iter().filter(|(_, pending)| has_failed(pending)).map(|(id, _)| *id);
        let late: Vec<Digest> = late.collect();
        let mut requests: BTreeMap<Key, Vec<Digest>> = BTreeMap::new();
        let connected: BTreeSet<Key> = self.neighbours.keys().copied().collect();
        for id in late {
            let Some(pending) = self.pending.get_mut(&id) else { continue };
            pending.others.retain(|key| connected.contains(key));
            if pending.others.is_empty() {
                self.pending.remove(&id);
                continue;
            }
            let next = pending.others.remove(0);
            (pending.peer, pending.since) = (next, now);
            requests.entry(next).or_default().push(id);
        }
        requests.into_iter().flat_map(|(to, ids)| want(to, &ids)).collect()
    }
}

fn want(to: Key, ids: &[Digest]) -> Vec<Send> {
    let chunks = ids.chunks(IDS_MAX).map(|ids| Message::Want(ids.to_vec()));
    chunks.map(|message| Send { to, message }).collect()
}

#[cfg(test)]
mod tests;
