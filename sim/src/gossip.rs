//! Measures how fast a new coordinator record spreads among workers that lost their coordinator.
//!
//! Each simulated worker makes the decisions of a real one with the same code: [`Looking`] times
//! its rounds, [`Table`](peer::Table) chooses whom it asks, and [`Whereabouts`] accepts the record.
//! Only the network is modelled. Dials to the coordinator, which delay a real worker's rounds, are
//! left out.

use std::collections::BTreeSet;
use std::fmt;
use std::net::Ipv4Addr;

use manyhands_core::base::key::{Key, Signature};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::peer::table::Remembered;
use manyhands_core::peer::{
    self, ASKED_MAX, CoordinatorAt, CoordinatorRecord, Coordinators, Dial, PeerAddress, Reach,
    SignedCoordinators, Whereabouts,
};
use manyhands_core::worker::looking::Looking;

use crate::chance::Chance;
use crate::timeline::Timeline;

/// Random draws for the peers that each worker remembers from before the outage.
const KNOWN: usize = 8;
/// Workers that are given the new record.
const TOLD_FIRST: usize = 3;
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
    /// The share of workers that never pass the record on.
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
    /// Records received for each worker that was reached.
    copies: f64,
    /// Requests sent for each worker that was reached.
    requests: f64,
}

/// The outcomes of all scenarios.
#[derive(Clone, Debug)]
pub struct Table(Vec<Outcome>);

/// Runs every scenario with this many workers.
#[must_use]
pub fn table(peers: usize, seed: u64) -> Table {
    let calm =
        Scenario { name: "calm", peers, silent: 0.0, partition: Span::ZERO, delay: Span::ZERO };
    let scenarios = [
        calm,
        Scenario { name: "a tenth is silent", silent: 0.1, ..calm },
        Scenario { name: "partitioned for 30 s", partition: Span::seconds(30), ..calm },
        Scenario { name: "10 min into the outage", delay: Span::minutes(10), ..calm },
    ];
    Table(scenarios.map(|scenario| World::new(scenario, seed).run()).into())
}

#[derive(Debug)]
enum Event {
    /// The worker is given the new record.
    Publish,
    /// The worker sends the next request of its round.
    Ask,
    /// The worker's request ends.
    Reply(Dial),
}

#[derive(Debug)]
struct Worker {
    table: peer::Table,
    whereabouts: Whereabouts,
    looking: Looking,
    /// The peers asked in the current round.
    asked: BTreeSet<Key>,
    is_silent: bool,
    learned_at: Option<Timestamp>,
    copies: u32,
    requests: u32,
}

#[derive(Debug)]
struct World {
    scenario: Scenario,
    chance: Chance,
    workers: Vec<Worker>,
    agenda: Timeline<Timestamp, (usize, Event)>,
}

impl World {
    fn new(scenario: Scenario, seed: u64) -> Self {
        let (mut chance, mut agenda) = (Chance::new(seed), Timeline::default());
        let mut workers = Vec::new();
        for own in 0..scenario.peers {
            let mut table = peer::Table::new(key(own), PROJECT);
            table.remember((0..KNOWN).map(|_| remembered(chance.index(scenario.peers))), START);
            let mut whereabouts = Whereabouts::of(PROJECT);
            whereabouts.restore(record(1));
            let mut looking = Looking::default();
            agenda.put(looking.next_at(START, &mut chance), (own, Event::Ask));
            let is_first = own < TOLD_FIRST;
            if is_first {
                agenda.put(START.plus(scenario.delay), (own, Event::Publish));
            }
            workers.push(Worker {
                table,
                whereabouts,
                looking,
                asked: BTreeSet::new(),
                is_silent: !is_first && chance.happens(scenario.silent),
                learned_at: None,
                copies: 0,
                requests: 0,
            });
        }
        Self { scenario, chance, workers, agenda }
    }

    fn run(mut self) -> Outcome {
        while let Some((now, (own, event))) = self.agenda.take().filter(|(at, _)| *at <= END) {
            match event {
                // It has found its coordinator and stopped looking.
                _ if self.workers[own].learned_at.is_some() => {}
                Event::Publish => self.workers[own].hear(record(2), &PROJECT, now),
                Event::Ask => self.ask(own, now),
                Event::Reply(dial) => {
                    self.reply(own, &dial, now);
                    self.agenda.put(now, (own, Event::Ask));
                }
            }
        }
        self.outcome()
    }

    /// Sends a request, or ends the round.
    fn ask(&mut self, own: usize, now: Timestamp) {
        let Worker { table, asked, looking, requests, .. } = &mut self.workers[own];
        if asked.len() < ASKED_MAX
            && let Some(dial) = table.next_to_ask(Reach::Site, asked, now, &mut self.chance)
        {
            *requests += 1;
            let latency = LATENCY.0.0 + self.chance.up_to(LATENCY.1.minus(LATENCY.0)).0;
            self.agenda.put(now.plus(Span(TRIPS * latency)), (own, Event::Reply(dial)));
        } else {
            asked.clear();
            looking.looked(now, &mut self.chance);
            self.agenda.put(looking.next_at(now, &mut self.chance), (own, Event::Ask));
        }
    }

    fn reply(&mut self, own: usize, dial: &Dial, now: Timestamp) {
        let (other, half) = (index(&dial.name.key), self.scenario.peers / 2);
        if now < START.plus(self.scenario.partition) && (own < half) != (other < half) {
            return self.workers[own].table.failed(dial, now, &mut self.chance);
        }
        let peer = &self.workers[other];
        let known = peer.whereabouts.record().filter(|_| !peer.is_silent);
        let known = known.cloned().map(Coordinators::restored);
        let worker = &mut self.workers[own];
        worker.table.linked(dial, now);
        let (project, seq) = worker.whereabouts.wanted();
        if let Some(newer) = known.as_ref().and_then(|known| known.newer(&project, seq, now)) {
            worker.hear(newer.clone(), &dial.name.key, now);
        }
    }

    fn outcome(self) -> Outcome {
        let from = START.plus(self.scenario.delay.max(self.scenario.partition));
        let honest = || self.workers.iter().filter(|worker| !worker.is_silent);
        let mut times: Vec<Span> =
            honest().filter_map(|worker| Some(worker.learned_at?.since(from))).collect();
        times.sort_unstable();
        let (all, reached) = (honest().count().max(1), times.len().max(1) as f64);
        Outcome {
            scenario: self.scenario,
            reached: times.len() as f64 / all as f64,
            p95: times.get((all * 95).div_ceil(100) - 1).copied(),
            copies: honest().map(|worker| f64::from(worker.copies)).sum::<f64>() / reached,
            requests: honest().map(|worker| f64::from(worker.requests)).sum::<f64>() / reached,
        }
    }
}

impl Worker {
    fn hear(&mut self, record: SignedCoordinators, from: &Key, now: Timestamp) {
        self.copies += 1;
        if self.whereabouts.hear(record, from, now) == Ok(true) {
            self.learned_at = Some(now);
        }
    }
}

fn record(seq: u64) -> SignedCoordinators {
    let at = CoordinatorAt { key: PROJECT, addresses: vec![format!("grid{seq}.example:7000")] };
    let record = CoordinatorRecord::new(PROJECT, vec![at], seq, END).expect("it has one address");
    SignedCoordinators { record, signature: Signature([0; 64]) }
}

/// A worker on a private network, which the default sharing mode may dial.
fn remembered(index: usize) -> Remembered {
    let [.., b, c, d] = index.to_be_bytes();
    let address = PeerAddress::new(Ipv4Addr::new(10, b, c, d).into(), 7_000);
    let address = address.expect("private addresses can be dialled");
    Remembered { key: key(index), address, linked_at: START, record: None }
}

fn key(index: usize) -> Key {
    let mut bytes = [0; 32];
    bytes[..8].copy_from_slice(&(index as u64).to_be_bytes());
    Key(bytes)
}

fn index(key: &Key) -> usize {
    let [a, b, c, d, e, f, g, h, ..] = *key.as_bytes();
    usize::try_from(u64::from_be_bytes([a, b, c, d, e, f, g, h])).unwrap_or(usize::MAX)
}

impl fmt::Display for Table {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = |outcome: &Outcome| outcome.p95.map_or(f64::INFINITY, |it| it.0 as f64 / 1e3);
        writeln!(to, " peers   reached      95 %  copies  requests  scenario")?;
        for outcome @ Outcome { scenario, reached, copies, requests, .. } in &self.0 {
            let (Scenario { peers, name, .. }, reached) = (scenario, reached * 100.0);
            let p95 = seconds(outcome);
            writeln!(
                to,
                "{peers:>6} {reached:>7.1} % {p95:>7.1} s {copies:>7.2} {requests:>9.1}  {name}"
            )?;
        }
        for (name, outcome) in ["", "_silent", "_after_merge", "_late"].iter().zip(&self.0) {
            writeln!(to, "figure gossip_95{name}_s {:.2} s", seconds(outcome))?;
        }
        writeln!(
            to,
            "figure gossip_copies {:.2} x",
            self.0.first().map_or(f64::NAN, |it| it.copies)
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The bound that `PEERS.md` states.
    #[test]
    fn a_new_record_reaches_five_hundred_workers_within_five_minutes() {
        for seed in 1..4 {
            for outcome in table(500, seed).0 {
                assert!(outcome.p95.is_some_and(|it| it <= Span::minutes(5)), "{outcome:?}");
                assert!(outcome.reached > 0.99, "{outcome:?}");
            }
        }
    }
}
