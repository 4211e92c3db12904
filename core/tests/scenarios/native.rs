//! Native jobs reach only hosts that list their signer, and their results never count against one.

use std::collections::BTreeSet;

use manyhands_core::api::command::{Command, Enrol, Outcome, Retry};
use manyhands_core::api::reply::{Idle, Reply, Reported};
use manyhands_core::api::settings::Settings;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::internal::{
    ConnectCommand, ForecastCommand, ForecastReply, Isa, NATIVE_PROFILE, NativeApp, NativeOffer,
};
use manyhands_core::job::manifest::{AppVersion, Draft, Manifest};
use manyhands_core::job::policy::Policy;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::job::requirement::{Kind, Misfit};
use manyhands_core::job::reuse::ReuseMap;
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_core::unit::replica::{Output, Usage};
use manyhands_core::unit::{FailReason, UnitState};

use crate::scenarios::grid::{
    Grid, SCIENTIST, app_error, confidence_policy, draft, quorum_of, submission, success,
};
use crate::scenarios::reopening::credit;

const APP: NativeApp = NativeApp { cores: 1, isa: Isa::X86_64, is_pinned: true };
const GIB: u64 = 1 << 30;

fn offer() -> NativeOffer {
    NativeOffer {
        signers: BTreeSet::from([Key([1; 32]), SCIENTIST]),
        cores: 4,
        memory_bytes: 16 * GIB,
        isa: Isa::X86_64,
        has_pinned_level: true,
    }
}

fn host_with(grid: &mut Grid, offer: NativeOffer) -> HostId {
    let mut enrol: Enrol = grid.enrolment(None);
    enrol.capabilities.native = Some(Box::new(offer));
    grid.enrol(enrol)
}

fn native_draft(app: NativeApp, units: i64, policy: Policy) -> Draft {
    let draft = draft("native", units, policy);
    let (kind, profile) = (Kind::Native(app), NATIVE_PROFILE);
    Draft { app: AppVersion { kind, profile, memory_bytes_max: 6 * GIB, ..draft.app }, ..draft }
}

fn submit(grid: &mut Grid, app: NativeApp, units: i64, quorum: u8) -> JobId {
    match grid.send(submission(native_draft(app, units, quorum_of(quorum)))) {
        Reply::Submitted { job, is_new: true } => job,
        other => panic!("{other:?}"),
    }
}

fn wait_reason(grid: &mut Grid, job: JobId) -> String {
    let ForecastReply(forecast) = grid.send(ForecastCommand(job)) else { panic!() };
    forecast.waits.unwrap().to_string()
}

fn failure(grid: &Grid, job: JobId, index: u32) -> FailReason {
    match grid.unit_row(job.unit(index)).state {
        UnitState::Failed { reason } => reason,
        other => panic!("{other:?}"),
    }
}

#[test]
fn only_a_host_that_lists_the_signer_gets_a_native_unit() {
    let mut grid = Grid::new();
    let mut claiming = grid.enrolment(None);
    claiming.capabilities.profiles.insert(NATIVE_PROFILE);
    claiming.capabilities.memory_bytes = 4 * GIB;
    let other_signer = NativeOffer { signers: BTreeSet::from([Key([1; 32])]), ..offer() };
    let others =
        [grid.host(), grid.tab(), grid.enrol(claiming), host_with(&mut grid, other_signer)];
    let job = submit(&mut grid, APP, 1, 1);
    grid.restart();
    assert_eq!(others.map(|host| grid.lease(host, 4).len()), [0; 4]);
    let listing = host_with(&mut grid, offer());
    assert_eq!(grid.compute(listing, "42").unit.job, job);
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

#[test]
fn scientist_is_told_what_the_only_host_lacks() {
    let cases = [
        (None, "has not opted in"),
        (Some(NativeOffer { signers: BTreeSet::from([Key([1; 32])]), ..offer() }), "key"),
        (Some(NativeOffer { isa: Isa::Aarch64, ..offer() }), "instruction set"),
        (Some(NativeOffer { has_pinned_level: false, ..offer() }), "AVX2"),
        (Some(NativeOffer { cores: 1, ..offer() }), "needs 2 cores"),
        (Some(NativeOffer { memory_bytes: 5 * GIB, ..offer() }), "6 GiB"),
    ];
    for (offer, expected) in cases {
        let mut grid = Grid::new();
        let host = match offer {
            Some(offer) => host_with(&mut grid, offer),
            None => grid.host(),
        };
        let job = submit(&mut grid, NativeApp { cores: 2, ..APP }, 1, 1);
        assert_eq!(grid.lease(host, 4), []);
        let why = wait_reason(&mut grid, job);
        assert!(why.contains(expected), "{why}");
    }
}

/// A grid with adaptive lease sizing, two hosts of four slots, and one unit with four cores.
fn wide_grid() -> (Grid, [HostId; 2], JobId) {
    let mut grid = Grid::with(Settings { open_enrolment: true, ..Settings::default() });
    let hosts = [(); 2].map(|()| host_with(&mut grid, offer()));
    let policy = Policy { lease_ms: Span::hours(12), ..quorum_of(1) };
    let draft = native_draft(NativeApp { cores: 4, ..APP }, 1, policy);
    let Reply::Submitted { job, .. } = grid.send(submission(draft)) else { panic!() };
    hosts.iter().for_each(|host| announce(&mut grid, *host, 4, 4));
    (grid, hosts, job)
}

fn announce(grid: &mut Grid, host: HostId, slots: u16, cores: u16) {
    grid.send(ConnectCommand(Presence { host, slots, gives_back: true, cores }));
}

#[test]
fn wide_unit_needs_the_cores_of_the_machine_and_not_of_the_project() {
    let (mut grid, [host, _], job) = wide_grid();
    announce(&mut grid, host, 3, 3);
    let lacking = Idle::NothingFits(Misfit::Cores { needed: 4, offered: 3 });
    assert_eq!(grid.request(host, 4).idle, Some(lacking));
    announce(&mut grid, host, 1, 4);
    assert_eq!(grid.lease_one(host).replica.unit.job, job);
}

#[test]
fn first_unit_is_duplicated_once_it_has_stalled_for_as_long_as_it_ran() {
    // The host is paused, short of a core, or only shares its cores with another project.
    for (slots, cores, stalls) in [(0, 0, true), (3, 3, true), (1, 4, false)] {
        let (mut grid, [busy, idle], _) = wide_grid();
        grid.lease_one(busy);
        assert_eq!(grid.lease(idle, 4), []);
        grid.wait(Span::minutes(60));
        announce(&mut grid, busy, slots, cores);
        grid.wait(Span::minutes(55));
        assert_eq!(grid.lease(idle, 4), []);
        grid.wait(Span::minutes(10));
        assert_eq!(grid.lease(idle, 4).len(), usize::from(stalls), "{slots} {cores}");
    }
}

#[test]
fn late_result_that_differs_from_its_duplicate_changes_nothing() {
    let (mut grid, [paused, idle], job) = wide_grid();
    let late = grid.lease_one(paused).replica;
    assert_eq!(grid.lease(idle, 4), []);
    announce(&mut grid, paused, 0, 0);
    grid.wait(Span::minutes(3));
    let first = grid.compute(idle, "1.0");
    grid.report(paused, late, success("1.1"));
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    assert_eq!(grid.unit_row(job.unit(0)).canonical().unwrap().number, first.number);
    assert_eq!(grid.host_row(paused).counters.invalid, 0);
}

#[test]
fn restart_duplicates_only_a_unit_that_still_lacks_its_cores() {
    for cores in [3, 4] {
        let (mut grid, [busy, idle], _) = wide_grid();
        grid.lease_one(busy);
        grid.restart();
        announce(&mut grid, idle, 4, 4);
        assert_eq!(grid.lease(idle, 4), []);
        grid.wait(Span::minutes(1));
        announce(&mut grid, busy, cores, cores);
        grid.wait(Span::minutes(2));
        assert_eq!(grid.lease(idle, 4).len(), usize::from(cores < 4));
    }
}

#[test]
fn mismatch_names_the_files_and_counts_against_nobody() {
    let mut grid = Grid::new();
    let hosts = [(); 3].map(|()| host_with(&mut grid, offer()));
    let before = hosts.map(|host| grid.host_row(host).trust());
    let job = submit(&mut grid, APP, 20, 2);
    for index in 0..20 {
        for (host, answer) in hosts.into_iter().zip(["1.0", "1.1"]) {
            let replica = grid.lease_one(host).replica;
            let outputs = vec![Output::inline("answer", answer.into())];
            let outcome = Outcome::Success { outputs, usage: Usage::default() };
            assert_eq!(grid.report(host, replica, outcome), Reported::Accepted);
        }
        let why = failure(&grid, job, index).to_string();
        assert!(why.contains("hosts 1 and 2 differ in `answer`"), "{why}");
    }
    assert_eq!(grid.lease(hosts[2], 1), [], "a third replica would only delay the message");
    assert_eq!(hosts.map(|host| grid.host_row(host).trust()), before);
    assert_eq!(hosts.map(|host| grid.host_row(host).counters.invalid), [0; 3]);
    assert_eq!(grid.retry(job), 20);
    grid.wait(Span(0));
    for host in &hosts[..2] {
        grid.compute(*host, "1.0");
    }
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

#[test]
fn failure_on_one_host_only_is_a_mismatch_with_its_message() {
    let mut grid = Grid::new();
    let [one, two] = [(); 2].map(|()| host_with(&mut grid, offer()));
    let job = submit(&mut grid, APP, 1, 2);
    grid.compute(one, "42");
    let replica = grid.lease_one(two).replica;
    grid.report(two, replica, app_error("killed by SIGILL"));
    let why = failure(&grid, job, 0).to_string();
    assert_eq!(why, "hosts 1 and 2 ended differently; on host 2, killed by SIGILL");
}

#[test]
fn agreeing_results_earn_no_credit_whatever_work_they_claim() {
    let mut grid = Grid::new();
    let hosts = [(); 2].map(|()| host_with(&mut grid, offer()));
    let job = submit(&mut grid, APP, 1, 2);
    for host in hosts {
        grid.compute(host, "42");
    }
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    assert_eq!(credit(&grid, hosts), [0, 0]);
}

#[test]
fn retry_with_more_memory_goes_only_to_a_host_that_has_it() {
    let mut grid = Grid::new();
    let small = host_with(&mut grid, NativeOffer { memory_bytes: 8 * GIB, ..offer() });
    let job = submit(&mut grid, APP, 1, 1);
    let replica = grid.lease_one(small).replica;
    grid.report(small, replica, app_error("out of memory"));
    let raised = RaisedLimits { memory_bytes: Some(12 * GIB), cpu_ms: None };
    let retry = Command::Retry(Retry { job, by: SCIENTIST, raised });
    assert_eq!(grid.send(retry), Reply::Retrying { units: 1 });
    grid.wait(Span(0));
    assert_eq!(grid.lease(small, 1), []);
    let large = host_with(&mut grid, offer());
    grid.compute(large, "42");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

#[test]
fn manifest_refuses_what_native_results_cannot_support() {
    let refusal =
        |app, policy| Manifest::new(native_draft(app, 1, policy)).unwrap_err().to_string();
    assert!(refusal(APP, confidence_policy()).contains("`confidence` cannot be used"));
    let unpinned = NativeApp { is_pinned: false, ..APP };
    assert!(refusal(unpinned, quorum_of(2)).contains("must pin its CPU level"));
    assert!(refusal(NativeApp { cores: 0, ..APP }, quorum_of(1)).contains("cores"));
    let mut module = native_draft(APP, 1, quorum_of(1));
    module.app.kind = Kind::Command;
    assert!(Manifest::new(module).is_err(), "only a native unit may have more than 4 GiB");
}

#[test]
fn results_are_not_reused_with_another_image_core_count_or_cpu_level() {
    let manifest = |app, units, image: &[u8]| {
        let mut draft = native_draft(app, units, quorum_of(1));
        draft.app.module = Digest::of(image);
        Manifest::new(draft).unwrap()
    };
    let is_reusable =
        |app, image| ReuseMap::new(manifest(APP, 2, b"image"), manifest(app, 3, image)).is_ok();
    assert!(is_reusable(APP, b"image"));
    assert!(!is_reusable(APP, b"other"));
    assert!(!is_reusable(NativeApp { cores: 2, ..APP }, b"image"));
    assert!(!is_reusable(NativeApp { is_pinned: false, ..APP }, b"image"));
}
