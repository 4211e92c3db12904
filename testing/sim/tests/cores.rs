//! Tests that units which need several cores neither starve nor leave machines idle for long.

use manyhands_core::base::id::JobId;
use manyhands_core::base::time::Span;
use manyhands_sim::scenario::Scenario;
use manyhands_sim::world::World;
use manyhands_test_support::campaign_size;

/// The scenarios have 8 hosts of 8 cores.
const CORES: u64 = 64;

/// A job: its units, their cores, and their mean length in minutes.
type Job = (u64, u64, u64);

/// Runs the jobs, each submitted 10 minutes after the one before. Returns the minutes that each
/// took, and the percentage of core time that was used until the last one ended.
fn run(jobs: &[Job], seed: u64) -> (Vec<u64>, u64) {
    let table = |(index, (units, cores, minutes)): (usize, &Job)| {
        format!(
            "{{ submit_at = '{}m', units = {units}, cores = {cores}, cost = '{minutes}m', \
             spread = 0.5, quorum = 1 }}",
            10 * index
        )
    };
    let tables: Vec<String> = jobs.iter().enumerate().map(table).collect();
    let hosts = "hosts = [{ name = 'lab', count = 8, slots = 8 }]";
    let text = format!("title = 'cores'\njobs = [{}]\n{hosts}", tables.join(", "));
    let scenario = Scenario::parse(&text).unwrap();
    let mut world = World::new(&scenario, seed).unwrap();
    world.run_to_end().unwrap();
    let (mut took, mut work, mut end) = (Vec::new(), 0, 0);
    for (id, (units, cores, _)) in (1..).map(JobId).zip(jobs) {
        let job = world.job(id).unwrap().unwrap();
        assert_eq!(u64::from(job.counts.done), *units);
        let cost = |index| world.workload().cost(id.unit(index)).0 * cores;
        work += (0..job.units_total).map(cost).sum::<u64>();
        let minutes = job.ended_at.unwrap().since(job.submitted_at).0 / Span::minutes(1).0;
        end = end.max(minutes + 10 * (id.0 - 1));
        took.push(minutes);
    }
    (took, 100 * work / (CORES * end * Span::minutes(1).0))
}

fn seeds() -> std::ops::Range<u64> {
    1..campaign_size(3, 11)
}

#[test]
fn whole_machine_units_do_not_starve_behind_a_stream_of_narrow_ones() {
    for seed in seeds() {
        // The narrow job alone takes 26 hours, and the wide one half an hour.
        let (took, used) = run(&[(5_000, 1, 20), (8, 8, 20)], seed);
        assert!(took[1] <= 90 && used >= 96, "seed {seed}: {took:?} min, {used} %");
    }
}

#[test]
fn wide_units_leave_no_machine_idle_beside_long_narrow_ones() {
    for seed in seeds() {
        // Waiting for all of a machine's narrow units to end would waste a third of its day.
        let (took, used) = run(&[(600, 1, 600), (400, 8, 10)], seed);
        assert!(used >= 88, "seed {seed}: {took:?} min, {used} %");
    }
}

#[test]
fn narrow_units_do_not_starve_behind_a_stream_of_wide_ones() {
    for seed in seeds() {
        let (took, used) = run(&[(1_000, 8, 10), (20, 1, 60)], seed);
        assert!(took[1] <= 240 && used >= 90, "seed {seed}: {took:?} min, {used} %");
    }
}

#[test]
fn narrow_units_fill_the_cores_that_wide_ones_leave() {
    for seed in seeds() {
        // Two units of 3 cores leave a quarter of each machine free.
        let (took, used) = run(&[(1_000, 3, 20), (1_000, 1, 20)], seed);
        assert!(used >= 80, "seed {seed}: {took:?} min, {used} %");
        let (took, used) = run(&[(500, 3, 20), (500, 2, 5), (200, 8, 1), (4_000, 1, 20)], seed);
        assert!(used >= 93, "seed {seed}: {took:?} min, {used} %");
    }
}
