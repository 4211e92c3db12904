//! Tests the cache on a real disk, and against a scripted coordinator on a loopback socket.

use std::collections::VecDeque;
use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Artefact;
use manyhands_net::link::{self, Endpoint};
use manyhands_proto::v1;
use manyhands_proto::v1::blobs_server::{Blobs, BlobsServer};
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Request, Response, Status, Streaming};

use super::download::CHUNK_BYTES_MAX;
use super::*;
use crate::testing::identity;

fn open(root: &Path) -> Cache {
    Cache::open(root, 1000, None, Quotas::unlimited()).unwrap()
}

fn new_cache() -> (tempfile::TempDir, Cache) {
    let dir = tempfile::tempdir().unwrap();
    let cache = open(dir.path());
    (dir, cache)
}

fn content(letter: u8) -> Bytes {
    vec![letter; 300].into()
}

/// Stores 300 copies of `letter` without pinning them.
async fn put(cache: &Cache, letter: u8) -> Digest {
    cache.put(content(letter)).await.unwrap().digest()
}

async fn is_cached(cache: &Cache, digest: Digest) -> bool {
    cache.get(digest).await.unwrap().is_some()
}

#[tokio::test]
async fn least_recently_used_blob_is_evicted_first() {
    let (dir, cache) = new_cache();
    let [a, b, c] = [put(&cache, 1).await, put(&cache, 2).await, put(&cache, 3).await];
    assert!(is_cached(&cache, a).await);
    let d = put(&cache, 4).await;
    assert!(!is_cached(&cache, b).await);
    for cached in [a, c, d] {
        assert!(is_cached(&cache, cached).await);
    }
    let files = fs::read_dir(dir.path().join("whole")).unwrap().count();
    assert_eq!(files, 3);
}

#[test]
fn blobs_fit_if_the_distinct_ones_are_within_the_limit() {
    let (_dir, cache) = new_cache();
    let blob = |letter, bytes| Artefact {
        name: String::new(),
        digest: Digest::of(&[letter]),
        bytes,
        salt: None,
    };
    cache.check_fit([blob(1, 600), blob(1, 600), blob(2, 400)].iter()).unwrap();
    let result = cache.check_fit([blob(1, 600), blob(2, 401)].iter());
    assert!(matches!(result, Err(CacheError::TooSmall { .. })), "{result:?}");
}

#[tokio::test]
async fn pinned_blobs_are_not_evicted() {
    let (_dir, cache) = new_cache();
    let mut pins = Vec::new();
    for letter in 1..=3 {
        pins.push(cache.put(content(letter)).await.unwrap());
    }
    let error = cache.put(content(4)).await.unwrap_err();
    assert!(matches!(error, CacheError::Full { bytes: 300, bytes_max: 1000 }));
    for (pin, letter) in pins.iter().zip(1..) {
        assert_eq!(pin.read().await.unwrap(), content(letter));
    }
    pins.pop();
    assert!(cache.put(content(4)).await.is_ok());
}

#[tokio::test]
async fn reopening_keeps_blobs_and_removes_leftovers() {
    let dir = tempfile::tempdir().unwrap();
    let digest = put(&open(dir.path()), 1).await;
    fs::write(dir.path().join("new/half"), "x").unwrap();
    fs::write(dir.path().join("whole/not a digest"), "x").unwrap();
    let cache = open(dir.path());
    let pin = cache.get(digest).await.unwrap().unwrap();
    assert_eq!((pin.bytes(), pin.read().await.unwrap()), (300, content(1)));
    assert_eq!(fs::read_dir(dir.path().join("new")).unwrap().count(), 0);
    assert_eq!(fs::read_dir(dir.path().join("whole")).unwrap().count(), 1);
}

#[tokio::test]
async fn partial_pieces_use_space_and_are_evicted_with_their_outboard() {
    let dir = tempfile::tempdir().unwrap();
    let cached = put(&open(dir.path()), 1).await;
    let incomplete = Digest::of(b"an incomplete blob");
    let write = |folder: &str, digest: Digest| {
        fs::write(dir.path().join(folder).join(digest.to_string()), content(2)).unwrap();
    };
    write("pieces", incomplete);
    for digest in [cached, incomplete, Digest::of(b"gone")] {
        write("outboard", digest);
    }
    // The complete blob exists, so this partial copy must be removed.
    write("pieces", cached);
    let cache = open(dir.path());
    let files = |folder: &str| fs::read_dir(dir.path().join(folder)).unwrap().count();
    assert_eq!((files("whole"), files("pieces"), files("outboard")), (1, 1, 2));
    assert!(is_cached(&cache, cached).await && !is_cached(&cache, incomplete).await);
    // Evicting both blobs also removes their pieces and outboards.
    let pins =
        [cache.put(content(3)).await, cache.put(content(4)).await, cache.put(content(5)).await];
    assert!(pins.iter().all(Result::is_ok));
    assert_eq!((files("pieces"), files("outboard")), (0, 0));
}

#[tokio::test]
async fn corrupt_blob_is_removed_instead_of_returned() {
    let dir = tempfile::tempdir().unwrap();
    let digest = put(&open(dir.path()), 1).await;
    let path = dir.path().join("whole").join(digest.to_string());
    fs::write(&path, content(2)).unwrap();
    assert!(!is_cached(&open(dir.path()), digest).await);
    assert!(!path.exists());
}

#[tokio::test]
async fn reopening_enforces_a_smaller_limit() {
    let (dir, cache) = new_cache();
    let [a, b] = [put(&cache, 1).await, put(&cache, 2).await];
    drop(cache);
    let cache = Cache::open(dir.path(), 400, None, Quotas::unlimited()).unwrap();
    assert_eq!(
        [is_cached(&cache, a).await, is_cached(&cache, b).await].map(u8::from).iter().sum::<u8>(),
        1
    );
}

#[tokio::test]
async fn discarding_the_last_pin_deletes_the_blob() {
    let (_dir, cache) = new_cache();
    let first = cache.put(content(1)).await.unwrap();
    let second = cache.put(content(1)).await.unwrap();
    let (digest, path) = (first.digest(), first.path());
    first.discard();
    assert!(path.exists());
    second.discard();
    assert!(!path.exists());
    assert!(!is_cached(&cache, digest).await);
}

/// The scripted coordinator's response to one `Get`.
enum Reply {
    /// Sends these chunks and ends the stream.
    Chunks(Vec<Bytes>),
    /// Sends these chunks and fails like a lost connection.
    Interrupted(Vec<Bytes>),
    /// Sends the requested range of this blob.
    Range(Bytes),
    Refuse(Status),
}

/// A coordinator that replays scripted responses, and records the requested offsets.
#[derive(Default)]
struct Script {
    responses: Mutex<VecDeque<Reply>>,
    offsets: Arc<Mutex<Vec<u64>>>,
}

type Chunks = tokio_stream::Iter<std::vec::IntoIter<Result<v1::GetChunk, Status>>>;

#[tonic::async_trait]
impl Blobs for Script {
    type GetStream = Chunks;

    async fn get(&self, request: Request<v1::GetRequest>) -> Result<Response<Chunks>, Status> {
        let offset = request.into_inner().offset;
        self.offsets.lock().unwrap().push(offset);
        let next = self.responses.lock().unwrap().pop_front();
        let chunk = |data: Bytes| Ok(v1::GetChunk { data });
        let start = usize::try_from(offset).unwrap_or(usize::MAX);
        let chunks: Vec<_> = match next {
            Some(Reply::Chunks(chunks)) => chunks.into_iter().map(chunk).collect(),
            Some(Reply::Interrupted(chunks)) => {
                let lost = Err(Status::unavailable("connection lost"));
                chunks.into_iter().map(chunk).chain([lost]).collect()
            }
            Some(Reply::Range(blob)) => vec![chunk(blob.slice(start..))],
            Some(Reply::Refuse(status)) => return Err(status),
            None => return Err(Status::internal("the script has ended")),
        };
        Ok(Response::new(tokio_stream::iter(chunks)))
    }

    async fn missing(
        &self,
        request: Request<v1::MissingRequest>,
    ) -> Result<Response<v1::MissingReply>, Status> {
        Ok(Response::new(v1::MissingReply { digests: request.into_inner().digests, received: 0 }))
    }

    async fn put(
        &self,
        request: Request<Streaming<v1::PutChunk>>,
    ) -> Result<Response<v1::PutReply>, Status> {
        let mut chunks = request.into_inner();
        let (mut head, mut hasher) = (None, blake3::Hasher::new());
        while let Some(chunk) = chunks.message().await? {
            head = head.or(chunk.head);
            hasher.update(&chunk.data);
        }
        let expected = head.ok_or_else(|| Status::invalid_argument("no head"))?.digest;
        if expected == hasher.finalize().as_bytes().as_slice() {
            Ok(Response::new(v1::PutReply {}))
        } else {
            Err(Status::invalid_argument("wrong digest"))
        }
    }
}

/// Starts a scripted coordinator without a swarm. Returns it and its log of requested offsets.
async fn serve(responses: Vec<Reply>) -> (Origin, Arc<Mutex<Vec<u64>>>) {
    let script = Script { responses: Mutex::new(responses.into()), ..Script::default() };
    let offsets = Arc::clone(&script.offsets);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addr = listener.local_addr().unwrap();
    let server = tonic::transport::Server::builder();
    let incoming = TcpListenerStream::new(listener);
    let serving = server.serve_with_incoming(BlobsServer::new(script), incoming);
    let mut server = JoinSet::new();
    server.spawn(async move { serving.await.unwrap() });
    // The server runs until the test's runtime shuts down.
    server.detach_all();
    let endpoint = Endpoint::Plain(addr.try_into().unwrap());

    let channel = link::connect(&endpoint, &identity(1)).await.unwrap();
    (Origin { channel, peer: None }, offsets)
}

fn requested_offsets(offsets: &Mutex<Vec<u64>>) -> Vec<u64> {
    offsets.lock().unwrap().clone()
}

#[tokio::test]
async fn interrupted_download_resumes() {
    let dir = tempfile::tempdir().unwrap();
    let blob = content(7);
    let (origin, offsets) =
        serve(vec![Reply::Interrupted(vec![blob.slice(..100)]), Reply::Range(blob.clone())]).await;
    let digest = Digest::of(&blob);
    let error = open(dir.path()).obtain(Some(&origin), digest, 300).await.unwrap_err();
    assert!(error.is_transient(), "{error}");
    // The prefix survives reopening the cache.
    let pin = open(dir.path()).obtain(Some(&origin), digest, 300).await.unwrap();
    assert_eq!(pin.read().await.unwrap(), blob);
    assert_eq!(requested_offsets(&offsets), [0, 100]);
}

#[tokio::test]
async fn corrupt_download_is_discarded() {
    let (_dir, cache) = new_cache();
    let blob = content(7);
    let (origin, offsets) =
        serve(vec![Reply::Chunks(vec![content(8)]), Reply::Range(blob.clone())]).await;
    let digest = Digest::of(&blob);
    let error = cache.obtain(Some(&origin), digest, 300).await.unwrap_err();
    assert!(matches!(error, DownloadError::Corrupt(expected) if expected == digest));
    assert!(!is_cached(&cache, digest).await);
    assert!(cache.obtain(Some(&origin), digest, 300).await.is_ok());
    assert_eq!(requested_offsets(&offsets), [0, 0]);
}

#[tokio::test]
async fn oversized_download_is_rejected() {
    let (_dir, cache) = new_cache();
    let blob = content(7);
    let digest = Digest::of(&blob);
    let (origin, _) = serve(vec![
        Reply::Chunks(vec![blob.clone(), content(7)]),
        Reply::Chunks(vec![Bytes::from(vec![0; 1 << 20])]),
        Reply::Refuse(Status::not_found("no such blob")),
    ])
    .await;
    let error = cache.obtain(Some(&origin), digest, 300).await.unwrap_err();
    assert!(matches!(error, DownloadError::Size { expected: 300, actual: 600, .. }), "{error}");
    // The first 300 bytes are on disk and the excess was not written, so no request is needed.
    assert!(cache.obtain(Some(&origin), digest, 300).await.is_ok());
    let other = Digest::of(b"other");
    let error = cache.obtain(Some(&origin), other, 5).await.unwrap_err();
    assert!(!error.is_transient(), "oversized message: {error}");
    let error = cache.obtain(Some(&origin), other, 5).await.unwrap_err();
    assert!(matches!(error, DownloadError::Refused { .. }), "{error}");
    let error = cache.obtain(Some(&origin), other, 5000).await.unwrap_err();
    assert!(matches!(error, DownloadError::Cache(CacheError::Full { .. })), "{error}");
}

#[tokio::test]
async fn concurrent_requests_share_one_download() {
    let (_dir, cache) = new_cache();
    let blob = content(7);
    let (origin, offsets) = serve(vec![Reply::Range(blob.clone())]).await;
    let digest = Digest::of(&blob);
    let (a, b, c) = tokio::join!(
        cache.obtain(Some(&origin), digest, 300),
        cache.obtain(Some(&origin), digest, 300),
        cache.obtain(Some(&origin), digest, 300),
    );
    assert!(a.is_ok() && b.is_ok() && c.is_ok());
    assert_eq!(requested_offsets(&offsets), [0]);
}

#[tokio::test]
async fn empty_blob_downloads() {
    let (_dir, cache) = new_cache();
    let (origin, _) = serve(vec![Reply::Chunks(vec![])]).await;
    let pin = cache.obtain(Some(&origin), Digest::of(b""), 0).await.unwrap();
    assert_eq!(pin.read().await.unwrap(), Bytes::new());
}

#[tokio::test]
async fn uploads_of_any_size_arrive_intact() {
    let dir = tempfile::tempdir().unwrap();
    let cache = Cache::open(dir.path(), 10 << 20, None, Quotas::unlimited()).unwrap();
    let (origin, _) = serve(vec![]).await;
    for bytes in [0, 300, CHUNK_BYTES_MAX, 3 * CHUNK_BYTES_MAX + 1] {
        let pin = cache.put(vec![5; bytes].into()).await.unwrap();
        upload(&origin.channel, &pin, Urgency::Required).await.unwrap();
    }
}

/// Uses a real `ENOSPC` from `/dev/full`.
#[cfg(target_os = "linux")]
#[test]
fn full_disk_is_reported_as_disk_full() {
    use std::io::Write;

    use super::error::io_error;

    let path = Path::new("/dev/full");
    let mut device = fs::OpenOptions::new().write(true).open(path).unwrap();
    let error = io_error(path, device.write_all(b"a blob").unwrap_err());
    assert!(matches!(&error, CacheError::DiskFull(full) if full == path), "{error}");
}

#[tokio::test]
async fn output_that_changed_on_disk_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let (cache, path) = (open(dir.path()), dir.path().join("output"));
    fs::write(&path, content(b'b')).unwrap();
    let error = cache.adopt_output(&path, Digest::of(&content(b'a'))).await.unwrap_err();
    assert!(error.to_string().contains("changed on disk"), "{error}");
}
