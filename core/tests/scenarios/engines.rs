//! `why` and the receipt identify a WebAssembly engine that computes wrongly on several hosts.

use std::sync::Arc;

use manyhands_core::query::{Answer, BrokenEngine, Disputes, Query, Subject};
use manyhands_core::store::{Store, Write};
use manyhands_core::unit::dispute::{Dispute, Ended};

use crate::scenarios::dispute_fixture::DisputeFixture;
use crate::scenarios::grid::quorum_of;

/// Two volunteers' hosts share an engine, and are both refuted by hosts with a different one.
#[test]
fn engine_shared_by_refuted_hosts_is_reported() {
    let mut fixture = DisputeFixture::start();
    let liar = fixture.liar;
    fixture.bisect();
    for judge in fixture.judges() {
        fixture.replay_honestly(judge);
    }
    let by_judges = fixture.ended();
    let other = fixture.grid.trusted_host(50);
    let elsewhere = Dispute {
        ended: vec![Ended { hosts: [fixture.honest, other], ..by_judges }],
        ..Dispute::new(fixture.job.unit(1))
    };
    fixture.grid.store.apply(vec![Write::PutDispute(Box::new(elsewhere))]).unwrap();
    let blames_engine =
        |fixture: &DisputeFixture| fixture.grid.why(Subject::Host(liar)).contains("faulty");
    assert!(!blames_engine(&fixture), "the judges use the same engine");
    for host in [liar, other] {
        let mut row = fixture.grid.host_row(host);
        Arc::make_mut(&mut row.capabilities).isa = "aarch64".to_owned();
        fixture.grid.store.apply(vec![Write::PutHost(Box::new(row))]).unwrap();
    }
    let engine = format!("version 0.1.0 on aarch64 may be faulty: hosts {liar} and {other} used");
    for subject in [Subject::Host(liar), Subject::Job(fixture.job)] {
        let why = fixture.grid.why(subject);
        assert!(why.contains(&engine), "{why}");
    }
    let Answer::Receipt(receipt) = fixture.grid.query(&Query::Receipt(fixture.job)) else {
        panic!("no receipt")
    };
    let broken = BrokenEngine {
        engine: "0.1.0".to_owned(),
        isa: "aarch64".to_owned(),
        hosts: vec![liar, other],
    };
    assert_eq!(receipt.disputes, Disputes { settled: 2, found_wrong: 2, broken: vec![broken] });
    let line = receipt.to_string();
    let settled = "; 2 disputes settled, 2 proved a host wrong; worker version ";
    assert!(line.contains(settled) && line.contains(&engine), "{line}");
}

#[test]
fn disputes_are_counted_per_job() {
    let mut fixture = DisputeFixture::start();
    fixture.bisect();
    for judge in fixture.judges() {
        fixture.replay_honestly(judge);
    }
    let [before, job] = [fixture.job, fixture.grid.job(5, quorum_of(2))];
    let disputes_of =
        |fixture: &DisputeFixture, job| Disputes::load(&fixture.grid.store, job).unwrap();
    let one = Disputes { settled: 1, found_wrong: 1, broken: Vec::new() };
    assert_eq!(
        (disputes_of(&fixture, before), disputes_of(&fixture, job)),
        (one, Disputes::default())
    );
    assert!(!fixture.grid.why(Subject::Job(job)).contains("dispute"));
    let why = fixture.grid.why(Subject::Job(before));
    assert!(why.contains("; 1 dispute settled, 1 proved"));
}
