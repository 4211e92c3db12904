//! Fetches the inputs that a dependent unit takes from its predecessors.
//!
//! The manifest determines their number and paths, and the lease carries their combined digest. The
//! coordinator is trusted only for their contents.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use manyhands_core::job::manifest::dependency::InputsHasher;
use manyhands_core::unit::replica::Output;
use manyhands_core::worker::protocol::Fetch;
use manyhands_proto::v1;
use manyhands_proto::v1::work_client::WorkClient;
use tokio::time::timeout;
use tonic::Code;

use crate::agent::resources::{Content, DependentInputs, Native};
use crate::agent::source::{BlobSource, FetchError};
use crate::cache::{self, DownloadError};

/// Small inputs of one unit stay in memory up to this size. The rest go to the cache.
const MEMORY_BYTES_MAX: usize = 256 << 10;

const PAGE_BYTES_MAX: usize = 4 << 20;
const RPC_TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the inputs if they need no I/O: the unit has none, or they came inline with the lease.
pub(super) fn without_io(fetch: &Fetch<Native>) -> Option<DependentInputs> {
    if fetch.job.manifest.dependencies().is_empty() {
        return Some(Vec::new());
    }
    let (mut hasher, mut contents) = (InputsHasher::default(), Vec::new());
    for input in fetch.inputs.as_ref()? {
        hasher.add(&input.digest, input.bytes);
        contents.push(Content::Memory(Bytes::copy_from_slice(input.inline.as_ref()?)));
    }
    verify_and_add_paths(fetch, &hasher, contents).ok()
}

/// Lists the inputs unless they came with the lease, and downloads those that are blobs.
pub(super) async fn fetch(
    fetch: &Fetch<Native>,
    source: &BlobSource,
) -> Result<DependentInputs, FetchError> {
    if let Some(files) = without_io(fetch) {
        return Ok(files);
    }
    let count = fetch.job.manifest.dependencies().predecessors(fetch.replica.unit.index).count();
    let (mut hasher, mut contents, mut memory_bytes) = (InputsHasher::default(), Vec::new(), 0);
    while contents.len() < count {
        let page = match fetch.inputs.clone().filter(|_| contents.is_empty()) {
            Some(page) => page,
            None => list(fetch, source, contents.len()).await?,
        };
        if page.is_empty() || contents.len() + page.len() > count {
            return Err(FetchError::Outdated); // a predecessor's result has changed
        }
        let blobs = page.iter().filter(|it| it.inline.is_none()).map(|it| (it.digest, it.bytes));
        let mut pins = source.obtain_all(blobs.collect()).await?.into_iter();
        for Output { digest, bytes, inline, .. } in page {
            hasher.add(&digest, bytes);
            memory_bytes += inline.as_ref().map_or(0, Vec::len);
            contents.push(match inline {
                Some(inline) if memory_bytes <= MEMORY_BYTES_MAX => Content::Memory(inline.into()),
                Some(inline) => {
                    let pin = source.cache.put_input(inline.into()).await;
                    Content::Cached(Arc::new(pin.map_err(DownloadError::from)?))
                }
                None => Content::Cached(pins.next().ok_or(FetchError::Outdated)?),
            });
        }
    }
    verify_and_add_paths(fetch, &hasher, contents)
}

fn verify_and_add_paths(
    fetch: &Fetch<Native>,
    hasher: &InputsHasher,
    contents: Vec<Content>,
) -> Result<DependentInputs, FetchError> {
    let dependencies = fetch.job.manifest.dependencies();
    let inputs = dependencies.predecessors(fetch.replica.unit.index);
    let paths: Vec<Option<String>> = inputs.map(|input| dependencies.path(input)).collect();
    if fetch.inputs_digest != Some(hasher.digest()) || paths.len() != contents.len() {
        return Err(FetchError::Outdated);
    }
    Ok(paths.into_iter().zip(contents).collect())
}

/// Requests one page of the input list from the coordinator, starting at index `from`.
async fn list(
    fetch: &Fetch<Native>,
    source: &BlobSource,
    from: usize,
) -> Result<Vec<Output>, FetchError> {
    let channel = source.origin.as_ref().ok_or(FetchError::Unreachable)?.channel.clone();
    let mut work = WorkClient::new(channel).max_decoding_message_size(PAGE_BYTES_MAX);
    let from = u32::try_from(from).unwrap_or(u32::MAX);
    let request = v1::InputsRequest { replica: Some(fetch.replica.into()), from };
    match timeout(RPC_TIMEOUT, work.inputs(request)).await {
        Ok(Ok(page)) => {
            page.into_inner().try_into().map_err(|error| FetchError::List(format!("{error}")))
        }
        Ok(Err(status)) if status.code() == Code::FailedPrecondition => Err(FetchError::Outdated),
        Ok(Err(status)) if !cache::is_transient(status.code()) => {
            Err(FetchError::List(status.message().to_owned()))
        }
        Ok(Err(_)) | Err(_) => Err(FetchError::Unreachable),
    }
}
