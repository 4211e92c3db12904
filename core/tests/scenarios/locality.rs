//! Data locality: units go to hosts that already have their input file, but only where this does
//! not let colluding hosts arrange to share a unit.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, ReplicaId};
use manyhands_core::base::time::Span;
use manyhands_core::job::manifest::{Artefact, Axis, Draft, Input, Source, Values};
use manyhands_core::job::policy::Policy;
use manyhands_core::job::{Job, JobState};
use manyhands_core::store::{Store, Write};
use proptest::prelude::*;

use crate::scenarios::grid::{Grid, confidence_policy, draft, quorum_of, submission, success};

/// A sweep over files and parameters.
#[derive(Clone, Copy, Debug)]
struct Shape {
    /// The number of parameter combinations that vary more slowly than the file.
    outer: i64,
    files: u32,
    /// The number of combinations that vary faster.
    inner: i64,
}

impl Shape {
    fn draft(self, policy: Policy) -> Draft {
        let file = |n: u32| Artefact {
            name: format!("{n}.fil"),
            digest: Digest::of(&n.to_le_bytes()),
            bytes: 1 << 30,
            salt: None,
        };
        let range = |end| Values::Range { start: 1, end, step: 1 };
        let axis = |name: &str, values| Axis { name: name.to_owned(), values };
        Draft {
            inputs: vec![Input { path: "in".to_owned(), source: Source::Axis("file".to_owned()) }],
            axes: vec![
                axis("n", range(self.outer)),
                axis("file", Values::Files((0..self.files).map(file).collect())),
                axis("m", range(self.inner)),
            ],
            ..draft("a survey", 1, policy)
        }
    }
}

const ROWS: Shape = Shape { outer: 1, files: 20, inner: 10 };

fn job(grid: &mut Grid, shape: Shape, policy: Policy) -> JobId {
    match grid.send(submission(shape.draft(policy))) {
        Reply::Submitted { job, is_new: true } => job,
        other => panic!("{other:?}"),
    }
}

fn hosts(grid: &mut Grid, count: usize) -> Vec<HostId> {
    (0..count).map(|_| grid.host()).collect()
}

/// The index of the file that a replica reads.
fn file_of(row: &Job, replica: ReplicaId) -> u32 {
    row.file_axis.unwrap().file_of(replica.unit.index)
}

/// Leases one replica, and returns it with its file index.
fn lease_with_file(grid: &mut Grid, host: HostId, job: JobId) -> (ReplicaId, u32) {
    let replica = grid.lease_one(host).replica;
    (replica, file_of(&grid.job_row(job), replica))
}

#[test]
fn each_host_stays_on_its_own_file() {
    for shape in [ROWS, Shape { outer: 10, files: 20, inner: 1 }] {
        let mut grid = Grid::new();
        let job = job(&mut grid, shape, quorum_of(1));
        let hosts = hosts(&mut grid, 2);
        for _ in 0..10 {
            assert_eq!(lease_with_file(&mut grid, hosts[0], job).1, 0);
            assert_eq!(lease_with_file(&mut grid, hosts[1], job).1, 1);
        }
        // All units of both files have started.
        assert_eq!(lease_with_file(&mut grid, hosts[1], job).1, 2);
        assert_eq!(lease_with_file(&mut grid, hosts[0], job).1, 3);
    }
}

#[test]
fn large_request_continues_with_the_next_files() {
    let mut grid = Grid::new();
    let job = job(&mut grid, ROWS, quorum_of(1));
    let hosts = hosts(&mut grid, 2);
    lease_with_file(&mut grid, hosts[1], job);
    let leased = grid.lease(hosts[0], 25);
    let row = grid.job_row(job);
    let files: Vec<u32> = leased.iter().map(|replica| file_of(&row, *replica)).collect();
    let expected = [1, 2, 3].into_iter().flat_map(|file| [file; 10]).take(25);
    assert_eq!(files, expected.collect::<Vec<u32>>());
}

/// Otherwise, two colluders with the same file could arrange to share units.
#[test]
fn second_replica_ignores_locality() {
    let mut grid = Grid::new();
    let job = job(&mut grid, ROWS, quorum_of(2));
    let hosts = hosts(&mut grid, 3);
    let started: Vec<ReplicaId> = grid.lease(hosts[0], 5);
    let seconds = grid.lease(hosts[1], 5);
    assert_eq!(
        seconds.iter().map(|replica| replica.unit).collect::<Vec<_>>(),
        started.iter().map(|replica| replica.unit).collect::<Vec<_>>(),
    );
    // The third host starts a new file. The first host gets that unit before those of its own file.
    let started_by_third = grid.lease(hosts[2], 1)[0];
    assert_eq!(file_of(&grid.job_row(job), started_by_third), 1);
    let other = grid.lease_one(hosts[0]).replica;
    assert_eq!(other.unit, started_by_third.unit, "started units take precedence over locality");
}

#[test]
fn units_are_not_reserved_for_an_absent_host() {
    let mut grid = Grid::new();
    let job = job(&mut grid, Shape { outer: 1, files: 2, inner: 4 }, quorum_of(1));
    let hosts = hosts(&mut grid, 2);
    let (_, file) = lease_with_file(&mut grid, hosts[0], job);
    let leased = grid.lease(hosts[1], 7);
    let row = grid.job_row(job);
    let of_first = leased.iter().filter(|replica| file_of(&row, **replica) == file).count();
    assert_eq!((leased.len(), of_first, row.counts.waiting), (7, 3, 0));
}

#[test]
fn restarts_never_lease_a_unit_twice() {
    let mut grid = Grid::new();
    let job = job(&mut grid, Shape { outer: 2, files: 100, inner: 2 }, quorum_of(1));
    let hosts = hosts(&mut grid, 2);
    let mut leased: BTreeSet<u32> = BTreeSet::new();
    for _ in 0..100 {
        for host in &hosts {
            assert!(leased.insert(lease_with_file(&mut grid, *host, job).0.unit.index));
        }
        grid.restart();
    }
    grid.take_effects();
    assert_eq!((leased.len(), grid.job_row(job).counts.waiting), (200, 200));
}

#[test]
fn restart_finds_the_next_unstarted_unit_of_each_file() {
    let mut grid = Grid::new();
    let job = job(&mut grid, Shape { outer: 1, files: 2, inner: 1_000 }, quorum_of(1));
    let hosts = hosts(&mut grid, 4);
    grid.lease(hosts[0], 500);
    grid.lease(hosts[1], 300);
    grid.restart();
    let units: Vec<u32> =
        hosts[2..].iter().map(|host| lease_with_file(&mut grid, *host, job).0.unit.index).collect();
    assert_eq!(units, [500, 1_300]);
}

/// Otherwise, a single later request would have to skip all of them.
#[test]
fn units_started_out_of_order_are_skipped_incrementally() {
    let mut grid = Grid::new();
    let job = job(&mut grid, Shape { outer: 1, files: 3, inner: 100 }, quorum_of(1));
    let hosts = hosts(&mut grid, 2);
    let requests = [(hosts[0], 1), (hosts[1], 100), (hosts[0], 99), (hosts[0], 1)];
    let ahead = requests.map(|(host, count)| {
        grid.lease(host, count);
        grid.job_row(job).started_ahead()
    });
    assert_eq!(ahead, [0, 100, 1, 0]);
}

/// Otherwise, a host could recognise audits as the units with unfamiliar files.
#[test]
fn job_with_a_confidence_ignores_locality() {
    let mut grid = Grid::new();
    let hosts: Vec<HostId> = (0..12).map(|_| grid.trusted_host(50)).collect();
    let job = job(&mut grid, ROWS, confidence_policy());
    let order = grid.job_row(job).order;
    for nth in 0..60 {
        let (replica, _) = lease_with_file(&mut grid, hosts[nth as usize % 3], job);
        assert_eq!(replica.unit.index, order.index(nth, 200));
    }
    assert_eq!(grid.job_row(job).started_ahead(), 0);
}

/// Counts file downloads until the job ends. Hosts of varying speed request `count` units each.
fn count_downloads(grid: &mut Grid, hosts: &[HostId], job: JobId, count: u16) -> usize {
    let axis = ROWS.axis();
    let mut fetched: BTreeSet<(HostId, u32)> = BTreeSet::new();
    for tick in 1_usize.. {
        if grid.job_row(job).state == JobState::Finished {
            break;
        }
        assert!(tick < 10_000, "the job does not end");
        let asking = hosts.iter().enumerate().filter(|(index, _)| tick % (index + 3) == 0);
        for (_, host) in asking {
            for replica in grid.lease(*host, count) {
                fetched.insert((*host, axis(replica.unit.index)));
                grid.report(*host, replica, success("answer"));
            }
        }
        grid.assimilate();
        grid.wait(Span::seconds(1));
    }
    fetched.len()
}

impl Shape {
    /// Maps a unit index to its file index.
    fn axis(self) -> impl Fn(u32) -> u32 {
        let inner = u32::try_from(self.inner).unwrap();
        move |index| index / inner % self.files
    }
}

/// Produces the figures in `docs/studies.md`. Clearing `file_axis` disables locality.
#[test]
fn locality_reduces_downloads() {
    let figures = [(1, 1), (1, 4), (2, 1), (2, 4)].map(|(quorum, count)| {
        [true, false].map(|is_local| {
            let mut grid = Grid::new();
            let job = job(&mut grid, ROWS, quorum_of(quorum));
            if !is_local {
                let row = Job { file_axis: None, ..grid.job_row(job) };
                grid.store.apply(vec![Write::PutJob(Box::new(row))]).unwrap();
            }
            let hosts = hosts(&mut grid, 8);
            count_downloads(&mut grid, &hosts, job, count)
        })
    });
    assert_eq!(figures, [[29, 146], [28, 60], [131, 160], [71, 112]]);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, ..ProptestConfig::default() })]

    /// The grid checks the count of units started out of order after every command.
    #[test]
    fn each_unit_is_leased_exactly_once(
        (outer, files, inner) in (1_i64..4, 1_u32..7, 1_i64..6),
        requests in prop::collection::vec((0_usize..4, 1_u16..9, 0_u8..20), 40..80),
    ) {
        let mut grid = Grid::new();
        let job = job(&mut grid, Shape { outer, files, inner }, quorum_of(1));
        let hosts = hosts(&mut grid, 4);
        let mut holders: BTreeMap<u32, HostId> = BTreeMap::new();
        for (host, count, restart_roll) in requests {
            if restart_roll == 0 {
                grid.restart();
            }
            for replica in grid.lease(hosts[host], count) {
                prop_assert_eq!(holders.insert(replica.unit.index, hosts[host]), None);
            }
        }
        for replica in grid.lease(hosts[0], 1_000) {
            prop_assert_eq!(holders.insert(replica.unit.index, hosts[0]), None);
        }
        let row = grid.job_row(job);
        prop_assert_eq!((row.counts.waiting, holders.len()), (0, row.units_total as usize));
    }
}
