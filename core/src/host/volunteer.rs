//! The person who owns one or more hosts.

use crate::base::digest::Digest;
use crate::base::id::VolunteerId;
use crate::base::time::{Span, Timestamp};
use crate::host::membership::FirstCode;

/// How long a link for adding a computer is valid.
pub const LINK_LIFETIME: Span = Span::minutes(30);

/// The owner of one or more hosts. A volunteer's credit is the sum over those hosts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Volunteer {
    /// The id.
    pub id: VolunteerId,
    /// The name in the volunteer's invites, if they had one. The operator then manages the account.
    pub name: Option<String>,
    /// When their first host enrolled.
    pub joined_at: Timestamp,
    /// The volunteer whose account this one is now part of. That one is never merged itself.
    pub merged_into: Option<VolunteerId>,
    /// The digest of the single-use code that adds a computer, and its expiry time.
    pub link: Option<(Digest, Timestamp)>,
    /// The digest of the recovery code, which works until it is revoked.
    pub recovery: Option<Digest>,
    /// Set if the recovery code was created without an earlier one, beside other computers.
    pub first_code: Option<FirstCode>,
}

/// A kind of secret that adds a host to a volunteer's account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CodeKind {
    /// See [`Volunteer::link`].
    Link,
    /// See [`Volunteer::recovery`].
    Recovery,
}

impl Volunteer {
    /// Creates a volunteer without codes.
    #[must_use]
    pub fn new(id: VolunteerId, name: Option<String>, joined_at: Timestamp) -> Self {
        Self {
            id,
            name,
            joined_at,
            merged_into: None,
            link: None,
            recovery: None,
            first_code: None,
        }
    }

    /// Whether `code` is one of the volunteer's, even if it has expired.
    #[must_use]
    pub fn has_code(&self, code: &Digest) -> bool {
        self.recovery == Some(*code) || self.link.is_some_and(|(link, _)| link == *code)
    }
}
