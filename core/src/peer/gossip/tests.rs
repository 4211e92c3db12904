//! Gossip scenarios with a few hosts.

use std::collections::VecDeque;

use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;

use super::*;
use crate::base::key::Signature;
use crate::internal::{GossipReceived, NewsMessage};
use crate::peer::SKEW_MAX;

const NOW: Timestamp = Timestamp(1_700_000_000_000);

fn key(number: u8) -> Key {
    Key([number; 32])
}

fn news(blob: u16, issued_at: Timestamp) -> News {
    let [high, low] = blob.to_be_bytes();
    let blobs = vec![Digest([high; 32]), Digest([low; 32])];
    News::new(key(9), key(200), blobs, issued_at, Signature([0; 64])).unwrap()
}

/// Hosts with instant message delivery, and a count of the news items sent.
struct Swarm {
    hosts: BTreeMap<Key, Gossip>,
    in_flight: VecDeque<(Key, Send)>,
    news_sent: usize,
    rng: ChaCha8Rng,
}

impl Swarm {
    fn new(hosts: std::ops::Range<u8>, push_fanout: usize) -> Self {
        Self {
            hosts: hosts.map(|number| (key(number), Gossip::new(push_fanout))).collect(),
            in_flight: VecDeque::new(),
            news_sent: 0,
            rng: ChaCha8Rng::seed_from_u64(1),
        }
    }

    fn dispatch(&mut self, at: u8, event: Event) {
        self.step(key(at), event);
        while let Some((from, Send { to, message })) = self.in_flight.pop_front() {
            self.news_sent += usize::from(matches!(message, NewsMessage(_)));
            self.step(to, GossipReceived { from, message });
        }
    }

    fn step(&mut self, at: Key, event: Event) {
        let Some(host) = self.hosts.get_mut(&at) else { return };
        let sends = host.handle(event, NOW, &mut self.rng);
        self.in_flight.extend(sends.into_iter().map(|send| (at, send)));
    }

    fn link(&mut self, a: u8, b: u8) {
        // Both ends register the link before any message is delivered.
        let first =
            self.hosts.get_mut(&key(a)).unwrap().handle(Event::Joined(key(b)), NOW, &mut self.rng);
        self.in_flight.extend(first.into_iter().map(|send| (key(a), send)));
        self.dispatch(b, Event::Joined(key(a)));
    }

    fn count_informed(&self, news: &News) -> usize {
        self.hosts.values().filter(|host| host.knows(&news.id())).count()
    }
}

#[test]
fn news_reaches_all_hosts_with_few_duplicates() {
    // Without pushes each host receives the item once. Pushing adds one send per host.
    for (push_fanout, sent_max) in [(0, 19), (1, 19 + 20)] {
        let mut swarm = Swarm::new(0..20, push_fanout);
        for a in 0..20 {
            (0..a).for_each(|b| swarm.link(a, b));
        }
        let news = news(1, NOW);
        swarm.dispatch(3, Event::Found(news.clone()));
        assert_eq!(swarm.count_informed(&news), 20);
        assert!(swarm.news_sent <= sent_max, "{}", swarm.news_sent);
        let news_sent = swarm.news_sent;
        swarm.dispatch(3, Event::Found(news));
        assert_eq!(swarm.news_sent, news_sent);
    }
}

#[test]
fn partitions_exchange_news_when_reconnected() {
    let mut swarm = Swarm::new(0..10, UNASKED);
    for (a, b) in [(0, 1), (1, 2), (2, 3), (3, 4), (5, 6), (6, 7), (7, 8), (8, 9)] {
        swarm.link(a, b);
    }
    let one = news(1, NOW);
    let other = news(2, NOW);
    swarm.dispatch(0, Event::Found(one.clone()));
    swarm.dispatch(9, Event::Found(other.clone()));
    assert_eq!((swarm.count_informed(&one), swarm.count_informed(&other)), (5, 5));
    swarm.link(4, 5);
    assert_eq!((swarm.count_informed(&one), swarm.count_informed(&other)), (10, 10));
}

#[test]
fn unanswered_request_moves_to_the_next_neighbour() {
    let mut host = Gossip::default();
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mut handle = |host: &mut Gossip, event| host.handle(event, NOW, &mut rng);
    for number in 1..=3 {
        assert_eq!(handle(&mut host, Event::Joined(key(number))), []);
    }
    let id = news(1, NOW).id();
    let offer = |from| GossipReceived { from: key(from), message: Message::Offer(vec![id]) };
    let request_to = |to| vec![Send { to: key(to), message: Message::Want(vec![id]) }];
    assert_eq!(handle(&mut host, offer(1)), request_to(1));
    assert_eq!(handle(&mut host, offer(1)), []);
    assert_eq!((handle(&mut host, offer(2)), handle(&mut host, offer(3))), (vec![], vec![]));
    assert_eq!(host.tick(NOW.plus(Span(999))), []);
    assert_eq!(host.tick(NOW.plus(WANT_MAX)), request_to(2));
    // A disconnect retries the request immediately.
    assert_eq!(handle(&mut host, Event::Left(key(2))), request_to(3));
    assert_eq!(handle(&mut host, Event::Left(key(3))), []);
    // With no source left, the next offer triggers a new request.
    assert_eq!(handle(&mut host, offer(1)), request_to(1));
}

#[test]
fn a_flood_is_bounded() {
    let mut host = Gossip::default();
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    for number in 0..100 {
        host.handle(Event::Joined(key(number)), NOW, &mut rng);
    }
    assert_eq!(host.neighbours.len(), GOSSIPS_MAX);
    for round in 0..100_u8 {
        let ids = (0..=255_u8).map(|low| {
            let mut id = [round; 32];
            id[0] = low;
            Digest(id)
        });
        let message = Message::Offer(ids.collect());
        host.handle(GossipReceived { from: key(1), message }, NOW, &mut rng);
    }
    assert_eq!(host.pending.len(), IDS_MAX);
    for blob in 0..1_000 {
        let issued_at = NOW.minus(Span::minutes(30)).plus(Span(blob.into()));
        host.handle(Event::Found(news(blob, issued_at)), NOW, &mut rng);
    }
    assert_eq!(host.news.len(), NEWS_MAX);
    // The newest items are retained, and sent once per neighbour.
    let newest = news(999, NOW.minus(Span::minutes(30)).plus(Span(999)));
    assert!(host.knows(&newest.id()));
    let want = || GossipReceived { from: key(5), message: Message::Want(vec![newest.id()]) };
    let first = host.handle(want(), NOW, &mut rng).len();
    assert!(first <= 1 && host.handle(want(), NOW, &mut rng).is_empty());
    // A host that is not a neighbour gets no response.
    let want = GossipReceived { from: key(150), message: Message::Want(vec![newest.id()]) };
    assert_eq!(host.handle(want, NOW, &mut rng), []);
}

#[test]
fn expired_and_future_news_is_ignored() {
    let mut host = Gossip::default();
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let old = NOW.minus(NEWS_LIFE).minus(Span(1));
    let early = NOW.plus(SKEW_MAX).plus(Span(1));
    for issued_at in [old, early] {
        host.handle(Event::Found(news(1, issued_at)), NOW, &mut rng);
        assert_eq!(host.news().count(), 0);
    }
    host.handle(Event::Found(news(1, NOW)), NOW, &mut rng);
    host.tick(NOW.plus(NEWS_LIFE));
    assert_eq!(host.news().count(), 1);
    host.tick(NOW.plus(NEWS_LIFE).plus(Span(1)));
    assert_eq!(host.news().count(), 0);
}

#[test]
fn blob_count_is_validated() {
    let with_blobs = |blobs| News::new(key(9), key(200), blobs, NOW, Signature([0; 64]));
    assert_eq!(with_blobs(vec![]), Err(NewsError::Blobs(0)));
    assert_eq!(with_blobs(vec![Digest([0; 32]); 17]), Err(NewsError::Blobs(17)));
}
