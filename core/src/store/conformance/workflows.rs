//! Rows of workflows, with every field set.

use std::sync::Arc;

use super::rows::{digest, job, unit};
use crate::base::id::JobId;
use crate::job::Job;
use crate::job::manifest::dependency::{AxisMatch, Origin, Selection};
use crate::job::manifest::{Axis, Dependencies, Dependency, Source, Values};
use crate::job::workflow::{Links, Scope, Update, WorkflowState};
use crate::store::Write;
use crate::unit::Dataflow;
use crate::unit::{FailReason, UnitState, WorkUnit};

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
        updates: 4,
    };
    let (job, id) = (Job { workflow, ..job(id) }, JobId(id));
    let dataflow = Dataflow {
        inputs: Some(digest(8)),
        previous: Some(0),
        discarded: vec!["a.state".to_owned()],
    };
    let reason = FailReason::Input { message: "it depends on unit 1/0".to_owned() };
    let states = [
        UnitState::Blocked,
        UnitState::Released,
        UnitState::Released,
        UnitState::Failed { reason },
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
        Origin::Previous { first: Some(Source::Axis("start".to_owned())) },
        Origin::Stage {
            manifest: digest(1),
            selection: Selection::Grid(grid),
            is_first_only: true,
        },
        Origin::Stage { manifest: digest(2), selection: listed, is_first_only: false },
    ];
    let paths = [None, Some("{n}.txt".to_owned()), Some("all".to_owned())];
    let list = origins.into_iter().zip(paths).map(|(origin, path)| Dependency {
        origin,
        output: "a.state".to_owned(),
        path,
    });
    let dependencies = Dependencies::new(vec![50, 20_000], list.collect()).ok()?;
    Some(Links { dependencies, jobs: vec![id, JobId(1), JobId(1 << 31)] })
}
