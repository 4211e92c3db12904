//! Queries about the inputs of dependent units.

use std::borrow::Cow;

use crate::base::id::{JobId, UnitId};
use crate::job::Job;
use crate::job::manifest::dependency::{IfMissing, Wanted};
use crate::job::manifest::paths::sent_name;
use crate::job::workflow::Links;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;
use crate::unit::replica::Output;
use crate::unit::supply::{Supply, supply};

/// The size that each input adds to a page, in addition to its inline bytes.
const INPUT_OVERHEAD_BYTES: usize = 320;

/// Consecutive inputs of a dependent unit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct InputsPage {
    /// The predecessors' outputs. Named inputs have their [`sent_name`].
    pub inputs: Vec<Output>,
    /// An upper bound on their encoded size.
    pub bytes: usize,
    /// Whether this is the unit's last page.
    pub is_last: bool,
    /// The position of the first predecessor after this page.
    pub next: u32,
}

/// An optional input that a unit ran without.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gap {
    /// The unit's index.
    pub unit: u32,
    /// The predecessor that did not provide it.
    pub source: UnitId,
    /// The output's name or pattern.
    pub output: String,
    /// Whether the predecessor failed, rather than ending without the output.
    pub has_failed: bool,
}

/// Reads a predecessor, or the unit that stands in for it.
pub(super) fn predecessor(
    store: &dyn Store,
    id: UnitId,
    wanted: &Wanted<'_>,
) -> Result<(UnitId, Option<WorkUnit>), StoreError> {
    let unit = store.unit(id)?;
    match unit.as_ref().and_then(|unit| unit.stand_in(wanted)).map(|index| id.job.unit(index)) {
        Some(id) => Ok((id, store.unit(id)?)),
        None => Ok((id, unit)),
    }
}

/// Reads a unit's inputs, starting at its predecessor number `from`, until the page reaches
/// `bytes_max`. Returns `None` if an input is unavailable. The caller must compare the inputs with
/// the lease's digest, since a predecessor may have changed.
///
/// # Errors
/// If the store fails.
pub fn inputs(
    store: &dyn Store,
    id: UnitId,
    from: u32,
    bytes_max: usize,
) -> Result<Option<InputsPage>, StoreError> {
    let Some(links) = store.links(id.job)? else { return Ok(None) };
    let (dependencies, mut page) =
        (&links.dependencies, InputsPage { next: from, ..<_>::default() });
    for input in dependencies.predecessors_from(id.index, from) {
        if page.bytes >= bytes_max {
            return Ok(Some(page));
        }
        page.next += 1;
        let wanted = dependencies.wanted(input);
        if wanted.dependency.is_control {
            continue;
        }
        let source = links.jobs[input.dependency].unit(input.unit);
        let unit = predecessor(store, source, &wanted)?.1.unwrap_or_else(|| WorkUnit::new(source));
        let outputs = unit.wanted_outputs(&wanted);
        let is_unusable = |it: &Output| unit.discarded().contains(&it.name) || it.check().is_err();
        if outputs.is_empty() && !wanted.is_named() || outputs.iter().any(|it| is_unusable(it)) {
            return Ok(None);
        }
        for mut output in outputs.into_iter().map(Cow::into_owned) {
            if wanted.is_named() {
                output.name = sent_name(wanted.path(&output.name).as_deref());
            }
            page.bytes += INPUT_OVERHEAD_BYTES + output.inline.as_ref().map_or(0, Vec::len);
            page.inputs.push(output);
        }
    }
    Ok(Some(InputsPage { is_last: true, ..page }))
}

/// The jobs that a job's dependencies read, in their order.
fn sources(store: &dyn Store, links: &Links) -> Result<Vec<Job>, StoreError> {
    let missing = |id: &JobId| StoreError::Missing { what: format!("job {id}") };
    links.jobs.iter().map(|id| store.job(*id)?.ok_or_else(|| missing(id))).collect()
}

/// Lists the optional inputs that these units of a job lacked, if they have a result.
///
/// # Errors
/// If the store fails.
pub fn gaps(store: &dyn Store, job: JobId, units: &[WorkUnit]) -> Result<Vec<Gap>, StoreError> {
    let has_optional =
        |links: &Links| links.dependencies.list().iter().any(|it| it.if_missing != IfMissing::Fail);
    let Some(links) = store.links(job)?.filter(|links| has_optional(links)) else {
        return Ok(Vec::new());
    };
    let (sources, mut gaps) = (sources(store, &links)?, Vec::new());
    for index in units.iter().filter(|unit| unit.canonical().is_some()).map(|unit| unit.id.index) {
        for input in links.dependencies.predecessors(index) {
            let (wanted, job) = (links.dependencies.wanted(input), &sources[input.dependency]);
            let (source, unit) = predecessor(store, job.id.unit(input.unit), &wanted)?;
            if let Supply::Gap(_) = supply(&wanted, job, source.index, unit.as_ref()) {
                let has_failed = unit.as_ref().and_then(WorkUnit::result).is_none();
                let output = wanted.output.into_owned();
                gaps.push(Gap { unit: index, source, output, has_failed });
            }
        }
    }
    Ok(gaps)
}

/// Explains what a blocked unit is waiting for.
pub(super) fn explain_blocked(store: &dyn Store, id: UnitId) -> Result<String, StoreError> {
    if let Some(links) = store.links(id.job)? {
        let sources = sources(store, &links)?;
        for input in links.dependencies.predecessors(id.index) {
            let (wanted, job) = (links.dependencies.wanted(input), &sources[input.dependency]);
            let (source, unit) = predecessor(store, job.id.unit(input.unit), &wanted)?;
            if let Supply::Pending { .. } = supply(&wanted, job, source.index, unit.as_ref()) {
                return Ok(format!("unit {id} is waiting for the result of unit {source}"));
            }
        }
    }
    Ok(format!("unit {id} is waiting until its inputs from other units are verified"))
}
