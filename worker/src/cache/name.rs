//! The names of cached blobs.

use std::fmt;
use std::str::FromStr;

use manyhands_core::base::digest::Digest;

const CONFIDENTIAL: &str = ".confidential";

/// A blob's key in the index, and the name of its file. The blobs of confidential jobs have names
/// of their own, so that no lookup for a peer can find them, also after a restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Name {
    pub(super) digest: Digest,
    pub(super) is_confidential: bool,
}

impl From<Digest> for Name {
    fn from(digest: Digest) -> Self {
        Self { digest, is_confidential: false }
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.digest, if self.is_confidential { CONFIDENTIAL } else { "" })
    }
}

impl FromStr for Name {
    type Err = <Digest as FromStr>::Err;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let digest = text.strip_suffix(CONFIDENTIAL);
        Ok(Self { digest: digest.unwrap_or(text).parse()?, is_confidential: digest.is_some() })
    }
}
