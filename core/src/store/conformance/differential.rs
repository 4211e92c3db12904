//! Differential tests: after the same writes, a store must read the same as the memory store.

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};

use super::rows::{
    self, account, digest, grant, host, invites, job, key, put_host, put_job, ready, unit,
    volunteer,
};
use super::{disputed, workflows};
use crate::base::backoff::below;
use crate::base::id::{HostId, JobId, VolunteerId};
use crate::base::time::Timestamp;
use crate::credit::ledger::{Entry, Head, Kind};
use crate::host::Host;
use crate::internal::{AppendAuditLog, PutHostJobStats, RecordVote, TrustRecord};
use crate::job::{Job, JobState, Settling};
use crate::store::memory::MemoryStore;
use crate::store::{Store, StoreError, Write};
use crate::trust::job_stats::HostJobStats;
use crate::unit::{UnitState, WorkUnit};

/// One write of each kind.
pub(super) fn one_of_each() -> Vec<Write> {
    let mut head = Head::EMPTY;
    let mut writes = vec![
        put_job(job(1)),
        put_host(host(1, &[50])),
        Write::PutVolunteer(volunteer(1, Some("Ada"))),
        Write::PutAccount(account(1)),
        PutHostJobStats(rows::job_stats(1, 1)),
        Write::AppendLedger(head.append(grant(JobId(1).unit(0).replica(0), 1))),
        disputed::put(disputed::active_dispute(JobId(1).unit(0), &[(1, 20)])),
        RecordVote { host: HostId(1), unit: JobId(1).unit(0) },
        Write::KeepEvidence { host: HostId(1), of: Box::new(rows::equivocation(5)) },
        AppendAuditLog(rows::log_entry(1)),
    ];
    writes.extend(rows::units(JobId(1)).into_iter().map(Write::PutUnit));
    writes.extend(workflows::writes(2));
    writes.push(Write::PopUpdates(1));
    writes.extend(invites().into_iter().map(Write::PutInvite));
    writes
}

/// Checks that the store reads the same as a memory store that has applied `writes`.
pub(super) fn assert_equal(store: &dyn Store, writes: &[Write]) -> Result<(), StoreError> {
    let mut memory = MemoryStore::new();
    memory.apply(writes.to_vec())?;
    assert_same_reads(store, &memory)
}

/// Applies batches of random writes, and compares every read after each batch.
pub(super) fn compare_random_writes(store: &mut dyn Store) -> Result<(), StoreError> {
    let mut rng = ChaCha8Rng::seed_from_u64(20);
    let mut memory = MemoryStore::new();
    let mut head = Head::EMPTY;
    for round in 0..40 {
        let mut writes: Vec<Write> = (0..20).map(|_| random_write(&mut head, &mut rng)).collect();
        writes.push(Write::PopUpdates(round % 4));
        if round % 8 == 0 {
            writes.extend(workflows::writes(round as u64 / 8 + 1));
        }
        store.apply(writes.clone())?;
        memory.apply(writes)?;
        assert_same_reads(store, &memory)?;
    }
    Ok(())
}

fn random_write(head: &mut Head, rng: &mut ChaCha8Rng) -> Write {
    let id = below(6, rng) + 1;
    let at = below(8, rng);
    match below(16, rng) {
        0 => {
            let next = rng.next_u32() % 5;
            let settling = JobState::Settling(Settling::default());
            let states =
                [JobState::Open, settling, JobState::Cancelling { next }, JobState::Finished];
            let state = states[(rng.next_u32() % 4) as usize];
            let is_deleted = at == 0 && matches!(state, JobState::Cancelling { .. });
            let deleted_at = is_deleted.then_some(Timestamp(at));
            put_job(Job { state, stored_bytes: at, deleted_at, ..job(id) })
        }
        1 | 2 => Write::PutUnit(ready(JobId(id).unit(rng.next_u32() % 9), at)),
        3 => Write::PutUnit(unit(JobId(id).unit(rng.next_u32() % 9))),
        4 => {
            let state = UnitState::Validated { canonical: 0 };
            Write::PutUnit(WorkUnit { state, ..unit(JobId(id).unit(rng.next_u32() % 9)) })
        }
        5 => put_host(host(id, &[at, below(8, rng)])),
        6 => put_host(host(id, &[])),
        7 => {
            let unit = JobId(id).unit(rng.next_u32() % 9);
            Write::PutUnit(rows::audited_unit(unit, Some(at), below(8, rng)))
        }
        8 => PutHostJobStats(HostJobStats { audited: rng.next_u32(), ..rows::job_stats(id, at) }),
        9 => {
            let trust = TrustRecord { compared: rng.next_u32() % 3, ..TrustRecord::default() };
            let volunteer = VolunteerId(at);
            put_host(Host { standing: trust, volunteer, ..host(id, &[]) })
        }
        10 if at == 0 => {
            let evidence = Box::new(rows::equivocation(rng.next_u64()));
            Write::KeepEvidence { host: HostId(id), of: evidence }
        }
        11 if at == 0 => disputed::put(disputed::ended_dispute(JobId(id).unit(0))),
        11 => {
            let pending = [(at, below(8, rng)), (9, at)];
            disputed::put(disputed::active_dispute(JobId(id).unit(rng.next_u32() % 9), &pending))
        }
        12 if at == 7 => AppendAuditLog(rows::log_entry(id)),
        12 => {
            // Each volunteer has a distinct name, or none.
            let (id, name) = if id > 3 { (1, "Ada") } else { (2, "Bob") };
            Write::PutVolunteer(volunteer(id, (at > 3).then_some(name)))
        }
        13 if at < 2 => Write::DropInvites { volunteer: "Ada".to_owned() },
        13 => Write::PutInvite(invites().swap_remove(usize::try_from(at % 3).unwrap_or(0))),
        14 => put_host(rows::forgotten(id, at)),
        10 => RecordVote { host: HostId(id), unit: JobId(at).unit(rng.next_u32() % 9) },
        _ => {
            // The entries need not be consistent: only the engine validates them.
            let kinds = [Kind::Grant, Kind::REVOCATION];
            let kind = kinds[(rng.next_u32() % 2) as usize];
            let entry = Entry { kind, ..grant(JobId(id).unit(0).replica(0), at + 1) };
            Write::AppendLedger(head.append(entry))
        }
    }
}

fn assert_same_reads(a: &dyn Store, b: &dyn Store) -> Result<(), StoreError> {
    assert_eq!(a.last_ids()?, b.last_ids()?);
    assert_eq!(a.jobs_open(9)?, b.jobs_open(9)?);
    assert_eq!(a.jobs_being_swept(9)?, b.jobs_being_swept(9)?);
    assert_eq!(a.jobs_settling(9)?, b.jobs_settling(9)?);
    assert_eq!(a.updates(7)?, b.updates(7)?);
    assert_eq!(a.next_draw_at()?, b.next_draw_at()?);
    assert_eq!(a.jobs(None, None, 99)?, b.jobs(None, None, 99)?);
    assert_eq!(a.units_validated(None, 99)?, b.units_validated(None, 99)?);
    assert_eq!(a.hosts(None, 99)?, b.hosts(None, 99)?);
    assert_eq!(a.next_deadline_at()?, b.next_deadline_at()?);
    assert_eq!(a.ledger(0, 9_999)?, b.ledger(0, 9_999)?);
    assert_eq!(a.ledger_head()?, b.ledger_head()?);
    assert_eq!(a.disputes(None, 99)?, b.disputes(None, 99)?);
    assert_eq!(a.next_dispute_at()?, b.next_dispute_at()?);
    assert_eq!(a.accounts(None, 9)?, b.accounts(None, 9)?);
    assert_eq!(a.invites(None, 9)?, b.invites(None, 9)?);
    assert_eq!(a.audit_log(None, 9)?, b.audit_log(None, 9)?);
    assert_eq!(a.stored_bytes(&job(1).submitter)?, b.stored_bytes(&job(1).submitter)?);
    for name in ["Ada", "Bob"] {
        assert_eq!(a.volunteer_by_name(name)?, b.volunteer_by_name(name)?);
    }
    for invite in invites() {
        assert_eq!(a.invite(&invite.token)?, b.invite(&invite.token)?);
    }
    for id in 0..12 {
        let job = JobId(id);
        let at = Timestamp(id);
        assert_eq!(a.job(job)?, b.job(job)?);
        assert_eq!(a.units(job, 0, 99)?, b.units(job, 0, 99)?);
        assert_eq!(
            a.units_ready(job, Timestamp(4), 2, 3)?,
            b.units_ready(job, Timestamp(4), 2, 3)?
        );
        assert_eq!(a.links(job)?, b.links(job)?);
        assert_eq!(a.units_released(job, 1)?, b.units_released(job, 1)?);
        assert_eq!(a.contributors(job, 4)?, b.contributors(job, 4)?);
        let becoming_ready = |store: &dyn Store| store.units_becoming_ready(at, Timestamp(7));
        assert_eq!(becoming_ready(a)?, becoming_ready(b)?);
        assert_eq!(a.next_ready_at(at)?, b.next_ready_at(at)?);
        assert_eq!(a.host(HostId(id))?, b.host(HostId(id))?);
        assert_eq!(a.hosts_of(VolunteerId(id), 2)?, b.hosts_of(VolunteerId(id), 2)?);
        assert_eq!(a.units_to_audit(HostId(id), 3)?, b.units_to_audit(HostId(id), 3)?);
        assert_eq!(a.audit_count(HostId(id), 3)?, b.audit_count(HostId(id), 3)?);
        assert_eq!(a.job_stats(job, HostId(2), 3)?, b.job_stats(job, HostId(2), 3)?);
        let trusted = |store: &dyn Store| store.trusted_party_count(2, at, 2);
        assert_eq!(trusted(a)?, trusted(b)?);
        let drawn = |store: &dyn Store| {
            let mut drawn = store.units_to_draw(at, 99)?;
            drawn.sort_unstable();
            Ok::<_, StoreError>(drawn)
        };
        assert_eq!(drawn(a)?, drawn(b)?);
        assert_eq!(a.dispute(job.unit(0))?, b.dispute(job.unit(0))?);
        assert_eq!(a.disputes_asking(HostId(id), 3)?, b.disputes_asking(HostId(id), 3)?);
        assert_eq!(a.disputes_due(at, 99)?, b.disputes_due(at, 99)?);
        assert_eq!(a.evidence(HostId(id))?, b.evidence(HostId(id))?);
        let votes = |store: &dyn Store| store.units_voted_on(HostId(id), JobId(3).unit(4), 5);
        assert_eq!(votes(a)?, votes(b)?);
        assert_eq!(a.host_by_key(&key(id))?, b.host_by_key(&key(id))?);
        assert_eq!(a.job_by_manifest(&digest(id))?, b.job_by_manifest(&digest(id))?);
        assert_eq!(a.volunteer(VolunteerId(id))?, b.volunteer(VolunteerId(id))?);
        // The order of hosts with equal deadlines is unspecified.
        let due = |store: &dyn Store| {
            let mut due = store.hosts_due(at, 99)?;
            due.sort_by_key(|host| host.id);
            Ok::<_, StoreError>(due)
        };
        assert_eq!(due(a)?, due(b)?);
    }
    Ok(())
}
