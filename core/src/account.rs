//! Scientists' accounts, with their [`quota`] and administrative [`rank`], and the [`invite`]s that
//! admit scientists and hosts.

pub mod invite;
pub mod quota;
pub mod rank;

use crate::account::quota::Quota;
use crate::base::key::Key;
use crate::base::time::Timestamp;
use crate::internal::{AdminRole, ExceededQuota};

/// A scientist who may submit jobs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Account {
    /// The scientist's public key.
    pub key: Key,
    /// The scientist's chosen name.
    pub name: String,
    /// When the scientist was admitted.
    pub admitted_at: Timestamp,
    /// The quota that the operator granted.
    pub terms: Quota,
    /// The administrative role, if any.
    pub rank: Option<AdminRole>,
    /// When the right to submit jobs was revoked.
    pub revoked_at: Option<Timestamp>,
}

impl Account {
    /// Creates an account with the default quota.
    #[must_use]
    pub fn new(key: Key, name: String, now: Timestamp) -> Self {
        let quota = Quota::default();
        Self { key, name, admitted_at: now, terms: quota, rank: None, revoked_at: None }
    }

    /// Whether the right to submit jobs was revoked.
    #[must_use]
    pub fn is_revoked(&self) -> bool {
        self.revoked_at.is_some()
    }

    /// The role that is needed to revoke this account. Only an owner may revoke an administrator.
    #[must_use]
    pub fn revoked_by(&self) -> AdminRole {
        if self.role().is_some() { AdminRole::OWNER } else { AdminRole::OPERATOR }
    }

    /// Checks that a job of `needed` bytes fits the quota, given `open` jobs and `held` stored
    /// bytes.
    ///
    /// # Errors
    /// The job would exceed the quota.
    pub fn may_submit(&self, open: u64, held: u64, needed: u64) -> Result<(), ExceededQuota> {
        let name = || self.name.clone();
        match (self.quota().jobs_max, self.quota().stored_bytes_max) {
            (Some(max), _) if open >= max.into() => {
                Err(ExceededQuota::Jobs { name: name(), open, max })
            }
            (_, Some(max)) if held.saturating_add(needed) > max => {
                Err(ExceededQuota::Stored { name: name(), held, max, needed })
            }
            _ => Ok(()),
        }
    }
}
