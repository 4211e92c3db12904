//! Suspending a liar reopens the units that it voted on, and revokes its credit for them.

use manyhands_core::api::command::{Command, Outcome, ReplicaReport, Report};
use manyhands_core::api::reply::{Reply, Reported};
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::time::Span;
use manyhands_core::credit::ledger::{Kind, LedgerRow};
use manyhands_core::job::JobState;
use manyhands_core::job::policy::Policy;
use manyhands_core::query::{Answer, Query};
use manyhands_core::unit::replica::Verdict;
use manyhands_core::unit::{FailReason, UnitState};

use crate::scenarios::grid::{Grid, app_error, checkpoint, quorum_of, success};

/// Two colluders finish a job with wrong results. When one is caught in another job, the first job
/// reopens and ends with the correct results.
#[test]
fn catching_a_liar_reopens_finished_jobs() {
    let mut grid = Grid::new();
    let job = grid.job(2, quorum_of(2));
    let (mallory, eve, alice, bob) = (grid.host(), grid.host(), grid.host(), grid.host());
    compute_all(&mut grid, &[mallory, eve], &success("lie"));
    assert_eq!(grid.assimilate().len(), 2);
    assert_eq!(grid.job_row(job).state, JobState::Finished);

    catch(&mut grid, mallory, [alice, bob]);
    let row = grid.job_row(job);
    assert_eq!((row.state, row.ended_at, row.tally.reopened), (JobState::Open, None, 2));
    assert_eq!((row.counts.open, row.counts.done), (2, 0));
    assert!(grid.warnings(job).contains("was caught with a wrong result; until they are"));
    let logged = "reopened job 1, which host 1 had confirmed: it returned a wrong result";
    assert_eq!(grid.last_logged(), logged);
    let earlier = grid.unit_row(job.unit(0)).earlier_result().unwrap().outputs()[0].inline.clone();
    assert_eq!(earlier.unwrap(), b"lie");

    compute_all(&mut grid, &[alice, bob], &success("truth"));
    assert_eq!(grid.assimilate(), [job.unit(0), job.unit(1)]);
    assert_eq!(grid.job_row(job).state, JobState::Finished);
    assert_eq!(canonical_output(&grid, job, 0), b"truth");
    assert!(grid.warnings(job).ends_with("fetch it again, and get a new receipt"));
    let verdicts: Vec<_> =
        grid.unit_row(job.unit(0)).replicas.iter().filter_map(|r| r.verdict()).collect();
    assert_eq!(verdicts, [Verdict::Inconclusive, Verdict::Invalid, Verdict::Valid, Verdict::Valid]);
    let counters = grid.host_row(eve).counters;
    // Her second lie was found when she was already suspended for the first.
    assert_eq!((counters.valid, counters.invalid), (0, 1));

    let Answer::Receipt(receipt) = grid.query(&Query::Receipt(job)) else { panic!("no receipt") };
    let line = receipt.to_string();
    assert!(line.contains("2 units recomputed"), "{line}");
    assert!(receipt.contributors().iter().all(|contributor| contributor.host != mallory), "{line}");
}

/// The liar loses the credit immediately and only once; the accomplice loses it when outvoted.
/// Honest hosts lose nothing.
#[test]
fn credit_for_lies_is_revoked() {
    let mut grid = Grid::new();
    let job = grid.job(2, quorum_of(2));
    let [mallory, eve, alice, bob] = [(); 4].map(|()| grid.host());
    compute_all(&mut grid, &[mallory, eve], &success("lie"));
    assert_eq!(grid.assimilate().len(), 2);
    assert_eq!(credit(&grid, [mallory, eve]), [2_000, 2_000]);

    catch(&mut grid, mallory, [alice, bob]);
    assert_eq!(credit(&grid, [mallory, eve]), [0, 2_000]);
    compute_all(&mut grid, &[alice, bob], &success("truth"));
    assert_eq!(grid.assimilate().len(), 2);
    assert_eq!(credit(&grid, [mallory, eve, alice, bob]), [0, 0, 5_000, 5_000]);

    let rows = ledger(&grid);
    let taken: Vec<_> = rows.iter().filter(|row| row.entry.kind == Kind::REVOCATION).collect();
    let hosts: Vec<_> = taken.iter().map(|row| row.entry.host).collect();
    assert_eq!(hosts, [mallory, mallory, eve, eve]);
    let Answer::Receipt(receipt) = grid.query(&Query::Receipt(job)) else { panic!("no receipt") };
    let contributors: Vec<_> =
        receipt.contributors().iter().map(|contributor| contributor.host).collect();
    assert_eq!(contributors, [alice, bob]);
}

/// One liar's suspension has reopened the unit when the second liar is caught. The second liar
/// loses its credit too, although its result is never compared.
#[test]
fn credit_is_revoked_for_an_already_reopened_unit() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let [mallory, eve, alice, bob] = [(); 4].map(|()| grid.host());
    compute_all(&mut grid, &[mallory, eve], &success("lie"));
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    // Both lie in another job before the first job is reopened.
    let other = grid.job(3, quorum_of(2));
    for (liar, text) in [(mallory, "a lie"), (eve, "another lie")] {
        compute_all(&mut grid, &[liar], &success(text));
    }
    compute_all(&mut grid, &[alice, bob], &success("truth"));
    grid.wait(Span(1));
    grid.take_aborts();
    assert_eq!(grid.assimilate().len(), 3);
    assert!(![mallory, eve].iter().any(|host| grid.host_row(*host).is_active()));
    assert_eq!(grid.job_row(other).state, JobState::Finished);
    assert_eq!(grid.job_row(job).state, JobState::Open);
    assert_eq!(credit(&grid, [mallory, eve]), [0, 0]);
    compute_all(&mut grid, &[alice, bob], &success("truth"));
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    assert_eq!(credit(&grid, [mallory, eve, alice, bob]), [0, 0, 4_000, 4_000]);
}

/// The results of a cancelled job remain unchanged.
#[test]
fn credit_is_revoked_for_a_cancelled_job() {
    let mut grid = Grid::new();
    let job = grid.job(2, quorum_of(2));
    let [mallory, eve, alice, bob] = [(); 4].map(|()| grid.host());
    for host in [mallory, eve] {
        grid.compute(host, "lie");
    }
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    grid.cancel(job);
    grid.wait(Span(1));
    catch(&mut grid, mallory, [alice, bob]);
    assert_eq!(canonical_output(&grid, job, 0), b"lie");
    assert_eq!(credit(&grid, [mallory, eve]), [0, 1_000]);
}

/// An honest host that agreed with the liar keeps its vote and credit, and is not paid twice. One
/// more replica suffices.
#[test]
fn honest_partners_lose_nothing() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let (mallory, alice, bob, carol) = (grid.host(), grid.host(), grid.host(), grid.host());
    compute_all(&mut grid, &[mallory, alice], &success("truth"));
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    let earned = grid.host_row(alice).credit;

    catch(&mut grid, mallory, [bob, carol]);
    assert_eq!(grid.unit_row(job.unit(0)).state, UnitState::Open);
    assert_eq!(grid.host_row(alice).counters.valid, 0);
    compute_all(&mut grid, &[bob], &success("truth"));
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    assert_eq!(grid.host_row(alice).credit, earned);
    assert_eq!(grid.host_row(alice).counters.valid, 1);
    assert_eq!(grid.unit_row(job.unit(0)).replicas.len(), 3);
    // The output had been stored only with Mallory's replica.
    assert_eq!(canonical_output(&grid, job, 0), b"truth");
}

/// Catching one liar exposes an accomplice, which reopens the accomplice's other units.
#[test]
fn suspensions_cascade() {
    let mut grid = Grid::new();
    let first = grid.job(3, quorum_of(2));
    let [mallory, eve, trent, alice, bob, carol] = [(); 6].map(|()| grid.host());
    compute_all(&mut grid, &[mallory, eve], &success("lie"));
    let second = grid.job(1, quorum_of(2));
    compute_all(&mut grid, &[eve, trent], &success("lie"));
    assert_eq!(grid.assimilate().len(), 4);

    catch(&mut grid, mallory, [alice, bob]);
    assert_eq!(grid.job_row(second).state, JobState::Finished);
    compute_all(&mut grid, &[alice, bob], &success("truth"));
    assert!(!grid.host_row(eve).is_active(), "three lies of the first job are known now");
    grid.wait(Span(1));
    assert_eq!(grid.job_row(second).state, JobState::Open);
    compute_all(&mut grid, &[alice, carol], &success("truth"));
    assert_eq!(grid.assimilate().len(), 4);
    assert_eq!(canonical_output(&grid, first, 2), b"truth");
    assert_eq!(canonical_output(&grid, second, 0), b"truth");
}

/// An agreed program failure is treated like any other result.
#[test]
fn failure_reported_by_liars_is_reopened() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let (mallory, eve, alice, bob) = (grid.host(), grid.host(), grid.host(), grid.host());
    compute_all(&mut grid, &[mallory, eve], &app_error("out of luck"));
    let reason = FailReason::App { message: "out of luck".to_owned() };
    assert_eq!(grid.unit_row(job.unit(0)).state, UnitState::Failed { reason });
    catch(&mut grid, mallory, [alice, bob]);
    compute_all(&mut grid, &[alice, bob], &success("truth"));
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    assert_eq!(grid.job_row(job).counts.failed, 0);
}

/// Applies even if an honest host finished the replica.
#[test]
fn unit_resumed_from_a_liars_checkpoint_is_reopened() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let (mallory, eve, alice, bob) = (grid.host(), grid.host(), grid.host(), grid.host());
    let lost = grid.lease_one(mallory).replica;
    grid.renew(mallory, lost, Some(checkpoint(99)));
    grid.wait(Span::minutes(11));
    grid.take_aborts();
    compute_all(&mut grid, &[alice, eve], &success("corrupt"));
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    assert_eq!(grid.unit_row(job.unit(0)).replicas[1].chain, 0, "Alice resumed the chain");

    let carol = grid.host();
    catch(&mut grid, mallory, [bob, carol]);
    compute_all(&mut grid, &[bob, carol], &success("truth"));
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    assert_eq!(canonical_output(&grid, job, 0), b"truth");
    assert_eq!(grid.host_row(alice).counters.invalid, 0, "Alice could not know");
}

#[test]
fn many_units_reopen_in_batches_across_a_restart() {
    let mut grid = Grid::new();
    let job = grid.job(450, quorum_of(1));
    let (mallory, alice, bob) = (grid.host(), grid.host(), grid.host());
    compute_all(&mut grid, &[mallory], &success("lie"));
    assert_eq!(grid.assimilate().len(), 450);
    outvote(&mut grid, mallory, [alice, bob]);
    grid.send(Command::Expire);
    let reopened = grid.job_row(job).counts.open;
    assert!((1..450).contains(&reopened), "{reopened} were reopened in one batch");
    grid.restart();
    grid.wait(Span(1));
    assert_eq!(grid.job_row(job).counts.open, 450);
    compute_all(&mut grid, &[alice], &success("truth"));
    assert_eq!(grid.assimilate().len(), 450);
}

/// Otherwise, liars could exhaust a unit's replica limit.
#[test]
fn reopening_resets_the_replica_limit() {
    let mut grid = Grid::new();
    let policy = Policy { replicas_max: 2, ..quorum_of(2) };
    let job = grid.job(1, policy);
    let (mallory, eve, alice, bob) = (grid.host(), grid.host(), grid.host(), grid.host());
    compute_all(&mut grid, &[mallory, eve], &success("lie"));
    grid.assimilate();
    catch(&mut grid, mallory, [alice, bob]);
    compute_all(&mut grid, &[alice, bob], &success("truth"));
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

/// Each host leases all available units and reports `outcome` for each.
pub(crate) fn compute_all(grid: &mut Grid, hosts: &[HostId], outcome: &Outcome) {
    for host in hosts {
        let leased = grid.lease(*host, 1_000).into_iter();
        let report = |replica| ReplicaReport::unsigned(replica, outcome.clone());
        let reports: Vec<_> = leased.map(report).collect();
        let accepted = vec![Reported::Accepted; reports.len()];
        let reply = grid.send(Command::Report(Report { host: *host, reports }));
        assert_eq!(reply, Reply::Reported(accepted));
    }
}

/// Gets `liar` suspended by outvoting it on three units, and lets the engine reopen its units.
pub(crate) fn catch(grid: &mut Grid, liar: HostId, honest: [HostId; 2]) {
    outvote(grid, liar, honest);
    grid.wait(Span(1));
}

fn outvote(grid: &mut Grid, liar: HostId, honest: [HostId; 2]) {
    grid.job(3, quorum_of(2));
    compute_all(grid, &[liar], &success("another lie"));
    compute_all(grid, &honest, &success("truth"));
    assert_eq!(grid.assimilate().len(), 3);
    assert!(!grid.host_row(liar).is_active());
}

/// The credit of each host.
pub(crate) fn credit<const N: usize>(grid: &Grid, hosts: [HostId; N]) -> [u64; N] {
    hosts.map(|host| grid.host_row(host).credit.0)
}

fn ledger(grid: &Grid) -> Vec<LedgerRow> {
    match grid.query(&Query::Ledger { skip: 0, limit: 1_000 }) {
        Answer::Ledger(rows) => rows,
        other => panic!("{other:?}"),
    }
}

/// The canonical output of a unit.
pub(crate) fn canonical_output(grid: &Grid, job: JobId, index: u32) -> Vec<u8> {
    let unit = grid.unit_row(job.unit(index));
    unit.canonical().unwrap().outputs()[0].inline.clone().unwrap()
}
