//! Pardoning a suspended host: it returns to probation, and regains credit for confirmed results.

use manyhands_core::api::command::{Command, Pardon};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Idle, Reply};
use manyhands_core::base::id::HostId;
use manyhands_core::base::limits::REASON_BYTES_MAX;
use manyhands_core::base::time::Span;
use manyhands_core::credit::MicroCredits;
use manyhands_core::host::{Decided, HostState};
use manyhands_core::query::Subject;
use manyhands_core::trust::Plan;

use crate::scenarios::grid::{CONFIDENCE, Grid, confidence_policy, quorum_of};

fn pardon(grid: &mut Grid, host: HostId, reason: &str) -> Reply {
    grid.send(Command::Pardon(Pardon { host, reason: reason.to_owned() }))
}

/// Gets a host suspended with three different wrong results, as faulty memory would.
pub(crate) fn suspend(grid: &mut Grid, host: HostId, others: [HostId; 2]) {
    for text in ["x", "y", "z"] {
        grid.job(1, quorum_of(2));
        grid.compute(host, text);
        for other in others {
            grid.compute(other, "truth");
        }
        assert_eq!(grid.assimilate().len(), 1);
    }
    assert!(matches!(grid.host_row(host).state, HostState::Suspended { until: Some(_), .. }));
}

/// The suspension reopens two units. One is confirmed before the pardon and one after it. Both earn
/// their credit again; the wrong results do not.
#[test]
fn pardon_restores_credit_for_confirmed_results() {
    let mut grid = Grid::new();
    let [alice, bob, carol, dave] = std::array::from_fn(|_| grid.host());
    let before = grid.job(2, quorum_of(2));
    for host in [alice, bob] {
        grid.compute_up_to(host, 2, "truth");
    }
    assert_eq!(grid.assimilate().len(), 2);
    let earned = grid.host_row(alice).credit;
    assert!(earned > MicroCredits(0));
    suspend(&mut grid, alice, [bob, carol]);
    grid.wait(Span(0));
    assert_eq!(grid.host_row(alice).credit, MicroCredits(0));
    grid.compute(carol, "truth");
    assert_eq!(grid.host_row(alice).credit, MicroCredits(0), "not pardoned yet");

    assert_eq!(pardon(&mut grid, alice, "memory replaced"), Reply::Pardoned);
    grid.wait(Span(0));
    let half = MicroCredits(earned.0 / 2);
    assert_eq!(grid.host_row(alice).credit, half);
    grid.compute(dave, "truth");
    assert_eq!(grid.host_row(alice).credit, earned);
    assert_eq!(grid.assimilate(), [before.unit(0), before.unit(1)]);

    let row = grid.host_row(alice);
    assert_eq!((row.state, row.trust().compared), (HostState::Active, 0));
    assert_eq!((row.epoch(), row.trust().pardoned), (1, 1));
    let pardoned = Decided { at: grid.now, reason: "memory replaced".to_owned() };
    assert_eq!(row.pardoned.as_deref(), Some(&pardoned));
    grid.restart();
    grid.wait(Span(0));
    assert_eq!(grid.host_row(alice).credit, earned, "no result is paid twice");
}

/// A cancelled job is not recomputed, so its results cannot be confirmed.
#[test]
fn pardon_restores_no_credit_for_a_cancelled_job() {
    let mut grid = Grid::new();
    let [alice, bob, carol] = std::array::from_fn(|_| grid.host());
    let job = grid.job(2, quorum_of(2));
    for host in [alice, bob] {
        grid.compute(host, "truth");
    }
    assert_eq!(grid.assimilate().len(), 1);
    grid.cancel(job);
    grid.wait(Span(0));
    suspend(&mut grid, alice, [bob, carol]);
    grid.wait(Span(0));
    pardon(&mut grid, alice, "it was the judge");
    grid.wait(Span(0));
    assert_eq!(grid.host_row(alice).credit, MicroCredits(0));
}

/// The host must earn trust again, and its next suspension is as short as a first one.
#[test]
fn pardoned_host_is_on_probation() {
    let plan = Plan::new(&CONFIDENCE);
    let mut grid = Grid::new();
    let alice = grid.trusted_host(plan.probation);
    for _ in 0..plan.trusted_parties_min() {
        grid.trusted_host(plan.probation);
    }
    let [bob, carol] = [grid.host(), grid.host()];
    suspend(&mut grid, alice, [bob, carol]);
    pardon(&mut grid, alice, "memory replaced");
    assert_eq!(
        grid.why(Subject::Host(alice)),
        format!(
            "host {alice} gets no work: no job is open; it was pardoned 0 ms ago: memory replaced"
        )
    );
    let job = grid.job(5, confidence_policy());
    assert_eq!(grid.request(alice, 1).idle, Some(Idle::OnProbation));
    grid.cancel(job);
    suspend(&mut grid, alice, [bob, carol]);
    let HostState::Suspended { suspended_at, until, .. } = grid.host_row(alice).state else {
        panic!("expected a suspension")
    };
    assert_eq!(until, Some(suspended_at.plus(Span::hours(24))));
}

/// Only the operator can lift a ban for collusion. The old result does not trigger another ban.
#[test]
fn banned_host_can_be_pardoned() {
    let mut grid = Grid::new();
    let [alice, mallory, bob, carol, dave] = std::array::from_fn(|_| grid.host());
    let job = grid.job(1, quorum_of(3));
    for (host, text) in [(alice, "odd"), (mallory, "odd"), (bob, "x"), (carol, "x"), (dave, "x")] {
        grid.compute(host, text);
    }
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    assert!(matches!(grid.host_row(alice).state, HostState::Suspended { until: None, .. }));
    assert_eq!(pardon(&mut grid, alice, "a broken engine"), Reply::Pardoned);
    grid.wait(Span(0));
    let row = grid.host_row(alice);
    assert_eq!((row.state, row.credit), (HostState::Active, MicroCredits(0)));
    assert!(!grid.host_row(mallory).is_active());
}

#[test]
fn invalid_pardon_is_refused() {
    let mut grid = Grid::new();
    let [alice, bob, carol] = std::array::from_fn(|_| grid.host());
    let unknown = HostId(99);
    let refused = pardon(&mut grid, unknown, "why not");
    assert_eq!(refused, Reply::Refused(Refusal::UnknownHost(unknown)));
    let refused = pardon(&mut grid, alice, "why not");
    assert_eq!(refused, Reply::Refused(Refusal::NotSuspended(alice)));
    let expected = "host 1 is neither suspended nor revoked, so it needs no pardon";
    assert_eq!(Refusal::NotSuspended(alice).to_string(), expected);
    suspend(&mut grid, alice, [bob, carol]);
    let text = Refusal::Text { field: "reason", max: REASON_BYTES_MAX };
    for reason in ["", "two\nlines", &"x".repeat(REASON_BYTES_MAX + 1)] {
        assert_eq!(pardon(&mut grid, alice, reason), Reply::Refused(text.clone()));
    }
}
