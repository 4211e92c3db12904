//! Lease sizing and rebalancing: no host idles while another has queued units, and a job's last
//! units do not wait for slow, absent or paused hosts.

use std::collections::{BTreeSet, VecDeque};

use manyhands_core::api::command::Outcome;
use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::{Idle, Reply, Reported};
use manyhands_core::api::settings::Settings;
use manyhands_core::base::id::{HostId, JobId, ReplicaId};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::internal::{ConnectCommand, DisconnectCommand, RecallEffect};
use manyhands_core::job::policy::Policy;
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_core::unit::replica::{ReplicaState, Usage, Verdict};

use crate::scenarios::audits::trusted_hosts;
use crate::scenarios::grid::{
    Grid, checkpoint, confidence_policy, quorum_of, success, success_with,
};

/// A grid with adaptive lease sizing, and single-slot hosts that return leases on request.
fn metered_grid(hosts: usize) -> (Grid, Vec<HostId>) {
    let mut grid = Grid::with(Settings { open_enrolment: true, ..Settings::default() });
    let hosts: Vec<HostId> = (0..hosts).map(|_| grid.host_with_slots(1)).collect();
    hosts.iter().for_each(|host| connect(&mut grid, *host, 1));
    (grid, hosts)
}

fn connect(grid: &mut Grid, host: HostId, slots: u16) {
    let presence = Presence { host, slots, gives_back: true, cores: slots };
    assert_eq!(grid.send(ConnectCommand(presence)), Reply::ACK);
}

/// Reports a success with the given run time.
fn answer(grid: &mut Grid, host: HostId, replica: ReplicaId, run_time: Span) {
    let usage = Usage { cpu_ms: run_time.0, work: run_time.0 * 1_000_000, ..Usage::default() };
    assert_eq!(grid.report(host, replica, success_with("x", usage)), Reported::Accepted);
}

/// Computes a job to completion, with the same run time for each unit.
fn compute(grid: &mut Grid, hosts: &[HostId], job: JobId, run_time: Span) {
    while !grid.job_row(job).is_ended() {
        for host in hosts {
            for replica in grid.lease(*host, 500) {
                answer(grid, *host, replica, run_time);
            }
        }
        grid.assimilate();
    }
}

/// Takes the pending effects, and returns the leases that hosts were asked to return.
fn take_recalls(grid: &mut Grid) -> Vec<(HostId, ReplicaId)> {
    let recalls = grid.take_effects().into_iter().filter_map(|effect| match effect {
        RecallEffect { host, replicas } => Some(replicas.into_iter().map(move |it| (host, it))),
        _ => None,
    });
    recalls.flatten().collect()
}

#[test]
fn short_units_do_not_inflate_the_batch_of_long_ones() {
    let (mut grid, hosts) = metered_grid(3);
    let short = grid.job(600, quorum_of(1));
    compute(&mut grid, &hosts, short, Span(1));
    let long = grid.job(40, quorum_of(1));
    let taken: Vec<usize> = hosts.iter().map(|host| grid.lease(*host, 500).len()).collect();
    assert_eq!(taken, [2, 2, 2], "one running and one queued");
    assert_eq!(grid.job_row(long).counts.waiting, 34);
}

/// A host queues ten seconds of work: many short units or a few long ones, even within one job.
#[test]
fn batch_size_follows_the_run_time_of_each_unit() {
    let (mut grid, hosts) = metered_grid(2);
    let job = grid.job(300, quorum_of(1));
    let run_time_of = |replica: ReplicaId| Span(if replica.unit.index < 200 { 10 } else { 3_000 });
    let mut batches = Vec::new();
    while !grid.job_row(job).is_ended() {
        let leases = grid.lease(hosts[0], 500);
        let sum: u64 = leases.iter().map(|replica| run_time_of(*replica).0).sum();
        batches.push((leases.len(), sum));
        leases.into_iter().for_each(|it| answer(&mut grid, hosts[0], it, run_time_of(it)));
        grid.assimilate();
    }
    assert!(batches.iter().any(|(count, _)| *count > 15), "{batches:?}");
    let longest = batches.iter().map(|(_, sum)| *sum).max();
    assert!(longest < Some(30_000), "{longest:?} ms in one batch");
}

/// A host with a full queue stops requesting work until it is notified.
#[test]
fn host_is_refilled_when_its_queue_is_half_empty() {
    let (mut grid, hosts) = metered_grid(1);
    let job = grid.job(1_000, quorum_of(1));
    for replica in grid.lease(hosts[0], 500) {
        answer(&mut grid, hosts[0], replica, Span::seconds(1));
    }
    let mut held = Vec::new();
    loop {
        let leased = grid.request(hosts[0], 500);
        held.extend(leased.leases.iter().map(|lease| lease.replica));
        if leased.is_queue_full() {
            break;
        }
        let last = held.remove(0);
        answer(&mut grid, hosts[0], last, Span::seconds(1));
    }
    assert_eq!(held.len(), 11, "one running, and ten seconds of work queued");
    assert_eq!(grid.request(hosts[0], 500).idle, Some(Idle::QUEUE_FULL));
    grid.take_effects();
    let refilled = |grid: &mut Grid| {
        let host = hosts[0];
        grid.take_effects().contains(&Effect::Refill { host })
    };
    for (nth, replica) in held.into_iter().enumerate() {
        answer(&mut grid, hosts[0], replica, Span::seconds(1));
        assert_eq!(refilled(&mut grid), nth == 5, "after {nth}");
        grid.assimilate();
    }
    assert!(!grid.job_row(job).is_ended());
}

#[test]
fn queued_unit_is_recalled_for_an_idle_host() {
    let (mut grid, hosts) = metered_grid(2);
    let job = grid.job(12, quorum_of(1));
    let mut held = grid.lease(hosts[0], 500);
    while grid.job_row(job).counts.waiting > 0 {
        let done = held.remove(0);
        answer(&mut grid, hosts[0], done, Span::seconds(2));
        held.extend(grid.lease(hosts[0], 500));
    }
    grid.assimilate();
    assert!(held.len() > 1, "{held:?}");
    grid.take_effects();
    assert_eq!(grid.lease(hosts[1], 1), []);
    grid.wait(Span(200));
    let last = held.pop().unwrap();
    assert_eq!(take_recalls(&mut grid), [(hosts[0], last)]);
    grid.report(hosts[0], last, Outcome::Returned);
    assert_eq!(grid.lease_one(hosts[1]).replica, last);
    grid.take_effects();
}

/// Returns a grid, its auditor with a queue of audits that take a second each, and an idle host.
fn busy_auditor() -> (Grid, HostId, HostId) {
    let (mut grid, _) = metered_grid(0);
    let hosts = trusted_hosts(&mut grid);
    let (author, auditor, idle) = (hosts[0], hosts[1], hosts[2]);
    // Only hosts that were seen recently are drawn.
    grid.wait(Span::hours(3));
    connect(&mut grid, auditor, 1);
    grid.request(auditor, 1);
    grid.job(8, confidence_policy());
    for _ in 0..8 {
        grid.compute(author, "42");
    }
    grid.wait(Span(0));
    assert_eq!(grid.lease(auditor, 8).len(), 8);
    connect(&mut grid, idle, 1);
    assert_eq!(grid.lease(idle, 1), []);
    (grid, auditor, idle)
}

#[test]
fn idle_host_takes_audits_only_from_an_overdue_auditor() {
    let (mut grid, _, idle) = busy_auditor();
    grid.wait(Span::seconds(5));
    assert_eq!(take_recalls(&mut grid), []);
    assert_eq!(grid.lease(idle, 1), []);
    grid.wait(Span::minutes(2));
    assert_ne!(take_recalls(&mut grid), []);
}

#[test]
fn idle_host_takes_audits_from_a_disconnected_auditor() {
    let (mut grid, auditor, idle) = busy_auditor();
    grid.send(DisconnectCommand(auditor));
    grid.wait(Span::minutes(3));
    assert_eq!(grid.lease(idle, 1).len(), 1);
    grid.take_effects();
}

#[test]
fn returned_unit_can_be_leased_again_without_penalty() {
    let (mut grid, hosts) = metered_grid(1);
    let job = grid.job(1, quorum_of(1));
    for _ in 0..20 {
        let replica = grid.lease_one(hosts[0]).replica;
        assert_eq!(replica.number, 0);
        assert_eq!(grid.report(hosts[0], replica, Outcome::Returned), Reported::Accepted);
        assert_eq!(grid.report(hosts[0], replica, Outcome::Returned), Reported::Duplicate);
    }
    assert_eq!(grid.job_row(job).tally.leased, 0);
    compute(&mut grid, &hosts, job, Span(1));
}

/// With a quorum of 2, one host returns the unit while the other computes it.
#[test]
fn host_that_returned_a_unit_can_vote_on_it_later() {
    let (mut grid, hosts) = metered_grid(2);
    let job = grid.job(1, quorum_of(2));
    let (first, second) = (grid.lease_one(hosts[0]).replica, grid.lease_one(hosts[1]).replica);
    grid.report(hosts[0], first, Outcome::Returned);
    grid.succeed(hosts[1], second, "x");
    assert!(grid.lease(hosts[1], 1).is_empty(), "the host has already voted");
    let again = grid.lease_one(hosts[0]).replica;
    assert_eq!(again, first, "the number is free");
    grid.succeed(hosts[0], again, "x");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

/// The host with the last unit is eight times slower than the idle ones.
#[test]
fn idle_host_duplicates_the_last_unit_of_a_slow_host() {
    let (mut grid, hosts) = metered_grid(3);
    let (slow, quick) = (hosts[2], hosts[0]);
    let job = grid.job(40, quorum_of(1));
    for _ in 0..6 {
        for host in &hosts {
            let slower = if *host == slow { 8 } else { 1 };
            for replica in grid.lease(*host, 1) {
                let usage =
                    Usage { cpu_ms: 60_000 * slower, work: 60_000_000_000, ..Usage::default() };
                grid.report(*host, replica, success_with("x", usage));
            }
        }
    }
    let last = grid.lease_one(slow).replica;
    loop {
        let leases = grid.lease(quick, 1);
        if leases.is_empty() {
            break;
        }
        leases.into_iter().for_each(|it| answer(&mut grid, quick, it, Span::seconds(60)));
        grid.wait(Span(1));
    }
    grid.wait(Span::seconds(5));
    let duplicate = grid.lease_one(quick).replica;
    assert_eq!((duplicate.unit, duplicate.number), (last.unit, 1));
    answer(&mut grid, quick, duplicate, Span::seconds(60));
    assert_eq!(grid.assimilate().len(), 40);
    assert!(grid.job_row(job).is_ended());
    // A host that has already started may finish, and earns credit.
    assert_eq!(take_recalls(&mut grid), [(slow, last)]);
    let before = grid.host_row(slow).credit;
    answer(&mut grid, slow, last, Span::seconds(60));
    let unit = grid.unit_row(last.unit);
    assert_eq!(unit.replicas[0].verdict(), Some(Verdict::Valid));
    assert!(grid.host_row(slow).credit > before);
    grid.take_effects();
}

#[test]
fn last_unit_of_a_disconnected_host_is_duplicated_before_expiry() {
    let (mut grid, hosts) = metered_grid(2);
    let job = grid.job(3, quorum_of(1));
    let lost = grid.lease_one(hosts[1]).replica;
    grid.send(DisconnectCommand(hosts[1]));
    compute_rest(&mut grid, hosts[0]);
    assert!(!grid.job_row(job).is_ended());
    grid.wait(Span::minutes(3));
    let duplicate = grid.lease_one(hosts[0]).replica;
    assert_eq!(duplicate.unit, lost.unit);
    answer(&mut grid, hosts[0], duplicate, Span::seconds(60));
    grid.assimilate();
    assert!(grid.job_row(job).is_ended());
    grid.take_effects();
}

/// A host pauses because its owner is back, and another host resumes from its checkpoint.
#[test]
fn unit_of_a_paused_host_resumes_elsewhere() {
    let (mut grid, hosts) = metered_grid(2);
    let job = grid.job(2, quorum_of(1));
    let started = grid.lease_one(hosts[1]).replica;
    grid.renew(hosts[1], started, Some(checkpoint(500)));
    connect(&mut grid, hosts[1], 0);
    compute_rest(&mut grid, hosts[0]);
    grid.wait(Span::minutes(5));
    let lease = grid.lease_one(hosts[0]);
    assert_eq!(lease.resume_from, Some(checkpoint(500)));
    assert_eq!(grid.take_aborts(), [(hosts[1], vec![started])]);
    answer(&mut grid, hosts[0], lease.replica, Span::seconds(30));
    grid.assimilate();
    assert!(grid.job_row(job).is_ended());
    grid.take_effects();
}

/// Computes units until the host gets no more, reporting one minute for each.
fn compute_rest(grid: &mut Grid, host: HostId) {
    loop {
        let leases = grid.lease(host, 1);
        if leases.is_empty() {
            return;
        }
        leases.into_iter().for_each(|it| answer(grid, host, it, Span::seconds(60)));
    }
}

/// A result that arrives after validation earns credit, but does not build trust.
#[test]
fn late_result_earns_credit_after_its_lease_expired() {
    let (mut grid, hosts) = metered_grid(2);
    let job = grid.job(1, quorum_of(1));
    let late = grid.lease_one(hosts[0]).replica;
    grid.wait(Span::minutes(20));
    assert_eq!(grid.take_aborts(), [(hosts[0], vec![late])]);
    assert_eq!(grid.unit_row(late.unit).replicas[0].state, ReplicaState::Expired);
    let other = grid.lease_one(hosts[1]).replica;
    answer(&mut grid, hosts[1], other, Span::seconds(60));
    grid.assimilate();
    assert!(grid.job_row(job).is_ended());
    answer(&mut grid, hosts[0], late, Span::seconds(60));
    assert_eq!(grid.host_row(hosts[0]).credit, grid.host_row(hosts[1]).credit);
    assert_eq!(grid.host_row(hosts[0]).trust().compared, 0, "the result may be copied");
}

/// With a quorum of 1, two different results cannot show which host is wrong.
#[test]
fn conflicting_late_result_earns_neither_credit_nor_penalty() {
    let (mut grid, hosts) = metered_grid(2);
    grid.job(1, quorum_of(1));
    let late = grid.lease_one(hosts[0]).replica;
    grid.wait(Span::minutes(20));
    grid.take_aborts();
    grid.compute(hosts[1], "one");
    grid.assimilate();
    assert_eq!(grid.report(hosts[0], late, success("another")), Reported::Accepted);
    let host = grid.host_row(hosts[0]);
    assert_eq!((host.counters.invalid, host.credit.0, host.is_active()), (0, 0, true));
}

/// Units further along the axis may take a thousand times longer.
#[test]
fn units_with_unknown_run_time_are_not_queued() {
    let (mut grid, hosts) = metered_grid(3);
    grid.job(3_200, quorum_of(1));
    // One result gives an estimate for its whole band of the axis.
    let band = |replica: ReplicaId| replica.unit.index / 100;
    let mut answered = BTreeSet::new();
    for _ in 0..8 {
        let replica = grid.lease_one(hosts[0]).replica;
        answered.insert(band(replica));
        answer(&mut grid, hosts[0], replica, Span(1));
    }
    let leases = grid.lease(hosts[1], 500);
    assert!(leases.len() > 4, "short units are queued: {leases:?}");
    assert!(leases[1..].iter().all(|it| answered.contains(&band(*it))), "{leases:?}");
    grid.take_effects();
}

/// The longest units have the highest indexes. Starting them last would leave most hosts idle.
#[test]
fn sweep_does_not_end_with_its_longest_units() {
    let units: u32 = 300;
    let (mut grid, hosts) = metered_grid(5);
    let deadline_ms = Span::hours(7 * 24);
    let policy = Policy { lease_ms: deadline_ms, deadline_ms, ..quorum_of(1) };
    let job = grid.job(i64::from(units), policy);
    // The run time doubles with each thirteenth of the axis, from 1 s to over two hours.
    let run_time_of = |replica: ReplicaId| Span(1_000 << (13 * replica.unit.index / (units - 1)));
    let longest = 1_000 << 13;
    let total: u64 = (0..units).map(|index| run_time_of(job.unit(index).replica(0)).0).sum();
    let bound = (total / hosts.len() as u64).max(longest);
    let started_at = grid.now;
    // For each host: when its running replica ends, and its queue of replicas.
    let mut held: Vec<(Timestamp, Vec<ReplicaId>)> = vec![(started_at, Vec::new()); hosts.len()];
    while grid.job_row(job).counts.validated < units {
        for (host, (ends_at, held)) in hosts.iter().zip(&mut held) {
            if held.len() < 2 {
                let leases = grid.lease(*host, 2);
                if let (true, Some(first)) = (held.is_empty(), leases.first()) {
                    *ends_at = grid.now.plus(run_time_of(*first));
                }
                held.extend(leases);
            }
        }
        let busy = (0..hosts.len()).filter(|at| !held[*at].1.is_empty());
        if let Some(next) = busy.min_by_key(|at| held[*at].0) {
            let (ends_at, queue) = &mut held[next];
            let done = queue.remove(0);
            grid.wait(ends_at.since(grid.now));
            answer(&mut grid, hosts[next], done, run_time_of(done));
            if let Some(then) = queue.first() {
                *ends_at = grid.now.plus(run_time_of(*then));
            }
        } else {
            grid.wait(Span::seconds(1));
        }
        for (host, replica) in take_recalls(&mut grid) {
            let at = hosts.iter().position(|other| *other == host).unwrap();
            if held[at].1.first() != Some(&replica) {
                held[at].1.retain(|it| *it != replica);
                grid.report(host, replica, Outcome::Returned);
            }
        }
    }
    let run_time = grid.now.since(started_at).0;
    assert!(run_time * 10 <= bound * 11, "{run_time} ms, but the lower bound is {bound}");
}

/// A job's last units are never queued, so they need a slot that another job does not fill.
#[test]
fn last_units_of_a_job_are_not_starved_by_a_full_queue() {
    let (mut grid, hosts) = metered_grid(1);
    let host = hosts[0];
    let run_time = Span::seconds(2);
    let few = grid.job(4, quorum_of(1));
    let many = grid.job(600, quorum_of(1));
    let mut queue = VecDeque::new();
    for _ in 0..30 {
        queue.extend(grid.lease(host, 500));
        grid.wait(run_time);
        answer(&mut grid, host, queue.pop_front().unwrap(), run_time);
        grid.assimilate();
    }
    assert!(grid.job_row(few).is_ended(), "{:?}", grid.job_row(few).counts);
    assert!(grid.job_row(many).counts.done >= 20);
}
