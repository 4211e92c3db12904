//! How much hosts get at a time: nobody idles beside what another one has not begun, and the last units of a job do not
//! wait for whoever is slow, away or at rest.

use std::collections::BTreeSet;

use manyhands_core::api::command::{Command, Outcome};
use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::{Idle, Reply, Reported};
use manyhands_core::api::settings::Settings;
use manyhands_core::base::id::{HostId, JobId, ReplicaId};
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::job::policy::Policy;
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_core::unit::replica::{ReplicaState, Usage, Verdict};

use crate::grid::{Grid, checkpoint, quorum_of, success, success_with};

/// A grid that meters what it hands out, with hosts of one slot that give back what they are asked for.
fn room_of(hosts: usize) -> (Grid, Vec<HostId>) {
    let mut grid = Grid::with(Settings { open_enrolment: true, ..Settings::default() });
    let hosts: Vec<HostId> = (0..hosts).map(|_| grid.host_with(1)).collect();
    hosts.iter().for_each(|host| comes(&mut grid, *host, 1));
    (grid, hosts)
}

fn comes(grid: &mut Grid, host: HostId, slots: u16) {
    let presence = Presence { host, slots, gives_back: true };
    assert_eq!(grid.tell(Command::Come(presence)), Reply::Noted);
}

/// Answers with a unit that took so long.
fn answer(grid: &mut Grid, host: HostId, replica: ReplicaId, took: Span) {
    let usage = Usage { cpu_ms: took.0, work: took.0 * 1_000_000, ..Usage::default() };
    assert_eq!(grid.report(host, replica, success_with("x", usage)), Reported::Accepted);
}

/// Computes a job to its end, of which each unit takes so long.
fn compute(grid: &mut Grid, hosts: &[HostId], job: JobId, each: Span) {
    while !grid.job_row(job).is_ended() {
        for host in hosts {
            for replica in grid.lease(*host, 500) {
                answer(grid, *host, replica, each);
            }
        }
        grid.assimilate();
    }
}

/// What hosts were called to give back.
fn called_back(grid: &mut Grid) -> Vec<(HostId, ReplicaId)> {
    let called = grid.take_effects().into_iter().filter_map(|effect| match effect {
        Effect::CallBack { host, replicas } => Some(replicas.into_iter().map(move |it| (host, it))),
        _ => None,
    });
    called.flatten().collect()
}

#[test]
fn after_short_units_nobody_takes_more_than_a_few_long_ones() {
    let (mut grid, hosts) = room_of(3);
    let short = grid.job(600, quorum_of(1));
    compute(&mut grid, &hosts, short, Span(1));
    let long = grid.job(40, quorum_of(1));
    let taken: Vec<usize> = hosts.iter().map(|host| grid.lease(*host, 500).len()).collect();
    assert_eq!(taken, [2, 2, 2], "one runs, and one waits behind it");
    assert_eq!(grid.job_row(long).counts.waiting, 34);
}

/// Ten seconds of work lie in store: many short units, few long ones, in one sweep.
#[test]
fn what_is_handed_out_goes_by_the_length_of_each_unit() {
    let (mut grid, hosts) = room_of(2);
    let job = grid.job(300, quorum_of(1));
    let length = |replica: ReplicaId| Span(if replica.unit.index < 200 { 10 } else { 3_000 });
    let mut most = Vec::new();
    while !grid.job_row(job).is_ended() {
        let leases = grid.lease(hosts[0], 500);
        let sum: u64 = leases.iter().map(|replica| length(*replica).0).sum();
        most.push((leases.len(), sum));
        leases.into_iter().for_each(|it| answer(&mut grid, hosts[0], it, length(it)));
        grid.assimilate();
    }
    assert!(most.iter().any(|(count, _)| *count > 15), "{most:?}");
    let longest = most.iter().map(|(_, sum)| *sum).max();
    assert!(longest < Some(30_000), "{longest:?} ms at once");
}

/// A host with enough to do is told when it may have more, and asks for nothing meanwhile.
#[test]
fn a_host_is_refilled_when_half_of_its_store_is_gone() {
    let (mut grid, hosts) = room_of(1);
    let job = grid.job(1_000, quorum_of(1));
    for replica in grid.lease(hosts[0], 500) {
        answer(&mut grid, hosts[0], replica, Span::seconds(1));
    }
    let mut held = Vec::new();
    loop {
        let leased = grid.request(hosts[0], 500);
        held.extend(leased.leases.iter().map(|lease| lease.replica));
        if leased.is_served {
            break;
        }
        let last = held.remove(0);
        answer(&mut grid, hosts[0], last, Span::seconds(1));
    }
    assert_eq!(held.len(), 11, "one runs, and ten seconds' work waits");
    assert_eq!(grid.request(hosts[0], 500).idle, Some(Idle::Served));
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

/// One host has units in store; another one comes that has nothing to do.
#[test]
fn what_was_not_begun_is_called_back_for_who_idles() {
    let (mut grid, hosts) = room_of(2);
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
    assert_eq!(called_back(&mut grid), [(hosts[0], last)]);
    grid.report(hosts[0], last, Outcome::Returned);
    assert_eq!(grid.lease_one(hosts[1]).replica, last);
    grid.take_effects();
}

/// A unit that was given back may be had again, also by the same volunteer: there may be no other.
#[test]
fn what_was_given_back_unbegun_is_as_if_nobody_had_it() {
    let (mut grid, hosts) = room_of(1);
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

/// Two volunteers must agree. One gives the unit back while the other one computes it, and has it again later.
#[test]
fn who_gives_back_one_voice_of_a_quorum_may_give_it_later() {
    let (mut grid, hosts) = room_of(2);
    let job = grid.job(1, quorum_of(2));
    let (first, second) = (grid.lease_one(hosts[0]).replica, grid.lease_one(hosts[1]).replica);
    grid.report(hosts[0], first, Outcome::Returned);
    grid.answer(hosts[1], second, "x");
    assert!(grid.lease(hosts[1], 1).is_empty(), "it has answered");
    let again = grid.lease_one(hosts[0]).replica;
    assert_eq!(again, first, "the number is free");
    grid.answer(hosts[0], again, "x");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

/// A host with the last unit is eight times slower than the others, which have nothing left to do.
#[test]
fn the_last_unit_of_a_slow_host_is_computed_by_an_idle_one_too() {
    let (mut grid, hosts) = room_of(3);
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
    let copy = grid.lease_one(quick).replica;
    assert_eq!((copy.unit, copy.number), (last.unit, 1));
    answer(&mut grid, quick, copy, Span::seconds(60));
    assert_eq!(grid.assimilate().len(), 40);
    assert!(grid.job_row(job).is_ended());
    // Whoever has begun may end, and is paid for it.
    assert_eq!(called_back(&mut grid), [(slow, last)]);
    let before = grid.host_row(slow).credit;
    answer(&mut grid, slow, last, Span::seconds(60));
    let unit = grid.unit_row(last.unit);
    assert_eq!(unit.replicas[0].verdict(), Some(Verdict::Valid));
    assert!(grid.host_row(slow).credit > before);
    grid.take_effects();
}

/// The machine with the last unit was switched off; its lease lasts for a week.
#[test]
fn the_last_unit_of_a_silent_host_does_not_wait_for_its_lease_to_end() {
    let (mut grid, hosts) = room_of(2);
    let job = grid.job(3, quorum_of(1));
    let lost = grid.lease_one(hosts[1]).replica;
    grid.tell(Command::Go(hosts[1]));
    compute_rest(&mut grid, hosts[0]);
    assert!(!grid.job_row(job).is_ended());
    grid.wait(Span::minutes(3));
    let copy = grid.lease_one(hosts[0]).replica;
    assert_eq!(copy.unit, lost.unit);
    answer(&mut grid, hosts[0], copy, Span::seconds(60));
    grid.assimilate();
    assert!(grid.job_row(job).is_ended());
    grid.take_effects();
}

/// The owner is back at a machine whose program was saved: somebody else goes on from there.
#[test]
fn what_a_resting_host_has_saved_goes_on_elsewhere() {
    let (mut grid, hosts) = room_of(2);
    let job = grid.job(2, quorum_of(1));
    let begun = grid.lease_one(hosts[1]).replica;
    grid.renew(hosts[1], begun, Some(checkpoint(500)));
    comes(&mut grid, hosts[1], 0);
    compute_rest(&mut grid, hosts[0]);
    grid.wait(Span::minutes(5));
    let lease = grid.lease_one(hosts[0]);
    assert_eq!(lease.resume_from, Some(checkpoint(500)));
    assert_eq!(grid.take_aborts(), [(hosts[1], vec![begun])]);
    answer(&mut grid, hosts[0], lease.replica, Span::seconds(30));
    grid.assimilate();
    assert!(grid.job_row(job).is_ended());
    grid.take_effects();
}

/// Computes all that a host gets, each unit for a minute.
fn compute_rest(grid: &mut Grid, host: HostId) {
    loop {
        let leases = grid.lease(host, 1);
        if leases.is_empty() {
            return;
        }
        leases.into_iter().for_each(|it| answer(grid, host, it, Span::seconds(60)));
    }
}

/// An answer that comes when others have given it is as good as one in time, and no voice.
#[test]
fn a_finished_answer_is_paid_although_its_lease_had_ended() {
    let (mut grid, hosts) = room_of(2);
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
    assert_eq!(grid.host_row(hosts[0]).standing.compared, 0, "it may have heard the answer");
}

/// With one answer asked for, nobody can tell which of two is right: nobody is blamed, and one is paid.
#[test]
fn of_two_answers_nobody_knows_who_is_right() {
    let (mut grid, hosts) = room_of(2);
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

/// The next ones along the axis may be a thousand times longer.
#[test]
fn units_like_which_none_was_answered_do_not_wait_behind_others() {
    let (mut grid, hosts) = room_of(3);
    grid.job(3_200, quorum_of(1));
    // Those that share a stretch of the axis are known from one answer.
    let stretch = |replica: ReplicaId| replica.unit.index / 100;
    let mut answered = BTreeSet::new();
    for _ in 0..8 {
        let replica = grid.lease_one(hosts[0]).replica;
        answered.insert(stretch(replica));
        answer(&mut grid, hosts[0], replica, Span(1));
    }
    let leases = grid.lease(hosts[1], 500);
    assert!(leases.len() > 4, "short ones wait behind the slot: {leases:?}");
    assert!(leases[1..].iter().all(|it| answered.contains(&stretch(*it))), "{leases:?}");
    grid.take_effects();
}

/// The longest units of a sweep have the highest numbers. A job that ended with them would wait for a few hosts.
#[test]
fn a_sweep_does_not_end_with_its_longest_units() {
    let units: u32 = 300;
    let (mut grid, hosts) = room_of(5);
    let deadline_ms = Span::hours(7 * 24);
    let policy = Policy { lease_ms: deadline_ms, deadline_ms, ..quorum_of(1) };
    let job = grid.job(i64::from(units), policy);
    // Twice as long after each thirteenth of the axis: from 1 s to more than two hours.
    let length = |replica: ReplicaId| Span(1_000 << (13 * replica.unit.index / (units - 1)));
    let longest = 1_000 << 13;
    let all: u64 = (0..units).map(|index| length(job.unit(index).replica(0)).0).sum();
    let bound = (all / hosts.len() as u64).max(longest);
    let begun_at = grid.now;
    // What each host holds, in the order in which it computes it, and when the first of it ends.
    let mut held: Vec<(Timestamp, Vec<ReplicaId>)> = vec![(begun_at, Vec::new()); hosts.len()];
    while grid.job_row(job).counts.validated < units {
        for (host, (ends_at, held)) in hosts.iter().zip(&mut held) {
            if held.len() < 2 {
                let leases = grid.lease(*host, 2);
                if let (true, Some(first)) = (held.is_empty(), leases.first()) {
                    *ends_at = grid.now.plus(length(*first));
                }
                held.extend(leases);
            }
        }
        let busy = (0..hosts.len()).filter(|at| !held[*at].1.is_empty());
        if let Some(next) = busy.min_by_key(|at| held[*at].0) {
            let (ends_at, mine) = &mut held[next];
            let done = mine.remove(0);
            grid.wait(ends_at.since(grid.now));
            answer(&mut grid, hosts[next], done, length(done));
            if let Some(then) = mine.first() {
                *ends_at = grid.now.plus(length(*then));
            }
        } else {
            grid.wait(Span::seconds(1));
        }
        for (host, replica) in called_back(&mut grid) {
            let at = hosts.iter().position(|other| *other == host).unwrap();
            if held[at].1.first() != Some(&replica) {
                held[at].1.retain(|it| *it != replica);
                grid.report(host, replica, Outcome::Returned);
            }
        }
    }
    let took = grid.now.since(begun_at).0;
    assert!(took * 10 <= bound * 11, "{took} ms, and {bound} would do");
}
