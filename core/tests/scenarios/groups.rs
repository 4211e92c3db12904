//! A job stays on its host group, and a confidential one on hosts that keep it so.

use manyhands_core::account::invite::{Invite, Role};
use manyhands_core::api::command::{Command, Enrol};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::time::Span;
use manyhands_core::host::volunteer::CodeKind;
use manyhands_core::internal::{
    ForecastCommand, ForecastReply, RestrictionError, RestrictionKeys, SetGroup,
};
use manyhands_core::job::policy::Policy;
use manyhands_core::query::Subject;
use manyhands_core::schedule::forecast::Wait;

use crate::scenarios::audits::trusted_hosts;
use crate::scenarios::grid::{Grid, confidence_policy, draft, host_error, quorum_of, submission};
use crate::scenarios::linking::{join, new_code};
use crate::scenarios::reusing::extension;
use crate::scenarios::self_assigned::claim;

fn in_group(name: &str) -> RestrictionKeys {
    RestrictionKeys { hosts: Some(name.parse().unwrap()), confidential: None }
}

fn confidential() -> RestrictionKeys {
    RestrictionKeys { hosts: None, confidential: Some(true) }
}

fn try_submit(grid: &mut Grid, units: i64, policy: Policy, keys: RestrictionKeys) -> Reply {
    let Command::Submit(mut submit) = submission(draft("sweep", units, policy)) else { panic!() };
    submit.manifest = submit.manifest.with_restrictions(keys);
    grid.send(Command::Submit(submit))
}

fn submit(grid: &mut Grid, units: i64, policy: Policy, keys: RestrictionKeys) -> JobId {
    match try_submit(grid, units, policy, keys) {
        Reply::Submitted { job, is_new: true } => job,
        other => panic!("{other:?}"),
    }
}

fn set_group(grid: &mut Grid, host: HostId, name: Option<&str>) -> HostId {
    let group = name.map(|name| name.parse().unwrap());
    assert_eq!(grid.send(Command::SetGroup(SetGroup { host, group })), Reply::ACK);
    host
}

fn host_in(grid: &mut Grid, name: &str) -> HostId {
    let host = grid.host();
    set_group(grid, host, Some(name))
}

/// What `why` and `submit` say.
fn wait_reason(grid: &mut Grid, job: JobId) -> String {
    let ForecastReply(forecast) = grid.send(ForecastCommand(job)) else { panic!() };
    forecast.waits.filter(Wait::needs_new_host).unwrap().to_string()
}

#[test]
fn job_runs_only_on_its_group_which_also_runs_other_jobs() {
    let mut grid = Grid::new();
    let [inside, other] = ["Lab", "office"].map(|name| host_in(&mut grid, name));
    let outside = grid.host();
    let job = submit(&mut grid, 1, quorum_of(1), in_group(" lab"));
    grid.restart();
    assert_eq!([other, outside].map(|host| grid.lease(host, 1)), [[], []]);
    assert_eq!(grid.compute(inside, "42").unit.job, job);
    let ordinary = grid.job(1, quorum_of(1));
    assert_eq!(grid.compute(inside, "42").unit.job, ordinary);
    assert_eq!(grid.assimilate().len(), 2);
}

#[test]
fn only_an_invite_leads_into_a_group() {
    let mut grid = Grid::new();
    let (token, group) = (Digest([3; 32]), Some("lab".parse().unwrap()));
    let (role, expires_at) = (Role::Host { volunteer: None }, grid.now.plus(Span::hours(1)));
    grid.send(Command::Invite(Invite { token, role, uses_left: 9, expires_at, group }));
    let invited = join(&mut grid, token).unwrap();
    let link = new_code(&mut grid, invited, CodeKind::Link);
    let linked = join(&mut grid, link).unwrap();
    let copy = Enrol { copied_from: Some(grid.host_row(invited).key), ..grid.enrolment(None) };
    let copy = grid.enrol(copy);
    let is_member = |host| grid.host_row(host).group().is_some();
    assert_eq!([invited, linked, copy].map(is_member), [true, false, false]);
}

#[test]
fn forecast_explains_an_empty_or_small_group() {
    let mut grid = Grid::new();
    let hosts = [grid.host(), grid.host()];
    let job = submit(&mut grid, 1, quorum_of(2), in_group("lab"));
    let why = wait_reason(&mut grid, job);
    assert!(why.contains("the group `lab` has none"), "{why}");
    set_group(&mut grid, hosts[0], Some("lab"));
    grid.compute(hosts[0], "42");
    let why = wait_reason(&mut grid, job);
    assert!(why.contains("group `lab`: 2 must agree on each result, but only 1 can"), "{why}");
    set_group(&mut grid, hosts[1], Some("lab"));
    grid.compute(hosts[1], "42");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

#[test]
fn host_that_leaves_the_group_loses_its_lease_at_once() {
    let mut grid = Grid::new();
    let [leaving, staying] = [(); 2].map(|()| host_in(&mut grid, "lab"));
    let job = submit(&mut grid, 1, quorum_of(1), in_group("lab"));
    let replica = grid.lease_one(leaving).replica;
    set_group(&mut grid, leaving, None);
    grid.wait(Span(0));
    assert_eq!(grid.take_aborts(), [(leaving, vec![replica])]);
    assert_eq!((grid.lease(leaving, 1), grid.host_row(leaving).counters.expired), (vec![], 0));
    grid.compute(staying, "42");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

#[test]
fn repair_stays_in_the_group() {
    let mut grid = Grid::new();
    let [left, inside] = [(); 2].map(|()| host_in(&mut grid, "lab"));
    let unit = submit(&mut grid, 1, quorum_of(1), in_group("lab")).unit(0);
    grid.compute(left, "42");
    grid.assimilate();
    set_group(&mut grid, left, None);
    grid.send(Command::Repair(vec![unit]));
    assert_eq!(grid.lease(left, 1), []);
    assert_eq!(grid.lease_one(inside).replica.unit, unit);
}

#[test]
fn auditors_come_from_the_group() {
    let mut grid = Grid::new();
    let inside = trusted_hosts(&mut grid);
    let outside: Vec<HostId> = (0..4).flat_map(|_| trusted_hosts(&mut grid)).collect();
    let small = try_submit(&mut grid, 9, confidence_policy(), in_group("lab"));
    let Reply::Refused(Refusal::Restriction(RestrictionError::SmallGroup { .. })) = small else {
        panic!("{small:?}");
    };
    for host in &inside {
        set_group(&mut grid, *host, Some("lab"));
    }
    let job = submit(&mut grid, 9, confidence_policy(), in_group("lab"));
    assert!(matches!(claim(&mut grid, outside[0], job, &[8], "42"), Reply::Refused(_)));
    assert!(matches!(claim(&mut grid, inside[0], job, &[8], "42"), Reply::Claimed(_)));
    for host in &inside[1..4] {
        let replica = grid.compute(*host, "42");
        grid.wait(Span(0));
        assert!(grid.auditor(replica.unit).is_none_or(|auditor| inside.contains(&auditor)));
    }
    assert!(outside.iter().all(|host| grid.lease(*host, 1).is_empty()));
    for _ in 0..20 {
        inside.iter().for_each(|host| grid.compute_up_to(*host, 4, "42"));
        grid.wait(Span::minutes(11));
        grid.assimilate();
    }
    assert_eq!(grid.job_row(job).counts.done, 9);
    grid.take_effects();
}

#[test]
fn reuse_takes_no_result_from_outside_the_group_and_opens_no_confidential_one() {
    let none = RestrictionKeys::default;
    for (source, target, is_reused) in [
        (in_group("lab"), in_group("lab"), true),
        (in_group("lab"), none(), true),
        (none(), confidential(), true),
        (none(), in_group("lab"), false),
        (in_group("office"), in_group("lab"), false),
        (confidential(), none(), false),
    ] {
        let mut grid = Grid::new();
        let job = submit(&mut grid, 1, quorum_of(1), source.clone());
        let (mut extend, _) = extension(&grid, job, 1, 2);
        extend.submit.manifest = extend.submit.manifest.with_restrictions(target.clone());
        let refusal = Reply::Refused(Refusal::Restriction(RestrictionError::Reuse(job)));
        let reply = grid.send(Command::Extend(extend));
        assert_eq!(reply != refusal, is_reused, "{source:?} to {target:?}: {reply:?}");
    }
}

#[test]
fn same_manifest_with_other_restrictions_is_another_job() {
    let mut grid = Grid::new();
    let keys = [RestrictionKeys::default(), in_group("lab"), confidential()];
    let jobs = keys.map(|keys| submit(&mut grid, 1, quorum_of(1), keys));
    assert_eq!(jobs, [1, 2, 3].map(JobId));
}

#[test]
fn confidential_job_goes_to_no_old_worker_and_is_never_self_assigned() {
    let mut grid = Grid::new();
    let hosts = trusted_hosts(&mut grid);
    let mut old = grid.enrolment(None);
    old.capabilities.supports_confidential = false;
    let old = grid.enrol(old);
    let job = submit(&mut grid, 9, confidence_policy(), confidential());
    assert_eq!(grid.lease(old, 1), []);
    assert!(grid.why(Subject::Host(old)).contains("workers before 0.4"));
    assert!(matches!(claim(&mut grid, hosts[0], job, &[8], "42"), Reply::Refused(_)));
    assert_eq!(grid.lease_one(hosts[0]).replica.unit.job, job);
}

#[test]
fn host_error_in_a_confidential_job_is_shown_only_with_its_unit() {
    let mut grid = Grid::new();
    let host = grid.host();
    let unit = submit(&mut grid, 1, quorum_of(1), confidential()).unit(0);
    let replica = grid.lease_one(host).replica;
    grid.report(host, replica, host_error("cannot write jane-doe.txt"));
    let [of_host, of_unit] = [Subject::Host(host), Subject::Unit(unit)].map(|it| grid.why(it));
    assert!(of_host.contains("confidential") && !of_host.contains("jane"), "{of_host}");
    assert!(of_unit.contains("jane-doe.txt"), "{of_unit}");
}
