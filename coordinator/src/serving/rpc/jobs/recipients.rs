//! Lists the hosts that received the units of a confidential job, with each unit's inputs.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::stream::{self, Stream, StreamExt as _, TryStreamExt as _};
use manyhands_core::base::id::JobId;
use manyhands_core::job::Job;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::store::{Store as _, StoreError};
use manyhands_proto::v1;
use manyhands_store::SqlStore;
use manyhands_store::internal::Recipient;
use tonic::Status;

use crate::shared::Shared;

const PAGE_SIZE: usize = 100;

/// The number of a unit's inputs that are named.
const INPUTS_MAX: usize = 1_000;

/// Streams the recipients of all `stages`, and of every expansion that a deferred one has had.
pub(super) fn stream(
    shared: Arc<Shared>,
    stages: &[Job],
) -> impl Stream<Item = Result<v1::Recipient, Status>> + use<> {
    let deferrals = stages.iter().filter_map(|stage| stage.workflow.deferral.as_ref());
    let expansions = deferrals.flat_map(|deferral| deferral.expansions.iter().copied());
    let ids: BTreeSet<JobId> = stages.iter().map(|stage| stage.id).chain(expansions).collect();
    stream::iter(ids).then(move |id| of_job(Arc::clone(&shared), id)).try_flatten()
}

async fn of_job(
    shared: Arc<Shared>,
    id: JobId,
) -> Result<impl Stream<Item = Result<v1::Recipient, Status>>, Status> {
    let manifest = Arc::new(shared.read_manifest(shared.job(id).await?.manifest).await?);
    let pages = stream::try_unfold(None, move |after| {
        let (shared, manifest) = (Arc::clone(&shared), Arc::clone(&manifest));
        async move {
            let page = shared.read(move |store| {
                let rows = store.recipients(id, after, PAGE_SIZE)?;
                let messages = rows.iter().map(|row| message(store, &manifest, *row));
                Ok((messages.collect::<Result<Vec<_>, _>>()?, rows.last().copied()))
            });
            let (messages, last) = page.await?;
            Ok::<_, Status>(last.map(|last| (stream::iter(messages).map(Ok), Some(last))))
        }
    });
    Ok(pages.try_flatten())
}

fn message(
    store: &SqlStore,
    manifest: &Manifest,
    Recipient { unit, host, at }: Recipient,
) -> Result<v1::Recipient, StoreError> {
    let mut message = v1::Recipient {
        unit: Some(unit.into()),
        host: host.0,
        nickname: store.nickname(host.0)?,
        at_ms: at.0,
        ..Default::default()
    };
    if let Some(spec) = manifest.unit(unit.index) {
        let values = spec.values.iter().map(|(name, value)| format!("{name}={value}"));
        message.parameters = values.collect();
        let stdin = spec.stdin.map(|_| "stdin".to_owned());
        message.inputs = spec.inputs.into_iter().map(|(path, _)| path).chain(stdin).collect();
    }
    if let Some(links) = store.links(unit.job)? {
        let sources = links.dependencies.predecessors(unit.index).filter_map(|input| {
            let source = links.jobs.get(input.dependency)?.unit(input.unit);
            Some(format!("{} of unit {source}", links.dependencies.wanted(input).dependency.output))
        });
        message.inputs.extend(sources);
    }
    if message.inputs.len() > INPUTS_MAX {
        let more = message.inputs.drain(INPUTS_MAX..).len();
        message.inputs.push(format!("and {more} more"));
    }
    Ok(message)
}
