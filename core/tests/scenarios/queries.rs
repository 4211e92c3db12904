//! Read-only queries: receipts, forecasts, outputs and `why` explanations.

use manyhands_core::api::refusal::Refusal;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::time::Span;
use manyhands_core::internal::{ForecastCommand, ForecastReply, WaitForVolunteer};
use manyhands_core::job::policy::Policy;
use manyhands_core::query::{Answer, Query, Subject};

use crate::scenarios::grid::{Grid, host_error, quorum_of};

#[test]
fn receipt_lists_only_hosts_with_valid_results() {
    let mut grid = Grid::new();
    let job = grid.job(2, quorum_of(2));
    let ada_1 = grid.volunteer_host("ada");
    let ada_2 = grid.volunteer_host("ada");
    let bob = grid.host();
    let eve = grid.host();
    for (host, text) in [(ada_1, "42"), (eve, "43"), (bob, "42"), (ada_2, "42")] {
        grid.compute_up_to(host, 1, text);
    }
    grid.assimilate();
    let Answer::Receipt(receipt) = grid.query(&Query::Receipt(job)) else { panic!("no receipt") };
    assert_eq!(
        receipt.to_string(),
        format!(
            "job 1 ({}): 1 of 2 units done; each confirmed by 2 different volunteers; \
             2.00 replicas per unit, 2 valid, 1 invalid; computed by 2 hosts belonging to \
             2 volunteers, on x86_64",
            grid.job_row(job).name
        )
    );
    let hosts: Vec<HostId> =
        receipt.contributors().iter().map(|contributor| contributor.host).collect();
    assert_eq!(hosts, [ada_1, bob]);
}

/// Two results differ, and no third volunteer has joined.
#[test]
fn forecast_reports_a_missing_tiebreaker() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    for text in ["42", "43"] {
        let host = grid.host();
        grid.compute(host, text);
    }
    let ForecastReply(forecast) = grid.send(ForecastCommand(job)) else { panic!() };
    assert_eq!(forecast.waits, Some(WaitForVolunteer { joined: 2 }));
    grid.take_effects();
}

/// Pages are in unit order, and skip units without outputs.
#[test]
fn outputs_are_paged() {
    let mut grid = Grid::new();
    let job = grid.job(5, quorum_of(1));
    let host = grid.host();
    let replicas = grid.lease(host, 5);
    for replica in [replicas[0], replicas[2], replicas[3]] {
        grid.succeed(host, replica, &replica.unit.index.to_string());
    }
    grid.assimilate();
    let page = |from| match grid.query(&Query::Outputs { job, from, limit: 3 }) {
        Answer::Outputs(page) => {
            let units: Vec<u32> = page.units.iter().map(|(unit, _)| unit.index).collect();
            (units, page.next)
        }
        other => panic!("{other:?}"),
    };
    assert_eq!(page(0), (vec![0, 2], Some(3)));
    assert_eq!(page(3), (vec![3], None));
}

#[test]
fn bad_queries_are_refused() {
    let mut grid = Grid::new();
    let job = grid.job(2, quorum_of(1));
    let refused = |query| match grid.query(&query) {
        Answer::Refused(refusal) => refusal.to_string(),
        other => panic!("{other:?}"),
    };
    assert_eq!(refused(Query::Job(JobId(9))), "job 9 does not exist");
    let expected = "unit 1/2 does not exist: the job has 2 units, numbered from 0";
    assert_eq!(refused(Query::Unit(job.unit(2))), expected);
    let unknown = Refusal::UnknownHost(HostId(9)).to_string();
    assert_eq!(refused(Query::Why(Subject::Host(HostId(9)))), unknown);
    let expected = "limit is 1001; it must be between 1 and 1000";
    assert_eq!(refused(Query::Hosts { after: None, limit: 1_001 }), expected);
    assert_eq!(grid.query(&Query::Unit(job.unit(1))), Answer::Unit(None));
}

#[test]
fn why_explains_each_state_of_a_unit() {
    let mut grid = Grid::new();
    let job = grid.job(2, Policy { replicas_max: 3, ..quorum_of(2) });
    let unit = job.unit(0);
    let expected = "unit 1/1 is waiting for its first host, behind 1 unit; no host has joined";
    assert_why(&grid, Subject::Unit(job.unit(1)), expected);
    let host = grid.host();
    let replica = grid.lease_one(host).replica;
    let expected = "unit 1/0 needs a replica from another volunteer; no eligible host: 1 owned \
        by a volunteer who already got this unit";
    assert_why(&grid, Subject::Unit(unit), expected);
    let other = grid.host();
    let expected = "unit 1/0 needs a replica from another volunteer; 1 eligible host, but none \
        has asked for it yet";
    assert_why(&grid, Subject::Unit(unit), expected);
    let second = grid.lease_one(other).replica;
    assert_why(&grid, Subject::Unit(unit), "unit 1/0 is in progress on hosts 1 and 2");
    grid.report(other, second, host_error("disk full"));
    let why = grid.why(Subject::Unit(unit));
    assert!(
        why.starts_with("unit 1/0 will be retried in ")
            && why.ends_with("; last attempt: disk full"),
        "{why}"
    );
    grid.wait(Span::minutes(1));
    let third = grid.host();
    let last = grid.lease_one(third).replica;
    grid.succeed(host, replica, "42");
    grid.succeed(third, last, "42");
    let expected = "unit 1/0 is done: hosts 1 and 3 got the same result";
    assert_why(&grid, Subject::Unit(unit), expected);
    grid.assimilate();
    grid.take_aborts();
}

#[test]
fn why_explains_hosts_and_jobs() {
    let mut grid = Grid::new();
    let host = grid.host();
    let subject = Subject::Host(host);
    assert_why(&grid, subject, "host 1 gets no work: no job is open");
    let job = grid.job(2, quorum_of(2));
    grid.wait(Span::minutes(3));
    let expected = "host 1 will get work when it next asks (a paused or stopped worker does \
                    not ask); last seen 3 min ago";
    assert_why(&grid, subject, expected);
    let replicas = grid.lease(host, 2);
    assert_why(&grid, subject, "host 1 has work: 2 units assigned");
    for replica in replicas {
        grid.succeed(host, replica, "42");
    }
    let expected = "host 1 gets no work: all remaining units are running, need a different \
        volunteer, or await a retry";
    assert_why(&grid, subject, expected);
    let expected = "job 1 is running: of 2 units, 0 waiting for a host, 2 in progress, 0 ended";
    assert_why(&grid, Subject::Job(job), expected);
}

fn assert_why(grid: &Grid, subject: Subject, expected: &str) {
    assert_eq!(grid.query(&Query::Why(subject)), Answer::Why(expected.to_owned()));
}
