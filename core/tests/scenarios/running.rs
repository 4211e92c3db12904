//! Several people run a grid: what they decide holds, and is written down.

use manyhands_core::account::invite::Role;
use manyhands_core::account::rank::Rank;
use manyhands_core::api::audit_log::AuditLogEntry;
use manyhands_core::api::command::{Administer, Appoint, Command, Pardon, Revoke};
use manyhands_core::api::effect::Effect;
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Idle, Reply};
use manyhands_core::base::id::HostId;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::query::{Answer, Query, Subject};
use manyhands_core::store::Store as _;

use crate::grid::{Grid, SCIENTIST, draft, quorum_of, submission};

const OWNER: Key = Key([9; 32]);

fn order(grid: &mut Grid, by: Key, command: Command) -> Reply {
    grid.tell(Command::Administer(Box::new(Administer { by, command })))
}

fn revoke_host(host: HostId, reason: &str) -> Command {
    Command::Revoke(Revoke::Host { host, reason: reason.to_owned() })
}

fn acts(grid: &Grid) -> Vec<AuditLogEntry> {
    match grid.ask(&Query::Acts { before: None, limit: 9 }) {
        Answer::Acts(acts) => acts,
        other => panic!("{other:?}"),
    }
}

/// What was in its hands goes to others, and what it had answered still counts.
#[test]
fn a_revoked_host_gets_no_work_until_it_is_pardoned() {
    let mut grid = Grid::new();
    let [alice, bob, carol] = std::array::from_fn(|_| grid.host());
    grid.job(2, quorum_of(2));
    grid.compute(alice, "42");
    let second = grid.lease_one(alice);

    assert_eq!(order(&mut grid, OWNER, revoke_host(alice, "it was sold")), Reply::Revoked);
    grid.wait(Span(0));
    assert!(grid.take_aborts().contains(&(alice, vec![second.replica])));
    assert_eq!(grid.host_row(alice).leases, []);
    let refused = Refusal::HostRevoked { host: alice, reason: "it was sold".to_owned() };
    let wish = grid.wish(alice, 1);
    assert_eq!(grid.tell(wish), Reply::Refused(refused));
    let Answer::Why(why) = grid.ask(&Query::Why(Subject::Host(alice))) else { panic!() };
    assert_eq!(why, format!("host {alice} gets no work: it was revoked: it was sold"));
    for host in [bob, carol] {
        grid.compute_up_to(host, 2, "42");
    }
    assert_eq!(grid.assimilate().len(), 2);
    assert_eq!(grid.host_row(alice).counters.valid, 1);

    let pardon = Pardon { host: alice, reason: "it came back".to_owned() };
    assert_eq!(order(&mut grid, OWNER, Command::Pardon(pardon)), Reply::Pardoned);
    assert_eq!(grid.host_row(alice).standing.life, 0, "its word is worth what it was");
    grid.job(1, quorum_of(1));
    grid.lease_one(alice);
}

#[test]
fn a_revoked_scientist_submits_nothing_until_they_are_invited_again() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(1));
    let revoke = || Command::Revoke(Revoke::Scientist(SCIENTIST));
    assert_eq!(order(&mut grid, OWNER, revoke()), Reply::Revoked);
    assert_eq!(order(&mut grid, OWNER, revoke()), Reply::Revoked, "again changes nothing");
    assert!(!grid.job_row(job).is_ended(), "what was submitted goes on");
    let submit = || submission(draft("another", 1, quorum_of(1)));
    assert_eq!(grid.tell(submit()), Reply::Refused(Refusal::NotAdmitted(SCIENTIST)));

    let admit = |token| {
        let name = "Ada".to_owned();
        Command::Admit(manyhands_core::api::command::Admit { key: SCIENTIST, name, token })
    };
    let used = grid.invite(Role::Scientist, 1);
    let taken_back = Command::Revoke(Revoke::Invite(used));
    assert_eq!(order(&mut grid, OWNER, taken_back), Reply::Revoked);
    assert_eq!(grid.tell(admit(used)), Reply::Refused(Refusal::InviteUsedUp));
    let fresh = grid.invite(Role::Scientist, 1);
    assert_eq!(grid.tell(admit(fresh)), Reply::Admitted);
    assert!(matches!(grid.tell(submit()), Reply::Submitted { .. }));
}

/// Who, what and about whom; what changed nothing is not there.
#[test]
fn what_is_decided_is_written_down_with_a_name() {
    let mut grid = Grid::new();
    let host = grid.host();
    let appoint = |rank| Command::Appoint(Appoint { scientist: SCIENTIST, rank });
    assert_eq!(order(&mut grid, OWNER, appoint(Some(Rank::Operate))), Reply::Appointed);
    assert_eq!(order(&mut grid, OWNER, appoint(Some(Rank::Operate))), Reply::Appointed);
    assert_eq!(grid.store.account(&SCIENTIST).unwrap().unwrap().rank, Some(Rank::Operate));
    assert_eq!(order(&mut grid, SCIENTIST, revoke_host(host, "noise")), Reply::Revoked);
    let stranger = Command::Appoint(Appoint { scientist: OWNER, rank: None });
    let refused = Reply::Refused(Refusal::UnknownScientist(OWNER));
    assert_eq!(order(&mut grid, SCIENTIST, stranger), refused);
    let said: Vec<_> =
        acts(&grid).into_iter().map(|act| (act.number, act.by, act.what, act.scientist)).collect();
    assert_eq!(
        said,
        [
            (2, SCIENTIST, format!("revoked host {host}"), None),
            (1, OWNER, "gave the role `operate`".to_owned(), Some(SCIENTIST)),
        ]
    );
}

#[test]
fn a_paused_grid_gives_out_nothing_until_the_pause_ends() {
    let mut grid = Grid::new();
    let host = grid.host();
    grid.job(2, quorum_of(1));
    let begun = grid.lease_one(host);
    assert_eq!(order(&mut grid, OWNER, Command::Pause(true)), Reply::Noted);
    grid.answer(host, begun.replica, "42");
    assert_eq!(grid.assimilate().len(), 1);
    assert_eq!(grid.request(host, 1).idle, Some(Idle::Paused));
    assert_eq!(order(&mut grid, OWNER, Command::Pause(false)), Reply::Noted);
    assert!(grid.take_effects().iter().any(|it| matches!(it, Effect::WorkReady { .. })));
    grid.lease_one(host);
    let said: Vec<String> = acts(&grid).into_iter().map(|act| act.what).collect();
    assert_eq!(said, ["ended the grid's pause", "paused the grid"]);
}
