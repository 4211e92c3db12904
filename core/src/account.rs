//! Scientists' accounts, with their [`quota`] and administrative [`rank`], and the [`invite`]s that
//! admit scientists and hosts.

pub mod invite;
pub mod quota;
pub mod rank;

use crate::account::quota::{Quota, Reached};
use crate::account::rank::Rank;
use crate::base::key::Key;
use crate::base::time::Timestamp;

/// A scientist who may submit jobs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Account {
    /// Their identity.
    pub key: Key,
    /// What they call themselves.
    pub name: String,
    /// When they were admitted.
    pub admitted_at: Timestamp,
    /// What the operator lets them have.
    pub terms: Quota,
    /// What they may do if they help to run the grid.
    pub rank: Option<Rank>,
    /// Since when they may submit nothing any more.
    pub revoked_at: Option<Timestamp>,
}

impl Account {
    /// A scientist who joins now.
    #[must_use]
    pub fn new(key: Key, name: String, now: Timestamp) -> Self {
        let terms = Quota::default();
        Self { key, name, admitted_at: now, terms, rank: None, revoked_at: None }
    }

    /// Whether they may submit nothing any more.
    #[must_use]
    pub fn is_revoked(&self) -> bool {
        self.revoked_at.is_some()
    }

    /// What somebody must be to take their rights back: only an owner may do it to those who help to run the grid.
    #[must_use]
    pub fn revoked_by(&self) -> Rank {
        if self.rank.is_some() { Rank::Own } else { Rank::Operate }
    }

    /// Whether another job is taken, which would hold so many bytes, where so many are open and hold so many.
    ///
    /// # Errors
    /// The bound that says no.
    pub fn may_submit(&self, open: u64, held: u64, needed: u64) -> Result<(), Reached> {
        let name = || self.name.clone();
        match (self.terms.jobs_max, self.terms.stored_bytes_max) {
            (Some(max), _) if open >= max.into() => Err(Reached::Jobs { name: name(), open, max }),
            (_, Some(max)) if held.saturating_add(needed) > max => {
                Err(Reached::Stored { name: name(), held, max, needed })
            }
            _ => Ok(()),
        }
    }
}
