//! Rows of workflows with every field set, and the cases about shared manifests and reuse.

use std::sync::Arc;

use super::Fixture;
use super::rows::{digest, job, key, unit};
use crate::base::digest::Digest;
use crate::base::id::JobId;
use crate::base::time::Timestamp;
use crate::job::Job;
use crate::job::manifest::dependency::{AxisMatch, Origin, Selection};
use crate::job::manifest::{Axis, Dependencies, Dependency, Source, Stop, Values};
use crate::job::result_index::{IndexEntry, ReuseState};
use crate::job::workflow::{Deferral, Links, Scope, StopState, Update, WorkflowState};
use crate::store::{StoreError, Write};
use crate::unit::{Dataflow, FailReason, Trigger, UnitState, WorkUnit};

/// A dependent job, its links and units, and an update of each kind.
pub(super) fn writes(id: u64) -> Vec<Write> {
    let workflow = WorkflowState {
        is_dependent: true,
        generation_units: Some(20_000),
        sources: vec![JobId(1), JobId(1 << 31)],
        readers: vec![JobId(3)],
        stages: vec![JobId(4), JobId(5)],
        member_of: vec![JobId(6)],
        temporary: vec!["*.state".to_owned()],
        temporary_until: 980_000,
        is_discarded: true,
        is_workflow: true,
        updates: 7,
        reads_temporary: true,
        stop: Some(Box::new(StopState {
            rule: Stop { output: Some("hit".to_owned()), failures: Some(3) },
            hits: 1,
            failures: 2,
        })),
        deferral: Some(Box::new(Deferral {
            fan_out: Some(JobId(1)),
            revision: 8,
            expansion: Some(JobId(9)),
            expansions: vec![JobId(7), JobId(9)],
        })),
        is_stale: true,
    };
    let reuse = ReuseState { has_seed: true, from: Some(JobId(0)), is_copying: true, ..indexed(2) };
    let optional_outputs = vec!["{n}.log".to_owned()];
    let (job, id) = (Job { workflow, reuse, optional_outputs, ..job(id) }, JobId(id));
    let dataflow = Dataflow {
        restoration: Some(crate::unit::Restoration::Running {
            first: 0,
            inputs: Some(digest(7)),
            reused_from: Some(JobId(1).unit(2)),
        }),
        inputs: Some(digest(8)),
        previous: Some(0),
        discarded: vec!["a.state".to_owned()],
        trigger: Some(Trigger::Failure),
    };
    let reason = FailReason::Input { message: "it depends on unit 1/0".to_owned() };
    let states = [
        UnitState::Blocked,
        UnitState::Released,
        UnitState::Released,
        UnitState::Failed { reason },
        UnitState::Skipped { last: None },
        UnitState::Skipped { last: Some(0) },
    ];
    let units = (0..).zip(states).map(|(index, state)| {
        Write::PutUnit(WorkUnit {
            state,
            dataflow: Some(Box::new(dataflow.clone())),
            ..unit(id.unit(index))
        })
    });
    let scopes = [
        Scope::Dependents { of: JobId(1).unit(u32::MAX), is_changed: true, dependency: 2, nth: 3 },
        Scope::Units { from: 4, until: 5 },
        Scope::RestoreInputs(6),
        Scope::Recompute(7),
        Scope::Discard(0),
        Scope::DiscardInputs { index: 8, nth: 9 },
        Scope::Restore(10),
        Scope::Reuse(11),
        Scope::ApplyStop(12),
    ];
    let updates = scopes.map(|scope| Write::PushUpdate(Update { job: id, scope }));
    let links = links(id).map(|links| Write::PutLinks(id, Arc::new(links)));
    [Write::PutJob(Box::new(job))].into_iter().chain(links).chain(units).chain(updates).collect()
}

fn links(id: JobId) -> Option<Links> {
    let gathered =
        Axis { name: "n".to_owned(), values: Values::Range { start: 1, end: 3, step: 1 } };
    let grid = vec![
        AxisMatch::At { position: 1, length: 2 },
        AxisMatch::Same(1),
        AxisMatch::All(gathered),
    ];
    let listed = Selection::Listed { units_total: 9, pairs: vec![(0, 8), (7, 0)] };
    let origins = [
        Origin::Previous { first: Some(Source::Axis("start".to_owned())), gathered: Vec::new() },
        Origin::Stage {
            manifest: digest(1),
            selection: Selection::Grid(grid),
            is_first_only: true,
        },
        Origin::Stage { manifest: digest(2), selection: listed, is_first_only: false },
    ];
    let paths = [None, Some("{n}.txt".to_owned()), Some("all".to_owned())];
    let list = origins.into_iter().zip(paths);
    let list = list.map(|(origin, path)| Dependency::new(origin, "a.state".to_owned(), path));
    let dependencies = Dependencies::new(vec![50, 20_000], list.collect()).ok()?;
    Some(Links { dependencies, jobs: vec![id, JobId(1), JobId(1 << 31)], manifest: None })
}

/// The state of a job with three results, of which the index has `indexed`.
fn indexed(indexed: u32) -> ReuseState {
    let scope = Some(digest(77));
    ReuseState { scope, memory_bytes: 1 << 32, results: 3, indexed, ..ReuseState::default() }
}

/// Several jobs may have one manifest. Headers are not found by it.
pub fn jobs_share_a_manifest(fixture: &mut impl Fixture) -> Result<(), StoreError> {
    let (store, manifest) = (fixture.store(), job(1).manifest);
    let (again, other) =
        (Job { manifest, ..job(2) }, Job { manifest, submitter: key(5), ..job(3) });
    let header = again.header(JobId(4), "study".to_owned(), Timestamp(5));
    let jobs = [job(1), again.clone(), other.clone(), header.clone()];
    store.apply(jobs.map(|job| Write::PutJob(Box::new(job))).to_vec())?;
    assert_eq!(store.job_by_manifest(&manifest)?.as_ref(), Some(&other));
    assert_eq!(store.job_of(&again.submitter, &manifest)?, Some(again));
    assert_eq!(store.job_of(&key(5), &manifest)?, Some(other));
    assert_eq!(store.job_of(&key(6), &manifest)?, None);
    assert_eq!(store.job(header.id)?, Some(header));
    Ok(())
}

/// Results are found by key, and jobs by the scope in which they have unindexed results.
pub fn results_are_found_by_key(fixture: &mut impl Fixture) -> Result<(), StoreError> {
    let store = fixture.store();
    let jobs = [(1, 0), (2, 3), (3, 2)].map(|(id, at)| Job { reuse: indexed(at), ..job(id) });
    store.apply(jobs.clone().map(|job| Write::PutJob(Box::new(job))).to_vec())?;
    assert_eq!(store.jobs_unindexed(&digest(77), 9)?, [jobs[2].clone(), jobs[0].clone()]);
    assert_eq!(store.jobs_unindexed(&digest(78), 9)?, []);

    let entry =
        |key, job, inputs| IndexEntry { key: Digest([key; 32]), unit: JobId(job).unit(7), inputs };
    let [old, new, next] = [entry(1, 1, None), entry(1, 3, None), entry(200, 1, Some(digest(1)))];
    store.apply(vec![Write::IndexResults(vec![old, new, entry(200, 1, None)])])?;
    store.apply(vec![Write::IndexResults(vec![next]), Write::IndexResults(Vec::new())])?;
    assert_eq!(store.results([&old.key; 2], 9)?, [new, old]);
    assert_eq!(store.results([&old.key, &next.key], 2)?, [next, new]);
    assert_eq!(store.results([&Digest([2; 32]), &Digest([199; 32])], 9)?, []);
    Ok(())
}
