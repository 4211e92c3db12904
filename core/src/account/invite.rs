//! Invite tokens, which admit hosts and scientists.

use std::fmt;

use crate::base::digest::Digest;
use crate::base::group::HostGroup;
use crate::base::time::Timestamp;

/// The right to join. Only the secret's digest is stored, so a stolen database reveals no invite.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invite {
    /// The digest of the secret.
    pub token: Digest,
    /// The role that the invite grants.
    pub role: Role,
    /// The group that its hosts join.
    pub group: Option<HostGroup>,
    /// The number of remaining uses.
    pub uses_left: u32,
    /// The expiry time.
    pub expires_at: Timestamp,
}

/// The role that an invite grants.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Role {
    /// A host.
    Host {
        /// The volunteer who owns all hosts with this invite. If `None`, each host is a new
        /// volunteer.
        volunteer: Option<String>,
    },
    /// A scientist, who may submit jobs.
    Scientist,
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Host { .. } => "host",
            Self::Scientist => "scientist",
        })
    }
}
