//! Streams a job's results in unit order.

use std::sync::Arc;
use std::vec;

use futures_util::stream::{self, Stream};
use manyhands_core::job::Job;
use manyhands_core::job::workflow::Links;
use manyhands_core::store::Store as _;
use manyhands_core::unit::{UnitState, WorkUnit};
use manyhands_proto::v1::unit_outputs::End;
use manyhands_proto::{convert, v1};
use tonic::Status;

use crate::shared::Shared;

/// Rows per query. With inline outputs, a row may have a megabyte.
const PAGE_SIZE: usize = 100;

struct Cursor {
    shared: Arc<Shared>,
    job: Job,
    /// The next index to read, or `None` at the end.
    from: Option<u32>,
    include_withdrawn: bool,
    page: vec::IntoIter<v1::UnitOutputs>,
}

/// Streams the outcomes of ended units, starting at index `from`.
pub(super) fn stream(
    shared: Arc<Shared>,
    job: Job,
    from: u32,
    include_withdrawn: bool,
) -> impl Stream<Item = Result<v1::UnitOutputs, Status>> {
    let cursor =
        Cursor { shared, job, from: Some(from), include_withdrawn, page: Vec::new().into_iter() };
    stream::try_unfold(cursor, next)
}

async fn next(mut cursor: Cursor) -> Result<Option<(v1::UnitOutputs, Cursor)>, Status> {
    loop {
        if let Some(unit) = cursor.page.next() {
            return Ok(Some((unit, cursor)));
        }
        let (job, Some(from)) = (cursor.job.id, cursor.from) else { return Ok(None) };
        let has_temporary = cursor.job.workflow.temporary_until > 0;
        let page = cursor.shared.read(move |store| {
            let links = if has_temporary { store.links(job)? } else { None };
            Ok((store.units(job, from, PAGE_SIZE)?, links))
        });
        let (units, links) = page.await?;
        let last = units.last().map(|unit| unit.id.index);
        cursor.from =
            last.filter(|_| units.len() == PAGE_SIZE).and_then(|last| last.checked_add(1));
        let is_wanted = |unit: &&WorkUnit| cursor.include_withdrawn || !is_withdrawn(unit);
        let page = units.iter().filter(is_wanted);
        let page = page.filter_map(|unit| message(&cursor.job, links.as_deref(), unit));
        cursor.page = page.collect::<Vec<_>>().into_iter();
    }
}

/// Whether any result that the unit has is an earlier one, which no longer holds.
fn is_withdrawn(unit: &WorkUnit) -> bool {
    (unit.state == UnitState::Open || unit.is_waiting()) && !unit.is_restoring()
}

/// Returns `None` if the unit has no outcome, and had none before.
fn message(job: &Job, links: Option<&Links>, unit: &WorkUnit) -> Option<v1::UnitOutputs> {
    let id = unit.id;
    let result = match &unit.state {
        UnitState::Validated { .. } | UnitState::Done { .. } => unit.canonical()?,
        UnitState::Blocked | UnitState::Released | UnitState::Open => unit.earlier_result()?,
        UnitState::Failed { reason } => {
            let end = Some(End::Failed(reason.to_string()));
            return Some(v1::UnitOutputs { unit: id.index, end });
        }
        UnitState::Cancelled | UnitState::Skipped { .. } => return None,
    };
    let mut outputs = result.outputs().to_vec();
    // Damaged inline data is omitted. The client then asks for the blob, and learns of the loss.
    let damaged = outputs.iter_mut().filter(|output| output.check().is_err());
    damaged.for_each(|output| output.inline = None);
    let names = outputs.iter().map(|output| output.name.clone());
    let is_temporary = job.workflow.temporary_outputs(links, id.index);
    let temporary =
        names.filter(|name| is_temporary(name) || unit.discarded().contains(name)).collect();
    let mut message = convert::canonical(id, outputs);
    if let Some(End::Canonical(canonical)) = &mut message.end {
        (canonical.temporary, canonical.is_withdrawn) = (temporary, is_withdrawn(unit));
    }
    Some(message)
}
