//! Recomputing done units whose outputs were lost.

use manyhands_core::api::command::{Command, Delete};
use manyhands_core::base::id::{HostId, UnitId};
use manyhands_core::base::time::Span;
use manyhands_core::job::JobState;
use manyhands_core::store::{Store as _, Write};
use manyhands_core::unit::replica::ReplicaState;

use crate::scenarios::attempts::vote;
use crate::scenarios::grid::{Grid, SCIENTIST, host_error, quorum_of};

/// A finished job with one unit, which both hosts voted on and which is queued for repair.
fn job_with_lost_output() -> (Grid, UnitId, [HostId; 2]) {
    let mut grid = Grid::new();
    let unit = grid.job(1, quorum_of(2)).unit(0);
    let hosts = [grid.host(), grid.host()];
    hosts.into_iter().for_each(|host| vote(&mut grid, host, "42"));
    grid.assimilate();
    grid.send(Command::Repair(vec![unit]));
    (grid, unit, hosts)
}

#[test]
fn one_voter_recomputes_and_the_job_stays_finished() {
    let (mut grid, unit, [ada, bob]) = job_with_lost_output();
    let job = grid.job_row(unit.job);
    let canonical = grid.unit_row(unit).canonical().cloned();
    let replica = grid.lease_one(ada).replica;
    grid.send(Command::Repair(vec![unit]));
    assert_eq!(grid.lease(bob, 1), []);
    grid.succeed(ada, replica, "42");
    let after = grid.job_row(unit.job);
    assert_eq!((after.state, after.ended_at), (JobState::Finished, job.ended_at));
    assert_eq!(grid.unit_row(unit).canonical().cloned(), canonical);
    assert_eq!(grid.unit_row(unit).voters().count(), 2);
    assert_eq!(grid.host_row(ada).trust(), grid.host_row(bob).trust());
    assert_eq!(grid.lease(bob, 1), []);
}

#[test]
fn different_result_is_discarded_and_the_next_host_is_asked() {
    let (mut grid, unit, [ada, bob]) = job_with_lost_output();
    let canonical = grid.unit_row(unit).canonical().cloned();
    vote(&mut grid, ada, "41");
    assert_eq!(grid.unit_row(unit).canonical().cloned(), canonical);
    grid.send(Command::Repair(vec![unit]));
    assert_eq!(grid.lease(ada, 1), []);
    assert_eq!(grid.lease(bob, 1).len(), 1);
}

#[test]
fn host_that_failed_tries_again_later() {
    let (mut grid, unit, [ada, _]) = job_with_lost_output();
    let replica = grid.lease_one(ada).replica;
    grid.report(ada, replica, host_error("the disk is full"));
    grid.send(Command::Repair(vec![unit]));
    assert_eq!(grid.lease(ada, 1), []);
    grid.wait(Span::minutes(1));
    assert_eq!(grid.lease(ada, 1).len(), 1);
}

#[test]
fn damaged_inline_output_is_replaced() {
    let (mut grid, unit, [ada, _]) = job_with_lost_output();
    let mut row = grid.unit_row(unit);
    let ReplicaState::Success { outputs, .. } = &mut row.replicas[0].state else { panic!() };
    outputs[0].inline = Some(b"43".to_vec());
    assert!(!row.canonical().unwrap().has_intact_outputs());
    grid.store.apply(vec![Write::PutUnit(row)]).unwrap();
    vote(&mut grid, ada, "42");
    let row = grid.unit_row(unit);
    assert_eq!(row.canonical().unwrap().outputs()[0].inline.as_deref(), Some(&b"42"[..]));
}

#[test]
fn deleted_job_is_not_repaired() {
    let (mut grid, unit, [ada, _]) = job_with_lost_output();
    grid.send(Command::Delete(Delete { job: unit.job, by: SCIENTIST }));
    assert_eq!(grid.lease(ada, 1), []);
}
