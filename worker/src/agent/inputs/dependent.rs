//! Fetches the inputs that a dependent unit takes from its predecessors.
//!
//! The lease carries their combined digest. Before profile 6, the manifest determines their number
//! and paths. From then on the coordinator names them, and the digest covers the names.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use manyhands_core::base::limits::INPUTS_MAX;
use manyhands_core::job::manifest::dependency::{InputsHasher, PathsHasher};
use manyhands_core::job::manifest::paths::SENT_PREFIX;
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

/// The inputs that have been received.
#[derive(Default)]
struct Received {
    hasher: InputsHasher,
    /// Each input with the name under which it was sent.
    files: Vec<(String, Content)>,
}

/// Returns the inputs if they need no I/O: the unit has none, or they came inline with the lease.
pub(super) fn without_io(fetch: &Fetch<Native>) -> Option<DependentInputs> {
    if fetch.job.manifest.dependencies().is_empty() {
        return Some(Vec::new());
    }
    let mut received = Received::default();
    for input in fetch.inputs.as_ref()? {
        received.hasher.add(&input.digest, input.bytes);
        let content = Content::Memory(Bytes::copy_from_slice(input.inline.as_ref()?));
        received.files.push((input.name.clone(), content));
    }
    verify_and_add_paths(fetch, received).ok()
}

/// Lists the inputs unless they came with the lease, and downloads those that are blobs.
pub(super) async fn fetch(
    fetch: &Fetch<Native>,
    source: &BlobSource,
) -> Result<DependentInputs, FetchError> {
    if let Some(files) = without_io(fetch) {
        return Ok(files);
    }
    let dependencies = fetch.job.manifest.dependencies();
    let count = dependencies.predecessors(fetch.replica.unit.index).count();
    let (mut received, mut memory_bytes, mut from) = (Received::default(), 0, 0);
    while from < count {
        let (page, next) = match fetch.inputs.clone() {
            Some(all) => (all, None),
            None => list(fetch, source, from).await?,
        };
        let next = match dependencies.is_named() || fetch.inputs.is_some() {
            true => next.map_or(count, |next| next as usize),
            false => from + page.len(),
        };
        if next <= from || next > count || received.files.len() + page.len() > INPUTS_MAX {
            return Err(FetchError::Outdated); // a predecessor's result has changed
        }
        from = next;
        let blobs = page.iter().filter(|it| it.inline.is_none()).map(|it| (it.digest, it.bytes));
        let mut pins = source.obtain_all(blobs.collect()).await?.into_iter();
        for Output { name, digest, bytes, inline } in page {
            received.hasher.add(&digest, bytes);
            memory_bytes += inline.as_ref().map_or(0, Vec::len);
            let content = match inline {
                Some(inline) if memory_bytes <= MEMORY_BYTES_MAX => Content::Memory(inline.into()),
                Some(inline) => {
                    let pin = source.cache.put_input(inline.into()).await;
                    Content::Cached(Arc::new(pin.map_err(DownloadError::from)?))
                }
                None => Content::Cached(pins.next().ok_or(FetchError::Outdated)?),
            };
            received.files.push((name, content));
        }
    }
    verify_and_add_paths(fetch, received)
}

fn verify_and_add_paths(
    fetch: &Fetch<Native>,
    Received { hasher, files }: Received,
) -> Result<DependentInputs, FetchError> {
    let (dependencies, mut digest) = (fetch.job.manifest.dependencies(), hasher.digest());
    let paths: Vec<Option<String>> = if dependencies.is_named() {
        let paths = files.iter().map(|(name, _)| name.strip_prefix(SENT_PREFIX));
        let mut hasher = PathsHasher::default();
        paths.clone().for_each(|path| hasher.add(path));
        digest = hasher.digest(&digest);
        paths.map(|path| path.map(str::to_owned)).collect()
    } else {
        let inputs = dependencies.predecessors(fetch.replica.unit.index);
        inputs.map(|input| dependencies.path(input)).collect()
    };
    if fetch.inputs_digest != Some(digest) || paths.len() != files.len() {
        return Err(FetchError::Outdated);
    }
    Ok(paths.into_iter().zip(files.into_iter().map(|(_, content)| content)).collect())
}

/// Requests one page of the input list from the coordinator, starting at predecessor `from`. With
/// named inputs, it also returns the start of the next page.
async fn list(
    fetch: &Fetch<Native>,
    source: &BlobSource,
    from: usize,
) -> Result<(Vec<Output>, Option<u32>), FetchError> {
    let channel = source.origin.as_ref().ok_or(FetchError::Unreachable)?.channel.clone();
    let mut work = WorkClient::new(channel).max_decoding_message_size(PAGE_BYTES_MAX);
    let from = u32::try_from(from).unwrap_or(u32::MAX);
    let request = v1::InputsRequest { replica: Some(fetch.replica.into()), from };
    match timeout(RPC_TIMEOUT, work.inputs(request)).await {
        Ok(Ok(page)) => {
            let (next, files) = (page.get_ref().next, page.into_inner().try_into());
            Ok((files.map_err(|error| FetchError::List(format!("{error}")))?, next))
        }
        Ok(Err(status)) if status.code() == Code::FailedPrecondition => Err(FetchError::Outdated),
        Ok(Err(status)) if !cache::is_transient(status.code()) => {
            Err(FetchError::List(status.message().to_owned()))
        }
        Ok(Err(_)) | Err(_) => Err(FetchError::Unreachable),
    }
}
