//! Many departed hosts must not hide the remaining ones. Closed browser tabs and pilots
//! (short-lived workers that run as batch jobs) leave such hosts behind.

use manyhands_core::api::command::Command;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::HostId;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::host::Host;
use manyhands_core::internal::{
    ConnectCommand, DisconnectCommand, ForecastCommand, ForecastReply, HostListReply, WaitForHosts,
};
use manyhands_core::query::{self, Answer, Subject};
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_core::store::{Store as _, Write};
use manyhands_core::trust::Plan;

use crate::scenarios::grid::{CONFIDENCE, Grid, confidence_policy, quorum_of};

/// Stores `count` clones of a host, as if they had joined and left.
fn add_departed_hosts(grid: &mut Grid, template: HostId, count: u64) {
    let model = grid.host_row(template);
    let last = grid.store.last_ids().unwrap().host;
    let copy = |id: u64| Host {
        id: HostId(id),
        key: Key(Digest::of(&id.to_le_bytes()).0),
        ..model.clone()
    };
    let writes = (last + 1..=last + count).map(|id| Write::PutHost(Box::new(copy(id))));
    grid.store.apply(writes.collect()).unwrap();
    grid.restart();
}

fn connect(grid: &mut Grid, host: HostId) -> HostId {
    grid.send(ConnectCommand(Presence { host, slots: 1, gives_back: false, cores: 1 }));
    host
}

fn why(grid: &mut Grid, subject: Subject) -> String {
    let HostListReply(roster) = grid.send(Command::LIST_HOSTS) else { panic!() };
    match query::explain(&grid.store, subject, Some(&roster), grid.now).unwrap() {
        Answer::Why(sentence) => sentence,
        other => panic!("{other:?}"),
    }
}

#[test]
fn workers_that_join_after_closed_tabs_are_counted() {
    let mut grid = Grid::new();
    let tab = grid.tab();
    add_departed_hosts(&mut grid, tab, 10_500);
    let workers = [(); 3].map(|()| grid.host());
    let job = grid.job(1, confidence_policy());
    let ForecastReply(forecast) = grid.send(ForecastCommand(job)) else { panic!() };
    assert_eq!(forecast.waits, Some(WaitForHosts { able: 3, resting: 0, away: 3 }));
    assert!(grid.why(Subject::Unit(job.unit(0))).contains("; 3 eligible hosts"));
    assert!(why(&mut grid, Subject::Unit(job.unit(0))).ends_with("but none is connected"));

    connect(&mut grid, workers[2]);
    let open_to_tabs = grid.job(1, quorum_of(2));
    assert!(why(&mut grid, Subject::Unit(open_to_tabs.unit(0))).contains("; 1 eligible host"));
}

#[test]
fn long_term_host_ranks_before_finished_pilots() {
    let mut grid = Grid::new();
    let member = grid.host();
    grid.wait(Span::hours(30 * 24));
    grid.request(member, 1);
    grid.send(DisconnectCommand(member));
    grid.wait(Span::hours(48));
    let pilot = grid.host();
    add_departed_hosts(&mut grid, pilot, 1_500);
    let HostListReply(roster) = grid.send(Command::LIST_HOSTS) else { panic!() };
    assert_eq!((roster.absent[0], roster.absent.len()), (member, 1_000));

    connect(&mut grid, member);
    let HostListReply(roster) = grid.send(Command::LIST_HOSTS) else { panic!() };
    assert!(roster.connected == [member] && !roster.absent.contains(&member));
}

#[test]
fn finished_pilots_do_not_delay_choosing_an_auditor() {
    let mut grid = Grid::new();
    let plan = Plan::new(&CONFIDENCE);
    let pilot = grid.trusted_host(plan.probation);
    add_departed_hosts(&mut grid, pilot, 3_000);
    grid.wait(Span::hours(8 * 24));
    let join = |_| {
        let host = grid.trusted_host(plan.probation);
        connect(&mut grid, host)
    };
    let workers: Vec<HostId> = (0..plan.trusted_parties_min() + 2).map(join).collect();
    let job = grid.job(1, confidence_policy());
    grid.compute(workers[0], "42");
    grid.wait(Span(0));
    assert!(grid.auditor(job.unit(0)).is_some_and(|host| workers[1..].contains(&host)));
}
