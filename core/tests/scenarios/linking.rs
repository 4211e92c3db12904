//! Linking hosts and merging accounts never gives one person a second vote, and sheds no ban.

use manyhands_core::account::invite::Role;
use manyhands_core::api::command::{Command, Forget, Merge, Pardon, SetCode};
use manyhands_core::api::refusal::{LinkError, Refusal};
use manyhands_core::api::reply::Reply;
use manyhands_core::api::settings::Settings;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::HostId;
use manyhands_core::base::time::Span;
use manyhands_core::host::volunteer::{CodeKind, LINK_LIFETIME};
use manyhands_core::internal::{AccountAction, ChangeAccount};
use manyhands_core::query::{Subject, Survey};

use crate::scenarios::grid::{Grid, confidence_policy, quorum_of, unmetered_settings};
use crate::scenarios::pardon::suspend;

fn set_code(grid: &mut Grid, host: HostId, kind: CodeKind, code: Option<Digest>) -> Reply {
    let by = grid.host_row(host).key;
    grid.send(Command::SetCode(SetCode { by, kind, code, invite: None }))
}

pub(crate) fn new_code(grid: &mut Grid, host: HostId, kind: CodeKind) -> Digest {
    let code = Digest::of(format!("{host} {kind:?} {:?}", grid.now).as_bytes());
    assert_eq!(set_code(grid, host, kind, Some(code)), Reply::ACK);
    code
}

pub(crate) fn join(grid: &mut Grid, code: Digest) -> Result<HostId, Refusal> {
    let enrol = grid.enrolment(Some(code));
    match grid.send(Command::Enrol(enrol)) {
        Reply::Enrolled { host, .. } => Ok(host),
        Reply::Refused(refusal) => Err(refusal),
        other => panic!("{other:?}"),
    }
}

fn merge(grid: &mut Grid, from: HostId, code: Digest) -> Reply {
    let reply = grid.send(Command::Merge(Merge { by: grid.host_row(from).key, code }));
    grid.wait(Span(0));
    reply
}

const BLOCKED: Refusal = Refusal::Link(LinkError::Blocked);

#[test]
fn link_works_once_and_expires() {
    let mut grid = Grid::new();
    let first = grid.host();
    let link = new_code(&mut grid, first, CodeKind::Link);
    let second = join(&mut grid, link).unwrap();
    assert_eq!(grid.host_row(second).owner(), grid.host_row(first).owner());
    join(&mut grid, link).unwrap_err();
    let link = new_code(&mut grid, second, CodeKind::Link);
    grid.wait(LINK_LIFETIME);
    assert_eq!(join(&mut grid, link), Err(Refusal::Link(LinkError::Expired)));
}

#[test]
fn recovery_code_is_rate_limited_and_revocable() {
    let mut grid = Grid::new();
    let first = grid.host();
    let code = new_code(&mut grid, first, CodeKind::Recovery);
    let added = (0..100).map_while(|_| join(&mut grid, code).ok()).count();
    assert_eq!((added, join(&mut grid, code)), (29, Err(Refusal::Link(LinkError::TooFast))));
    grid.wait(Span::hours(1));
    join(&mut grid, code).unwrap();
    let action = AccountAction::SetCode { kind: CodeKind::Recovery, code: None, invite: None };
    let revoke = ChangeAccount { by: None, recovery: Some(code), action };
    assert_eq!(grid.send(Command::ChangeAccount(revoke)), Reply::ACK);
    join(&mut grid, code).unwrap_err();
}

#[test]
fn linked_hosts_have_one_vote() {
    let mut grid = Grid::new();
    let [first, other] = [grid.host(), grid.host()];
    let link = new_code(&mut grid, first, CodeKind::Link);
    let second = join(&mut grid, link).unwrap();
    grid.job(1, quorum_of(2));
    grid.compute(first, "truth");
    assert_eq!(grid.lease(second, 1), []);
    grid.compute(other, "truth");
    assert_eq!(grid.assimilate().len(), 1);
}

#[test]
fn merge_removes_a_vote_that_is_still_being_computed() {
    let mut grid = Grid::new();
    let [ada, alias, bob] = std::array::from_fn(|_| grid.host());
    grid.job(1, quorum_of(2));
    grid.compute(ada, "truth");
    let held = grid.lease_one(alias).replica;
    let code = new_code(&mut grid, ada, CodeKind::Link);
    assert_eq!(merge(&mut grid, alias, code), Reply::ACK);
    grid.succeed(alias, held, "truth");
    assert_eq!(grid.assimilate(), []);
    grid.compute(bob, "truth");
    assert_eq!(grid.assimilate().len(), 1);
}

#[test]
fn merge_reopens_a_unit_that_one_person_decided_and_keeps_the_credit() {
    let mut grid = Grid::new();
    let [ada, alias, bob] = std::array::from_fn(|_| grid.host_with_slots(1));
    let job = grid.job(1, quorum_of(2));
    for host in [ada, alias] {
        grid.compute(host, "truth");
    }
    assert_eq!(grid.assimilate().len(), 1);
    assert_eq!(grid.lease(bob, 1), []);
    let earned = [ada, alias].map(|host| grid.host_row(host).credit);
    let code = new_code(&mut grid, ada, CodeKind::Recovery);
    assert_eq!(merge(&mut grid, alias, code), Reply::ACK);
    assert_eq!(grid.job_row(job).counts.done, 0);
    assert!(grid.warnings(job).contains("were merged into one; until they are verified"));
    assert!(grid.last_logged().ends_with("had confirmed: its account was merged"));
    assert!(grid.unit_row(job.unit(0)).earlier_result().is_some());
    grid.compute(bob, "truth");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    assert_eq!([ada, alias].map(|host| grid.host_row(host).credit), earned);
}

#[test]
fn merge_leaves_a_job_finished_if_nobody_could_replace_the_vote() {
    let mut grid = Grid::new();
    let [ada, alias] = [grid.host(), grid.host()];
    let job = grid.job(1, quorum_of(2));
    for host in [ada, alias] {
        grid.compute(host, "truth");
    }
    assert_eq!(grid.assimilate().len(), 1);
    let code = new_code(&mut grid, ada, CodeKind::Link);
    assert_eq!(merge(&mut grid, alias, code), Reply::ACK);
    assert_eq!(grid.job_row(job).counts.done, 1);
    assert!(grid.warnings(job).contains("no other volunteer could check those"));
    let mut survey = Survey::new(1);
    let hosts = [ada, alias].map(|host| (host, grid.host_row(host))).into();
    survey.add_with_hosts(&grid.unit_row(job.unit(0)), &hosts);
    assert_eq!(survey.achieved_quorum(2), 1);
}

#[test]
fn suspended_host_cannot_be_replaced_merged_or_erased_away() {
    let mut grid = Grid::new();
    let [faulty, bob, carol] = std::array::from_fn(|_| grid.host());
    let code = new_code(&mut grid, faulty, CodeKind::Recovery);
    let sibling = join(&mut grid, code).unwrap();
    suspend(&mut grid, faulty, [bob, carol]);
    assert_eq!(join(&mut grid, code), Err(BLOCKED));
    let clean = new_code(&mut grid, bob, CodeKind::Recovery);
    assert_eq!(merge(&mut grid, sibling, clean), Reply::Refused(BLOCKED));
    assert_eq!(merge(&mut grid, carol, code), Reply::Refused(BLOCKED));
    grid.send(Command::Forget(Forget { key: grid.host_row(faulty).key }));
    assert_eq!(join(&mut grid, code), Err(BLOCKED));
    grid.wait(Span::hours(25));
    join(&mut grid, code).unwrap();
}

#[test]
fn ban_extends_to_the_account_until_a_pardon() {
    let mut grid = Grid::new();
    let [liar, accomplice, bob, carol, dave] = std::array::from_fn(|_| grid.host());
    let link = new_code(&mut grid, liar, CodeKind::Link);
    let sibling = join(&mut grid, link).unwrap();
    grid.job(1, quorum_of(3));
    for host in [liar, accomplice, bob, carol, dave] {
        grid.compute(host, if host < bob { "lie" } else { "truth" });
    }
    assert_eq!(grid.assimilate().len(), 1);
    grid.wait(Span(0));
    grid.job(1, quorum_of(2));
    let refusal = Refusal::AccountBanned { host: sibling, banned: liar };
    assert_eq!(grid.send(grid.request_command(sibling, 1)), Reply::Refused(refusal));
    assert!(grid.why(Subject::Host(sibling)).contains("of the same account is banned"));
    grid.send(Command::Pardon(Pardon { host: liar, reason: "a shared bug".to_owned() }));
    grid.wait(Span(0));
    grid.lease_one(sibling);
}

#[test]
fn tab_in_a_trusted_account_stays_a_tab() {
    let mut grid = Grid::new();
    let [trusted, _other, tab] = [grid.trusted_host(1_000), grid.host(), grid.tab()];
    let code = new_code(&mut grid, trusted, CodeKind::Recovery);
    assert_eq!(merge(&mut grid, tab, code), Reply::ACK);
    let added = join(&mut grid, code).unwrap();
    assert_eq!([tab, added].map(|host| grid.host_row(host).trust().compared), [0, 0]);
    grid.job(1, confidence_policy());
    assert_eq!(grid.lease(tab, 1), []);
}

#[test]
fn tab_needs_the_public_invite_to_add_a_worker() {
    let mut grid = Grid::with(Settings { open_enrolment: false, ..unmetered_settings() });
    let tab = grid.tab();
    let code = Digest([1; 32]);
    let by = grid.host_row(tab).key;
    let personal = grid.invite(Role::Host { volunteer: Some("ada".to_owned()) }, 1);
    let public = grid.invite(Role::Host { volunteer: None }, 1);
    let mut set = |invite| {
        grid.send(Command::SetCode(SetCode { by, kind: CodeKind::Link, code: Some(code), invite }))
    };
    for invite in [None, Some(personal)] {
        assert_eq!(set(invite), Reply::Refused(Refusal::InviteNeeded));
    }
    assert_eq!(set(Some(public)), Reply::ACK);
    let worker = join(&mut grid, code).unwrap();
    assert_eq!(grid.host_row(worker).owner(), grid.host_row(tab).owner());
}
