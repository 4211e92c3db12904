//! Disputes about a step program: bisection finds the first step on which two hosts differ, and
//! other hosts (judges) recompute that step.

use manyhands_core::api::command::{Outcome, ReplicaReport, Signed};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reported;
use manyhands_core::base::id::HostId;
use manyhands_core::base::key::Signature;
use manyhands_core::base::limits::{QUESTIONS_FROM, STEPS_MAX};
use manyhands_core::base::time::Span;
use manyhands_core::host::HostState;
use manyhands_core::host::lease::Replay;
use manyhands_core::internal::{CheckKind, StateMismatch};
use manyhands_core::job::policy::Policy;
use manyhands_core::query::Subject;
use manyhands_core::store::Store;
use manyhands_core::trust::bisect::Finding;
use manyhands_core::trust::statement::{Path, Proof};
use manyhands_core::unit::UnitState;
use manyhands_core::unit::replica::{Usage, Verdict};

use crate::scenarios::dispute_fixture::{
    DisputeFixture, STEPS, WRONG_FROM, replayed, step_success,
};
use crate::scenarios::grid::{CONFIDENCE, Grid, confidence_policy, host_error, success_with};

/// 1,000 steps take ten rounds, then two judges compute one step each. The unit is still audited.
#[test]
fn bisection_identifies_the_liar() {
    let mut fixture = DisputeFixture::start();
    let honest = fixture.honest;
    let liar = fixture.liar;
    assert_eq!(fixture.notified_hosts(), [honest, liar]);
    fixture.bisect();
    let mut judges = fixture.judges();
    judges.sort_unstable();
    assert_eq!(judges.len(), 2);
    for judge in &judges {
        let grant = fixture.replay_honestly(*judge);
        let from = grant.resume_from.expect("the last agreed state");
        let one_call = Replay { until_step: WRONG_FROM, keep_state: false };
        assert_eq!((from.step, grant.replay), (WRONG_FROM - 1, Some(one_call)));
    }
    let mut ended = fixture.ended();
    ended.judges.sort_unstable();
    assert_eq!(ended.findings, [Finding::NOT_REFUTED, Finding::Refuted]);
    assert_eq!((ended.hosts, ended.call, ended.judges), ([honest, liar], WRONG_FROM, judges));
    assert!(ended.rounds <= 10, "{} rounds", ended.rounds);
    let row = fixture.grid.host_row(liar);
    assert!(matches!(row.state, HostState::Suspended { until: Some(_), .. }), "{:?}", row.state);
    assert_eq!((row.epoch(), row.counters.invalid), (1, 1));

    assert_eq!(fixture.grid.unit_row(fixture.unit()).check(), CheckKind::Sample);
    let auditor = fixture.audit();
    assert!(auditor != honest && auditor != liar);
    let unit = fixture.grid.unit_row(fixture.unit());
    assert_eq!(unit.state, UnitState::Done { canonical: 0 });
    assert_eq!(unit.replicas.len(), 3, "three full replicas in total");
    for subject in [Subject::Host(liar), Subject::Unit(fixture.unit())] {
        let why = fixture.grid.why(subject);
        let finding = format!("host {liar} computed step {WRONG_FROM} of unit 1/0 incorrectly");
        assert!(why.contains(&finding), "{why}");
    }
}

/// No agreed step is computed twice: each round resumes from the state that the party uploaded.
#[test]
fn each_round_resumes_from_the_last_agreed_state() {
    let mut fixture = DisputeFixture::start();
    let mut calls = 0;
    while fixture.dispute().under_way.is_some_and(|it| it.draw_at.is_none()) {
        let agreed_at = fixture.dispute().under_way.unwrap().bisection.agreed_at;
        let grant = fixture.replay_honestly(fixture.honest);
        fixture.lie();
        let from = grant.resume_from.map_or(0, |state| state.step);
        assert_eq!(from, agreed_at);
        calls += grant.replay.unwrap().until_step - from;
    }
    assert!(calls <= STEPS, "{calls} calls of {STEPS}");
    fixture.judges();
}

/// An unresponsive party loses its vote and its trust, but keeps its other results. If it lied,
/// further replicas reveal that.
#[test]
fn unresponsive_party_loses_its_trust() {
    let mut fixture = DisputeFixture::start();
    let liar = fixture.liar;
    fixture.replay_honestly(fixture.honest);
    fixture.grid.wait(Span::minutes(10));
    assert_eq!(fixture.ended().findings, [Finding::NOT_REFUTED, Finding::TIMED_OUT]);
    let row = fixture.grid.host_row(liar);
    assert_eq!((row.state, row.epoch(), row.trust().compared), (HostState::Active, 0, 0));
    assert!(!fixture.grid.unit_row(fixture.unit()).replicas[1].has_vote());

    fixture.audit();
    let unit = fixture.grid.unit_row(fixture.unit());
    assert_eq!(unit.state, UnitState::Done { canonical: 0 });
    assert_eq!(unit.replicas[1].verdict(), Some(Verdict::Invalid));
    assert!(!fixture.grid.host_row(liar).is_active());
}

/// The replay ends with a different result than the host reported, which proves it wrong.
#[test]
fn party_that_contradicts_its_report_is_suspended() {
    let mut fixture = DisputeFixture::start();
    let liar = fixture.liar;
    let (grant, _) = fixture.question(liar);
    fixture.report(liar, grant, step_success("another lie"));
    fixture.replay_honestly(fixture.honest);
    assert_eq!(fixture.ended().findings, [Finding::NOT_REFUTED, Finding::Contradicted]);
    assert!(!fixture.grid.host_row(liar).is_active());
    fixture.audit();
}

#[test]
fn signed_contradiction_is_stored_as_evidence() {
    let mut grid = Grid::new();
    let hosts: Vec<HostId> = (0..12).map(|_| grid.trusted_host(50)).collect();
    let job = grid.job(1, confidence_policy());
    let manifest = grid.job_row(job).manifest;
    let report = |grid: &mut Grid, host, replica, outcome| {
        let proof = Proof { signature: Signature([3; 64]), path: Path::default() };
        let signed = Some(Box::new(Signed { manifest, proof }));
        grid.send_report(host, ReplicaReport { replica, outcome, signed, salt: None, logs: None })
    };
    let first = grid.lease_one(hosts[0]).replica;
    report(&mut grid, hosts[0], first, step_success("truth"));
    grid.wait(Span(1));
    let liar = grid.auditor(job.unit(0)).unwrap();
    let second = grid.lease_one(liar).replica;
    report(&mut grid, liar, second, step_success("lie"));
    let question = grid.lease_one(liar).replica;
    report(&mut grid, liar, question, step_success("another lie"));
    let evidence = grid.store.evidence(liar).unwrap().unwrap();
    let replicas = [evidence.first, evidence.second].map(|signed| signed.statement.replica);
    assert_eq!(replicas, [second, question]);
    grid.cancel(job);
    grid.wait(Span::hours(2));
    grid.take_aborts();
}

/// One of two judges is an accomplice. Two more judges are chosen, and it is suspended too.
#[test]
fn lying_judge_is_outvoted() {
    let mut fixture = DisputeFixture::start();
    fixture.bisect();
    let judges = fixture.judges();
    let (accomplice, other) = (judges[0], judges[1]);
    let (grant, replay) = fixture.question(accomplice);
    fixture.report(accomplice, grant, replayed(replay, WRONG_FROM, "lie"));
    fixture.replay_honestly(other);
    let more = fixture.judges();
    assert_eq!(more.len(), 2, "the lead must be two");
    for judge in more {
        fixture.replay_honestly(judge);
    }
    assert_eq!(fixture.ended().findings, [Finding::NOT_REFUTED, Finding::Refuted]);
    let row = fixture.grid.host_row(accomplice);
    assert!(matches!(row.state, HostState::Suspended { until: Some(_), .. }), "{:?}", row.state);
    fixture.audit();
}

#[test]
fn absent_judge_is_replaced_without_penalty() {
    let mut fixture = DisputeFixture::start();
    fixture.bisect();
    let judges = fixture.judges();
    fixture.replay_honestly(judges[0]);
    fixture.grid.wait(Span::minutes(10));
    let next = fixture.notified_hosts();
    assert_eq!(next.len(), 1);
    assert!(!judges.contains(&next[0]));
    assert_eq!(fixture.grid.host_row(judges[1]).trust().compared, 50);
    fixture.replay_honestly(next[0]);
    assert_eq!(fixture.ended().findings, [Finding::NOT_REFUTED, Finding::Refuted]);
    fixture.audit();
}

/// A party that shuts down cleanly is asked again, a limited number of times.
#[test]
fn aborted_replay_is_retried() {
    let mut fixture = DisputeFixture::start();
    let honest = fixture.honest;
    let (mut grant, _) = fixture.question(honest);
    fixture.notified_hosts();
    for outcome in [Outcome::Aborted, host_error("disk full"), Outcome::Aborted] {
        fixture.report(honest, grant, outcome);
        assert_eq!(fixture.notified_hosts(), [honest]);
        let old = std::mem::replace(&mut grant, fixture.question(honest).0).replica;
        let late = Reported::Refused(Refusal::LeaseExpired(old));
        assert_eq!(fixture.grid.report(honest, old, step_success("truth")), late);
    }
    fixture.report(honest, grant, Outcome::Aborted);
    fixture.lie();
    assert_eq!(fixture.ended().findings, [Finding::TIMED_OUT, Finding::NOT_REFUTED]);
    // Winning by default does not validate the liar's result: the audit is still pending.
    assert_eq!(fixture.grid.unit_row(fixture.unit()).check(), CheckKind::Sample);
    fixture.grid.cancel(fixture.job);
    fixture.grid.wait(Span::minutes(1));
}

/// A restart loses no response, and notifies the hosts whose responses are pending.
#[test]
fn dispute_survives_a_restart() {
    let mut fixture = DisputeFixture::start();
    while fixture.dispute().under_way.is_some_and(|it| it.draw_at.is_none()) {
        fixture.replay_honestly(fixture.honest);
        fixture.grid.restart();
        assert_eq!(fixture.notified_hosts(), [fixture.liar]);
        fixture.lie();
    }
    fixture.grid.restart();
    for judge in fixture.judges() {
        fixture.replay_honestly(judge);
        fixture.grid.restart();
    }
    assert_eq!(fixture.ended().call, WRONG_FROM);
    fixture.audit();
}

/// A dispute cannot stall a unit: after one replica's deadline, ordinary replicas decide.
#[test]
fn stalled_dispute_times_out() {
    let deadline_ms = Span::minutes(30);
    let policy = Policy { confidence: Some(CONFIDENCE), deadline_ms, ..Policy::default() };
    let mut fixture = DisputeFixture::start_with(policy);
    fixture.replay_honestly(fixture.honest);
    let (grant, _) = fixture.question(fixture.liar);
    assert_eq!(grant.hard_deadline_at, fixture.grid.now.plus(deadline_ms));
    for _ in 0..3 {
        fixture.grid.wait(Span::minutes(9));
        fixture.grid.renew(fixture.liar, grant.replica, None);
    }
    fixture.grid.wait(Span::minutes(3));
    fixture.grid.take_aborts();
    let ended = fixture.ended();
    assert!(ended.found_nothing() || ended.findings[1] == Finding::TIMED_OUT, "{ended:?}");
    assert!(fixture.dispute().under_way.is_none());
    let unit = fixture.grid.unit_row(fixture.unit());
    assert!(unit.audit().is_some(), "another replica is needed");
    fixture.grid.cancel(fixture.job);
    fixture.grid.wait(Span::minutes(1));
}

/// No dispute starts with a host that was not seen recently. Ordinary replicas decide instead.
#[test]
fn offline_host_is_not_drawn_into_a_dispute() {
    let mut grid = Grid::new();
    let hosts: Vec<HostId> = (0..12).map(|_| grid.trusted_host(50)).collect();
    let job = grid.job(1, confidence_policy());
    let first = grid.lease_one(hosts[0]).replica;
    grid.report(hosts[0], first, step_success("truth"));
    grid.wait(Span(1));
    let liar = grid.auditor(job.unit(0)).unwrap();
    let second = grid.lease_one(liar).replica;
    for _ in 0..8 {
        grid.wait(Span::minutes(9));
        grid.renew(liar, second, None);
    }
    grid.report(liar, second, step_success("lie"));
    assert_eq!(grid.store.dispute(job.unit(0)).unwrap(), None);
    assert!(grid.unit_row(job.unit(0)).audit().is_some());
    grid.cancel(job);
    grid.wait(Span::minutes(1));
}

#[test]
fn cancelled_job_ends_its_disputes() {
    let mut fixture = DisputeFixture::start();
    let (grant, _) = fixture.question(fixture.liar);
    fixture.grid.cancel(fixture.job);
    fixture.grid.wait(Span(1));
    assert_eq!(fixture.grid.take_aborts(), [(fixture.liar, vec![grant.replica])]);
    assert!(fixture.ended().found_nothing());
    assert_eq!(fixture.grid.host_row(fixture.liar).trust().compared, 50);
}

#[test]
fn invalid_replay_reports_are_refused() {
    let mut fixture = DisputeFixture::start();
    let honest = fixture.honest;
    let (grant, replay) = fixture.question(honest);
    let elsewhere = Replay { until_step: replay.until_step + 1, ..replay };
    let refused = fixture.grid.report(honest, grant.replica, replayed(elsewhere, 0, "truth"));
    assert_eq!(refused, Reported::Refused(StateMismatch(grant.replica)));
    let other_host = fixture.liar;
    let refused = fixture.grid.report(other_host, grant.replica, step_success("truth"));
    let wrong_host = Refusal::WrongHost { replica: grant.replica, host: other_host };
    assert_eq!(refused, Reported::Refused(wrong_host));
    let usage = Usage { steps: STEPS_MAX + 1, ..Usage::default() };
    let reply = fixture.grid.report(honest, grant.replica, success_with("truth", usage));
    let field = "usage.steps";
    let value = STEPS_MAX + 1;
    let min = 0;
    let max = STEPS_MAX;
    let too_many = Refusal::OutOfBounds { field, value, min, max };
    assert_eq!(reply, Reported::Refused(too_many));
    // The correct report is still accepted, and repeating it is harmless.
    let truth = replayed(replay, u64::MAX, "truth");
    fixture.report(honest, grant, truth.clone());
    assert_eq!(fixture.grid.report(honest, grant.replica, truth), Reported::Duplicate);
    let unasked = fixture.unit().replica(QUESTIONS_FROM + 99);
    let unknown = Reported::Refused(Refusal::UnknownLease(unasked));
    assert_eq!(fixture.grid.report(honest, unasked, step_success("truth")), unknown);
    fixture.grid.cancel(fixture.job);
    fixture.grid.wait(Span(1));
}
