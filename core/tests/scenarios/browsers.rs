//! Browser tabs: which units they get, how their votes count, and what happens when they close.

use manyhands_core::api::command::{Command, Enrol};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::api::settings::Settings;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::Span;
use manyhands_core::host::browser::CLOSED_GRACE;
use manyhands_core::internal::DisconnectCommand;
use manyhands_core::job::manifest::{Artefact, Source};
use manyhands_core::job::private::Salt;
use manyhands_core::job::requirement::BROWSER_OS;
use manyhands_core::unit::UnitState;

use crate::scenarios::grid::{Grid, confidence_policy, draft, host_error, quorum_of, submission};

#[test]
fn anonymous_tabs_have_one_vote_together() {
    let mut grid = Grid::new();
    let first = grid.tab();
    let second = grid.tab();
    let worker = grid.host();
    let job = grid.job(1, quorum_of(2));
    grid.compute(first, "42");
    grid.wait(Span::minutes(10));
    assert_eq!(grid.lease(second, 1), []);
    grid.compute(worker, "42");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

#[test]
fn tab_gets_no_unit_that_needs_trust_or_has_private_or_huge_inputs() {
    let mut grid = Grid::new();
    let tab = grid.tab();
    let workers = [(); 20].map(|()| grid.host());
    grid.job(1, quorum_of(1));
    grid.job(1, confidence_policy());
    let public =
        Artefact { name: "input".to_owned(), digest: Digest::of(b"input"), bytes: 5, salt: None };
    let unfit = [
        Artefact { salt: Some(Salt([1; 16])), ..public.clone() },
        Artefact { bytes: 1 << 30, ..public },
    ];
    for (number, file) in unfit.into_iter().enumerate() {
        let mut draft = draft(&format!("unfit-{number}"), 1, quorum_of(2));
        draft.secret = file.salt.map(|_| Digest::of(b"secret"));
        draft.stdin = Some(Source::Fixed(file));
        assert!(matches!(grid.send(submission(draft)), Reply::Submitted { .. }));
    }
    assert_eq!(grid.lease(tab, 4), []);
    assert_eq!(grid.lease(workers[0], 4).len(), 4);
}

#[test]
fn closed_and_failing_tabs_never_fail_a_unit() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    for number in 0..60 {
        let tab = grid.tab();
        let replica = grid.lease_one(tab).replica;
        if number % 2 == 0 {
            grid.send(DisconnectCommand(tab));
            grid.wait(CLOSED_GRACE);
        } else {
            grid.report(tab, replica, host_error("out of stack"));
        }
        assert_eq!(grid.host_row(tab).leases, []);
        assert!(grid.unit_row(job.unit(0)).replicas.iter().all(|it| it.failure.is_none()));
        grid.wait(Span::seconds(5));
    }
    assert_eq!(grid.unit_row(job.unit(0)).state, UnitState::Open);
    grid.take_effects();
}

#[test]
fn key_of_a_tab_does_not_replace_an_invite() {
    let mut grid = Grid::with(Settings::default());
    let mut enrol = grid.enrolment(None);
    enrol.capabilities.os = BROWSER_OS.to_owned();
    grid.enrol(enrol.clone());
    enrol.capabilities.os = "linux".to_owned();
    let copy = Enrol { copied_from: Some(enrol.key), ..grid.enrolment(None) };
    for enrol in [enrol, copy] {
        assert_eq!(grid.send(Command::Enrol(enrol)), Reply::Refused(Refusal::InviteNeeded));
    }
}
