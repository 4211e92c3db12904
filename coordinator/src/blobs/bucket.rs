//! The S3 client. Requests are retried, and errors never carry credentials. All calls block.

use std::collections::BTreeSet;
use std::fmt;
use std::fs::File;
use std::io::{self, Read as _};
use std::str::FromStr;
use std::time::Duration;

use futures_util::TryStreamExt as _;
use manyhands_store::postgres::block_on;
use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey as Key};
use object_store::path::Path;
use object_store::signer::{Method, Signer as _, Url};
use object_store::{
    BackoffConfig, ClientConfigKey, MultipartUpload, ObjectStore as _, ObjectStoreExt as _,
    RetryConfig,
};

use super::BlobError;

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

/// `s3://BUCKET` or `s3://BUCKET/PREFIX`.
#[derive(Clone, Debug, PartialEq, Eq, serde::Deserialize, serde::Serialize)]
#[serde(try_from = "String", into = "String")]
pub struct BucketUrl {
    name: String,
    prefix: Path,
}

/// A text that is no [`BucketUrl`]. It is not quoted, in case it has credentials.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "write the bucket as s3://BUCKET or s3://BUCKET/PREFIX; the server and the credentials come \
     from AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
)]
pub struct BucketUrlError;

impl FromStr for BucketUrl {
    type Err = BucketUrlError;

    fn from_str(text: &str) -> Result<Self, BucketUrlError> {
        let rest = text.trim().strip_prefix("s3://").ok_or(BucketUrlError)?;
        let (name, prefix) = rest.split_once('/').unwrap_or((rest, ""));
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
        let is_valid = !name.is_empty() && name.chars().all(is_plain) && !rest.contains(['@', '?']);
        let prefix = Path::parse(prefix).ok().filter(|_| is_valid).ok_or(BucketUrlError)?;
        Ok(Self { name: name.to_owned(), prefix })
    }
}

impl TryFrom<String> for BucketUrl {
    type Error = BucketUrlError;

    fn try_from(text: String) -> Result<Self, BucketUrlError> {
        text.parse()
    }
}

impl From<BucketUrl> for String {
    fn from(url: BucketUrl) -> Self {
        url.to_string()
    }
}

impl fmt::Display for BucketUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(format!("s3://{}/{}", self.name, self.prefix).trim_end_matches('/'))
    }
}

/// The objects below one prefix.
pub(super) struct Bucket {
    s3: AmazonS3,
    pub(super) url: BucketUrl,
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
        // A large download may take hours, so only silence is bounded.
        let s3 = builder
            .with_config(Key::Client(ClientConfigKey::Timeout), "1 day")
            .with_config(Key::Client(ClientConfigKey::ReadTimeout), "2 min")
            .with_retry(RetryConfig { retry_timeout: Duration::from_secs(180), ..retry });
        Ok(Self { s3: s3.build().map_err(failed)?, url: url.clone() })
    }

    pub(super) fn put(&self, name: &str, bytes: Vec<u8>) -> Result<(), BlobError> {
        block_on(self.s3.put(&self.path(name), bytes.into())).map(drop).map_err(failed)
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
        let mut upload = block_on(self.s3.put_multipart(&self.path(name))).map_err(failed)?;
        let send = |upload: &mut dyn MultipartUpload| {
            for _ in 0..size.div_ceil(part_bytes) {
                let part = next()?;
                block_on(async { upload.put_part(part.into()).await }).map_err(failed)?;
            }
            block_on(upload.complete()).map(drop).map_err(failed)
        };
        send(&mut *upload).inspect_err(|_| drop(block_on(upload.abort())))
    }

    /// Passes an object's bytes to `take`, and says whether it exists.
    pub(super) fn get(
        &self,
        name: &str,
        take: &mut dyn FnMut(&[u8]) -> Result<(), BlobError>,
    ) -> Result<bool, BlobError> {
        let Some(object) = found(block_on(self.s3.get(&self.path(name))))? else {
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
    pub(super) fn copy(&self, from: &str, to: &str) -> Result<bool, BlobError> {
        Ok(found(block_on(self.s3.copy(&self.path(from), &self.path(to))))?.is_some())
    }

    pub(super) fn delete(&self, name: &str) -> Result<(), BlobError> {
        found(block_on(self.s3.delete(&self.path(name)))).map(drop)
    }

    /// The names and sizes of all objects in a folder.
    pub(super) fn list(&self, folder: &str) -> Result<BTreeSet<(String, u64)>, BlobError> {
        let named = self.s3.list(Some(&self.path(folder))).map_ok(|object| {
            let name = object.location.as_ref().strip_prefix(self.url.prefix.as_ref());
            (name.unwrap_or_default().trim_start_matches('/').to_owned(), object.size)
        });
        block_on(named.try_collect()).map_err(failed)
    }

    /// A URL for one kind of request about an object. It cannot bound the size of an upload.
    pub(super) fn presign(&self, method: Method, name: &str) -> Result<String, BlobError> {
        let url = block_on(self.s3.signed_url(method, &self.path(name), URL_LIFETIME));
        url.map(String::from).map_err(failed)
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

fn found<T>(result: object_store::Result<T>) -> Result<Option<T>, BlobError> {
    match result {
        Err(object_store::Error::NotFound { .. }) => Ok(None),
        other => other.map(Some).map_err(failed),
    }
}

#[expect(clippy::needless_pass_by_value, reason = "given to map_err")]
fn failed(error: object_store::Error) -> BlobError {
    BlobError::Io(io::Error::other(describe(&error)))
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
    redacted(&error.to_string(), secrets) + advice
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
    fn a_url_names_a_bucket_and_a_prefix_and_nothing_else() {
        let shown = |text: &str| text.parse::<BucketUrl>().map(|url| url.to_string());
        assert_eq!(shown("s3://grid/").as_deref(), Ok("s3://grid"));
        assert_eq!(shown(" s3://grid/a/b/ ").as_deref(), Ok("s3://grid/a/b"));
        for text in ["grid", "s3://", "s3://key:secret@grid", "s3://a/b@c", "s3://a/../b"] {
            assert_eq!(shown(text), Err(BucketUrlError), "{text}");
        }
    }

    #[test]
    fn errors_carry_no_credentials() {
        let said = "403 for KEY: <?xml?><Error><Code>SignatureDoesNotMatch</Code><Token>t</Token>";
        let shown = redacted(said, ["KEY".to_owned(), String::new()].into_iter());
        assert_eq!(shown, "S3: 403 for …: SignatureDoesNotMatch");
    }
}
