//! The message type for all communication between this crate and the scripts.

use bytes::Bytes;

/// A message, which is encoded as a binary body and the text header `TOPIC NUMBER TEXT`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Envelope {
    /// The message type, such as `run` or `tick`.
    pub topic: String,
    /// The id of the request or slot that the message refers to.
    pub number: u32,
    /// A key or an error message.
    pub text: String,
    /// The binary payload.
    pub body: Bytes,
}

impl Envelope {
    /// Creates a message.
    pub fn new(topic: &str, number: u32, text: &str, body: impl Into<Bytes>) -> Self {
        Self { topic: topic.to_owned(), number, text: text.to_owned(), body: body.into() }
    }

    /// Creates a message without text or body.
    #[must_use]
    pub fn bare(topic: &str, number: u32) -> Self {
        Self::new(topic, number, "", Bytes::new())
    }
}
