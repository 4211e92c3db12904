//! The S3 client. Requests are retried, and errors never carry credentials. All calls block.

mod url;

use std::collections::BTreeMap;
use std::error::Error as _;
use std::fmt;
use std::fs::File;
use std::io::{self, Read as _};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use manyhands_store::postgres::block_on;
use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey as Key};
use object_store::path::Path;
use object_store::signer::{Method, Signer as _, Url};
use object_store::{
    BackoffConfig, ClientConfigKey, MultipartUpload, ObjectStore as _, ObjectStoreExt as _,
    RetryConfig,
};
use tokio::time::{Instant, sleep};

pub use self::url::{BucketUrl, BucketUrlError};
use super::BlobError;

/// Requests that one command makes at a time.
pub(super) const REQUESTS_AT_ONCE: usize = 16;

/// How long the server may be silent before a request is repeated, and how long it is repeated.
const SILENCE_MAX: Duration = Duration::from_secs(15);
const RETRY_MAX: Duration = Duration::from_secs(20);

/// An upload that is slower than this is given up, although the server answers other requests.
const BYTES_PER_S_MIN: u64 = 2 << 10;

/// An object up to this size is uploaded like any other request.
const SMALL_BYTES: usize = 16 << 10;

/// Larger blobs are uploaded in parts of at least this size.
const PART_BYTES: u64 = 16 << 20;

/// Attempts to read an object to its end.
const READS_MAX: u32 = 4;

/// S3 allows no more parts in one upload.
const PARTS_MAX: u64 = 10_000;

/// How long a presigned URL can be used to start a transfer.
const URL_LIFETIME: Duration = Duration::from_secs(15 * 60);

/// The environment variables whose values are removed from error messages.
const CREDENTIALS: [&str; 3] = ["AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_ACCESS_KEY_ID"];

/// The objects below one prefix.
pub(super) struct Bucket {
    s3: AmazonS3,
    /// Without a read timeout, which would include the time for sending a request.
    uploads: AmazonS3,
    pub(super) url: BucketUrl,
    /// Why the last request failed, if it did.
    outage: Mutex<Option<String>>,
}

impl fmt::Debug for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Bucket").field(&self.url).finish()
    }
}

impl Bucket {
    /// A client with the settings of the `AWS_` environment variables. It sends nothing yet.
    pub(super) fn new(url: &BucketUrl) -> Result<Self, BlobError> {
        // Another part of this process may have installed it already.
        drop(rustls::crypto::ring::default_provider().install_default());
        let mut builder = AmazonS3Builder::from_env().with_bucket_name(&url.name);
        // Without any of these, the client would silently ask EC2's metadata address.
        let sources = [
            Key::AccessKeyId,
            Key::WebIdentityTokenFile,
            Key::ContainerCredentialsRelativeUri,
            Key::ContainerCredentialsFullUri,
            Key::MetadataEndpoint,
        ];
        if sources.iter().all(|key| builder.get_config_value(key).is_none()) {
            let advice = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
            return Err(io::Error::other(format!("no credentials for {url}: {advice}")).into());
        }
        let endpoint = [Key::S3Endpoint, Key::Endpoint].map(|key| builder.get_config_value(&key));
        let endpoint = endpoint.into_iter().flatten().next().map(|it| Url::parse(&it));
        let allows_http = builder.get_config_value(&Key::Client(ClientConfigKey::AllowHttp));
        match endpoint {
            Some(Ok(it)) if it.scheme() == "https" => {}
            Some(Ok(it)) if it.scheme() == "http" && is_loopback(&it) => {
                builder = builder.with_allow_http(true);
            }
            Some(Ok(it)) if it.scheme() == "http" && allows_http.as_deref() == Some("true") => {}
            Some(_) => {
                let advice = "must start with https://, or with http:// if AWS_ALLOW_HTTP=true";
                return Err(io::Error::other(format!("AWS_ENDPOINT_URL {advice}")).into());
            }
            None => {}
        }
        let backoff = BackoffConfig { max_backoff: Duration::from_secs(2), ..Default::default() };
        let retry = RetryConfig { backoff, max_retries: 12, ..Default::default() };
        // A large download may take hours. Some providers lack the bulk request for deletions.
        let builder = builder
            .with_config(Key::Client(ClientConfigKey::Timeout), "1 day")
            .with_disable_bulk_delete(true);
        let uploads = builder.clone().with_retry(retry.clone());
        let silence = format!("{} s", SILENCE_MAX.as_secs());
        let s3 = builder
            .with_config(Key::Client(ClientConfigKey::ReadTimeout), silence)
            .with_retry(RetryConfig { retry_timeout: RETRY_MAX, ..retry });
        let build = |it: AmazonS3Builder| it.build().map_err(|it| io::Error::other(describe(&it)));
        let (url, outage) = (url.clone(), Mutex::default());
        Ok(Self { s3: build(s3)?, uploads: build(uploads)?, url, outage })
    }

    /// Why the last request failed, if it did.
    pub(super) fn outage(&self) -> Option<String> {
        self.last_failure().clone()
    }

    pub(super) fn put(&self, name: &str, bytes: Vec<u8>) -> Result<(), BlobError> {
        let (path, size) = (self.path(name), bytes.len());
        match size {
            ..=SMALL_BYTES => self.note(block_on(self.s3.put(&path, bytes.into()))),
            _ => self
                .slowly(size as u64, self.uploads.put(&path, bytes.into()))
                .and_then(|it| self.note(it)),
        }
        .map(drop)
    }

    /// Uploads the rest of a file, which is `size` bytes long.
    pub(super) fn put_file(&self, name: &str, file: &File, size: u64) -> Result<(), BlobError> {
        let part_bytes = PART_BYTES.max(size.div_ceil(PARTS_MAX));
        let next = || {
            let mut part = Vec::new();
            file.take(part_bytes).read_to_end(&mut part).map(|_| part)
        };
        if size <= part_bytes {
            return self.put(name, next()?);
        }
        let path = self.path(name);
        let mut upload = self.note(self.slowly(0, self.uploads.put_multipart(&path))?)?;
        let send = |upload: &mut dyn MultipartUpload| {
            for _ in 0..size.div_ceil(part_bytes) {
                let part = next()?;
                self.note(self.slowly(part_bytes, async { upload.put_part(part.into()).await })?)?;
            }
            self.note(self.slowly(size, upload.complete())?).map(drop)
        };
        send(&mut *upload).inspect_err(|_| drop(self.slowly(0, upload.abort())))
    }

    /// Runs a request that may take long to move so many bytes, as long as the server answers
    /// others.
    fn slowly<T>(&self, bytes: u64, request: impl Future<Output = T>) -> Result<T, BlobError> {
        let watchdog = async {
            let limit = 4 * SILENCE_MAX + Duration::from_secs(bytes / BYTES_PER_S_MIN);
            let started_at = Instant::now();
            while started_at.elapsed() < limit {
                sleep(SILENCE_MAX / 3).await;
                if let Err(error) =
                    self.found(self.s3.head(&self.path(super::backend::OWNER)).await)
                {
                    return error;
                }
            }
            BlobError::Bucket("an upload makes no progress".to_owned())
        };
        block_on(async {
            tokio::select! {
                result = request => Ok(result),
                error = watchdog => Err(error),
            }
        })
    }

    /// The beginning of an object, if it exists.
    pub(super) fn get_small(&self, name: &str) -> Result<Option<Vec<u8>>, BlobError> {
        repeating(|| {
            let mut text = Vec::new();
            let is_there = self.get(name, &mut |bytes| {
                text.extend(bytes.iter().take(SMALL_BYTES.saturating_sub(text.len())));
                Ok(())
            });
            Ok(is_there?.then_some(text))
        })
    }

    /// Passes an object's bytes to `take`, and says whether it exists.
    pub(super) fn get(
        &self,
        name: &str,
        take: &mut dyn FnMut(&[u8]) -> Result<(), BlobError>,
    ) -> Result<bool, BlobError> {
        let Some(object) = self.found(block_on(self.s3.get(&self.path(name))))? else {
            return Ok(false);
        };
        let mut pieces = object.into_stream();
        while let Some(piece) =
            block_on(pieces.try_next()).map_err(|it| interrupted(&describe(&it)))?
        {
            take(&piece)?;
        }
        Ok(true)
    }

    /// Copies an object within the bucket, and says whether it exists.
    pub(super) fn copy(&self, from: &str, to: &str, bytes: u64) -> Result<bool, BlobError> {
        let (from, to) = (self.path(from), self.path(to));
        Ok(self.found(self.slowly(bytes, self.uploads.copy(&from, &to))?)?.is_some())
    }

    /// Deletes objects, several at a time. The outcomes are in the same order.
    pub(super) fn delete_all<'a>(
        &self,
        names: impl IntoIterator<Item = &'a str>,
    ) -> Vec<Result<(), BlobError>> {
        let delete = async |name| self.found(self.s3.delete(&self.path(name)).await).map(drop);
        block_on(stream::iter(names).map(delete).buffered(REQUESTS_AT_ONCE).collect())
    }

    /// The sizes of objects, in the same order, as far as they are known within `limit`.
    pub(super) fn sizes<'a>(
        &self,
        names: impl IntoIterator<Item = &'a str>,
        limit: Duration,
    ) -> Result<Vec<Option<u64>>, BlobError> {
        let size =
            async |name| Ok(self.found(self.s3.head(&self.path(name)).await)?.map(|it| it.size));
        let sizes = stream::iter(names).map(size).buffered(2 * REQUESTS_AT_ONCE);
        block_on(async { sizes.take_until(sleep(limit)).try_collect().await })
    }

    /// The names and sizes of the first objects in a folder.
    pub(super) fn list(
        &self,
        folder: &str,
        max: usize,
    ) -> Result<BTreeMap<String, u64>, BlobError> {
        let named = self.s3.list(Some(&self.path(folder))).take(max).map_ok(|object| {
            let name = object.location.as_ref().strip_prefix(self.url.prefix.as_ref());
            (name.unwrap_or_default().trim_start_matches('/').to_owned(), object.size)
        });
        self.note(block_on(named.try_collect()))
    }

    /// A URL for one kind of request about an object. It cannot bound the size of an upload.
    pub(super) fn presign(&self, method: Method, name: &str) -> Result<String, BlobError> {
        let url = block_on(self.s3.signed_url(method, &self.path(name), URL_LIFETIME));
        url.map(String::from).map_err(|error| BlobError::Bucket(describe(&error)))
    }

    /// `None` if the object does not exist.
    fn found<T>(&self, result: object_store::Result<T>) -> Result<Option<T>, BlobError> {
        self.note(match result {
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            other => other.map(Some),
        })
    }

    /// Records whether the bucket works.
    fn note<T>(&self, result: object_store::Result<T>) -> Result<T, BlobError> {
        let result = result.map_err(|error| describe(&error));
        *self.last_failure() = result.as_ref().err().cloned();
        result.map_err(BlobError::Bucket)
    }

    fn last_failure(&self) -> MutexGuard<'_, Option<String>> {
        self.outage.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn path(&self, name: &str) -> Path {
        self.url.prefix.parts().chain(name.split('/').map(Into::into)).collect()
    }
}

fn is_loopback(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse::<std::net::IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

/// A read that went wrong after it had begun. It is worth repeating from the start.
pub(super) fn interrupted(cause: &str) -> BlobError {
    io::Error::new(io::ErrorKind::Interrupted, cause).into()
}

/// Repeats a read that was [`interrupted`], a few times.
pub(super) fn repeating<T>(mut read: impl FnMut() -> Result<T, BlobError>) -> Result<T, BlobError> {
    for _ in 1..READS_MAX {
        match read() {
            Err(BlobError::Io(error)) if error.kind() == io::ErrorKind::Interrupted => {}
            other => return other,
        }
    }
    read()
}

fn describe(error: &object_store::Error) -> String {
    let secrets = CREDENTIALS.iter().filter_map(|name| std::env::var(name).ok());
    let advice = match error {
        object_store::Error::PermissionDenied { .. }
        | object_store::Error::Unauthenticated { .. } => {
            "; check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and the bucket's policy"
        }
        _ => "",
    };
    // Only the innermost error of a connection says what went wrong.
    let message = error.to_string();
    let cause = std::iter::successors(error.source(), |it| (*it).source()).last();
    let cause = cause.map(ToString::to_string).filter(|cause| !message.contains(cause));
    let cause = cause.map_or_else(String::new, |cause| format!(": {cause}"));
    let advice = match cause.contains("No CA certificates") {
        true => "; install the package ca-certificates, or set SSL_CERT_FILE",
        false => advice,
    };
    redacted(&(message + &cause), secrets) + advice
}

/// Keeps only the code of an XML error, because S3 quotes the request and its credentials there.
fn redacted(message: &str, secrets: impl Iterator<Item = String>) -> String {
    let (head, body) = message.split_once('<').unwrap_or((message, ""));
    let code = body.split_once("<Code>").and_then(|(_, rest)| rest.split_once('<'));
    let message = [head, code.map_or("", |(code, _)| code)].concat();
    let message =
        secrets.filter(|it| !it.is_empty()).fold(message, |all, it| all.replace(&it, "…"));
    format!("S3: {}", message.trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_carry_no_credentials() {
        let said = "403 for KEY: <?xml?><Error><Code>SignatureDoesNotMatch</Code><Token>t</Token>";
        let shown = redacted(said, ["KEY".to_owned(), String::new()].into_iter());
        assert_eq!(shown, "S3: 403 for …: SignatureDoesNotMatch");
    }
}
