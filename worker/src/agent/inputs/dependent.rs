//! Obtains the inputs that a dependent unit takes from its predecessors.
//!
//! The manifest says how many there are and where they go, and the lease has their digest. Only
//! their contents are the coordinator's word.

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

use super::{BlobSource, FetchError};
use crate::agent::resources::Native;
use crate::cache::{self, DownloadError, Pin};

/// Small inputs of one unit stay in memory up to this size. The rest go to the cache.
const MEMORY_BYTES_MAX: usize = 256 << 10;

const PAGE_BYTES_MAX: usize = 4 << 20;
const ANSWER_MAX: Duration = Duration::from_secs(60);

/// The bytes of an input.
#[derive(Clone, Debug)]
pub(in crate::agent) enum Content {
    Memory(Bytes),
    Cached(Arc<Pin>),
}

/// Inputs with their paths; `None` is the standard input.
pub(in crate::agent) type Files = Vec<(Option<String>, Content)>;

/// The inputs, if they need no I/O: the unit has none, or their bytes came with the lease.
pub(super) fn at_hand(fetch: &Fetch<Native>) -> Option<Files> {
    if fetch.job.manifest.dependencies().is_empty() {
        return Some(Vec::new());
    }
    let (mut hasher, mut contents) = (InputsHasher::default(), Vec::new());
    for input in fetch.inputs.as_ref()? {
        hasher.add(&input.digest, input.bytes);
        contents.push(Content::Memory(Bytes::copy_from_slice(input.inline.as_ref()?)));
    }
    with_paths(fetch, &hasher, contents).ok()
}

/// Lists the inputs unless they came with the lease, and downloads those that are blobs.
pub(super) async fn fetch(fetch: &Fetch<Native>, source: &BlobSource) -> Result<Files, FetchError> {
    if let Some(files) = at_hand(fetch) {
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
            return Err(FetchError::Outdated);
        }
        let stored = page.iter().filter(|it| it.inline.is_none()).map(|it| (it.digest, it.bytes));
        let mut pins = source.obtain_all(stored.collect()).await?.into_iter();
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
    with_paths(fetch, &hasher, contents)
}

fn with_paths(
    fetch: &Fetch<Native>,
    hasher: &InputsHasher,
    contents: Vec<Content>,
) -> Result<Files, FetchError> {
    let dependencies = fetch.job.manifest.dependencies();
    let inputs = dependencies.predecessors(fetch.replica.unit.index);
    let paths: Vec<Option<String>> = inputs.map(|input| dependencies.path(input)).collect();
    if fetch.inputs_digest != Some(hasher.digest()) || paths.len() != contents.len() {
        return Err(FetchError::Outdated);
    }
    Ok(paths.into_iter().zip(contents).collect())
}

/// Asks the coordinator for the inputs from number `from` on.
async fn list(
    fetch: &Fetch<Native>,
    source: &BlobSource,
    from: usize,
) -> Result<Vec<Output>, FetchError> {
    let channel = source.origin.as_ref().ok_or(FetchError::Unreachable)?.channel.clone();
    let mut work = WorkClient::new(channel).max_decoding_message_size(PAGE_BYTES_MAX);
    let from = u32::try_from(from).unwrap_or(u32::MAX);
    let request = v1::InputsRequest { replica: Some(fetch.replica.into()), from };
    match timeout(ANSWER_MAX, work.inputs(request)).await {
        Ok(Ok(page)) => {
            page.into_inner().try_into().map_err(|error| FetchError::List(format!("{error}")))
        }
        Ok(Err(status)) if status.code() == Code::FailedPrecondition => Err(FetchError::Outdated),
        Ok(Err(status)) if !cache::passes(status.code()) => {
            Err(FetchError::List(status.message().to_owned()))
        }
        Ok(Err(_)) | Err(_) => Err(FetchError::Unreachable),
    }
}
