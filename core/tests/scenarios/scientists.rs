//! Fair shares and quotas among several scientists.

use std::collections::BTreeMap;

use manyhands_core::account::invite::Role;
use manyhands_core::account::quota::{Change, Quota};
use manyhands_core::api::command::{Cancel, Command, Submit};
use manyhands_core::api::effect::Effect;
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Idle, Reply, Reported};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::internal::{
    ExceededQuota, ForecastCommand, ForecastReply, QuotaExceeded, SetQuota, SetQuotaCommand,
};
use manyhands_core::job::Job;
use manyhands_core::job::policy::Policy;
use manyhands_core::query::{Answer, Query};
use manyhands_core::schedule::forecast::Wait;
use manyhands_core::store::{Store as _, Write};
use manyhands_core::unit::replica::{Output, Usage};

use crate::scenarios::grid::{
    Grid, SCIENTIST, draft, quorum_of, submission, success, success_with,
};

const BOB: Key = Key([8; 32]);

/// A grid with two scientists: Ada (`SCIENTIST`) and Bob.
fn grid() -> Grid {
    let mut grid = Grid::new();
    let token = grid.invite(Role::Scientist, 1);
    let admit = manyhands_core::api::command::Admit { key: BOB, name: "Bob".to_owned(), token };
    assert_eq!(grid.send(Command::Admit(admit)), Reply::Admitted);
    grid
}

/// Submits a job whose files take `bytes` of storage.
fn submit(grid: &mut Grid, submitter: Key, name: &str, bytes: u64, policy: Policy) -> Reply {
    let Command::Submit(submit) = submission(draft(name, 1_000, policy)) else { panic!() };
    let submit = Submit { submitter, stored_bytes: bytes, ..*submit };
    grid.send(Command::Submit(Box::new(submit)))
}

fn job(grid: &mut Grid, submitter: Key, name: &str, policy: Policy) -> JobId {
    match submit(grid, submitter, name, 1_000, policy) {
        Reply::Submitted { job, .. } => job,
        other => panic!("{other:?}"),
    }
}

fn change_quota(grid: &mut Grid, scientist: Key, change: Change) -> Reply {
    grid.send(SetQuotaCommand(SetQuota { scientist, changes: vec![change] }))
}

fn waits(grid: &mut Grid, job: JobId) -> Option<Wait> {
    match grid.send(ForecastCommand(job)) {
        ForecastReply(forecast) => forecast.waits,
        other => panic!("{other:?}"),
    }
}

/// Computes `units` units in sequence, and returns the minutes spent on Ada's and on Bob's. Ada's
/// units take one minute, and Bob's three.
fn compute(grid: &mut Grid, host: HostId, units: u32) -> [u64; 2] {
    let mut minutes = BTreeMap::new();
    for _ in 0..units {
        let replica = grid.lease_one(host).replica;
        let scientist = grid.job_row(replica.unit.job).submitter;
        let time = if scientist == BOB { Span::minutes(3) } else { Span::minutes(1) };
        grid.wait(time);
        let usage = Usage { cpu_ms: time.0, ..Usage::default() };
        assert_eq!(grid.report(host, replica, success_with("42", usage)), Reported::Accepted);
        grid.assimilate();
        *minutes.entry(scientist).or_default() += time.0 / 60_000;
    }
    [SCIENTIST, BOB].map(|scientist| minutes.get(&scientist).copied().unwrap_or_default())
}

/// Ada has a thousand jobs of top priority and Bob one of default priority. They get equal time.
#[test]
fn urgent_jobs_of_one_scientist_do_not_starve_another_one() {
    let mut grid = grid();
    let urgent = Policy { priority: u8::MAX, ..quorum_of(1) };
    let first = job(&mut grid, SCIENTIST, "urgent", urgent);
    job(&mut grid, BOB, "patient", quorum_of(1));
    let row = grid.job_row(first);
    let jobs = (3..=1_000).map(|id| {
        let manifest = Digest::of(format!("urgent {id}").as_bytes());
        Write::PutJob(Box::new(Job { id: JobId(id), manifest, ..row.clone() }))
    });
    grid.store.apply(jobs.collect()).unwrap();
    let host = grid.host();
    let [ada, bob] = compute(&mut grid, host, 12);
    assert!(ada.abs_diff(bob) <= 3, "{ada} and {bob} minutes");

    // The operator doubles Ada's share.
    let quota = Quota { share: 2, ..Quota::default() };
    assert_eq!(change_quota(&mut grid, SCIENTIST, Change::Share(2)), Reply::Allotted(quota));
    let [ada, bob] = compute(&mut grid, host, 21);
    assert!(ada.abs_diff(2 * bob) <= 3, "{ada} and {bob} minutes");
    grid.take_effects();
}

/// The refusal names the quota, and other scientists are unaffected.
#[test]
fn quota_limits_open_jobs() {
    let mut grid = grid();
    change_quota(&mut grid, BOB, Change::JobsMax(Some(1)));
    let first = job(&mut grid, BOB, "first", quorum_of(1));
    let refused = submit(&mut grid, BOB, "second", 0, quorum_of(1));
    let reached = ExceededQuota::Jobs { name: "Bob".to_owned(), open: 1, max: 1 };
    assert_eq!(refused, Reply::Refused(QuotaExceeded(reached)));
    // Resubmitting an existing job still succeeds.
    let again = submit(&mut grid, BOB, "first", 1_000, quorum_of(1));
    assert_eq!(again, Reply::Submitted { job: first, is_new: false });
    job(&mut grid, SCIENTIST, "Ada's", quorum_of(1));
    grid.send(Command::Cancel(Cancel { job: first, by: BOB }));
    job(&mut grid, BOB, "second", quorum_of(1));
    change_quota(&mut grid, BOB, Change::JobsMax(None));
    job(&mut grid, BOB, "third", quorum_of(1));
}

#[test]
fn job_over_the_storage_quota_is_refused() {
    let mut grid = grid();
    change_quota(&mut grid, BOB, Change::StoredBytesMax(Some(5_000)));
    assert!(matches!(submit(&mut grid, BOB, "a", 3_000, quorum_of(1)), Reply::Submitted { .. }));
    let reached =
        ExceededQuota::Stored { name: "Bob".to_owned(), held: 3_000, max: 5_000, needed: 2_001 };
    let refused = submit(&mut grid, BOB, "b", 2_001, quorum_of(1));
    assert_eq!(refused, Reply::Refused(QuotaExceeded(reached)));
    assert!(matches!(submit(&mut grid, BOB, "c", 2_000, quorum_of(1)), Reply::Submitted { .. }));
}

/// Running replicas are accepted whatever their size, but no more start until space is available.
#[test]
fn results_over_the_storage_quota_are_kept_and_block_new_leases() {
    let mut grid = grid();
    change_quota(&mut grid, BOB, Change::StoredBytesMax(Some(2_000)));
    let job = job(&mut grid, BOB, "large", quorum_of(2));
    let [host, other] = [grid.host(), grid.host()];
    let replicas = grid.lease(host, 3);
    let large = |unit: u32| {
        let outputs = vec![
            Output::blob("a", Digest::of(&unit.to_le_bytes()), 400),
            Output::inline("b", vec![1]),
        ];
        manyhands_core::api::command::Outcome::Success { outputs, usage: Usage::default() }
    };
    // An identical result takes no additional storage.
    let same = grid.lease(other, 1)[0];
    for (host, replica) in [(host, replicas[0]), (other, same)] {
        assert_eq!(grid.report(host, replica, large(replica.unit.index)), Reported::Accepted);
        assert_eq!(grid.job_row(job).stored_bytes, 1_401);
    }
    for replica in &replicas[1..] {
        assert_eq!(grid.report(host, *replica, large(replica.unit.index)), Reported::Accepted);
    }
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    assert_eq!(grid.job_row(job).stored_bytes, 2_203);
    assert_eq!(grid.request(other, 1).idle, Some(Idle::StorageFull));
    let full = Wait::Stored { held: 2_203, max: 2_000 };
    assert_eq!(waits(&mut grid, job), Some(full));

    // Ada's jobs continue.
    let ada = self::job(&mut grid, SCIENTIST, "small", quorum_of(1));
    assert_eq!(grid.lease_one(other).replica.unit.job, ada);
    // Raising the quota notifies waiting hosts.
    grid.take_effects();
    change_quota(&mut grid, BOB, Change::StoredBytesMax(Some(3_000)));
    let is_notification =
        |effect: &Effect| matches!(effect, Effect::WorkReady { job: it, .. } if *it == job);
    assert!(grid.take_effects().iter().any(is_notification));
    let served = [(); 2].map(|()| grid.lease_one(other).replica.unit.job);
    assert!(served.contains(&job), "{served:?}");
}

/// The quota counts started units across a scientist's jobs, not their replicas.
#[test]
fn quota_limits_units_in_progress() {
    let mut grid = grid();
    change_quota(&mut grid, BOB, Change::UnitsMax(Some(3)));
    let [first, second] = ["first", "second"].map(|name| job(&mut grid, BOB, name, quorum_of(2)));
    let [host, other] = [grid.host(), grid.host()];
    let leased = grid.lease(host, 8);
    assert_eq!(leased.len(), 3);
    assert_eq!(grid.request(host, 1).idle, Some(Idle::AT_QUOTA));
    let waits = [first, second].map(|job| waits(&mut grid, job));
    assert!(waits.contains(&Some(Wait::Units { begun: 3, max: 3 })), "{waits:?}");
    let replicas = grid.lease(other, 8);
    assert_eq!(replicas.len(), 3);
    for (host, replica) in [(host, leased[0]), (other, leased[0].unit.replica(1))] {
        assert_eq!(grid.report(host, replica, success("42")), Reported::Accepted);
    }
    grid.assimilate();
    assert_eq!(grid.lease(host, 8).len(), 1);
    // Other scientists are unaffected.
    job(&mut grid, SCIENTIST, "Ada's", quorum_of(2));
    assert_eq!(grid.lease(host, 8).len(), 8);
}

#[test]
fn operator_can_query_each_scientists_usage() {
    let mut grid = grid();
    change_quota(&mut grid, BOB, Change::UnitsMax(Some(7)));
    job(&mut grid, BOB, "first", quorum_of(1));
    job(&mut grid, BOB, "second", quorum_of(1));
    let host = grid.host();
    grid.lease(host, 3);
    let Answer::Scientists(scientists) = grid.query(&Query::Scientists { after: None, limit: 9 })
    else {
        panic!("unexpected answer");
    };
    let seen: Vec<_> = scientists
        .iter()
        .map(|it| (&*it.account.name, it.jobs_open, it.units_begun, it.stored_bytes))
        .collect();
    assert_eq!(seen, [("Ada", 0, 0, 0), ("Bob", 2, 3, 2_000)]);
    assert_eq!(scientists[1].account.quota(), Quota { units_max: Some(7), ..Quota::default() });
}

#[test]
fn invalid_quota_change_is_refused() {
    let mut grid = grid();
    let unknown = Key([9; 32]);
    let refused = change_quota(&mut grid, unknown, Change::Share(2));
    assert_eq!(refused, Reply::Refused(Refusal::UnknownScientist(unknown)));
    let refused = change_quota(&mut grid, BOB, Change::Share(u32::MAX));
    assert!(matches!(refused, Reply::Refused(Refusal::OutOfBounds { field: "share", .. })));
    let refused = grid.send(SetQuotaCommand(SetQuota { scientist: BOB, changes: Vec::new() }));
    assert!(matches!(refused, Reply::Refused(Refusal::BatchSize { what: "changes", .. })));
}
