//! Invariants of dependent units.

use std::collections::BTreeMap;

use super::snapshot::Snapshot;
use super::violation::{Violation, broken, ensure};
use crate::base::id::UnitId;
use crate::job::manifest::dependency::{IfMissing, InputsHasher, PathsHasher};
use crate::job::workflow::Links;
use crate::job::{Job, JobState};
use crate::store::Store;
use crate::unit::{Trigger, UnitState, WorkUnit};

type Units<'a> = BTreeMap<UnitId, &'a WorkUnit>;

pub(super) fn check(store: &dyn Store, snapshot: &Snapshot) -> Result<(), Violation> {
    let queue = store.updates(usize::MAX)?;
    let mut units = Units::new();
    for job in snapshot.jobs.values() {
        let queued = queue.iter().filter(|it| it.job == job.id && it.delays_end()).count();
        ensure!(queued == job.workflow.updates as usize, "job {}: {queued} updates", job.id)?;
        check_stop(job, snapshot)?;
        let is_linked = job.deleted_at.is_none() && job.workflow.is_dependent;
        let Some(links) = store.links(job.id)?.filter(|_| is_linked) else { continue };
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

/// A job's counters of hits and failures match its units.
fn check_stop(job: &Job, snapshot: &Snapshot) -> Result<(), Violation> {
    let Some(stop) = job.workflow.stop.as_ref().filter(|_| !job.is_cancelled()) else {
        return Ok(());
    };
    let units = || snapshot.units.iter().filter(|unit| unit.id.job == job.id);
    let output = stop.rule.output.as_ref().filter(|_| job.workflow.generation_units.is_none());
    let hits = units().filter(|unit| output.is_some_and(|output| unit.wrote(output))).count();
    ensure!(hits == stop.hits as usize, "job {}: {hits} hits", job.id)?;
    // A failure that is being rechecked still counts.
    let is_rechecked = |unit: &WorkUnit| {
        let has_failed = matches!(unit.state, UnitState::Failed { .. });
        !has_failed && unit.reopened > 0 && unit.trigger() == Some(Trigger::Failure)
    };
    let failures = units().filter(|unit| unit.has_own_failure() || is_rechecked(unit));
    ensure!(failures.count() == stop.failures as usize, "job {}: wrong failures", job.id)
}

/// If its job has no queued updates, a unit is consistent with its predecessors.
fn check_unit(
    job: &Job,
    index: u32,
    links: &Links,
    units: &Units<'_>,
    snapshot: &Snapshot,
) -> Result<(), Violation> {
    let id = job.id.unit(index);
    let (mut contents, mut paths) = (InputsHasher::default(), PathsHasher::default());
    let (mut is_awaited, mut is_final, mut is_whole) = (job.is_stopped(), true, true);
    let (mut is_converged, mut is_settled) = (false, true);
    for input in links.dependencies.predecessors(index) {
        let source = &snapshot.jobs[&links.jobs[input.dependency]];
        let wanted = links.dependencies.wanted(input);
        let unit = |index| units.get(&source.id.unit(index)).copied();
        let unit = unit(unit(input.unit).and_then(|it| it.stand_in(&wanted)).unwrap_or(input.unit));
        let outputs = unit.map(|unit| unit.wanted_outputs(&wanted)).unwrap_or_default();
        for output in outputs.iter().filter(|_| !wanted.dependency.is_control) {
            contents.add(&output.digest, output.bytes);
            paths.add(wanted.path(&output.name).as_deref());
        }
        let may_be_absent = wanted.dependency.if_missing == IfMissing::Omit
            || wanted.is_named() && wanted.dependency.gathers();
        is_whole &= !outputs.is_empty() || may_be_absent;
        let has_ended = unit.is_some_and(|it| {
            matches!(it.state, UnitState::Done { .. } | UnitState::Failed { .. }) || it.is_skipped()
        });
        let is_passed_over =
            source.is_stopped() && unit.is_none_or(|it| it.is_waiting() && it.result().is_none());
        let is_audited = source.policy.confidence.is_none() || source.is_ended();
        let is_discarded =
            unit.is_some_and(|it| it.discarded().iter().any(|it| wanted.matches(it)));
        let is_open = !(has_ended || is_passed_over) || !is_audited;
        is_awaited |= source.state != JobState::Cancelled && is_open;
        // A stop or a resumption reaches the readers after the job's own units.
        let is_changing =
            source.workflow.updates > 0 && (is_discarded || source.workflow.stop.is_some());
        is_awaited |= is_discarded && source.is_cancelled() || is_changing;
        is_final &= source.state == JobState::Finished;
        is_settled &= !may_be_absent || source.workflow.updates == 0 && !is_open;
        // Readers learn of a result when it is assimilated.
        is_settled &= unit.is_none_or(|it| {
            it.previous().is_some() || !matches!(it.state, UnitState::Validated { .. })
        });
        let convergence = job.workflow.convergence().filter(|_| source.id == job.id);
        is_converged |= convergence.zip(unit).is_some_and(|(output, unit)| unit.wrote(output));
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
    ensure!(!is_started || !is_converged, "unit {id} runs after its trajectory has stopped")?;
    let digest = match links.dependencies.is_named() {
        true => paths.digest(&contents.digest()),
        false => contents.digest(),
    };
    let is_stale = if is_whole { is_settled && inputs != Some(digest) } else { is_final };
    ensure!(!is_started || !is_stale, "unit {id} depends on withdrawn inputs")
}
