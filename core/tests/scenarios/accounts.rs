//! One computer cannot harm its account, and a code admits no more than the operator allowed.

use manyhands_core::account::invite::Role;
use manyhands_core::api::command::{Command, Enrol, Forget, Pardon, Revoke};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::api::settings::Settings;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::HostId;
use manyhands_core::base::time::Span;
use manyhands_core::host::volunteer::CodeKind;
use manyhands_core::internal::{AccountAction, AccountError, ChangeAccount, UNDO_PERIOD};
use manyhands_core::query::Subject;

use crate::scenarios::administration::audit_log;
use crate::scenarios::grid::{Grid, quorum_of, unmetered_settings};
use crate::scenarios::linking::{join, new_code};

const NEW_CODE: Digest = Digest([7; 32]);

const NEEDS_CODE: Reply = Reply::Refused(Refusal::Account(AccountError::NeedsRecoveryCode));

fn change(grid: &mut Grid, by: HostId, recovery: Option<Digest>, action: AccountAction) -> Reply {
    let by = Some(grid.host_row(by).key);
    grid.send(Command::ChangeAccount(ChangeAccount { by, recovery, action }))
}

fn set_recovery(code: Option<Digest>) -> AccountAction {
    AccountAction::SetCode { kind: CodeKind::Recovery, code, invite: None }
}

fn add_computer(grid: &mut Grid, to: HostId) -> HostId {
    let link = new_code(grid, to, CodeKind::Link);
    join(grid, link).unwrap()
}

fn revoke(grid: &mut Grid, host: HostId) {
    let revoke = Revoke::Host { host, reason: "stolen".to_owned() };
    assert_eq!(grid.send(Command::Revoke(revoke)), Reply::Revoked);
}

fn gets_work(grid: &mut Grid, host: HostId) -> bool {
    grid.job(1, quorum_of(1));
    let Reply::Leased(leased) = grid.send(grid.request_command(host, 1)) else { return false };
    grid.succeed(host, leased.leases[0].replica, "42");
    grid.assimilate().len() == 1
}

fn last_entry(grid: &Grid) -> String {
    audit_log(grid).remove(0).what
}

fn closed_grid() -> Grid {
    Grid::with(Settings { open_enrolment: false, ..unmetered_settings() })
}

#[test]
fn computer_of_a_named_account_changes_nothing_but_itself() {
    let mut grid = Grid::new();
    let [laptop, desktop] = [(); 2].map(|()| grid.volunteer_host("room 12"));
    let other = grid.host();
    let code = new_code(&mut grid, other, CodeKind::Link);
    let link = AccountAction::SetCode { kind: CodeKind::Link, code: Some(NEW_CODE), invite: None };
    for action in [
        AccountAction::Remove(desktop),
        AccountAction::Merge(code),
        set_recovery(Some(NEW_CODE)),
        link,
    ] {
        let managed = Reply::Refused(Refusal::Account(AccountError::Managed));
        assert_eq!(change(&mut grid, laptop, None, action), managed, "{action:?}");
    }
    assert_eq!(change(&mut grid, laptop, None, AccountAction::Remove(laptop)), Reply::ACK);
    assert!(gets_work(&mut grid, desktop));
}

#[test]
fn stolen_laptop_needs_the_recovery_code() {
    let mut grid = Grid::new();
    let [desktop, thief] = [grid.host(), grid.host()];
    let code = new_code(&mut grid, desktop, CodeKind::Recovery);
    let laptop = add_computer(&mut grid, desktop);
    let target = new_code(&mut grid, thief, CodeKind::Recovery);
    for action in [
        AccountAction::Remove(desktop),
        AccountAction::Merge(target),
        set_recovery(Some(NEW_CODE)),
        set_recovery(None),
    ] {
        for guess in [None, Some(target)] {
            assert_eq!(change(&mut grid, laptop, guess, action), NEEDS_CODE, "{action:?}");
        }
    }
    // The owner needs no computer at all.
    let action = AccountAction::Remove(laptop);
    let removal = ChangeAccount { by: None, recovery: Some(code), action };
    assert_eq!(grid.send(Command::ChangeAccount(removal)), Reply::ACK);
    assert_eq!(last_entry(&grid), format!("removed host {laptop} of volunteer 1"));
    assert!(!gets_work(&mut grid, laptop));
    let undo = change(&mut grid, desktop, Some(code), AccountAction::Undo(laptop));
    assert_eq!(undo, Reply::Refused(Refusal::Account(AccountError::NothingToUndo(laptop))));
}

#[test]
fn link_does_not_merge_into_an_account_that_has_a_recovery_code() {
    let mut grid = Grid::new();
    let [laptop, thief] = [grid.host(), grid.host()];
    new_code(&mut grid, laptop, CodeKind::Recovery);
    let link = new_code(&mut grid, laptop, CodeKind::Link);
    let refused = Reply::Refused(Refusal::Account(AccountError::NeedsOtherRecoveryCode));
    assert_eq!(change(&mut grid, thief, None, AccountAction::Merge(link)), refused);
}

#[test]
fn removal_without_a_code_can_be_undone_for_a_week() {
    let mut grid = Grid::new();
    let desktop = grid.host();
    let laptop = add_computer(&mut grid, desktop);
    for is_pardoned in [false, true] {
        assert_eq!(change(&mut grid, laptop, None, AccountAction::Remove(desktop)), Reply::ACK);
        assert!(last_entry(&grid).contains("can be undone"));
        assert!(!gets_work(&mut grid, desktop));
        assert!(grid.why(Subject::Host(desktop)).contains("to undo that"));
        grid.wait(Span(UNDO_PERIOD.0 - 1));
        grid.restart();
        if is_pardoned {
            grid.send(Command::Pardon(Pardon { host: desktop, reason: "by mistake".to_owned() }));
        } else {
            assert_eq!(change(&mut grid, desktop, None, AccountAction::Undo(desktop)), Reply::ACK);
        }
        assert!(gets_work(&mut grid, desktop));
    }
    change(&mut grid, desktop, None, AccountAction::Remove(laptop));
    grid.wait(UNDO_PERIOD);
    assert_ne!(change(&mut grid, laptop, None, AccountAction::Undo(laptop)), Reply::ACK);
}

#[test]
fn first_code_of_a_thief_makes_nothing_final() {
    let mut grid = Grid::new();
    let desktop = grid.host();
    let laptop = add_computer(&mut grid, desktop);
    let code = new_code(&mut grid, laptop, CodeKind::Recovery);
    // Replacing the code does not make it older.
    assert_eq!(change(&mut grid, laptop, Some(code), set_recovery(Some(NEW_CODE))), Reply::ACK);
    let removal = AccountAction::Remove(desktop);
    assert_eq!(change(&mut grid, laptop, Some(NEW_CODE), removal), Reply::ACK);
    for action in [AccountAction::Undo(desktop), set_recovery(Some(code))] {
        assert_eq!(change(&mut grid, desktop, None, action), Reply::ACK, "{action:?}");
    }
    assert_eq!(change(&mut grid, laptop, Some(NEW_CODE), removal), NEEDS_CODE);
    assert!(gets_work(&mut grid, desktop));
}

#[test]
fn merge_without_a_code_waits_and_any_computer_cancels_it() {
    let mut grid = Grid::new();
    let [desktop, other] = [grid.host(), grid.host()];
    let laptop = add_computer(&mut grid, desktop);
    let code = new_code(&mut grid, other, CodeKind::Recovery);
    let is_merged = |grid: &mut Grid| {
        grid.send(Command::CompleteMerge(laptop));
        grid.host_row(desktop).owner() == grid.host_row(other).owner()
    };
    assert_eq!(change(&mut grid, laptop, None, AccountAction::Merge(code)), Reply::ACK);
    assert!(!is_merged(&mut grid));
    assert_eq!(change(&mut grid, desktop, None, AccountAction::Undo(laptop)), Reply::ACK);
    grid.wait(UNDO_PERIOD);
    assert!(!is_merged(&mut grid));

    assert_eq!(change(&mut grid, laptop, None, AccountAction::Merge(code)), Reply::ACK);
    grid.wait(UNDO_PERIOD);
    assert!(is_merged(&mut grid));
    assert_eq!(last_entry(&grid), "merged volunteer 1 into volunteer 2");
}

#[test]
fn revocation_ends_the_link_and_merge_of_a_computer_but_not_the_recovery_code() {
    let mut grid = Grid::new();
    let [desktop, thief] = [grid.host(), grid.host()];
    let laptop = add_computer(&mut grid, desktop);
    let target = new_code(&mut grid, thief, CodeKind::Recovery);
    assert_eq!(change(&mut grid, laptop, None, AccountAction::Merge(target)), Reply::ACK);
    let code = new_code(&mut grid, desktop, CodeKind::Recovery);
    let link = new_code(&mut grid, laptop, CodeKind::Link);
    revoke(&mut grid, laptop);
    assert_eq!(grid.host_row(laptop).pending(), None);
    join(&mut grid, link).unwrap_err();
    assert_ne!(change(&mut grid, laptop, Some(code), set_recovery(None)), Reply::ACK);
    let replacement = join(&mut grid, code).unwrap();
    assert_eq!(grid.host_row(replacement).owner(), grid.host_row(desktop).owner());
    assert!(gets_work(&mut grid, replacement));
}

#[test]
fn recovery_code_outlives_the_last_computer() {
    let mut grid = Grid::new();
    let [revoked, erased] = [grid.host(), grid.host()];
    let codes = [revoked, erased].map(|host| new_code(&mut grid, host, CodeKind::Recovery));
    revoke(&mut grid, revoked);
    grid.send(Command::Forget(Forget { key: grid.host_row(erased).key }));
    for (old, code) in [revoked, erased].into_iter().zip(codes) {
        let new = join(&mut grid, code).unwrap();
        assert_eq!(grid.host_row(new).owner(), grid.host_row(old).owner());
    }
}

#[test]
fn code_on_a_closed_grid_spends_the_invite_and_then_needs_approval() {
    let mut grid = closed_grid();
    let invite = grid.invite(Role::Host { volunteer: None }, 2);
    let first = join(&mut grid, invite).unwrap();
    let code = new_code(&mut grid, first, CodeKind::Recovery);
    let second = join(&mut grid, code).unwrap();
    assert!(last_entry(&grid).contains("with the recovery code, and used invite"));
    join(&mut grid, invite).unwrap_err();
    let third = add_computer(&mut grid, second);
    assert!(last_entry(&grid).ends_with("with a link, and awaits approval"));
    assert!(gets_work(&mut grid, second) && !gets_work(&mut grid, third));
    assert!(grid.why(Subject::Host(third)).contains("manyhands host approve"));
    // A pardon or a copy of its data folder does not replace the approval.
    grid.send(Command::Pardon(Pardon { host: third, reason: "none".to_owned() }));
    let copy = Enrol { copied_from: Some(grid.host_row(third).key), ..grid.enrolment(None) };
    assert_eq!(grid.send(Command::Enrol(copy)), Reply::Refused(Refusal::InviteNeeded));
    assert!(!gets_work(&mut grid, third));
    assert_eq!(grid.send(Command::Approve(third)), Reply::ACK);
    assert!(gets_work(&mut grid, third));
}

#[test]
fn copies_of_a_revoked_computer_need_approval() {
    let mut grid = closed_grid();
    let invite = grid.invite(Role::Host { volunteer: None }, 1);
    let mut hosts = vec![join(&mut grid, invite).unwrap()];
    for original in 0..2 {
        let copied_from = Some(grid.host_row(hosts[original]).key);
        let copy = Enrol { copied_from, ..grid.enrolment(Some(invite)) };
        hosts.push(grid.enrol(copy));
    }
    assert!(gets_work(&mut grid, hosts[2]));
    revoke(&mut grid, hosts[0]);
    assert!(hosts.iter().all(|host| !gets_work(&mut grid, *host)));
}
