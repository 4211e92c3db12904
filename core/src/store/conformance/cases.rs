//! General conformance cases. Each starts with an empty store and panics on a mismatch.

#[doc(hidden)]
pub use {
    contributions_are_summed_by_host as vouchers_are_summed_by_host,
    engine_completes_a_job as an_engine_works_over_it,
    last_ids_are_the_largest as ids_go_on_after_the_largest,
    newly_ready_units_are_counted_by_job as waking_units_are_counted_by_job,
    reads_match_the_memory_store as it_agrees_with_the_memory_store,
    rollback_discards_writes as what_was_rolled_back_never_was,
    units_are_found_by_voter as units_are_found_by_who_vouched,
    writes_survive_reopening as what_was_written_survives_reopening,
};

use super::rows::{
    self, account, digest, grant, host, invites, job, job_stats, key, put_host, put_job, ready,
    unit, volunteer,
};
use super::{Fixture, differential, engine_run};
use crate::base::id::{HostId, JobId, UnitId, VolunteerId};
use crate::base::time::Timestamp;
use crate::credit::ledger::{Entry, Head, Kind};
use crate::host::Host;
use crate::internal::{Contributor, PutHostJobStats, RecordVote};
use crate::job::{Job, JobState};
use crate::store::{LastIds, StoreError, Write};
use crate::unit::{UnitState, WorkUnit};

type Outcome = Result<(), StoreError>;

/// Every read of an empty store finds nothing.
pub fn an_empty_store_has_nothing(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    assert_eq!(store.last_ids()?, LastIds::default());
    assert_eq!(store.job(JobId(1))?, None);
    assert_eq!(store.jobs(None, None, 10)?, []);
    assert_eq!(store.unit(JobId(1).unit(0))?, None);
    assert_eq!(store.next_deadline_at()?, None);
    assert_eq!(store.next_ready_at(Timestamp(0))?, None);
    assert_eq!(store.ledger(0, 10)?, []);
    assert_eq!(store.ledger_head()?, Head::EMPTY);
    assert_eq!(store.contributors(JobId(1), 10)?, []);
    assert_eq!(store.units_voted_on(HostId(1), JobId(0).unit(0), 10)?, []);
    Ok(())
}

/// Every kind of row is read back unchanged, in every state.
pub fn every_row_is_read_back(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let mut hosts = vec![host(1, &[]), host(2, &[7, 6])];
    hosts.extend(rows::hosts());
    let ada = volunteer(1, Some("Ada"));
    let anonymous = volunteer(2, None);
    let mut writes: Vec<Write> = rows::jobs().into_iter().map(put_job).collect();
    writes.extend(rows::units(JobId(1)).into_iter().map(Write::PutUnit));
    writes.extend(hosts.iter().cloned().map(put_host));
    writes.extend([ada.clone(), anonymous.clone()].map(Write::PutVolunteer));
    writes.extend(invites().into_iter().map(Write::PutInvite));
    writes.push(PutHostJobStats(job_stats(1, 2)));
    writes.push(Write::PutAccount(account(1)));
    store.apply(writes)?;

    for job in rows::jobs() {
        assert_eq!(store.job_by_manifest(&job.manifest)?.as_ref(), Some(&job));
        assert_eq!(store.job(job.id)?, Some(job));
    }
    for unit in rows::units(JobId(1)) {
        assert_eq!(store.unit(unit.id)?, Some(unit));
    }
    for host in hosts {
        assert_eq!(store.host_by_key(&host.key)?.as_ref(), Some(&host));
        assert_eq!(store.host(host.id)?, Some(host));
    }
    assert_eq!(store.volunteer_by_name("Ada")?, Some(ada));
    assert_eq!(store.volunteer_by_name("Bob")?, None);
    assert_eq!(store.volunteer(VolunteerId(2))?, Some(anonymous));
    for invite in invites() {
        assert_eq!(store.invite(&invite.token)?, Some(invite));
    }
    assert_eq!(store.host_job_stats(JobId(1), HostId(2))?, Some(job_stats(1, 2)));
    assert_eq!(store.host_job_stats(JobId(2), HostId(1))?, None);
    assert_eq!(store.account(&key(1))?, Some(account(1)));
    assert_eq!((store.account(&key(2))?, store.invite(&digest(1))?), (None, None));
    Ok(())
}

/// The last put of an id wins, even within one batch.
pub fn a_put_replaces_the_row(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let id = JobId(1).unit(3);
    store.apply(vec![Write::PutUnit(unit(id)), Write::PutUnit(ready(id, 5))])?;
    assert_eq!(store.unit(id)?, Some(ready(id, 5)));
    store.apply(vec![put_host(host(1, &[9])), put_host(host(1, &[]))])?;
    assert_eq!(store.host(HostId(1))?, Some(host(1, &[])));
    assert_eq!(store.next_deadline_at()?, None);
    Ok(())
}

/// `last_ids` returns the largest id of each kind, regardless of write order.
pub fn last_ids_are_the_largest(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    store.apply(vec![
        put_job(job(7)),
        put_job(job(2)),
        put_host(host(3, &[])),
        Write::PutVolunteer(volunteer(5, None)),
    ])?;
    assert_eq!(store.last_ids()?, LastIds { job: 7, host: 3, volunteer: 5, act: 0 });
    Ok(())
}

/// Jobs are paged newest first, optionally filtered by submitter.
pub fn jobs_are_paged_newest_first(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let selected = |id| Job { submitter: key(5), ..job(id) };
    let jobs = [job(1), selected(2), job(3), selected(4), selected(5)];
    store.apply(jobs.map(put_job).to_vec())?;
    let ids = |jobs: Vec<Job>| jobs.iter().map(|job| job.id.0).collect::<Vec<_>>();
    assert_eq!(ids(store.jobs(None, None, 2)?), [5, 4]);
    assert_eq!(ids(store.jobs(None, Some(JobId(4)), 2)?), [3, 2]);
    assert_eq!(ids(store.jobs(Some(&key(5)), None, 2)?), [5, 4]);
    assert_eq!(ids(store.jobs(Some(&key(5)), Some(JobId(4)), 2)?), [2]);
    assert_eq!(ids(store.jobs(Some(&key(6)), None, 2)?), [0; 0]);
    Ok(())
}

/// The lists of open jobs and of jobs being cancelled follow state changes.
pub fn jobs_are_found_by_state(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let ids = |jobs: Vec<Job>| jobs.iter().map(|job| job.id.0).collect::<Vec<_>>();
    store.apply((1..6).rev().map(job).map(put_job).collect())?;
    assert_eq!(ids(store.jobs_open(3)?), [1, 2, 3]);
    assert_eq!(ids(store.jobs_being_swept(3)?), [0; 0]);
    let put = |state, id| put_job(Job { state, ..job(id) });
    let cancelling = JobState::Cancelling { next: 0 };
    store.apply(vec![put(cancelling, 4), put(JobState::Finished, 2), put(cancelling, 1)])?;
    assert_eq!(ids(store.jobs_open(9)?), [3, 5]);
    assert_eq!(ids(store.jobs_being_swept(9)?), [1, 4]);
    store.apply(vec![put(JobState::Cancelled, 1)])?;
    assert_eq!(ids(store.jobs_being_swept(9)?), [4]);
    Ok(())
}

/// A deleted job keeps its id and its row, and its manifest can be submitted again.
pub fn deleted_jobs_are_found_by_number_only(fixture: &mut impl Fixture) -> Result<(), StoreError> {
    let store = fixture.store();
    let deleted = |state| Job { state, deleted_at: Some(Timestamp(9)), ..job(1) };
    store.apply(vec![put_job(job(1)), put_job(job(2))])?;
    let deleting = deleted(JobState::Cancelling { next: 3 });
    store.apply(vec![put_job(deleting.clone())])?;
    assert_eq!(store.jobs_being_swept(9)?, std::slice::from_ref(&deleting));
    assert_eq!(store.job(JobId(1))?, Some(deleting));
    assert_eq!(store.job_by_manifest(&job(1).manifest)?, None);
    assert_eq!(store.jobs(None, None, 9)?, [job(2)]);
    assert_eq!(store.jobs(Some(&job(1).submitter), None, 9)?, [job(2)]);

    let resubmitted = Job { manifest: job(1).manifest, ..job(3) };
    let cancelled = deleted(JobState::Cancelled);
    let writes = [resubmitted.clone(), cancelled.clone()].map(put_job);
    store.apply(writes.to_vec())?;
    assert_eq!(store.job_by_manifest(&resubmitted.manifest)?, Some(resubmitted));
    assert_eq!(store.job(JobId(1))?, Some(cancelled));
    assert_eq!(store.jobs_being_swept(9)?, []);
    assert_eq!(store.last_ids()?.job, 3);
    Ok(())
}

/// A job's units are paged by index, up to `u32::MAX`.
pub fn units_are_paged_by_index(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let others = [JobId(1).unit(u32::MAX), JobId(3).unit(0)];
    let selected = [0, 1, 5, u32::MAX].map(|index| JobId(2).unit(index));
    let all = selected.into_iter().chain(others);
    store.apply(all.rev().map(|id| Write::PutUnit(unit(id))).collect())?;
    assert_eq!(unit_ids(store.units(JobId(2), 0, 9)?), selected);
    assert_eq!(unit_ids(store.units(JobId(2), 0, 2)?), selected[..2]);
    assert_eq!(unit_ids(store.units(JobId(2), 2, 9)?), selected[2..]);
    assert_eq!(unit_ids(store.units(JobId(4), 0, 9)?), []);
    Ok(())
}

/// Only units that need a replica now are returned, in index order.
pub fn ready_units_are_found_in_order(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let at = |index| JobId(2).unit(index);
    store.apply(vec![
        Write::PutUnit(ready(at(9), 100)),
        Write::PutUnit(ready(at(1), 100)),
        Write::PutUnit(ready(at(4), 101)),
        Write::PutUnit(unit(at(5))),
        Write::PutUnit(ready(at(7), 50)),
        Write::PutUnit(ready(JobId(1).unit(0), 1)),
    ])?;
    let now = Timestamp(100);
    assert_eq!(unit_ids(store.units_ready(JobId(2), now, 0, 9)?), [at(1), at(7), at(9)]);
    assert_eq!(unit_ids(store.units_ready(JobId(2), now, 0, 2)?), [at(1), at(7)]);
    assert_eq!(unit_ids(store.units_ready(JobId(2), now, 2, 9)?), [at(7), at(9)]);
    let later = Timestamp(101);
    assert_eq!(unit_ids(store.units_ready(JobId(2), later, 0, 2)?), [at(1), at(4)]);
    store.apply(vec![Write::PutUnit(unit(at(1))), Write::PutUnit(ready(at(5), 3))])?;
    assert_eq!(unit_ids(store.units_ready(JobId(2), now, 0, 9)?), [at(5), at(7), at(9)]);
    Ok(())
}

/// `units_waking` counts each job's units that become ready within a time range.
pub fn newly_ready_units_are_counted_by_job(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let units = [(1, 0, 10), (1, 1, 20), (1, 2, 30), (2, 0, 20), (2, 1, 21)];
    let row = |(job, index, at)| Write::PutUnit(ready(JobId(job).unit(index), at));
    store.apply(units.map(row).to_vec())?;
    let counts = store.units_becoming_ready(Timestamp(10), Timestamp(21))?;
    assert_eq!(counts, [(JobId(1), 1), (JobId(2), 2)]);
    assert_eq!(store.units_becoming_ready(Timestamp(30), Timestamp(99))?, []);
    assert_eq!(store.next_ready_at(Timestamp(0))?, Some(Timestamp(10)));
    assert_eq!(store.next_ready_at(Timestamp(10))?, Some(Timestamp(20)));
    assert_eq!(store.next_ready_at(Timestamp(30))?, None);
    Ok(())
}

/// The validated units of all jobs are paged by id, and omitted once they are done.
pub fn validated_units_are_found_until_they_are_done(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let ids = [JobId(1).unit(8), JobId(2).unit(0), JobId(2).unit(3)];
    let validated = |id| WorkUnit { state: UnitState::Validated { canonical: 0 }, ..unit(id) };
    store.apply(ids.into_iter().rev().map(|id| Write::PutUnit(validated(id))).collect())?;
    store.apply(vec![Write::PutUnit(unit(JobId(2).unit(1)))])?;
    assert_eq!(store.units_validated(None, 2)?, ids[..2]);
    assert_eq!(store.units_validated(Some(ids[1]), 2)?, ids[2..]);
    let done = WorkUnit { state: UnitState::Done { canonical: 0 }, ..unit(ids[1]) };
    store.apply(vec![Write::PutUnit(done)])?;
    assert_eq!(store.units_validated(None, 9)?, [ids[0], ids[2]]);
    Ok(())
}

/// Hosts are ordered by their earliest lease deadline.
pub fn hosts_are_due_by_their_first_deadline(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let hosts = [host(1, &[30, 99]), host(2, &[]), host(3, &[50, 20]), host(4, &[31])];
    store.apply(hosts.clone().map(put_host).to_vec())?;
    assert_eq!(store.next_deadline_at()?, Some(Timestamp(20)));
    let ids = |hosts: Vec<Host>| hosts.iter().map(|host| host.id.0).collect::<Vec<_>>();
    assert_eq!(ids(store.hosts_due(Timestamp(30), 9)?), [3, 1]);
    assert_eq!(ids(store.hosts_due(Timestamp(30), 1)?), [3]);
    assert_eq!(ids(store.hosts_due(Timestamp(19), 9)?), [0; 0]);
    store.apply(vec![put_host(host(3, &[50]))])?;
    assert_eq!(ids(store.hosts_due(Timestamp(50), 9)?), [1, 4, 3]);
    assert_eq!(ids(store.hosts(None, 3)?), [1, 2, 3]);
    assert_eq!(ids(store.hosts(Some(HostId(2)), 3)?), [3, 4]);
    Ok(())
}

/// Ledger rows are paged in append order, and the head follows each append.
pub fn the_ledger_keeps_its_order(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let mut head = Head::EMPTY;
    assert_eq!(store.ledger_head()?, head);
    let replicas = [5, 2, 9, 5].map(|index| JobId(1).unit(index).replica(0));
    let mut entries = replicas.map(|replica| grant(replica, u64::from(replica.unit.index) + 1));
    entries[3].kind = Kind::REVOCATION;
    let rows = entries.map(|entry| head.append(entry));
    store.apply(rows[..1].iter().map(|row| Write::AppendLedger(*row)).collect())?;
    assert_eq!(store.ledger_head()?, Head { rows: 1, chain: rows[0].chain });
    store.apply(rows[1..].iter().map(|row| Write::AppendLedger(*row)).collect())?;
    assert_eq!(store.ledger_head()?, head);
    assert_eq!(store.ledger(0, 9)?, rows);
    assert_eq!(store.ledger(1, 2)?, rows[1..3]);
    assert_eq!(store.ledger(4, 2)?, []);
    Ok(())
}

/// A job's contributors exclude hosts whose credit was all revoked.
pub fn contributions_are_summed_by_host(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let mut head = Head::EMPTY;
    let mut row = |job: u64, index, host, kind| {
        let entry = Entry { kind, ..grant(JobId(job).unit(index).replica(0), host) };
        Write::AppendLedger(head.append(entry))
    };
    let paid = Kind::Grant;
    let revoked = Kind::REVOCATION;
    store.apply(vec![row(1, 0, 7, paid), row(1, 1, 3, paid), row(2, 0, 3, paid)])?;
    store.apply(vec![row(1, 2, 7, paid), row(1, 3, 5, paid), row(1, 3, 5, revoked)])?;
    let contributor = |host, replicas| Contributor {
        host: HostId(host),
        volunteer: VolunteerId(host + 100),
        replicas,
    };
    assert_eq!(store.contributors(JobId(1), 9)?, [contributor(3, 1), contributor(7, 2)]);
    assert_eq!(store.contributors(JobId(1), 1)?, [contributor(3, 1)]);
    store.apply(vec![row(1, 0, 7, revoked), row(1, 3, 5, paid)])?;
    assert_eq!(
        store.contributors(JobId(1), 9)?,
        [contributor(3, 1), contributor(5, 1), contributor(7, 1)]
    );
    Ok(())
}

/// The units that a host voted for are returned in order, without duplicates.
pub fn units_are_found_by_voter(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let vote = |host, unit| RecordVote { host: HostId(host), unit };
    let selected = [JobId(1).unit(4), JobId(1).unit(u32::MAX), JobId(2).unit(0)];
    let all = selected.into_iter().rev().chain(selected).map(|unit| vote(7, unit));
    store.apply(all.chain([vote(6, JobId(1).unit(5)), vote(8, JobId(1).unit(5))]).collect())?;
    let lookup = |from, limit| store.units_voted_on(HostId(7), from, limit);
    assert_eq!(lookup(JobId(0).unit(0), 9)?, selected);
    assert_eq!(lookup(JobId(0).unit(0), 2)?, selected[..2]);
    assert_eq!(lookup(selected[0].after(), 9)?, selected[1..]);
    assert_eq!(lookup(selected[1].after(), 9)?, selected[2..]);
    assert_eq!(lookup(selected[2].after(), 9)?, []);
    Ok(())
}

/// Only the first proof of equivocation is retained for each host.
pub fn the_first_evidence_of_each_host_stays(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let evidence = |host, work| Write::KeepEvidence {
        host: HostId(host),
        of: Box::new(rows::equivocation(work)),
    };
    store.apply(vec![evidence(2, 1), evidence(2, 2), evidence(1, u64::MAX)])?;
    store.apply(vec![evidence(1, 4)])?;
    let lookup = [1, 2, 3].map(|host| store.evidence(HostId(host)));
    let [first, second, none] = lookup;
    assert_eq!(first?, Some(rows::equivocation(u64::MAX)));
    assert_eq!(second?, Some(rows::equivocation(1)));
    assert_eq!(none?, None);
    Ok(())
}

/// Every kind of row still exists after the store is reopened.
pub fn writes_survive_reopening(fixture: &mut dyn Fixture) -> Outcome {
    fixture.store().apply(differential::one_of_each())?;
    fixture.reopen();
    differential::assert_equal(fixture.store(), &differential::one_of_each())
}

/// A rolled-back transaction changes no row and no index.
pub fn rollback_discards_writes(fixture: &mut dyn Fixture) -> Outcome {
    let before = [put_job(job(9)), put_host(host(9, &[40]))].to_vec();
    fixture.store().apply(before.clone())?;
    let mut applied = Ok(());
    fixture.roll_back(&mut |store| {
        let change =
            vec![put_job(Job { state: JobState::Finished, ..job(9) }), put_host(host(9, &[10]))];
        applied = store.apply(change).and_then(|()| store.apply(differential::one_of_each()));
    });
    applied?;
    differential::assert_equal(fixture.store(), &before)
}

/// The engine runs a small job from submission to completion, and all invariants hold.
pub fn engine_completes_a_job(fixture: &mut dyn Fixture) -> Outcome {
    engine_run::compute_a_job(fixture)
}

/// After many random writes, every read returns the same as on the memory store.
pub fn reads_match_the_memory_store(fixture: &mut dyn Fixture) -> Outcome {
    differential::compare_random_writes(fixture.store())
}

fn unit_ids(units: Vec<WorkUnit>) -> Vec<UnitId> {
    units.into_iter().map(|unit| unit.id).collect()
}
