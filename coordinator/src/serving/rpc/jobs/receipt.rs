//! Builds a job's receipt: the signed record of how its results were verified.
//!
//! This reads every unit, page by page on the reader's thread, so commands never wait for it and
//! other queries run in between. Memory use grows only with the number of hosts.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use futures_util::stream::{self, Stream, TryStreamExt as _};
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::limits::{PAGE_MAX, VOUCHERS_MAX};
use manyhands_core::host::Host;
use manyhands_core::job::Job;
use manyhands_core::query::{self, Answer, Disputes, HostVerdicts, Query, Survey};
use manyhands_core::store::{Store as _, StoreError};
use manyhands_proto::document::receipt::{GapFacts, Receipt, ReuseFacts};
use manyhands_proto::v1;
use tonic::Status;

use crate::clock;
use crate::shared::{Shared, unexpected_reply};

const CHUNK_BYTES: usize = 256 * 1024;

/// The number of gaps that a receipt lists.
const GAPS_MAX: usize = 10_000;

/// Attempts to read an ended job without it being reopened meanwhile.
const ATTEMPTS_MAX: usize = 3;

type HostRows = BTreeMap<HostId, Host>;

/// Streams the receipt. The first chunk is sent after all units have been read.
pub(super) fn stream(
    shared: Arc<Shared>,
    id: JobId,
) -> impl Stream<Item = Result<v1::DocumentChunk, Status>> {
    let document = async move { document(&shared, id).await.map(chunks) };
    stream::once(document).try_flatten()
}

fn chunks(document: Bytes) -> impl Stream<Item = Result<v1::DocumentChunk, Status>> {
    let starts = (0..document.len()).step_by(CHUNK_BYTES);
    stream::iter(starts.map(move |start| {
        let end = document.len().min(start + CHUNK_BYTES);
        Ok(v1::DocumentChunk { data: document.slice(start..end) })
    }))
}

async fn document(shared: &Shared, id: JobId) -> Result<Bytes, Status> {
    for _ in 0..ATTEMPTS_MAX {
        let before = shared.job(id).await?;
        let (survey, rows, gaps) = survey(shared, &before).await?;
        let hosts = voters(&survey, rows)?;
        let summary = summary(shared, id, &survey, &hosts).await?;
        // An open job's receipt is provisional. An ended job must not change while it is read.
        if before.is_ended() && shared.job(id).await? != before {
            continue;
        }
        let receipt = Receipt::new(&before, &survey, &hosts, summary, clock::now());
        let receipt = receipt.with_gaps(gaps.listed, gaps.total);
        let signed = receipt.with_reused(sources(shared, &survey).await?).sign(&shared.identity);
        return signed.map(Bytes::from).map_err(|error| Status::internal(error.to_string()));
    }
    Err(Status::unavailable("the job changed while its receipt was being written: try again later"))
}

async fn summary(
    shared: &Shared,
    id: JobId,
    survey: &Survey,
    hosts: &[(Host, HostVerdicts)],
) -> Result<String, Status> {
    let Answer::Receipt(mut receipt) = shared.query(Query::Receipt(id)).await? else {
        return Err(unexpected_reply());
    };
    receipt.quorum = survey.achieved_quorum(receipt.quorum);
    let owners: BTreeSet<_> = hosts.iter().map(|(_, votes)| votes.volunteer).collect();
    receipt.volunteers = receipt.volunteers.min(owners.len());
    Ok(receipt.to_string())
}

/// The optional inputs that a job's units ran without.
#[derive(Default)]
struct Gaps {
    listed: Vec<GapFacts>,
    total: u64,
}

/// Aggregates the votes, verdicts and gaps of all the job's units, and reads their hosts' rows.
async fn survey(shared: &Shared, job: &Job) -> Result<(Survey, HostRows, Gaps), Status> {
    let id = job.id;
    let mut survey = Survey::new(job.units_total);
    let mut from = 0;
    let (mut gaps, mut hosts) = (Gaps::default(), BTreeMap::new());
    loop {
        let page = shared.read(move |store| {
            let page = store.units(id, from, PAGE_MAX)?;
            for id in page.iter().flat_map(|unit| &unit.replicas).map(|replica| replica.host) {
                if !hosts.contains_key(&id) {
                    hosts.extend(store.host(id)?.map(|host| (id, host)));
                }
            }
            page.iter().for_each(|unit| survey.add_with_hosts(unit, &hosts));
            let last = page.last().filter(|_| page.len() == PAGE_MAX);
            let next = last.and_then(|unit| unit.id.index.checked_add(1));
            Ok((survey, hosts, query::gaps(store, id, &page)?, next))
        });
        let (found, next);
        (survey, hosts, found, next) = page.await?;
        gaps.total += found.len() as u64;
        gaps.listed.extend(found.into_iter().take(GAPS_MAX - gaps.listed.len()).map(Into::into));
        match next {
            Some(next) => from = next,
            None => break,
        }
    }
    let disputes = shared.read(move |store| Disputes::load(store, id)).await?;
    Ok((Survey { disputes, ..survey }, hosts, gaps))
}

/// The first [`VOUCHERS_MAX`] hosts that voted on the job's units, with their current owners.
fn voters(survey: &Survey, mut rows: HostRows) -> Result<Vec<(Host, HostVerdicts)>, Status> {
    let voter = |(id, votes): (&HostId, &HostVerdicts)| {
        let host = rows.remove(id).ok_or_else(|| Status::internal(format!("no host {id}")))?;
        let volunteer = if host.has_merged_owner() { host.owner() } else { votes.volunteer };
        Ok((host, HostVerdicts { volunteer, ..*votes }))
    };
    survey.verdicts().iter().take(VOUCHERS_MAX).map(voter).collect()
}

/// The jobs that computed reused results. Deleted jobs keep their rows.
async fn sources(shared: &Shared, survey: &Survey) -> Result<Vec<ReuseFacts>, Status> {
    let mut sources = Vec::new();
    for (&id, &reused) in &survey.reused {
        let missing = move || StoreError::Missing { what: format!("job {id}") };
        let source = shared.read(move |store| store.job(id)?.ok_or_else(missing)).await;
        sources.push(ReuseFacts::new(&source?, reused));
    }
    Ok(sources)
}
