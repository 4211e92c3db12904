//! The schedule on a model of a grid.

use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;

use super::*;
use crate::job::policy::Policy;
use crate::store::conformance::rows::{self, key};

/// Checks the order of four jobs of one scientist, the third of which is urgent.
fn check(served_last: Option<u64>, expected: [u64; 4]) {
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
fn urgent_jobs_of_a_scientist_come_first_and_the_others_take_turns() {
    check(None, [3, 1, 2, 4]);
    check(Some(1), [3, 2, 4, 1]);
    check(Some(2), [3, 4, 1, 2]);
    check(Some(4), [3, 1, 2, 4]);
}

#[test]
fn somewhere_is_within_its_bounds() {
    let mut rng = ChaCha8Rng::seed_from_u64(5);
    assert!((0..100).all(|_| (10..20).contains(&somewhere(10, 20, &mut rng))));
    assert_eq!(somewhere(10, 10, &mut rng), 10);
    assert_eq!(somewhere(10, 3, &mut rng), 10);
}

/// What each unit is expected to take, whatever it takes.
const EXPECTED: Span = Span::minutes(4);

/// A grid of slots, and jobs without end.
struct Grid {
    schedule: Schedule,
    shares: BTreeMap<Key, u32>,
    jobs: Vec<(Job, Takes)>,
    /// What runs: of which job, how long it takes, and how long it has run.
    slots: Vec<Option<(Job, u64, u64)>>,
    /// Minutes that each scientist got.
    got: BTreeMap<Key, u64>,
}

/// How long a job's units take, in minutes; none, if it fits nowhere.
type Takes = Option<u64>;

impl Grid {
    /// Scientists with these shares and no jobs.
    fn new(slots: usize, shares: &[u32]) -> Self {
        Self {
            schedule: Schedule::default(),
            shares: (0..).map(key).zip(shares.iter().copied()).collect(),
            jobs: Vec::new(),
            slots: vec![None; slots],
            got: BTreeMap::new(),
        }
    }

    fn submit(&mut self, scientist: u64, priority: u8, takes: Takes) {
        let policy = Policy { priority, ..Policy::default() };
        let id = self.jobs.len() as u64 + 1;
        self.jobs.push((Job { submitter: key(scientist), policy, ..rows::job(id) }, takes));
    }

    /// Goes on for so many minutes; tells what each scientist got then, in the order of their numbers.
    fn run<const N: usize>(&mut self, minutes: u64) -> [u64; N] {
        self.got.clear();
        for _ in 0..minutes {
            while self.serve() {}
            for slot in &mut self.slots {
                let Some((job, takes, used)) = slot else { continue };
                *used += 1;
                *self.got.entry(job.submitter).or_default() += 1;
                if used == takes {
                    self.schedule.end(job, Span(*takes * 60_000));
                    *slot = None;
                }
            }
        }
        std::array::from_fn(|scientist| {
            self.got.get(&key(scientist as u64)).copied().unwrap_or_default()
        })
    }

    /// One request for all slots that are free; whether it got something.
    fn serve(&mut self) -> bool {
        let free: Vec<_> = self.slots.iter_mut().filter(|slot| slot.is_none()).collect();
        let open: BTreeSet<Key> = self.jobs.iter().map(|(job, _)| job.submitter).collect();
        let shares = self.shares.iter().filter(|(key, _)| open.contains(key));
        let shares = shares.map(|(key, share)| (*key, *share)).collect();
        let jobs = self.jobs.iter().map(|(job, _)| job.clone()).collect();
        let takes = |job: &Job| self.jobs.iter().find(|(it, _)| it.id == job.id)?.1;
        let ordered = self.schedule.order(jobs, &shares);
        let found = ordered.into_iter().find_map(|job| Some((takes(&job)?, job)));
        let Some((takes, job)) = found.filter(|_| !free.is_empty()) else { return false };
        self.schedule.begin(&job, free.len() as u64, EXPECTED);
        free.into_iter().for_each(|slot| *slot = Some((job.clone(), takes, 0)));
        true
    }
}

#[track_caller]
fn assert_near<const N: usize>(got: [u64; N], expected: [u64; N], tolerance: u64) {
    let is_near = |(got, expected): (&u64, &u64)| got.abs_diff(*expected) <= tolerance;
    assert!(got.iter().zip(&expected).all(is_near), "{got:?} and not {expected:?}");
}

#[test]
fn calling_jobs_urgent_and_having_many_brings_no_time_of_others() {
    let mut grid = Grid::new(3, &[1, 1]);
    (0..50).for_each(|_| grid.submit(0, 255, Some(3)));
    grid.submit(1, 0, Some(5));
    assert_near(grid.run(2_000), [3_000, 3_000], 30);
}

#[test]
fn time_is_shared_by_weight_whatever_units_take_and_however_many_are_taken_at_once() {
    for slots in [1, 7, 100] {
        let mut grid = Grid::new(slots, &[2, 1]);
        grid.submit(0, 0, Some(9));
        grid.submit(1, 0, Some(2));
        let slots = slots as u64;
        assert_near(grid.run(3_000), [2_000 * slots, 1_000 * slots], 20 * slots);
    }
}

#[test]
fn who_had_no_job_is_owed_nothing() {
    let mut grid = Grid::new(4, &[1, 1]);
    grid.submit(0, 0, Some(5));
    assert_eq!(grid.run(1_000), [4_000, 0]);
    grid.submit(1, 0, Some(5));
    assert_near(grid.run(100), [200, 200], 40);
    // Nor who comes back.
    let back = grid.jobs.pop().unwrap();
    grid.run::<2>(1_000);
    grid.jobs.push(back);
    assert_near(grid.run(100), [200, 200], 40);
}

/// An open job that fits nowhere is no way to save time up.
#[test]
fn who_had_a_job_that_cannot_be_served_is_owed_nothing() {
    let mut grid = Grid::new(4, &[1, 1, 1]);
    grid.submit(0, 0, Some(5));
    grid.submit(1, 0, None);
    assert_eq!(grid.run(1_000), [4_000, 0, 0]);
    grid.submit(1, 0, Some(5));
    assert_near(grid.run(100), [200, 200, 0], 40);
    // Nor does it give anything to those who come later.
    grid.jobs[2].1 = None;
    grid.run::<3>(1_000);
    grid.submit(2, 0, Some(5));
    assert_near(grid.run(100), [200, 0, 200], 40);
}

#[test]
fn who_has_no_share_is_served_when_nobody_else_has_anything() {
    let mut grid = Grid::new(2, &[0, 1]);
    grid.submit(0, 9, Some(5));
    assert_eq!(grid.run(1_000), [2_000, 0]);
    grid.submit(1, 0, Some(5));
    assert_eq!(grid.run(100), [0, 200]);
    // A share that is given later begins then.
    grid.shares.insert(key(0), 1);
    assert_near(grid.run(100), [100, 100], 30);
}

/// Any shares, any lengths of units, any number of slots: what each got is their part, up to a few units.
#[test]
fn nobody_is_far_from_their_part() {
    for seed in 0..24 {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut number = |max: u64| below(max, &mut rng) + 1;
        let slots = number(12);
        let shares = [(); 4].map(|()| u32::try_from(number(5)).unwrap());
        let takes = shares.map(|_| number(10));
        let mut grid = Grid::new(usize::try_from(slots).unwrap(), &shares);
        for (scientist, takes) in (0..).zip(takes) {
            (0..number(3)).for_each(|_| grid.submit(scientist, 0, Some(takes)));
        }
        let sum: u32 = shares.iter().sum();
        let expected = shares.map(|share| 1_000 * slots * u64::from(share) / u64::from(sum));
        assert_near(grid.run(1_000), expected, 40 * slots);
    }
}

#[test]
fn what_units_of_a_job_were_charged_for_is_given_back_as_they_end() {
    let mut running = Running { units: 3, charged: Span(10) };
    assert_eq!([(); 4].map(|()| running.take().0.0), [3, 3, 4, 0]);
    assert_eq!(running, Running::default());
}
