//! Invariants of dependent units.

use std::collections::BTreeMap;

use super::snapshot::Snapshot;
use super::violation::{Violation, broken, ensure};
use crate::base::id::UnitId;
use crate::job::manifest::dependency::InputsHasher;
use crate::job::workflow::Links;
use crate::job::{Job, JobState};
use crate::store::Store;
use crate::unit::{UnitState, WorkUnit};

type Units<'a> = BTreeMap<UnitId, &'a WorkUnit>;

pub(super) fn check(store: &dyn Store, snapshot: &Snapshot) -> Result<(), Violation> {
    let queue = store.updates(usize::MAX)?;
    let mut units = Units::new();
    for job in snapshot.jobs.values() {
        let queued = queue.iter().filter(|it| it.job == job.id && it.delays_end()).count();
        ensure!(queued == job.workflow.updates as usize, "job {}: {queued} updates", job.id)?;
        let Some(links) = store.links(job.id)?.filter(|_| job.deleted_at.is_none()) else {
            continue;
        };
        for source in links.jobs.iter().filter(|source| **source != job.id) {
            let source = snapshot.jobs.get(source).filter(|source| source.deleted_at.is_none());
            let source =
                source.ok_or_else(|| broken(format_args!("job {} reads a deleted job", job.id)))?;
            ensure!(
                source.workflow.readers.contains(&job.id),
                "job {}: a reader is missing",
                source.id
            )?;
        }
        if queued == 0 {
            if units.is_empty() {
                units.extend(snapshot.units.iter().map(|unit| (unit.id, unit)));
            }
            (0..job.units_total)
                .try_for_each(|index| check_unit(job, index, &links, &units, snapshot))?;
        }
    }
    Ok(())
}

/// If its job has no queued updates, a unit is consistent with its predecessors.
fn check_unit(
    job: &Job,
    index: u32,
    links: &Links,
    units: &Units<'_>,
    snapshot: &Snapshot,
) -> Result<(), Violation> {
    let (id, mut hasher) = (job.id.unit(index), Some(InputsHasher::default()));
    let (mut is_awaited, mut is_final) = (false, true);
    for input in links.dependencies.predecessors(index) {
        let source = &snapshot.jobs[&links.jobs[input.dependency]];
        let name = &links.dependencies.list()[input.dependency].output;
        let unit = units.get(&source.id.unit(input.unit));
        match (unit.and_then(|unit| unit.output(name)), &mut hasher) {
            (Some(output), Some(hasher)) => hasher.add(&output.digest, output.bytes),
            (None, _) | (_, None) => hasher = None,
        }
        let has_ended = unit.is_some_and(|it| {
            matches!(it.state, UnitState::Done { .. } | UnitState::Failed { .. })
        });
        let is_audited = source.policy.confidence.is_none() || source.is_ended();
        let is_discarded = unit.is_some_and(|it| it.discarded().contains(name));
        is_awaited |= source.state != JobState::Cancelled && (!has_ended || !is_audited);
        is_awaited |= is_discarded && (source.workflow.updates > 0 || source.is_cancelled());
        is_final &= source.state == JobState::Finished;
    }
    let unit = units.get(&id);
    let state = unit.map_or(&UnitState::Blocked, |unit| &unit.state);
    let is_stuck = *state == UnitState::Blocked && job.may_release() && !is_awaited;
    ensure!(!is_stuck, "unit {id} is blocked and waits for nothing")?;
    let is_started = matches!(
        state,
        UnitState::Released
            | UnitState::Open
            | UnitState::Validated { .. }
            | UnitState::Done { .. }
    );
    let inputs = unit.and_then(|unit| unit.inputs());
    ensure!(!is_started || inputs.is_some(), "unit {id} was started without inputs")?;
    let is_stale = match hasher {
        Some(hasher) => inputs != Some(hasher.digest()),
        None => is_final,
    };
    ensure!(!is_started || !is_stale, "unit {id} depends on withdrawn inputs")
}
