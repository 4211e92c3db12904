//! Measures how fast a new coordinator record (its signed addresses) spreads among workers that
//! lost their coordinator.
//!
//! Simulated workers run the real code: [`SearchSchedule`] times the rounds of requests,
//! [`Table`](peer::Table) chooses the peers to query, and [`CoordinatorLocator`] accepts the
//! record. Only the network is modelled. Dials to the coordinator, which delay a real worker's
//! rounds, are omitted.

use std::collections::BTreeSet;
use std::fmt;
use std::net::Ipv4Addr;

use manyhands_core::base::key::{Key, Signature};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::peer::table::Remembered;
use manyhands_core::peer::{
    self, ASKED_MAX, CoordinatorAt, CoordinatorLocator, CoordinatorRecord, Coordinators, Dial,
    PeerAddress, Reach, SignedCoordinators,
};
use manyhands_core::worker::search_schedule::SearchSchedule;

use crate::random::SimRng;
use crate::timeline::Timeline;

/// How many peers each worker remembers from before the outage, drawn with replacement.
const KNOWN_PEERS: usize = 8;
/// How many workers receive the new record directly.
const SEEDED_WORKERS: usize = 3;
/// The range of one-way latencies.
const LATENCY: (Span, Span) = (Span(10), Span(150));
/// One-way trips of a request: a round trip each for TCP, TLS and the call.
const TRIPS: u64 = 6;
/// When the workers lose the coordinator.
const START: Timestamp = Timestamp(1_000_000_000);
/// When the run ends.
const END: Timestamp = Timestamp(START.0 + Span::hours(1).0);
/// The key of the project and of its coordinator.
const PROJECT: Key = Key([0xff; 32]);

#[derive(Clone, Copy, Debug)]
struct Scenario {
    name: &'static str,
    peers: usize,
    /// The share of workers that never relay the record.
    silent: f64,
    /// How long the two halves of the network cannot reach each other.
    partition: Span,
    /// The time from the start of the outage until the record appears.
    delay: Span,
}

/// Measurements over the workers that are not silent.
#[derive(Clone, Copy, Debug)]
struct Outcome {
    scenario: Scenario,
    reached: f64,
    /// The time until 95 % had the record, from its appearance or the end of the partition.
    p95: Option<Span>,
    /// Records received, per worker that was reached.
    copies: f64,
    /// Requests sent, per worker that was reached.
    requests: f64,
}

/// The outcomes of all scenarios.
#[derive(Clone, Debug)]
pub struct Table(Vec<Outcome>);

/// Runs every scenario with this many workers.
#[must_use]
pub fn table(peers: usize, seed: u64) -> Table {
    let partition = Span::ZERO;
    let delay = Span::ZERO;
    let baseline = Scenario { name: "no faults", peers, silent: 0.0, partition, delay };
    let scenarios = [
        baseline,
        Scenario { name: "10 % of the peers are silent", silent: 0.1, ..baseline },
        Scenario { name: "partitioned for 30 s", partition: Span::seconds(30), ..baseline },
        Scenario { name: "10 min into the outage", delay: Span::minutes(10), ..baseline },
    ];
    Table(scenarios.map(|scenario| World::new(scenario, seed).run()).into())
}

#[derive(Debug)]
enum Event {
    /// The worker is given the new record.
    Publish,
    /// The worker sends the next request of its round.
    SendRequest,
    /// The worker's request succeeds or fails.
    Response(Dial),
}

#[derive(Debug)]
struct Worker {
    table: peer::Table,
    locator: CoordinatorLocator,
    schedule: SearchSchedule,
    /// The peers queried in the current round.
    queried: BTreeSet<Key>,
    is_silent: bool,
    learned_at: Option<Timestamp>,
    copies: u32,
    requests: u32,
}

#[derive(Debug)]
struct World {
    scenario: Scenario,
    rng: SimRng,
    workers: Vec<Worker>,
    queue: Timeline<Timestamp, (usize, Event)>,
}

impl World {
    fn new(scenario: Scenario, seed: u64) -> Self {
        let mut rng = SimRng::new(seed);
        let mut queue = Timeline::default();
        let mut workers = Vec::new();
        for index in 0..scenario.peers {
            let mut table = peer::Table::new(worker_key(index), PROJECT);
            table.remember((0..KNOWN_PEERS).map(|_| known_peer(rng.index(scenario.peers))), START);
            let mut locator = CoordinatorLocator::of(PROJECT);
            locator.restore(record(1));
            let mut schedule = SearchSchedule::default();
            queue.schedule(schedule.next_at(START, &mut rng), (index, Event::SendRequest));
            let is_seeded = index < SEEDED_WORKERS;
            if is_seeded {
                queue.schedule(START.plus(scenario.delay), (index, Event::Publish));
            }
            workers.push(Worker {
                table,
                locator,
                schedule,
                queried: BTreeSet::new(),
                is_silent: !is_seeded && rng.happens(scenario.silent),
                learned_at: None,
                copies: 0,
                requests: 0,
            });
        }
        Self { scenario, rng, workers, queue }
    }

    fn run(mut self) -> Outcome {
        while let Some((now, (index, event))) = self.queue.take().filter(|(at, _)| *at <= END) {
            match event {
                // The worker has the new record and has stopped searching.
                _ if self.workers[index].learned_at.is_some() => {}
                Event::Publish => self.workers[index].receive_record(record(2), &PROJECT, now),
                Event::SendRequest => self.send_request(index, now),
                Event::Response(dial) => {
                    self.on_response(index, &dial, now);
                    self.queue.schedule(now, (index, Event::SendRequest));
                }
            }
        }
        self.outcome()
    }

    /// Sends a request, or ends the round.
    fn send_request(&mut self, index: usize, now: Timestamp) {
        let Worker { table, queried, schedule, requests, .. } = &mut self.workers[index];
        if queried.len() < ASKED_MAX
            && let Some(dial) = table.next_to_ask(Reach::PRIVATE, queried, now, &mut self.rng)
        {
            *requests += 1;
            let latency = LATENCY.0.0 + self.rng.up_to(LATENCY.1.minus(LATENCY.0)).0;
            self.queue.schedule(now.plus(Span(TRIPS * latency)), (index, Event::Response(dial)));
        } else {
            queried.clear();
            schedule.record_search(now, &mut self.rng);
            self.queue.schedule(schedule.next_at(now, &mut self.rng), (index, Event::SendRequest));
        }
    }

    fn on_response(&mut self, index: usize, dial: &Dial, now: Timestamp) {
        let other = worker_index(&dial.name.key);
        let half = self.scenario.peers / 2;
        if now < START.plus(self.scenario.partition) && (index < half) != (other < half) {
            return self.workers[index].table.failed(dial, now, &mut self.rng);
        }
        let peer = &self.workers[other];
        let stored = peer.locator.record().filter(|_| !peer.is_silent);
        let stored = stored.cloned().map(Coordinators::restored);
        let worker = &mut self.workers[index];
        worker.table.linked(dial, now);
        let (project, seq) = worker.locator.record_query();
        if let Some(newer) = stored.as_ref().and_then(|stored| stored.newer(&project, seq, now)) {
            worker.receive_record(newer.clone(), &dial.name.key, now);
        }
    }

    fn outcome(self) -> Outcome {
        let start = START.plus(self.scenario.delay.max(self.scenario.partition));
        let relaying = || self.workers.iter().filter(|worker| !worker.is_silent);
        let mut times: Vec<Span> =
            relaying().filter_map(|worker| Some(worker.learned_at?.since(start))).collect();
        times.sort_unstable();
        let total = relaying().count().max(1);
        let reached = times.len().max(1) as f64;
        Outcome {
            scenario: self.scenario,
            reached: times.len() as f64 / total as f64,
            p95: times.get((total * 95).div_ceil(100) - 1).copied(),
            copies: relaying().map(|worker| f64::from(worker.copies)).sum::<f64>() / reached,
            requests: relaying().map(|worker| f64::from(worker.requests)).sum::<f64>() / reached,
        }
    }
}

impl Worker {
    fn receive_record(&mut self, record: SignedCoordinators, source: &Key, now: Timestamp) {
        self.copies += 1;
        if self.locator.insert_record(record, source, now) == Ok(true) {
            self.learned_at = Some(now);
        }
    }
}

fn record(seq: u64) -> SignedCoordinators {
    let entry = CoordinatorAt { key: PROJECT, addresses: vec![format!("grid{seq}.example:7000")] };
    let record =
        CoordinatorRecord::new(PROJECT, vec![entry], seq, END).expect("the record has an address");
    SignedCoordinators { record, signature: Signature([0; 64]) }
}

/// A worker on a private network, which the default sharing mode may dial.
fn known_peer(index: usize) -> Remembered {
    let [.., b, c, d] = index.to_be_bytes();
    let address = PeerAddress::new(Ipv4Addr::new(10, b, c, d).into(), 7_000);
    let address = address.expect("private addresses can be dialled");
    Remembered { key: worker_key(index), address, linked_at: START, record: None }
}

fn worker_key(index: usize) -> Key {
    let mut bytes = [0; 32];
    bytes[..8].copy_from_slice(&(index as u64).to_be_bytes());
    Key(bytes)
}

fn worker_index(key: &Key) -> usize {
    let [a, b, c, d, e, f, g, h, ..] = *key.as_bytes();
    usize::try_from(u64::from_be_bytes([a, b, c, d, e, f, g, h])).unwrap_or(usize::MAX)
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds =
            |outcome: &Outcome| outcome.p95.map_or(f64::INFINITY, |p95| p95.0 as f64 / 1e3);
        writeln!(f, " peers   reached       p95  copies  requests  scenario")?;
        for outcome @ Outcome { scenario, reached, copies, requests, .. } in &self.0 {
            let Scenario { peers, name, .. } = scenario;
            let reached = reached * 100.0;
            let p95 = seconds(outcome);
            writeln!(
                f,
                "{peers:>6} {reached:>7.1} % {p95:>7.1} s {copies:>7.2} {requests:>9.1}  {name}"
            )?;
        }
        for (name, outcome) in ["", "_silent", "_after_merge", "_late"].iter().zip(&self.0) {
            writeln!(f, "figure gossip_95{name}_s {:.2} s", seconds(outcome))?;
        }
        let copies = self.0.first().map_or(f64::NAN, |outcome| outcome.copies);
        writeln!(f, "figure gossip_copies {copies:.2} x")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `PEERS.md` states this bound.
    #[test]
    fn a_new_record_reaches_five_hundred_workers_within_five_minutes() {
        for seed in 1..4 {
            for outcome in table(500, seed).0 {
                assert!(outcome.p95.is_some_and(|time| time <= Span::minutes(5)), "{outcome:?}");
                assert!(outcome.reached > 0.99, "{outcome:?}");
            }
        }
    }
}
