//! Enrolling hosts and admitting scientists with invites.

use manyhands_core::account::invite::Role;
use manyhands_core::api::command::{Admit, Command, Enrol};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::api::settings::Settings;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;

use crate::scenarios::grid::{Grid, SCIENTIST, capabilities, draft, quorum_of, submission};

/// Applies unless enrolment is open.
#[test]
fn host_needs_an_invite() {
    let mut grid = Grid::with(Settings::default());
    let uninvited = grid.enrolment(None);
    assert_refused(&mut grid, &uninvited, &Refusal::InviteNeeded);
    let unknown = grid.enrolment(Some(Digest::of(b"guess")));
    assert_refused(&mut grid, &unknown, &Refusal::UnknownInvite);

    let token = grid.invite(Role::Host { volunteer: None }, 1);
    let invited = grid.enrolment(Some(token));
    grid.enrol(invited);
    let second = grid.enrolment(Some(token));
    assert_refused(&mut grid, &second, &Refusal::InviteUsedUp);

    let token = grid.invite(Role::Host { volunteer: None }, 1);
    grid.wait(Span::hours(1));
    let late = grid.enrolment(Some(token));
    assert_refused(&mut grid, &late, &Refusal::InviteExpired);

    let token = grid.invite(Role::Scientist, 1);
    let other = grid.enrolment(Some(token));
    assert_refused(&mut grid, &other, &Refusal::InviteForOther(Role::Scientist));
}

/// A known key always maps to the same host. Enrolling again neither needs nor uses an invite.
#[test]
fn host_keeps_its_identity() {
    let mut grid = Grid::with(Settings::default());
    let token = grid.invite(Role::Host { volunteer: None }, 2);
    let mut enrol = grid.enrolment(Some(token));
    let host = grid.enrol(enrol.clone());
    enrol.token = None;
    enrol.nickname = "renamed".to_owned();
    enrol.capabilities.memory_bytes = 5;
    assert_eq!(grid.enrol(enrol), host);
    let row = grid.host_row(host);
    assert_eq!((row.nickname.as_str(), row.capabilities.memory_bytes), ("renamed", 5));
    let other = grid.enrolment(Some(token));
    assert_ne!(grid.enrol(other), host);
}

/// Hosts invited under one name share a volunteer. Any other host gets a new volunteer.
#[test]
fn named_invites_bind_hosts_to_a_volunteer() {
    let mut grid = Grid::new();
    let hosts = [
        grid.volunteer_host("ada"),
        grid.volunteer_host("ada"),
        grid.volunteer_host("bob"),
        grid.host(),
    ];
    let volunteers = hosts.map(|host| grid.host_row(host).volunteer.0);
    assert_eq!(volunteers, [1, 1, 2, 3]);
}

#[test]
fn invalid_enrolment_is_refused() {
    let mut grid = Grid::new();
    let good = grid.enrolment(None);
    let nameless = Enrol { nickname: String::new(), ..good.clone() };
    assert_refused(&mut grid, &nameless, &Refusal::Text { field: "nickname", max: 128 });
    let mut without_slots = good;
    without_slots.capabilities.slots = 0;
    let refusal = Refusal::OutOfBounds { field: "slots", value: 0, min: 1, max: 65_535 };
    assert_refused(&mut grid, &without_slots, &refusal);
    assert_eq!(
        refusal.to_string(),
        "slots is 0; it must be between 1 and 65535",
        "the text names field and limits"
    );
}

/// Only an admitted scientist may submit; being admitted it is idempotent.
#[test]
fn scientist_needs_an_invite() {
    let mut grid = Grid::new();
    let token = grid.invite(Role::Scientist, 1);
    let admit = |key| Command::Admit(Admit { key, name: "Grace".to_owned(), token });
    assert_eq!(grid.send(admit(SCIENTIST)), Reply::Admitted);
    assert_eq!(grid.send(admit(Key([9; 32]))), Reply::Admitted);
    let third = grid.send(admit(Key([10; 32])));
    assert_eq!(third, Reply::Refused(Refusal::InviteUsedUp));

    let mut submit = submission(draft("job", 1, quorum_of(1)));
    if let Command::Submit(submit) = &mut submit {
        submit.submitter = Key([10; 32]);
    }
    assert_eq!(grid.send(submit), Reply::Refused(Refusal::NotAdmitted(Key([10; 32]))));
}

#[test]
fn submitting_twice_makes_one_job() {
    let mut grid = Grid::new();
    let submit = submission(draft("job", 3, quorum_of(1)));
    let Reply::Submitted { job, is_new: true } = grid.send(submit.clone()) else {
        panic!("expected a new job");
    };
    assert_eq!(grid.send(submit), Reply::Submitted { job, is_new: false });
}

#[test]
fn host_gets_only_jobs_that_it_can_run() {
    let mut grid = Grid::new();
    grid.job(1, quorum_of(1));
    let mut small = grid.enrolment(None);
    small.capabilities.memory_bytes = 1_000;
    let mut old = grid.enrolment(None);
    old.capabilities.profiles = [0].into();
    let hosts = [small, old].map(|enrol| grid.enrol(enrol));
    let idle = hosts.map(|host| grid.request(host, 1).idle.map(|idle| idle.to_string()));
    assert_eq!(
        idle.map(Option::unwrap),
        [
            "no open job can run on the host; for example, one job cannot because it needs 1 MiB \
             of memory, but the host offers 1000 B per unit",
            "no open job can run on the host; for example, one job cannot because it needs \
             sandbox profile 1, which this worker's version does not support",
        ]
    );
    assert_eq!(capabilities().profiles.len(), 1);
}

fn assert_refused(grid: &mut Grid, enrol: &Enrol, refusal: &Refusal) {
    assert_eq!(grid.send(Command::Enrol(enrol.clone())), Reply::Refused(refusal.clone()));
}
