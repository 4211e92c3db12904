//! Holding and releasing a job, and changing its priority and deadline.

use manyhands_core::account::quota::Change;
use manyhands_core::api::command::{Adjust, Allot, Command};
use manyhands_core::api::effect::Effect;
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Idle, Renewed, Reply};
use manyhands_core::base::id::JobId;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::job::JobState;
use manyhands_core::job::policy::Policy;

use crate::grid::{Grid, SCIENTIST, confident, quorum_of, success};
use crate::quarrel::Quarrel;
use crate::reopening::everybody_answers;

fn unchanged(job: JobId) -> Adjust {
    Adjust { job, by: SCIENTIST, is_held: None, priority: None, deadline_ms: None }
}

fn adjust(grid: &mut Grid, adjust: Adjust) {
    assert_eq!(grid.tell(Command::Adjust(adjust)), Reply::Adjusted);
}

fn set_held(grid: &mut Grid, job: JobId, is_held: bool) {
    adjust(grid, Adjust { is_held: Some(is_held), ..unchanged(job) });
}

#[test]
fn held_job_accepts_running_replicas_and_hands_out_nothing() {
    let mut grid = Grid::new();
    let (job, host, other) = (grid.job(3, quorum_of(2)), grid.host(), grid.host());
    let running = grid.lease_one(host).replica;
    set_held(&mut grid, job, true);
    assert!(grid.take_effects().contains(&Effect::CallBack { host, replicas: vec![running] }));
    grid.restart();
    assert!(matches!(grid.renew(host, running, None), Renewed::Until(_)));
    grid.answer(host, running, "truth");
    grid.wait(Span::hours(30 * 24));
    assert_eq!(grid.request(other, 9).idle, Some(Idle::Held));

    grid.take_effects();
    set_held(&mut grid, job, false);
    assert!(grid.take_effects().contains(&Effect::WorkReady { job, count: 6 }));
    everybody_answers(&mut grid, &[host, other], &success("truth"));
    grid.assimilate();
    let row = grid.job_row(job);
    assert_eq!((row.state, row.tally.leased), (JobState::Finished, 6));
}

#[test]
fn audit_waits_for_the_release() {
    for auditor_asks in [false, true] {
        let mut grid = Grid::new();
        let hosts = [(); 12].map(|()| grid.host_of_standing(50));
        let job = grid.job(1, confident());
        everybody_answers(&mut grid, &hosts[..1], &success("truth"));
        grid.wait(Span(1));
        let turn = |grid: &Grid| grid.unit_row(job.unit(0)).turn.unwrap();
        let drawn = turn(&grid);
        set_held(&mut grid, job, true);
        if auditor_asks {
            assert_eq!(grid.lease(drawn.host.unwrap(), 1), []);
            assert_eq!(turn(&grid).host, None);
        }
        grid.wait(Span::hours(5));
        assert_eq!((turn(&grid).host, turn(&grid).draws), (None, drawn.draws));

        set_held(&mut grid, job, false);
        hosts.iter().for_each(|host| assert_eq!(grid.lease(*host, 1), []));
        grid.wait(Span::minutes(5));
        let auditor = turn(&grid).host.unwrap();
        everybody_answers(&mut grid, &[auditor], &success("truth"));
        grid.assimilate();
        grid.wait(Span(1));
        assert_eq!(grid.job_row(job).state, JobState::Finished);
    }
}

#[test]
fn dispute_is_settled_during_a_hold() {
    let mut quarrel = Quarrel::begin();
    set_held(&mut quarrel.grid, quarrel.job, true);
    quarrel.bisect();
    for judge in quarrel.judges() {
        quarrel.answer_truly(judge);
    }
    quarrel.grid.wait(Span::hours(1));
    assert!(quarrel.grid.host_row(quarrel.liar).standing.life > 0);
    assert!(quarrel.grid.host_row(quarrel.honest).has_standing(50));
}

#[test]
fn held_job_counts_against_the_unit_quota_only_while_it_runs() {
    let mut grid = Grid::new();
    let changes = vec![Change::UnitsMax(Some(1))];
    grid.tell(Command::Allot(Allot { scientist: SCIENTIST, changes }));
    let (held, host) = (grid.job(2, quorum_of(2)), grid.host());
    let running = grid.lease_one(host).replica;
    set_held(&mut grid, held, true);
    let urgent = grid.job(2, quorum_of(2));
    assert_eq!(grid.lease(host, 1), []);
    grid.answer(host, running, "truth");
    assert_eq!(grid.lease_one(host).replica.unit.job, urgent);
}

#[test]
fn new_priority_reorders_jobs() {
    let mut grid = Grid::new();
    let first = grid.job(9, Policy { priority: 5, ..quorum_of(1) });
    let (second, host) = (grid.job(9, quorum_of(1)), grid.host());
    assert_eq!(grid.lease_one(host).replica.unit.job, first);
    adjust(&mut grid, Adjust { priority: Some(6), ..unchanged(second) });
    assert_eq!([(); 2].map(|()| grid.lease_one(host).replica.unit.job), [second; 2]);
}

#[test]
fn new_deadline_extends_running_leases_and_never_shortens_them() {
    let mut grid = Grid::new();
    let job = grid.job(2, Policy { deadline_ms: Span::hours(1), ..quorum_of(1) });
    let (host, start) = (grid.host(), grid.now);
    grid.lease_one(host);
    grid.wait(Span::minutes(1));
    grid.restart();
    for deadline in [Span::hours(3), Span::minutes(5)] {
        adjust(&mut grid, Adjust { deadline_ms: Some(deadline), ..unchanged(job) });
        assert_eq!(grid.host_row(host).leases[0].hard_deadline_at, start.plus(Span::hours(3)));
    }
    assert_eq!(grid.lease_one(host).hard_deadline_at, grid.now.plus(Span::minutes(5)));
}

#[test]
fn invalid_adjustments_are_refused() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(1));
    let hold = Adjust { is_held: Some(true), ..unchanged(job) };
    let foreign = grid.tell(Command::Adjust(Adjust { by: Key([8; 32]), ..hold }));
    assert_eq!(foreign, Reply::Refused(Refusal::NotSubmitter(job)));
    let short = grid.tell(Command::Adjust(Adjust { deadline_ms: Some(Span(1)), ..hold }));
    assert!(matches!(short, Reply::Refused(Refusal::OutOfBounds { .. })));
    adjust(&mut grid, hold);
    grid.cancel(job);
    assert_eq!(grid.job_row(job).held_at, None);
    assert_eq!(grid.tell(Command::Adjust(hold)), Reply::Refused(Refusal::Ended(job)));
    adjust(&mut grid, Adjust { priority: Some(1), ..unchanged(job) });
}
