//! Tests of the rate controller against a simulated link.

use proptest::prelude::*;

use super::*;

/// One-way latency without queueing.
const LATENCY_MS: u64 = 20;

/// A bottleneck link with a queue and cross traffic.
struct Link {
    bytes_per_s: u64,
    /// In bytes per second; dropped when the queue is full.
    cross_traffic: u64,
    /// In bytes.
    queue_max: u64,
    queued: u64,
}

/// A neighbour's clock error and honesty.
#[derive(Clone, Copy)]
struct Neighbour {
    clock_ms: u32,
    /// How fast its clock runs, in parts per million.
    drift_ppm: u64,
    /// Maps the true time of a probe's receipt to the reported one.
    distort: fn(u64) -> u64,
}

const HONEST: Neighbour = Neighbour { clock_ms: u32::MAX - 500, drift_ppm: 0, distort: |ms| ms };

/// Simulates the controller, a link and neighbours in steps of one millisecond.
struct Simulation {
    uplink: Uplink,
    link: Link,
    neighbours: Vec<Neighbour>,
    now: u64,
    /// When the next part may be sent, in microseconds.
    free_at_us: u64,
    next_path: usize,
    /// The offered load, in bytes per second.
    demand: u64,
    /// Replies in transit: arrival time, path, probe number and reported timestamp.
    replies: Vec<(u64, usize, u32, u32)>,
    sent: u64,
    max_delay_ms: u64,
}

impl Simulation {
    fn new(limit: UploadLimit, bytes_per_s: u64, neighbours: &[Neighbour]) -> Self {
        Self {
            uplink: Uplink::new(limit, Timestamp(0)),
            // Half a second of buffer, as in many modems.
            link: Link { bytes_per_s, cross_traffic: 0, queue_max: bytes_per_s / 2, queued: 0 },
            neighbours: neighbours.to_vec(),
            now: 0,
            free_at_us: 0,
            next_path: 0,
            demand: u64::MAX,
            replies: Vec::new(),
            sent: 0,
            max_delay_ms: 0,
        }
    }

    /// Runs the simulation. Returns the average bytes sent per second.
    fn run(&mut self, seconds: u64) -> u64 {
        let before = self.sent;
        self.max_delay_ms = 0;
        for _ in 0..seconds * 1_000 {
            self.now += 1;
            self.link.advance();
            self.deliver_replies();
            while self.free_at_us <= self.now * 1_000
                && self.sent <= self.demand.saturating_mul(self.now) / 1_000
            {
                self.send();
            }
        }
        (self.sent - before) / seconds
    }

    fn send(&mut self) {
        let (path, now) = (self.next_path, Timestamp(self.now));
        let bytes = self.uplink.part_bytes();
        let delay_ms = self.link.queued * 1_000 / self.link.bytes_per_s;
        if delay_ms > 500 {
            // The transport applies backpressure.
            self.free_at_us = self.now * 1_000 + 1_000;
            return;
        }
        self.max_delay_ms = self.max_delay_ms.max(delay_ms);
        if let Some(probe) = self.uplink.sends(PathId(path as u64), bytes, now) {
            let neighbour = self.neighbours[path];
            let received = (neighbour.distort)(self.now + delay_ms + LATENCY_MS);
            let drift = received * neighbour.drift_ppm / 1_000_000;
            let timestamp = low_32_bits(received + drift).wrapping_add(neighbour.clock_ms);
            self.replies.push((self.now + delay_ms + 2 * LATENCY_MS, path, probe, timestamp));
        }
        self.link.queued += bytes;
        self.sent += bytes;
        self.free_at_us = self.free_at_us.max(self.now * 1_000 - 1_000);
        self.free_at_us += bytes * 1_000_000 / self.uplink.bytes_per_s();
        self.next_path = (self.next_path + 1) % self.neighbours.len();
    }

    fn deliver_replies(&mut self) {
        let now = self.now;
        let due: Vec<_> = self.replies.extract_if(.., |(at, ..)| *at <= now).collect();
        for (_, path, probe, timestamp) in due {
            let arrived_at = Timestamp(now);
            assert!(self.uplink.answered(PathId(path as u64), probe, timestamp, arrived_at));
        }
    }
}

impl Link {
    fn advance(&mut self) {
        let queue_max = self.queue_max.saturating_sub(self.queued);
        self.queued += (self.cross_traffic / 1_000).min(queue_max);
        self.queued = self.queued.saturating_sub(self.bytes_per_s / 1_000);
    }
}

fn low_32_bits(ms: u64) -> u32 {
    u32::try_from(ms & u64::from(u32::MAX)).unwrap()
}

fn is_near(value: u64, expected: u64, percent: u64) -> bool {
    value.abs_diff(expected) * 100 <= expected * percent
}

#[test]
fn rate_converges_to_half_the_capacity() {
    for bytes_per_s in [125_000, 250_000, 1_250_000, 2_500_000, 10_000_000] {
        for neighbours in [1, 3, 8] {
            let neighbours = vec![HONEST; neighbours];
            let mut sim = Simulation::new(UploadLimit::HalfOfMeasured, bytes_per_s, &neighbours);
            sim.run(25);
            let measured = sim.uplink.measured().unwrap();
            assert!(is_near(measured, bytes_per_s, 3), "{measured} of {bytes_per_s}");
            let rate = sim.run(30);
            assert!(is_near(rate, measured / 2, 3), "{rate} of {measured}");
            assert!(sim.max_delay_ms < 100, "{} ms at {bytes_per_s}", sim.max_delay_ms);
        }
    }
}

#[test]
fn yields_to_cross_traffic_and_recovers() {
    let mut sim = Simulation::new(UploadLimit::HalfOfMeasured, 1_250_000, &[HONEST; 3]);
    sim.run(30);
    let uncontended = sim.run(10);
    // Another upload saturates the link.
    sim.link.cross_traffic = 1_300_000;
    sim.run(3);
    let contended = sim.run(10);
    assert!(contended <= 2 * RATE_MIN, "{contended}");
    sim.link.cross_traffic = 0;
    sim.run(10);
    assert!(is_near(sim.run(10), uncontended, 10));
}

#[test]
fn light_cross_traffic_does_not_reduce_the_rate() {
    let mut sim = Simulation::new(UploadLimit::HalfOfMeasured, 1_250_000, &[HONEST; 3]);
    sim.run(30);
    sim.link.cross_traffic = 400_000;
    let contended = sim.run(10);
    assert!(is_near(contended, 625_000, 15), "{contended}");
}

#[test]
fn fixed_limit_is_respected_and_yields() {
    let fixed = UploadLimit::Fixed(NonZeroU64::new(300_000).unwrap());
    let mut sim = Simulation::new(fixed, 1_250_000, &[HONEST; 2]);
    sim.run(5);
    assert!(is_near(sim.run(10), 300_000, 3));
    assert_eq!((sim.uplink.measured(), sim.uplink.most()), (None, Some(300_000)));
    sim.link.cross_traffic = 1_300_000;
    sim.run(3);
    assert!(sim.run(10) <= 2 * RATE_MIN);
}

#[test]
fn disturbed_measurement_is_corrected_later() {
    let mut sim = Simulation::new(UploadLimit::HalfOfMeasured, 1_250_000, &[HONEST; 3]);
    sim.link.cross_traffic = 1_000_000;
    sim.run(30);
    let disturbed = sim.uplink.measured().unwrap();
    assert!(disturbed < 700_000, "{disturbed}");
    sim.link.cross_traffic = 0;
    sim.run(MEASURE_EVERY.0 / 1_000 + 30);
    let measured = sim.uplink.measured().unwrap();
    assert!(is_near(measured, 1_250_000, 15), "{measured}");
}

/// A queue caused by other traffic says nothing about the capacity.
#[test]
fn low_demand_yields_no_measurement() {
    let mut sim = Simulation::new(UploadLimit::HalfOfMeasured, 1_250_000, &[HONEST; 3]);
    sim.demand = 20_000;
    for cross_traffic in [0, 1_300_000, 0, 1_300_000, 0] {
        sim.link.cross_traffic = cross_traffic;
        sim.run(20);
    }
    assert_eq!(sim.uplink.measured(), None);
    sim.demand = u64::MAX;
    sim.run(30);
    let measured = sim.uplink.measured().unwrap();
    assert!(is_near(measured, 1_250_000, 3), "{measured}");
}

/// Cheap clocks drift by about 50 ppm.
#[test]
fn clock_drift_is_not_mistaken_for_congestion() {
    for drift_ppm in [0, 50, 100] {
        let drifting = Neighbour { drift_ppm, ..HONEST };
        let mut sim = Simulation::new(UploadLimit::HalfOfMeasured, 1_250_000, &[drifting; 3]);
        sim.run(600);
        let rate = sim.run(60);
        assert!(is_near(rate, 625_000, 20), "{rate} at {drift_ppm}");
    }
}

#[test]
fn one_lying_neighbour_of_three_is_tolerated() {
    let late: fn(u64) -> u64 = |ms| ms + ms % 5_000;
    let early: fn(u64) -> u64 = |ms| ms / 2;
    for distort in [late, early] {
        let liar = Neighbour { distort, ..HONEST };
        let mut sim =
            Simulation::new(UploadLimit::HalfOfMeasured, 1_250_000, &[HONEST, liar, HONEST]);
        sim.run(30);
        let measured = sim.uplink.measured().unwrap();
        assert!((800_000..1_450_000).contains(&measured), "{measured}");
        sim.link.cross_traffic = 1_300_000;
        sim.run(5);
        assert!(sim.run(10) <= 2 * RATE_MIN);
    }
}

#[test]
fn rate_does_not_rise_without_replies() {
    let mut uplink = Uplink::new(UploadLimit::HalfOfMeasured, Timestamp(0));
    for step in 0..1_000 {
        uplink.sends(PathId(1), 60_000, Timestamp(step * 100));
    }
    assert_eq!((uplink.bytes_per_s(), uplink.measured()), (RATE_INITIAL, None));
}

#[test]
fn unsolicited_reply_is_rejected() {
    let mut uplink = Uplink::new(UploadLimit::HalfOfMeasured, Timestamp(0));
    let path = PathId(1);
    assert!(!uplink.answered(path, 0, 7, Timestamp(0)));
    assert_eq!(uplink.sends(path, 1, Timestamp(0)), Some(0));
    assert_eq!(uplink.sends(path, 1, Timestamp(99)), None);
    assert_eq!(uplink.sends(path, 1, Timestamp(100)), Some(1));
    let replies = [0, 0, 1].map(|probe| uplink.answered(path, probe, 7, Timestamp(200)));
    assert_eq!(replies, [true, true, false]);
    uplink.left(path);
    assert_eq!(uplink.sends(path, 1, Timestamp(300)), Some(0));
}

#[test]
fn parts_are_smaller_on_slow_links() {
    let part = |rate| {
        let limit = UploadLimit::Fixed(NonZeroU64::new(rate).unwrap());
        Uplink::new(limit, Timestamp(0)).part_bytes()
    };
    assert_eq!([part(1), part(80 << 10), part(300_000)], [4 << 10, 4 << 10, 16 << 10]);
    assert_eq!([part(1_250_000), part(u64::MAX)], [64 << 10, 64 << 10]);
}

#[derive(Clone, Debug)]
enum Step {
    Send(u64, u64),
    Reply(u64, u32, u32),
    Close(u64),
    Wait(u64),
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        (0..3_u64, 0..100_000_u64).prop_map(|(path, bytes)| Step::Send(path, bytes)),
        (0..3_u64, 0..20_u32, any::<u32>()).prop_map(|(path, n, at)| Step::Reply(path, n, at)),
        (0..3_u64).prop_map(Step::Close),
        (0..1_000_u64).prop_map(Step::Wait),
        any::<u64>().prop_map(Step::Wait),
    ]
}

proptest! {
    #[test]
    fn the_rate_stays_within_its_bounds(
        fixed in prop::option::of(1..u64::MAX),
        steps in prop::collection::vec(step(), 0..300),
    ) {
        let limit = match fixed.and_then(NonZeroU64::new) {
            Some(rate) => UploadLimit::Fixed(rate),
            None => UploadLimit::HalfOfMeasured,
        };
        let mut now = Timestamp(0);
        let mut uplink = Uplink::new(limit, now);
        for step in steps {
            match step {
                Step::Send(path, bytes) => _ = uplink.sends(PathId(path), bytes, now),
                Step::Reply(path, n, at) => _ = uplink.answered(PathId(path), n, at, now),
                Step::Close(path) => uplink.left(PathId(path)),
                Step::Wait(ms) => now = now.plus(Span(ms)),
            }
            let rate_max = fixed.unwrap_or(MEASURED_MAX);
            prop_assert!((RATE_MIN.min(rate_max)..=rate_max).contains(&uplink.bytes_per_s()));
            prop_assert!(PART_BYTES.contains(&uplink.part_bytes()));
        }
    }
}
