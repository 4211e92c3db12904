//! A broken host backs off, fails no units, and recovers by itself.

use manyhands_core::api::command::Enrol;
use manyhands_core::api::reply::Idle;
use manyhands_core::base::id::HostId;
use manyhands_core::base::time::Span;
use manyhands_core::internal::{ForecastCommand, ForecastReply};
use manyhands_core::job::policy::Policy;
use manyhands_core::query::{Query, Subject};
use manyhands_core::schedule::forecast::Wait;

use crate::scenarios::attempts::vote;
use crate::scenarios::grid::{Grid, host_error, quorum_of};

/// Fails up to `count` units, and returns the resulting backoff.
fn fail(grid: &mut Grid, host: HostId, count: u16) -> Span {
    for replica in grid.lease(host, count) {
        grid.report(host, replica, host_error("disk\nfull"));
    }
    grid.host_row(host).errors.unwrap().retry_at().since(grid.now)
}

#[test]
fn backoff_doubles_up_to_a_limit_and_resets_on_success() {
    let mut grid = Grid::new();
    grid.job(100, quorum_of(1));
    let host = grid.host();
    for seconds in [1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300] {
        assert_eq!(fail(&mut grid, host, 4), Span::seconds(seconds));
        assert_eq!(grid.request(host, 1).idle, Some(Idle::Backoff));
        grid.wait(Span::seconds(seconds));
    }
    vote(&mut grid, host, "42");
    assert_eq!(grid.assimilate().len(), 1);
    assert_eq!(grid.host_row(host).errors, None);
}

#[test]
fn error_is_shown_and_reconnecting_ends_the_backoff() {
    let mut grid = Grid::new();
    let job = grid.job(10, quorum_of(1));
    let host = grid.host();
    fail(&mut grid, host, 2);
    let ForecastReply(forecast) = grid.send(ForecastCommand(job)) else { panic!() };
    let message = "disk full".to_owned();
    assert_eq!(forecast.waits, Some(Wait::HostErrors { failing: 1, host, message }));
    for subject in [Subject::Host(host), Subject::Unit(job.unit(0))] {
        let why = format!("{:?}", grid.query(&Query::Why(subject)));
        assert!(why.contains("disk full"), "{why}");
    }
    let hello = Enrol { key: grid.host_row(host).key, ..grid.enrolment(None) };
    grid.enrol(hello);
    assert_eq!(grid.lease(host, 1).len(), 1);
}

#[test]
fn errors_in_one_job_do_not_block_another() {
    let mut grid = Grid::new();
    grid.job(10, Policy { priority: 9, ..quorum_of(1) });
    let other = grid.job(1, quorum_of(1));
    let host = grid.host();
    fail(&mut grid, host, 2);
    assert_eq!(grid.lease_one(host).replica.unit.job, other);
}

#[test]
fn many_broken_hosts_fail_no_unit() {
    let mut grid = Grid::new();
    let job = grid.job(12, quorum_of(1));
    let hosts: [_; 12] = std::array::from_fn(|_| grid.host());
    for _ in 0..30 {
        hosts.iter().for_each(|host| assert!(fail(&mut grid, *host, 1) <= Span::minutes(5)));
        grid.wait(Span::minutes(6));
    }
    (0..12).for_each(|_| vote(&mut grid, hosts[0], "42"));
    grid.assimilate();
    assert_eq!(grid.job_row(job).counts.done, 12);
}

#[test]
fn declining_counts_against_neither_host_nor_unit() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(1));
    for _ in 0..12 {
        let host = grid.host();
        let replica = grid.lease(host, 1)[0];
        grid.report(host, replica, host_error("declined: too large"));
        assert_eq!(grid.host_row(host).counters.error, 0);
        assert!(grid.host_row(host).errors.is_some(), "it backs off");
        grid.wait(Span::seconds(2));
    }
    let why = format!("{:?}", grid.query(&Query::Why(Subject::Unit(job.unit(0)))));
    assert!(why.contains("declined: too large"), "{why}");
    let host = grid.host();
    vote(&mut grid, host, "42");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

#[test]
fn unit_that_breaks_its_host_does_not_block_other_units() {
    let mut grid = Grid::new();
    let job = grid.job(3, quorum_of(1));
    let host = grid.host();
    fail(&mut grid, host, 1);
    (0..2).for_each(|_| vote(&mut grid, host, "42"));
    assert_eq!(grid.assimilate(), [job.unit(1), job.unit(2)]);
}
