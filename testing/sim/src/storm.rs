//! Measures the reconnection storm after a coordinator outage, using the workers' real retry
//! policy. The coordinator restarts either at the same address or at a new one, which hosts learn
//! by querying peers on their `SearchSchedule`.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::fmt;

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::peer::ASKED_MAX;
use manyhands_core::worker::retry::{Retry, return_within};
use manyhands_core::worker::search_schedule::SearchSchedule;

use crate::random::SimRng;

/// The interval between a connected host's contacts. A host also makes contact when it reconnects.
const HEARTBEAT: Span = Span::minutes(1);
/// The longest time that a dial takes to fail. It fails immediately if the machine is still up.
const DIAL_FAILURE_MAX: Span = Span::seconds(10);
const OUTAGE_START: Timestamp = Timestamp(10 * 60 * 1_000);
/// The length of the outage of a coordinator that moves.
const MOVE_OUTAGE: Span = Span::minutes(10);
/// How long the simulation continues after the outage.
const OBSERVATION_TIME: Span = Span::minutes(20);
/// The shortest window over which a contact rate is meaningful.
const WINDOW: Span = Span::seconds(1);

/// The measurements for one outage.
#[derive(Clone, Copy, Debug)]
struct Outcome {
    outage: Span,
    /// The contacts in the busiest second, relative to the normal rate.
    peak: f64,
    /// The peak rate over ten seconds, which is less noisy.
    peak_10: f64,
    /// The time from the end of the outage until 99 % of the hosts have reconnected.
    recovery: Span,
}

/// The measurements for outages of several lengths and kinds.
#[derive(Clone, Debug)]
pub struct Table {
    hosts: u32,
    /// Hosts spread their retries according to the size of the grid.
    spread: [Outcome; 5],
    /// Hosts use plain backoff.
    plain: [Outcome; 5],
    /// The coordinator moves, and all hosts, or one in 100, learn its address directly.
    moved: [Outcome; 2],
}

/// Simulates all outages for a grid of `hosts` hosts.
#[must_use]
pub fn table(hosts: u32, seed: u64) -> Table {
    let spread = return_within(hosts.into(), HEARTBEAT);
    let lengths =
        [Span::seconds(2), Span::seconds(30), Span::minutes(2), Span::minutes(10), Span::hours(2)];
    let run_all = |spread| lengths.map(|outage| run_outage(hosts, outage, spread, seed));
    let moved = [1, 100].map(|one_in| run_move(hosts, one_in, seed));
    Table { hosts, spread: run_all(spread), plain: run_all(Span::ZERO), moved }
}

/// A host whose coordinator returns at the same address.
#[derive(Debug)]
struct Host {
    retry: Retry,
    is_connected: bool,
}

fn run_outage(hosts: u32, outage: Span, spread: Span, seed: u64) -> Outcome {
    let mut rng = SimRng::new(seed);
    let outage_end = OUTAGE_START.plus(outage);
    let end_at = outage_end.plus(OBSERVATION_TIME);
    let mut queue = BinaryHeap::new();
    let mut states = Vec::new();
    for index in 0..hosts {
        let mut retry = Retry::default();
        retry.return_within(spread);
        states.push(Host { retry, is_connected: true });
        queue.push(Reverse((Timestamp(rng.up_to(HEARTBEAT).0), index)));
    }
    let mut contacts = Contacts::default();
    let mut is_before_outage = true;
    let mut reconnect_delays = Vec::new();
    while let Some(Reverse((now, index))) = queue.pop().filter(|Reverse((now, _))| *now < end_at) {
        if is_before_outage && now >= OUTAGE_START {
            // All connections break, and all hosts notice at the same moment.
            is_before_outage = false;
            queue.clear();
            for (index, host) in (0..).zip(&mut states) {
                host.is_connected = false;
                let pause = host.retry.failed(&mut rng);
                queue.push(Reverse((OUTAGE_START.plus(pause), index)));
            }
            continue;
        }
        let host = &mut states[index as usize];
        if !host.is_connected && now < outage_end {
            let pause = rng.up_to(DIAL_FAILURE_MAX).0 + host.retry.failed(&mut rng).0;
            queue.push(Reverse((now.plus(Span(pause)), index)));
            continue;
        }
        if !host.is_connected {
            host.is_connected = true;
            reconnect_delays.push(now.since(outage_end));
        }
        contacts.count(now);
        queue.push(Reverse((now.plus(HEARTBEAT), index)));
    }
    Outcome::new(outage, hosts, &contacts, reconnect_delays)
}

/// The next action of a host whose coordinator has moved.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Action {
    /// Queries a few peers for the new address.
    QueryPeers,
    /// Connects to the new address.
    Dial,
    /// Sends its regular heartbeat.
    Renew,
}

#[derive(Debug)]
struct SearchingHost {
    retry: Retry,
    schedule: SearchSchedule,
    knows_address: bool,
}

/// Simulates a coordinator that returns at a new address. One host in `one_in` learns the address
/// immediately, as on a local network, and the others learn it by querying their peers.
fn run_move(hosts: u32, one_in: u32, seed: u64) -> Outcome {
    let mut rng = SimRng::new(seed);
    let spread = return_within(hosts.into(), HEARTBEAT);
    let outage_end = OUTAGE_START.plus(MOVE_OUTAGE);
    let end_at = outage_end.plus(OBSERVATION_TIME);
    let mut queue = BinaryHeap::new();
    let mut states = Vec::new();
    for index in 0..hosts {
        let mut retry = Retry::default();
        retry.return_within(spread);
        let knows_address = index % one_in == 0;
        let mut host = SearchingHost { retry, schedule: SearchSchedule::default(), knows_address };
        let first = if host.knows_address {
            (outage_end.plus(host.retry.heard(&mut rng)), Action::Dial, index)
        } else {
            (host.schedule.next_at(OUTAGE_START, &mut rng), Action::QueryPeers, index)
        };
        queue.push(Reverse(first));
        states.push(host);
    }
    let mut contacts = Contacts::default();
    let mut reconnect_delays = Vec::new();
    while let Some(Reverse((now, action, index))) = queue.pop().filter(|entry| entry.0.0 < end_at) {
        let has_found_address =
            action == Action::QueryPeers && now >= outage_end && query_peers(&states, &mut rng);
        let host = &mut states[index as usize];
        let (at, next_action) = match action {
            Action::QueryPeers if has_found_address && host.schedule.accept_hint(now) => {
                host.knows_address = true;
                (now.plus(host.retry.heard(&mut rng)), Action::Dial)
            }
            Action::QueryPeers => {
                host.schedule.record_search(now, &mut rng);
                (host.schedule.next_at(now, &mut rng), Action::QueryPeers)
            }
            Action::Dial | Action::Renew => {
                if action == Action::Dial {
                    reconnect_delays.push(now.since(outage_end));
                }
                contacts.count(now);
                (now.plus(HEARTBEAT), Action::Renew)
            }
        };
        queue.push(Reverse((at, next_action, index)));
    }
    Outcome::new(MOVE_OUTAGE, hosts, &contacts, reconnect_delays)
}

/// Whether one of a few random peers knows the new address.
fn query_peers(states: &[SearchingHost], rng: &mut SimRng) -> bool {
    (0..ASKED_MAX).any(|_| states[rng.index(states.len())].knows_address)
}

impl Outcome {
    fn new(outage: Span, hosts: u32, contacts: &Contacts, mut reconnect_delays: Vec<Span>) -> Self {
        reconnect_delays.sort_unstable();
        // Hosts that never reconnected count towards the percentile too.
        let p99_index = (hosts as usize * 99).div_ceil(100).saturating_sub(1);
        let steady = f64::from(hosts) / (HEARTBEAT.0 as f64 / 1_000.0);
        let outage_end = OUTAGE_START.plus(outage);
        Self {
            outage,
            peak: contacts.peak_from(outage_end, 1) / steady,
            peak_10: contacts.peak_from(outage_end, 10) / steady,
            recovery: reconnect_delays.get(p99_index).copied().unwrap_or(OBSERVATION_TIME),
        }
    }
}

/// The number of contacts in each second.
#[derive(Debug, Default)]
struct Contacts(Vec<u32>);

impl Contacts {
    fn count(&mut self, at: Timestamp) {
        let second = usize::try_from(at.0 / WINDOW.0).unwrap_or(usize::MAX);
        if self.0.len() <= second {
            self.0.resize(second + 1, 0);
        }
        self.0[second] += 1;
    }

    /// The highest contact rate per second after `from`, averaged over a window of `seconds`.
    fn peak_from(&self, from: Timestamp, seconds: usize) -> f64 {
        let first = usize::try_from(from.0 / WINDOW.0).unwrap_or(usize::MAX);
        let after = self.0.get(first..).unwrap_or_default();
        let sums = after.windows(seconds).map(|window| window.iter().sum::<u32>());
        f64::from(sums.max().unwrap_or(0)) / seconds as f64
    }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hosts = self.hosts;
        writeln!(f, "hosts {hosts}, heartbeat {HEARTBEAT}; peaks are relative to normal load")?;
        writeln!(f, "  outage   peak 1 s  peak 10 s  99 % back  scenario")?;
        let groups: [(&str, &[Outcome]); 4] = [
            ("retries are spread according to the number of hosts", &self.spread),
            ("plain backoff", &self.plain),
            ("coordinator moved; all hosts learn its address at once", &self.moved[..1]),
            ("coordinator moved; 1 host in 100 learns its address and relays it", &self.moved[1..]),
        ];
        for (name, outcomes) in groups {
            for Outcome { outage, peak, peak_10, recovery } in outcomes {
                let (outage, recovery) = (outage.to_string(), recovery.to_string());
                writeln!(f, "{outage:>8} {peak:>8.2} x {peak_10:>8.2} x {recovery:>10}  {name}")?;
            }
        }
        let worst = |outcomes: &[Outcome]| outcomes.iter().map(|run| run.peak).fold(0.0, f64::max);
        writeln!(f, "figure storm_peak_over_steady {:.2} x", worst(&self.spread))?;
        writeln!(f, "figure storm_peak_untold {:.2} x", worst(&self.plain))?;
        writeln!(f, "figure storm_moved_peak_over_steady {:.2} x", worst(&self.moved))?;
        writeln!(f, "figure storm_moved_99_percent_back_s {} s", self.moved[1].recovery.0 / 1_000)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// This is the documented bound for 10,000 hosts, and it must hold for any seed.
    #[test]
    fn ten_thousand_hosts_reconnect_within_twice_the_normal_load() {
        let spread = return_within(10_000, HEARTBEAT);
        for seed in 1..3 {
            for outage in [Span::seconds(2), Span::minutes(2), Span::minutes(10)] {
                let outcome = run_outage(10_000, outage, spread, seed);
                assert!(outcome.peak <= 2.0, "{outcome:?}");
                assert!(outcome.recovery <= Span::minutes(6), "{outcome:?}");
            }
        }
    }

    /// The bound holds however quickly the hosts learn the new address.
    #[test]
    fn ten_thousand_hosts_do_not_overload_a_moved_coordinator() {
        for (one_in, recovery_max) in [(1, Span::minutes(1)), (100, Span::minutes(6))] {
            let outcome = run_move(10_000, one_in, 1);
            assert!(outcome.peak <= 2.0, "{outcome:?}");
            assert!(outcome.recovery <= recovery_max, "{outcome:?}");
        }
        // A small lab recovers quickly once a single host knows the address.
        let lab = run_move(30, 30, 1);
        assert!(lab.recovery <= Span::minutes(4), "{lab:?}");
    }
}
