//! Conformance cases for audits. Each starts with an empty store and panics on a mismatch.

#[doc(hidden)]
pub use {
    audits_are_found_by_host_and_time as turns_are_found_by_host_and_time,
    job_stats_are_paged_by_host as parts_are_paged_by_host,
    trusted_parties_are_counted as parties_of_standing_are_counted,
};

use super::Fixture;
use super::rows::{audited_unit, host, job, job_stats, put_host, unit};
use crate::base::address_block::AddressBlock;
use crate::base::id::{HostId, JobId, UnitId, VolunteerId};
use crate::base::time::Timestamp;
use crate::host::Host;
use crate::internal::{PutHostJobStats, TrustRecord};
use crate::job::{Job, JobState, Settling};
use crate::store::{StoreError, Write};

type Outcome = Result<(), StoreError>;

/// A job is listed as settling only while it is in that state.
pub fn settling_jobs_are_found(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let settling = |id| Job { state: JobState::Settling(Settling::default()), ..job(id) };
    store.apply([settling(2), job(3), settling(1)].map(Box::new).map(Write::PutJob).to_vec())?;
    assert_eq!(store.jobs_settling(9)?, [settling(1), settling(2)]);
    assert_eq!(store.jobs_settling(1)?, [settling(1)]);
    store.apply([job(1), settling(3)].map(Box::new).map(Write::PutJob).to_vec())?;
    assert_eq!(store.jobs_settling(9)?, [settling(2), settling(3)]);
    Ok(())
}

/// The indexes of audit assignments by host and by draw time follow updates.
pub fn audits_are_found_by_host_and_time(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let at = |index| JobId(1).unit(index);
    let units = [
        audited_unit(at(0), Some(5), 30),
        audited_unit(at(1), None, 10),
        audited_unit(at(2), Some(5), 20),
        audited_unit(JobId(2).unit(0), Some(6), 40),
    ];
    store.apply(units.clone().map(Write::PutUnit).to_vec())?;
    let [first, _, third, other] = units;
    assert_eq!(store.units_to_audit(HostId(5), 9)?, [first, third.clone()]);
    assert_eq!(store.units_to_audit(HostId(6), 9)?, [other]);
    assert_eq!(store.units_to_audit(HostId(7), 9)?, []);
    let count = |host, limit| store.audit_count(HostId(host), limit);
    assert_eq!((count(5, 9)?, count(5, 1)?, count(6, 9)?, count(7, 9)?), (2, 1, 1, 0));
    let due = |store: &dyn crate::store::Store, now| store.units_to_draw(Timestamp(now), 2);
    assert_eq!(due(store, 9)?, [] as [UnitId; 0]);
    assert_eq!(due(store, 20)?, [at(1), at(2)]);
    assert_eq!(due(store, 99)?, [at(1), at(2)]);
    assert_eq!(store.next_draw_at()?, Some(Timestamp(10)));
    store.apply([unit(at(0)), audited_unit(at(1), Some(5), 50)].map(Write::PutUnit).to_vec())?;
    assert_eq!(store.units_to_audit(HostId(5), 9)?, [audited_unit(at(1), Some(5), 50), third]);
    assert_eq!(store.next_draw_at()?, Some(Timestamp(20)));
    assert_eq!(due(store, 99)?, [at(2), JobId(2).unit(0)]);
    Ok(())
}

/// `parties_of_standing` counts recently seen trusted hosts, once per volunteer or address block.
pub fn trusted_parties_are_counted(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let host_with = |id, volunteer, compared, seen_at| Host {
        volunteer: VolunteerId(volunteer),
        standing: TrustRecord { compared, ..TrustRecord::default() },
        seen_at: Timestamp(seen_at),
        ..host(id, &[])
    };
    let hosts = [
        host_with(1, 1, 10, 50),
        host_with(2, 1, 12, 50),
        host_with(3, 2, 9, 50),
        host_with(4, 3, 10, 20),
        host_with(5, 4, 30, 99),
    ];
    store.apply(hosts.map(put_host).to_vec())?;
    assert_eq!(store.trusted_party_count(10, Timestamp(20), 9)?, 3);
    assert_eq!(store.trusted_party_count(10, Timestamp(20), 2)?, 2);
    assert_eq!(store.trusted_party_count(10, Timestamp(50), 9)?, 2);
    assert_eq!(store.trusted_party_count(11, Timestamp(0), 9)?, 2);
    store.apply(vec![put_host(host_with(5, 4, 0, 99))])?;
    assert_eq!(store.trusted_party_count(10, Timestamp(50), 9)?, 1);
    // Two of four volunteers share a block. Hosts on private networks count separately.
    let at = |id, block| Host { block, ..host_with(id, id, 40, 99) };
    let block = Some(AddressBlock::V4([203, 0, 113]));
    let hosts = [at(6, block), at(7, block), at(8, None), at(9, None)];
    store.apply(hosts.map(put_host).to_vec())?;
    assert_eq!(store.trusted_party_count(40, Timestamp(50), 9)?, 3);
    store.apply(vec![put_host(at(7, Some(AddressBlock::V4([203, 0, 114]))))])?;
    assert_eq!(store.trusted_party_count(40, Timestamp(50), 9)?, 4);
    Ok(())
}

/// Audit counts are paged by host, and the last put wins.
pub fn job_stats_are_paged_by_host(fixture: &mut dyn Fixture) -> Outcome {
    let store = fixture.store();
    let all = [job_stats(2, 9), job_stats(1, 30), job_stats(1, 4), job_stats(3, 1)];
    store.apply(all.map(PutHostJobStats).to_vec())?;
    assert_eq!(store.job_stats(JobId(1), HostId(0), 9)?, [job_stats(1, 4), job_stats(1, 30)]);
    assert_eq!(store.job_stats(JobId(1), HostId(0), 1)?, [job_stats(1, 4)]);
    assert_eq!(store.job_stats(JobId(1), HostId(4), 9)?, [job_stats(1, 30)]);
    assert_eq!(store.job_stats(JobId(4), HostId(0), 9)?, []);
    let newer = crate::trust::job_stats::HostJobStats { audited: 10, ..job_stats(1, 4) };
    store.apply(vec![PutHostJobStats(newer)])?;
    assert_eq!(store.host_job_stats(JobId(1), HostId(4))?, Some(newer));
    Ok(())
}
