//! Erasing a host at its owner's request removes personal data, but keeps what verification needs.

use std::sync::Arc;

use manyhands_core::account::invite::Role;
use manyhands_core::api::command::{
    Command, Enrol, Forget, Pardon, Renew, Renewal, ReplicaReport, Report,
};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::{HostId, ReplicaId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::host::{FORGOTTEN, Host, HostState};
use manyhands_core::internal::CloseStreamEffect;
use manyhands_core::query::{Answer, Query, Subject};
use manyhands_core::store::Store as _;
use manyhands_core::trust::bisect::Finding;

use crate::scenarios::audits::trusted_hosts;
use crate::scenarios::dispute_fixture::{DisputeFixture, WRONG_FROM, replayed};
use crate::scenarios::grid::{Grid, capabilities, confidence_policy, quorum_of, success};

fn forget(grid: &mut Grid, host: HostId) -> Reply {
    let key = grid.host_row(host).key;
    grid.send(Command::Forget(Forget { key }))
}

fn forgotten(host: HostId) -> Reply {
    Reply::Forgotten { host, is_new: true }
}

/// Every command that concerns `host` and its former lease on `replica`.
fn host_commands(grid: &Grid, host: HostId, replica: ReplicaId) -> Vec<Command> {
    let renewals = vec![Renewal { replica, progress_ppm: 7, checkpoint: None }];
    let reports = vec![ReplicaReport::unsigned(replica, success("truth"))];
    let Host { key, .. } = grid.host_row(host);
    let nickname = "back".to_owned();
    let block = None;
    let enrol = Enrol {
        key,
        nickname,
        block,
        capabilities: capabilities(),
        token: None,
        copied_from: None,
    };
    vec![
        grid.request_command(host, 1),
        Command::Renew(Renew { host, renewals }),
        Command::Report(Report { host, reports }),
        Command::Enrol(enrol),
        Command::Pardon(Pardon { host, reason: "come back".to_owned() }),
    ]
}

/// Its units are reassigned immediately without penalty, and all its commands are refused.
#[test]
fn erased_host_loses_its_leases_and_is_refused() {
    let mut grid = Grid::new();
    let [alice, bob] = [grid.host(), grid.host()];
    grid.job(2, quorum_of(1));
    let held = grid.lease_one(alice).replica;
    grid.take_effects();
    assert_eq!(forget(&mut grid, alice), forgotten(alice));
    assert!(grid.take_effects().contains(&CloseStreamEffect { host: alice }));
    grid.wait(Span(0));
    assert_eq!(grid.take_aborts(), [(alice, vec![held])]);
    let row = grid.host_row(alice);
    assert_eq!((row.leases.len(), row.counters.expired), (0, 0));

    let refused = Reply::Refused(Refusal::HostForgotten(alice));
    for command in host_commands(&grid, alice, held) {
        assert_eq!(grid.send(command), refused);
    }
    let others: Vec<_> = grid.lease(bob, 9).iter().map(|replica| replica.unit).collect();
    assert!(others.len() == 2 && others.contains(&held.unit), "{others:?}");
}

/// The name, hardware, network and times are removed. The id and the key remain.
#[test]
fn erasure_removes_personal_data() {
    let mut grid = Grid::new();
    let alice = grid.host();
    let before = grid.host_row(alice);
    grid.wait(Span::hours(1));
    assert_eq!(forget(&mut grid, alice), forgotten(alice));
    let now = grid.now;
    let row = grid.host_row(alice);
    assert_eq!((row.nickname.as_str(), row.shown_name()), ("", FORGOTTEN));
    let mut left = capabilities();
    (left.slots, left.memory_bytes) = (0, 0);
    left.profiles.clear();
    left.os.clear();
    (left.applies_raised_limits, left.supports_confidential) = (false, false);
    let bare = Host {
        nickname: String::new(),
        capabilities: Arc::new(left),
        enrolled_at: Timestamp(0),
        seen_at: Timestamp(0),
        forgotten_at: Some(now),
        ..before
    };
    assert_eq!(row, bare);
    let why = format!("host {alice} gets no work: it was erased at its owner's request");
    assert_eq!(grid.why(Subject::Host(alice)), why);
}

#[test]
fn erasure_is_idempotent() {
    let mut grid = Grid::new();
    let alice = grid.host();
    assert_eq!(forget(&mut grid, alice), forgotten(alice));
    grid.take_effects();
    grid.wait(Span::hours(1));
    let before = grid.store.clone();
    assert_eq!(forget(&mut grid, alice), Reply::Forgotten { host: alice, is_new: false });
    assert!(grid.store == before);
    assert_eq!(grid.take_effects(), []);
}

#[test]
fn erasing_an_unknown_key_is_refused() {
    let mut grid = Grid::new();
    let key = Key([99; 32]);
    let reply = grid.send(Command::Forget(Forget { key }));
    assert_eq!(reply, Reply::Refused(Refusal::NeverEnrolled(key)));
}

/// The result still counts toward the quorum, earns credit, and uses up its volunteer's vote.
#[test]
fn results_of_an_erased_host_still_count() {
    let mut grid = Grid::new();
    let [alice, twin] = [grid.volunteer_host("ada"), grid.volunteer_host("ada")];
    let bob = grid.host();
    let job = grid.job(1, quorum_of(2));
    grid.compute(alice, "truth");
    forget(&mut grid, alice);
    assert!(grid.lease(twin, 1).is_empty(), "the same volunteer");
    grid.compute(bob, "truth");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    let row = grid.host_row(alice);
    assert_eq!((row.counters.valid, row.credit), (1, grid.host_row(bob).credit));
    let Answer::Receipt(receipt) = grid.query(&Query::Receipt(job)) else { panic!("no receipt") };
    assert_eq!((receipt.contributors().len(), receipt.volunteers), (2, 2));
    assert_eq!(receipt.isas, ["x86_64".to_owned()].into());
}

/// If a host is caught after its erasure, the units that it voted on are still recomputed.
#[test]
fn erased_host_can_still_be_caught() {
    let mut grid = Grid::new();
    let [liar, other] = [grid.host(), grid.host()];
    let others: [HostId; 4] = std::array::from_fn(|_| grid.host());
    let vouched = grid.job(1, quorum_of(2));
    for host in [liar, other] {
        grid.compute(host, "truth");
    }
    assert_eq!(grid.assimilate(), [vouched.unit(0)]);
    grid.job(3, quorum_of(2));
    for lease in grid.lease(liar, 3) {
        grid.succeed(liar, lease, &format!("lie {lease}"));
    }
    forget(&mut grid, liar);
    for host in &others[..2] {
        grid.compute_up_to(*host, 3, "truth");
    }
    assert_eq!(grid.assimilate().len(), 3);
    let row = grid.host_row(liar);
    assert!(row.is_suspended() && row.is_forgotten(), "{row:?}");
    assert_eq!(row.epoch(), 1);
    grid.wait(Span(0));
    let again = grid.lease_one(others[2]).replica;
    assert_eq!(again.unit, vouched.unit(0), "the unit is recomputed");
    grid.succeed(others[2], again, "truth");
    assert_eq!(grid.assimilate(), [vouched.unit(0)]);
}

/// Erasure does not lift a suspension, and the end of the suspension does not reactivate the host.
#[test]
fn erasure_and_suspension_are_independent() {
    let mut grid = Grid::new();
    let [liar, bob, carol] = [grid.host(), grid.host(), grid.host()];
    for text in ["x", "y", "z"] {
        grid.job(1, quorum_of(2));
        for (host, text) in [(liar, text), (bob, "truth"), (carol, "truth")] {
            grid.compute(host, text);
        }
        assert_eq!(grid.assimilate().len(), 1);
    }
    let before = grid.host_row(liar);
    assert!(matches!(before.state, HostState::Suspended { until: Some(_), .. }));
    forget(&mut grid, liar);
    let row = grid.host_row(liar);
    assert_eq!(
        (row.state, row.trust(), row.counters),
        (before.state, before.trust(), before.counters)
    );
    grid.wait(Span::hours(24 * 365));
    let row = grid.host_row(liar);
    assert!(!row.is_suspended() && !row.is_active());
    let request = grid.request_command(liar, 1);
    assert_eq!(grid.send(request), Reply::Refused(Refusal::HostForgotten(liar)));
}

/// Invites that contain the name are deleted too.
#[test]
fn volunteer_name_is_erased_with_the_last_host() {
    let mut grid = Grid::new();
    let [first, second] = [grid.volunteer_host("ada"), grid.volunteer_host("ada")];
    let left = grid.invite(Role::Host { volunteer: Some("ada".to_owned()) }, 5);
    let other = grid.invite(Role::Host { volunteer: Some("grace".to_owned()) }, 1);
    let volunteer = grid.host_row(first).volunteer;
    forget(&mut grid, first);
    let row = grid.store.volunteer(volunteer).unwrap().unwrap();
    assert_eq!(row.name.as_deref(), Some("ada"), "one host remains");
    assert!(grid.store.invite(&left).unwrap().is_some());

    forget(&mut grid, second);
    let row = grid.store.volunteer(volunteer).unwrap().unwrap();
    assert_eq!((row.name, row.joined_at), (None, Timestamp(0)));
    assert_eq!(grid.store.volunteer_by_name("ada").unwrap(), None);
    let enrol = grid.enrolment(Some(left));
    assert_eq!(grid.send(Command::Enrol(enrol)), Reply::Refused(Refusal::UnknownInvite));
    let enrol = grid.enrolment(Some(other));
    grid.enrol(enrol);
}

#[test]
fn erased_auditor_is_replaced_immediately() {
    let mut grid = Grid::new();
    let hosts = trusted_hosts(&mut grid);
    grid.job(1, confidence_policy());
    let lease = grid.compute(hosts[0], "42");
    grid.wait(Span(0));
    let auditor = |grid: &Grid| grid.auditor(lease.unit);
    let gone = auditor(&grid).expect("every result is audited");
    forget(&mut grid, gone);
    grid.wait(Span(0));
    let next = auditor(&grid).expect("other hosts are available");
    assert_ne!(next, gone);
    assert_eq!(grid.lease_one(next).replica.unit, lease.unit);
}

#[test]
fn erased_party_counts_as_unresponsive_immediately() {
    let mut fixture = DisputeFixture::start();
    let liar = fixture.liar;
    forget(&mut fixture.grid, liar);
    fixture.replay_honestly(fixture.honest);
    assert_eq!(fixture.ended().findings, [Finding::NOT_REFUTED, Finding::TIMED_OUT]);
    assert!(!fixture.grid.unit_row(fixture.unit()).replicas[1].has_vote());
    fixture.audit();
    assert!(fixture.grid.host_row(liar).is_suspended(), "the audit exposed the lie");
}

#[test]
fn erased_judge_who_lied_is_still_suspended() {
    let mut fixture = DisputeFixture::start();
    fixture.bisect();
    let judges = fixture.judges();
    let (accomplice, other) = (judges[0], judges[1]);
    let (grant, replay) = fixture.question(accomplice);
    fixture.report(accomplice, grant, replayed(replay, WRONG_FROM, "lie"));
    forget(&mut fixture.grid, accomplice);
    fixture.replay_honestly(other);
    for judge in fixture.judges() {
        fixture.replay_honestly(judge);
    }
    let row = fixture.grid.host_row(accomplice);
    assert!(row.is_suspended() && row.is_forgotten(), "{row:?}");
    assert_eq!(row.epoch(), 1);
    fixture.audit();
}
