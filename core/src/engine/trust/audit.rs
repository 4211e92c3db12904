//! Selects the results to audit once a job has all of them, host by host, while the job is
//! *settling*. `unit/sampling.rs` selects those that are checked earlier. `trust/TRUST.md` derives
//! the number of audits that each host owes.

use rand_core::Rng;

use super::reopen::{has_result, reopen_unit};
use crate::base::backoff::below;
use crate::base::counter;
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::limits::{AUDIT_BATCH, JOB_STATS_BATCH};
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::internal::CheckKind;
use crate::job::{JobState, Settling};
use crate::store::{Store, StoreError};
use crate::trust::Plan;
use crate::unit::WorkUnit;

/// A batch of one host's results in a settling job.
pub(crate) struct Page {
    job: JobId,
    /// The position of the pass over the job's hosts and results.
    cursor: Settling,
    units: Vec<UnitId>,
    /// Whether this is the host's last batch.
    is_host_done: bool,
    /// Whether there are no more hosts.
    is_last: bool,
}

/// Loads the next batch of results from which to select audits.
pub(crate) fn load(store: &dyn Store, rows: &mut Rows) -> Result<Option<Page>, StoreError> {
    let Some(job) = store.jobs_settling(1)?.pop() else { return Ok(None) };
    let (JobState::Settling(cursor), Some(confidence)) = (job.state, job.policy.confidence) else {
        return Ok(None);
    };
    let id = job.id;
    let plan = Plan::new(&confidence);
    rows.add_job(job);
    let mut page = Page { job: id, cursor, units: Vec::new(), is_host_done: true, is_last: false };
    if page.cursor.owed == 0 {
        page.is_last = !next_host(store, &mut page, &plan)?;
    }
    if page.cursor.owed > 0 {
        load_units(store, rows, &mut page)?;
    }
    Ok(Some(page))
}

/// Moves the cursor to the next host that owes audits. Returns false if there are no more.
fn next_host(store: &dyn Store, page: &mut Page, plan: &Plan) -> Result<bool, StoreError> {
    let stats = store.job_stats(page.job, page.cursor.host, JOB_STATS_BATCH)?;
    let next = stats.iter().find(|host_stats| plan.audits_owed(host_stats) > 0);
    if let Some(host_stats) = next.or_else(|| stats.last()) {
        page.cursor = Settling {
            host: host_stats.host,
            next: 0,
            owed: plan.audits_owed(host_stats),
            unseen: counter::minus(host_stats.unsampled(), host_stats.audited),
        };
    }
    Ok(next.is_some() || stats.len() == JOB_STATS_BATCH)
}

fn load_units(store: &dyn Store, rows: &mut Rows, page: &mut Page) -> Result<(), StoreError> {
    let from = page.job.unit(page.cursor.next);
    let mut units = store.units_voted_on(page.cursor.host, from, AUDIT_BATCH)?;
    units.retain(|unit| unit.job == page.job);
    page.is_host_done = units.len() < AUDIT_BATCH;
    units.iter().try_for_each(|unit| rows.load_unit_and_hosts(store, *unit))?;
    page.units = units;
    Ok(())
}

/// Selects audits from the batch. After the last batch, finishes the job if none is outstanding.
pub(crate) fn select(rows: &mut Rows, page: Page, cx: &mut Context<'_>) {
    let Page { job, mut cursor, units, is_host_done, is_last } = page;
    for id in &units {
        let is_candidate = rows.unit(*id).is_some_and(|unit| may_be_audited(unit, cursor.host));
        if is_candidate && select_next(&mut cursor, cx.rng) {
            reopen_unit(rows, *id, CheckKind::Audit, cx);
        }
    }
    cursor.next = units.last().map_or(cursor.next, |unit| unit.index.saturating_add(1));
    if is_host_done {
        (cursor.owed, cursor.unseen) = (0, 0);
    }
    // Reopening a unit may already have ended the settling.
    let job = rows.job_mut(job);
    if !matches!(job.state, JobState::Settling(_)) {
        return;
    }
    let has_ended = job.counts.ended() == job.units_total;
    cx.effects.job_changed(job.id);
    job.state = match (is_last, has_ended) {
        (false, _) => JobState::Settling(cursor),
        (true, false) => JobState::Open,
        (true, true) => JobState::Finished,
    };
    job.ended_at = (job.state == JobState::Finished).then_some(cx.now);
    if job.ended_at.is_some() {
        (job.held_at, job.reusing) = (None, None);
        cx.effects.job_ended(job.id);
        cx.job_changed(job);
    }
}

/// Whether this host first reported the unit's result, and it has not been checked at random yet.
fn may_be_audited(unit: &WorkUnit, host: HostId) -> bool {
    unit.attributed_host() == Some(host) && has_result(unit) && unit.check().may_be_audited()
}

/// Decides whether to audit the next result. Exactly `owed` of the `unseen` results are selected,
/// and every such subset is equally likely (selection sampling).
fn select_next(cursor: &mut Settling, rng: &mut impl Rng) -> bool {
    let is_selected = below(cursor.unseen.into(), rng) < u64::from(cursor.owed);
    cursor.unseen = counter::minus(cursor.unseen, 1);
    cursor.owed -= u32::from(is_selected);
    is_selected
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use rand_chacha::ChaCha8Rng;
    use rand_core::SeedableRng;

    use super::*;

    /// The positions selected out of `unseen` results.
    fn selection(owed: u32, unseen: u32, rng: &mut ChaCha8Rng) -> Vec<u32> {
        let mut cursor = Settling { owed, unseen, ..Settling::default() };
        (0..unseen).filter(|_| select_next(&mut cursor, rng)).collect()
    }

    #[test]
    fn selects_exactly_the_number_of_audits_owed() {
        let mut rng = ChaCha8Rng::seed_from_u64(3);
        for unseen in 0..40 {
            for owed in 0..=unseen {
                let count = selection(owed, unseen, &mut rng).len();
                assert_eq!(count, owed as usize, "{owed} of {unseen}");
            }
        }
    }

    /// With two audits among five results, each of the ten pairs occurs in a tenth of all draws.
    #[test]
    fn every_subset_is_equally_likely() {
        let mut rng = ChaCha8Rng::seed_from_u64(4);
        let mut counts: BTreeMap<Vec<u32>, u32> = BTreeMap::new();
        for _ in 0..20_000 {
            *counts.entry(selection(2, 5, &mut rng)).or_default() += 1;
        }
        assert_eq!(counts.len(), 10);
        assert!(counts.values().all(|count| count.abs_diff(2_000) < 200), "{counts:?}");
    }
}
