//! The address of a prefix in a bucket.

use std::fmt;
use std::str::FromStr;

use object_store::path::Path;

/// `s3://BUCKET` or `s3://BUCKET/PREFIX`.
#[derive(Clone, Debug, PartialEq, Eq, serde::Deserialize, serde::Serialize)]
#[serde(try_from = "String", into = "String")]
pub struct BucketUrl {
    pub(crate) name: String,
    pub(crate) prefix: Path,
}

/// An invalid [`BucketUrl`]. The message omits the input, which may contain credentials.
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn url_has_only_a_bucket_and_a_prefix() {
        let normalise = |text: &str| text.parse::<BucketUrl>().map(|url| url.to_string());
        assert_eq!(normalise("s3://grid/").as_deref(), Ok("s3://grid"));
        assert_eq!(normalise(" s3://grid/a/b/ ").as_deref(), Ok("s3://grid/a/b"));
        for text in ["grid", "s3://", "s3://key:secret@grid", "s3://a/b@c", "s3://a/../b"] {
            assert_eq!(normalise(text), Err(BucketUrlError), "{text}");
        }
    }
}
