//! Messages and events of the gossip protocol.

use crate::base::digest::Digest;
use crate::base::key::{Key, Signature};
use crate::base::time::{Span, Timestamp};
use crate::peer::SKEW_MAX;

/// Maximum blobs in one news item.
pub const NEWS_BLOBS_MAX: usize = 16;
/// Lifetime of a news item.
pub const NEWS_LIFE: Span = Span::hours(1);

/// A coordinator's announcement of new blobs. The driver has verified its signature.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct News {
    project: Key,
    coordinator: Key,
    blobs: Vec<Digest>,
    issued_at: Timestamp,
    signature: Signature,
}

/// Why a news item is malformed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NewsError {
    /// The item lists no blobs, or too many.
    #[error("a peer announced {0} files in one message; it must announce 1 to {NEWS_BLOBS_MAX}")]
    Blobs(usize),
}

impl News {
    /// Validates and creates a news item.
    ///
    /// # Errors
    /// If `blobs` is empty or too long.
    pub fn new(
        project: Key,
        coordinator: Key,
        blobs: Vec<Digest>,
        issued_at: Timestamp,
        signature: Signature,
    ) -> Result<Self, NewsError> {
        if blobs.is_empty() || blobs.len() > NEWS_BLOBS_MAX {
            return Err(NewsError::Blobs(blobs.len()));
        }
        Ok(Self { project, coordinator, blobs, issued_at, signature })
    }

    /// The project's key.
    #[must_use]
    pub fn project(&self) -> &Key {
        &self.project
    }

    /// The key of the issuing coordinator.
    #[must_use]
    pub fn coordinator(&self) -> &Key {
        &self.coordinator
    }

    /// The announced blobs.
    #[must_use]
    pub fn blobs(&self) -> &[Digest] {
        &self.blobs
    }

    /// The time of issue.
    #[must_use]
    pub fn issued_at(&self) -> Timestamp {
        self.issued_at
    }

    /// The coordinator's signature of [`Self::id`].
    #[must_use]
    pub fn signature(&self) -> &Signature {
        &self.signature
    }

    /// The item's id, which the coordinator signs. It does not depend on the signature.
    #[must_use]
    pub fn id(&self) -> Digest {
        let mut hasher = blake3::Hasher::new();
        hasher.update(b"manyhands news v1\0");
        hasher.update(self.project.as_bytes()).update(self.coordinator.as_bytes());
        for blob in &self.blobs {
            hasher.update(blob.as_bytes());
        }
        hasher.update(&self.issued_at.0.to_le_bytes());
        Digest(hasher.finalize().into())
    }

    /// Whether the item is neither expired nor dated in the future.
    #[must_use]
    pub fn is_news(&self, now: Timestamp) -> bool {
        self.issued_at <= now.plus(SKEW_MAX) && now.since(self.issued_at) <= NEWS_LIFE
    }
}

/// A message between neighbours.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// The sender has the items with these ids.
    Offer(Vec<Digest>),
    /// Requests offered items by id.
    Want(Vec<Digest>),
    /// A news item.
    Tell(Box<News>),
}

/// An input from the driver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// A peer connected.
    Joined(Key),
    /// A peer disconnected.
    Left(Key),
    /// A coordinator sent news to this host.
    Found(News),
    /// A neighbour sent a message.
    Heard {
        /// The sender.
        from: Key,
        /// The message.
        message: Message,
    },
}
