//! Tests of the fair-share schedule on a simulated grid.

use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;

use super::*;
use crate::job::policy::Policy;
use crate::store::conformance::rows::{self, key};

/// Asserts the order of four jobs of one scientist, of which job 3 has a higher priority.
fn assert_order(served_last: Option<u64>, expected: [u64; 4]) {
    let policy = |id| Policy { priority: u8::from(id == 3), ..Policy::default() };
    let jobs: Vec<Job> = (1..5).map(|id| Job { policy: policy(id), ..rows::job(id) }).collect();
    let shares = BTreeMap::from([(jobs[0].submitter, 1)]);
    let mut schedule = Schedule::default();
    if let Some(id) = served_last {
        schedule.begin(&rows::job(id), 1, Span::ZERO);
    }
    let ordered = schedule.order(jobs, &shares);
    assert_eq!(ordered.iter().map(|job| job.id.0).collect::<Vec<_>>(), expected);
}

#[test]
fn high_priority_comes_first_and_equal_priorities_rotate() {
    assert_order(None, [3, 1, 2, 4]);
    assert_order(Some(1), [3, 2, 4, 1]);
    assert_order(Some(2), [3, 4, 1, 2]);
    assert_order(Some(4), [3, 1, 2, 4]);
}

#[test]
fn random_index_is_in_range() {
    let mut rng = ChaCha8Rng::seed_from_u64(5);
    assert!((0..100).all(|_| (10..20).contains(&random_index(10, 20, &mut rng))));
    assert_eq!(random_index(10, 10, &mut rng), 10);
    assert_eq!(random_index(10, 3, &mut rng), 10);
}

/// The estimated run time of every unit, regardless of its actual one.
const EXPECTED: Span = Span::minutes(4);

/// A set of slots, and jobs that never run out of units.
struct Grid {
    schedule: Schedule,
    shares: BTreeMap<Key, u32>,
    jobs: Vec<(Job, UnitMinutes)>,
    /// Each busy slot's job, the unit's duration, and its elapsed minutes.
    slots: Vec<Option<(Job, u64, u64)>>,
    /// The minutes that each scientist has received.
    usage: BTreeMap<Key, u64>,
}

/// The duration of a job's units, in minutes, or `None` if no host can run the job.
type UnitMinutes = Option<u64>;

impl Grid {
    /// Creates a grid without jobs, with one scientist per entry of `shares`.
    fn new(slots: usize, shares: &[u32]) -> Self {
        Self {
            schedule: Schedule::default(),
            shares: (0..).map(key).zip(shares.iter().copied()).collect(),
            jobs: Vec::new(),
            slots: vec![None; slots],
            usage: BTreeMap::new(),
        }
    }

    fn submit(&mut self, scientist: u64, priority: u8, duration: UnitMinutes) {
        let policy = Policy { priority, ..Policy::default() };
        let id = self.jobs.len() as u64 + 1;
        self.jobs.push((Job { submitter: key(scientist), policy, ..rows::job(id) }, duration));
    }

    /// Runs for `minutes`, and returns the minutes that each scientist received in that time.
    fn run<const N: usize>(&mut self, minutes: u64) -> [u64; N] {
        self.usage.clear();
        for _ in 0..minutes {
            while self.serve() {}
            for slot in &mut self.slots {
                let Some((job, duration, used)) = slot else { continue };
                *used += 1;
                *self.usage.entry(job.submitter).or_default() += 1;
                if used == duration {
                    self.schedule.end(job, Span(*duration * 60_000));
                    *slot = None;
                }
            }
        }
        std::array::from_fn(|scientist| {
            self.usage.get(&key(scientist as u64)).copied().unwrap_or_default()
        })
    }

    /// Makes one request for all free slots. Returns whether it was granted.
    fn serve(&mut self) -> bool {
        let free: Vec<_> = self.slots.iter_mut().filter(|slot| slot.is_none()).collect();
        let open: BTreeSet<Key> = self.jobs.iter().map(|(job, _)| job.submitter).collect();
        let shares = self.shares.iter().filter(|(key, _)| open.contains(key));
        let shares = shares.map(|(key, share)| (*key, *share)).collect();
        let jobs = self.jobs.iter().map(|(job, _)| job.clone()).collect();
        let duration = |job: &Job| self.jobs.iter().find(|(it, _)| it.id == job.id)?.1;
        let ordered = self.schedule.order(jobs, &shares);
        let runnable = ordered.into_iter().find_map(|job| Some((duration(&job)?, job)));
        let Some((duration, job)) = runnable.filter(|_| !free.is_empty()) else { return false };
        self.schedule.begin(&job, free.len() as u64, EXPECTED);
        free.into_iter().for_each(|slot| *slot = Some((job.clone(), duration, 0)));
        true
    }
}

#[track_caller]
fn assert_near<const N: usize>(usage: [u64; N], expected: [u64; N], tolerance: u64) {
    let is_near = |(usage, expected): (&u64, &u64)| usage.abs_diff(*expected) <= tolerance;
    assert!(usage.iter().zip(&expected).all(is_near), "{usage:?}, expected {expected:?}");
}

#[test]
fn many_high_priority_jobs_gain_no_extra_share() {
    let mut grid = Grid::new(3, &[1, 1]);
    (0..50).for_each(|_| grid.submit(0, 255, Some(3)));
    grid.submit(1, 0, Some(5));
    assert_near(grid.run(2_000), [3_000, 3_000], 30);
}

#[test]
fn time_is_shared_by_weight_regardless_of_unit_length_and_batch_size() {
    for slots in [1, 7, 100] {
        let mut grid = Grid::new(slots, &[2, 1]);
        grid.submit(0, 0, Some(9));
        grid.submit(1, 0, Some(2));
        let slots = slots as u64;
        assert_near(grid.run(3_000), [2_000 * slots, 1_000 * slots], 20 * slots);
    }
}

#[test]
fn scientist_without_jobs_accumulates_no_claim() {
    let mut grid = Grid::new(4, &[1, 1]);
    grid.submit(0, 0, Some(5));
    assert_eq!(grid.run(1_000), [4_000, 0]);
    grid.submit(1, 0, Some(5));
    assert_near(grid.run(100), [200, 200], 40);
    // The same holds for a scientist who returns after a break.
    let job = grid.jobs.pop().unwrap();
    grid.run::<2>(1_000);
    grid.jobs.push(job);
    assert_near(grid.run(100), [200, 200], 40);
}

#[test]
fn scientist_with_an_unrunnable_job_accumulates_no_claim() {
    let mut grid = Grid::new(4, &[1, 1, 1]);
    grid.submit(0, 0, Some(5));
    grid.submit(1, 0, None);
    assert_eq!(grid.run(1_000), [4_000, 0, 0]);
    grid.submit(1, 0, Some(5));
    assert_near(grid.run(100), [200, 200, 0], 40);
    // An unrunnable job gives no advantage to scientists who arrive later either.
    grid.jobs[2].1 = None;
    grid.run::<3>(1_000);
    grid.submit(2, 0, Some(5));
    assert_near(grid.run(100), [200, 0, 200], 40);
}

#[test]
fn zero_share_is_served_only_when_others_have_no_work() {
    let mut grid = Grid::new(2, &[0, 1]);
    grid.submit(0, 9, Some(5));
    assert_eq!(grid.run(1_000), [2_000, 0]);
    grid.submit(1, 0, Some(5));
    assert_eq!(grid.run(100), [0, 200]);
    // A new share counts only from the time at which it is granted.
    grid.shares.insert(key(0), 1);
    assert_near(grid.run(100), [100, 100], 30);
}

/// With random shares, unit lengths and slot counts, usage is within a few units of the share.
#[test]
fn usage_stays_close_to_shares_in_random_grids() {
    for seed in 0..24 {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut random = |max: u64| below(max, &mut rng) + 1;
        let slots = random(12);
        let shares = [(); 4].map(|()| u32::try_from(random(5)).unwrap());
        let duration = shares.map(|_| random(10));
        let mut grid = Grid::new(usize::try_from(slots).unwrap(), &shares);
        for (scientist, duration) in (0..).zip(duration) {
            (0..random(3)).for_each(|_| grid.submit(scientist, 0, Some(duration)));
        }
        let sum: u32 = shares.iter().sum();
        let expected = shares.map(|share| 1_000 * slots * u64::from(share) / u64::from(sum));
        assert_near(grid.run(1_000), expected, 40 * slots);
    }
}

#[test]
fn per_unit_charges_add_up_to_the_total() {
    let mut running = Running { units: 3, charged: Span(10) };
    assert_eq!([(); 4].map(|()| running.take().0.0), [3, 3, 4, 0]);
    assert_eq!(running, Running::default());
}
