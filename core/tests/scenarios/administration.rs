//! Administrative commands, and the audit log that records them.

use manyhands_core::account::invite::Role;
use manyhands_core::api::audit_log::AuditLogEntry;
use manyhands_core::api::command::{Administer, Appoint, Command, Pardon, Revoke};
use manyhands_core::api::effect::Effect;
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Idle, Reply};
use manyhands_core::base::id::HostId;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::internal::{AdminRole, AuditLogAnswer, AuditLogQuery};
use manyhands_core::query::Subject;
use manyhands_core::store::Store as _;

use crate::scenarios::grid::{Grid, SCIENTIST, draft, quorum_of, submission};

const OWNER: Key = Key([9; 32]);

fn administer(grid: &mut Grid, by: Key, command: Command) -> Reply {
    grid.send(Command::Administer(Box::new(Administer { by, command })))
}

fn revoke_host(host: HostId, reason: &str) -> Command {
    Command::Revoke(Revoke::Host { host, reason: reason.to_owned() })
}

pub(crate) fn audit_log(grid: &Grid) -> Vec<AuditLogEntry> {
    match grid.query(&AuditLogQuery { before: None, limit: 9 }) {
        AuditLogAnswer(audit_log) => audit_log,
        other => panic!("{other:?}"),
    }
}

/// Its leases are reassigned, and its earlier results still count.
#[test]
fn revoked_host_gets_no_work_until_it_is_pardoned() {
    let mut grid = Grid::new();
    let [alice, bob, carol] = std::array::from_fn(|_| grid.host());
    grid.job(2, quorum_of(2));
    grid.compute(alice, "42");
    let second = grid.lease_one(alice);

    assert_eq!(administer(&mut grid, OWNER, revoke_host(alice, "it was sold")), Reply::Revoked);
    grid.wait(Span(0));
    assert!(grid.take_aborts().contains(&(alice, vec![second.replica])));
    assert_eq!(grid.host_row(alice).leases, []);
    let refused = Refusal::HostRevoked { host: alice, reason: "it was sold".to_owned() };
    let request = grid.request_command(alice, 1);
    assert_eq!(grid.send(request), Reply::Refused(refused));
    let why = grid.why(Subject::Host(alice));
    assert_eq!(why, format!("host {alice} gets no work: the operator revoked it (it was sold)"));
    for host in [bob, carol] {
        grid.compute_up_to(host, 2, "42");
    }
    assert_eq!(grid.assimilate().len(), 2);
    assert_eq!(grid.host_row(alice).counters.valid, 1);

    let pardon = Pardon { host: alice, reason: "it came back".to_owned() };
    assert_eq!(administer(&mut grid, OWNER, Command::Pardon(pardon)), Reply::Pardoned);
    assert_eq!(grid.host_row(alice).epoch(), 0, "earlier results still count");
    grid.job(1, quorum_of(1));
    grid.lease_one(alice);
}

#[test]
fn revoked_scientist_submits_nothing_until_they_are_invited_again() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(1));
    let revoke = || Command::Revoke(Revoke::Scientist(SCIENTIST));
    assert_eq!(administer(&mut grid, OWNER, revoke()), Reply::Revoked);
    assert_eq!(administer(&mut grid, OWNER, revoke()), Reply::Revoked, "it is idempotent");
    assert!(!grid.job_row(job).is_ended(), "submitted jobs continue");
    let submit = || submission(draft("another", 1, quorum_of(1)));
    assert_eq!(grid.send(submit()), Reply::Refused(Refusal::NotAdmitted(SCIENTIST)));

    let admit = |token| {
        let name = "Ada".to_owned();
        Command::Admit(manyhands_core::api::command::Admit { key: SCIENTIST, name, token })
    };
    let used = grid.invite(Role::Scientist, 1);
    let revocation = Command::Revoke(Revoke::Invite(used));
    assert_eq!(administer(&mut grid, OWNER, revocation), Reply::Revoked);
    assert_eq!(grid.send(admit(used)), Reply::Refused(Refusal::InviteUsedUp));
    let fresh = grid.invite(Role::Scientist, 1);
    assert_eq!(grid.send(admit(fresh)), Reply::Admitted);
    assert!(matches!(grid.send(submit()), Reply::Submitted { .. }));
}

/// Entries name the administrator, the action and its subject. Commands without effect are omitted.
#[test]
fn audit_log_records_decisions() {
    let mut grid = Grid::new();
    let host = grid.host();
    let appoint = |rank| Command::Appoint(Appoint { scientist: SCIENTIST, rank });
    assert_eq!(administer(&mut grid, OWNER, appoint(Some(AdminRole::OPERATOR))), Reply::Appointed);
    assert_eq!(administer(&mut grid, OWNER, appoint(Some(AdminRole::OPERATOR))), Reply::Appointed);
    assert_eq!(grid.store.account(&SCIENTIST).unwrap().unwrap().role(), Some(AdminRole::OPERATOR));
    assert_eq!(administer(&mut grid, SCIENTIST, revoke_host(host, "noise")), Reply::Revoked);
    let unknown = Command::Appoint(Appoint { scientist: OWNER, rank: None });
    let refused = Reply::Refused(Refusal::UnknownScientist(OWNER));
    assert_eq!(administer(&mut grid, SCIENTIST, unknown), refused);
    let entries: Vec<_> = audit_log(&grid)
        .into_iter()
        .map(|entry| (entry.number, entry.by, entry.what, entry.scientist))
        .collect();
    assert_eq!(
        entries,
        [
            (2, SCIENTIST, format!("revoked host {host}"), None),
            (1, OWNER, "granted the role `operate`".to_owned(), Some(SCIENTIST)),
        ]
    );
}

#[test]
fn paused_grid_grants_no_leases() {
    let mut grid = Grid::new();
    let host = grid.host();
    grid.job(2, quorum_of(1));
    let started = grid.lease_one(host);
    assert_eq!(administer(&mut grid, OWNER, Command::Pause(true)), Reply::ACK);
    grid.succeed(host, started.replica, "42");
    assert_eq!(grid.assimilate().len(), 1);
    assert_eq!(grid.request(host, 1).idle, Some(Idle::Paused));
    assert_eq!(administer(&mut grid, OWNER, Command::Pause(false)), Reply::ACK);
    assert!(grid.take_effects().iter().any(|it| matches!(it, Effect::WorkReady { .. })));
    grid.lease_one(host);
    let entries: Vec<String> = audit_log(&grid).into_iter().map(|entry| entry.what).collect();
    assert_eq!(entries, ["resumed the grid", "paused the grid"]);
}
