//! The one form of message between this crate and the scripts.

use bytes::Bytes;

/// A message. Its head is the text `TOPIC NUMBER TEXT`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Envelope {
    /// What it is.
    pub topic: String,
    /// The request or slot that it is about.
    pub number: u32,
    /// A key or an error message.
    pub text: String,
    /// Its payload.
    pub body: Bytes,
}

impl Envelope {
    /// A message with all parts.
    pub fn new(topic: &str, number: u32, text: &str, body: impl Into<Bytes>) -> Self {
        Self { topic: topic.to_owned(), number, text: text.to_owned(), body: body.into() }
    }

    /// A message without text and body.
    #[must_use]
    pub fn bare(topic: &str, number: u32) -> Self {
        Self::new(topic, number, "", Bytes::new())
    }
}
