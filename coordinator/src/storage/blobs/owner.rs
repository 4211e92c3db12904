//! Ownership of the blobs, and the sweep that depends on it.
//!
//! Exactly one database owns a blob store. A copy of that database gets read-only access, because
//! its sweep would delete blobs that only the original refers to. A record next to the blobs names
//! the owner, and the owner's catalogue has a matching claim. A database's *lineage* is an id that
//! its standbys share, but a restored dump does not.

use std::io;
use std::time::{SystemTime, UNIX_EPOCH};

use manyhands_core::base::digest::Digest;
use serde::{Deserialize, Serialize};

use super::catalogue::{Catalogue, Claim};
use super::error::{BlobError, NotOwner, Result};
use super::stats::{Sweep, Swept};
use super::store::{Access, Blobs};
use crate::clock;
use crate::storage::database::{Database, Fingerprint};
use crate::storage::watermark::Watermark;
use crate::sync::lock;

/// The maximum number of former addresses in the record.
const ADDRESSES_MAX: usize = 32;

/// The claim's token once a database is known to be rolled back. It stays read-only even if it
/// catches up.
const OUTDATED: &str = "outdated";

/// The ownership record.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
struct Owner {
    #[serde(flatten)]
    database: Fingerprint,
    /// Changes with each takeover.
    token: String,
    /// The database's watermark at its last sweep.
    watermark: Watermark,
}

/// What to do with the watermark in the record.
#[derive(Clone, Copy, Debug)]
pub(crate) enum WatermarkAction {
    /// Leave the watermark unchanged. A running grid continues after losing commits in a failover.
    Ignore,
    /// Deny ownership to a database that is behind the watermark.
    Compare,
    /// Store this watermark.
    Record(Watermark),
}

/// Decides whether a database is the owner. Physical copies have the owner's lineage and claim, so
/// the address or the running instance has to match too.
fn check_claim(
    fingerprint: &Fingerprint,
    claim: Option<&Claim>,
    owner: Option<&Owner>,
) -> std::result::Result<(), NotOwner> {
    if claim.is_some_and(|claim| claim.token == OUTDATED) {
        return Err(NotOwner::Outdated);
    }
    let foreign_claim = claim.filter(|claim| claim.lineage != fingerprint.lineage);
    let Some(Owner { database, token, .. }) = owner else {
        return foreign_claim.map_or(Ok(()), |_| Err(NotOwner::Unknown));
    };
    let is_owner = database.lineage == fingerprint.lineage
        && claim.is_none_or(|claim| claim.token == *token)
        && (database.instance == fingerprint.instance
            || !database.addresses.is_disjoint(&fingerprint.addresses));
    let address = || database.addresses.first().cloned().unwrap_or_default();
    if is_owner { Ok(()) } else { Err(NotOwner::Copy(address())) }
}

impl Blobs {
    /// Checks whether this database owns the blobs, and claims them if no database does. After
    /// [`BlobError::NotOwner`], the store is read-only.
    pub(crate) fn check_owner(&self, database: &Database, action: WatermarkAction) -> Result<()> {
        if self.is_private(database) {
            *lock(&self.inner.access) = Access::Private;
            return Ok(());
        }
        let (owner, fingerprint) = (self.owner()?, database.fingerprint()?);
        let catalogue = Catalogue::open(database)?;
        let claim = catalogue.claim()?;
        check_claim(&fingerprint, claim.as_ref(), owner.as_ref())
            .map_err(|reason| self.deny(reason))?;
        let recorded = owner.as_ref().map(|owner| owner.watermark).unwrap_or_default();
        let watermark = match action {
            WatermarkAction::Compare if is_behind(database, recorded)? => {
                catalogue.set_claim(&Claim {
                    lineage: fingerprint.lineage,
                    token: OUTDATED.to_owned(),
                })?;
                return Err(self.deny(NotOwner::Outdated));
            }
            WatermarkAction::Compare | WatermarkAction::Ignore => recorded,
            WatermarkAction::Record(watermark) => watermark,
        };
        let Claim { token, .. } = match claim {
            Some(claim) => claim,
            None => {
                let token =
                    owner.as_ref().map_or_else(new_token, |owner| Ok(owner.token.clone()))?;
                catalogue.first_claim(&Claim { lineage: fingerprint.lineage.clone(), token })?
            }
        };
        let mut current = Owner { database: fingerprint, token, watermark };
        let earlier = owner.iter().flat_map(|owner| &owner.database.addresses).take(ADDRESSES_MAX);
        current.database.addresses.extend(earlier.cloned());
        if owner.as_ref() != Some(&current) {
            self.write_owner(&current)?;
        }
        *lock(&self.inner.access) = Access::Owner(current.token);
        Ok(())
    }

    /// Describes the problem if the database is older than the owner's last sweep, such as a former
    /// primary after a failover. Changes nothing.
    pub(crate) fn staleness(&self, database: &Database) -> Result<Option<String>> {
        let owner = if self.is_private(database) { None } else { self.owner()? };
        let is_stale = is_behind(database, owner.map(|owner| owner.watermark).unwrap_or_default())?;
        let advice =
            "use the up-to-date database, or run `reconcile --take-over` if you restored a backup";
        Ok(is_stale.then(|| format!("{}: {advice}", NotOwner::Outdated)))
    }

    /// Makes this database the owner. The former owner stops deleting before its next batch.
    pub(crate) fn take_over(&self, database: &Database) -> Result<()> {
        if self.is_private(database) {
            return Ok(());
        }
        let (fingerprint, token) = (database.fingerprint()?, new_token()?);
        let claim = Claim { lineage: fingerprint.lineage.clone(), token: token.clone() };
        Catalogue::open(database)?.set_claim(&claim)?;
        let owner = Owner { database: fingerprint, token, watermark: Watermark::default() };
        self.write_owner(&owner)?;
        *lock(&self.inner.access) = Access::Owner(owner.token);
        Ok(())
    }

    /// Whether a record names an owner.
    pub(crate) fn has_owner(&self) -> Result<bool> {
        Ok(self.owner()?.is_some())
    }

    /// Whether the record has the token of this database's claim.
    pub(crate) fn is_claimed_by(&self, database: &Database) -> Result<bool> {
        let both = Catalogue::open(database)?.claim()?.zip(self.owner()?);
        Ok(both.is_some_and(|(claim, owner)| claim.token == owner.token))
    }

    /// Fails unless the record still names this database.
    pub(crate) fn confirm_owner(&self) -> Result<()> {
        let access = lock(&self.inner.access).clone();
        let Access::Owner(token) = access else { return self.check_writable() };
        match self.owner()? {
            Some(owner) if owner.token == token => Ok(()),
            Some(Owner { mut database, .. }) => {
                Err(self.deny(NotOwner::Copy(database.addresses.pop_first().unwrap_or_default())))
            }
            None => Err(NotOwner::Unknown.into()),
        }
    }

    /// Removes each unreferenced blob whose grace period is over.
    ///
    /// The grace period protects recently uploaded or queried blobs, which a submission in progress
    /// may be about to refer to.
    ///
    /// # Errors
    /// When the file system fails. Blobs may have been removed until then.
    pub fn sweep(&self, is_referenced: impl Fn(&Digest) -> bool) -> Result<Swept> {
        let before = clock::file_time().checked_sub(self.inner.grace).unwrap_or(UNIX_EPOCH);
        self.sweep_before(before, is_referenced)
    }

    /// Lets the next sweep remove these blobs, unless they are referenced or used before then.
    pub(crate) fn end_grace(&self, digests: impl IntoIterator<Item = Digest>) -> Result<()> {
        self.check_writable()?;
        digests.into_iter().try_for_each(|digest| self.backend().end_grace(&digest))
    }

    /// Removes each unreferenced blob and interrupted upload that was not used since `before`.
    pub(crate) fn sweep_before(
        &self,
        before: SystemTime,
        is_referenced: impl Fn(&Digest) -> bool,
    ) -> Result<Swept> {
        self.check_writable()?;
        self.sweep_partials(before)?;
        let check_owner = &|| self.confirm_owner();
        self.backend().sweep(&Sweep { before, is_referenced: &is_referenced, check_owner })
    }

    fn is_private(&self, database: &Database) -> bool {
        self.remote().is_none() && database.url().is_none()
    }

    fn deny(&self, reason: NotOwner) -> BlobError {
        *lock(&self.inner.access) = Access::Denied(reason.clone());
        reason.into()
    }

    /// Reads the ownership record. A damaged record counts as missing.
    fn owner(&self) -> Result<Option<Owner>> {
        Ok(self.backend().read_owner()?.and_then(|record| serde_json::from_slice(&record).ok()))
    }

    fn write_owner(&self, owner: &Owner) -> Result<()> {
        self.backend().write_owner(serde_json::to_vec_pretty(owner).map_err(io::Error::other)?)
    }
}

fn is_behind(database: &Database, recorded: Watermark) -> io::Result<bool> {
    if recorded == Watermark::default() {
        return Ok(false);
    }
    let store = database.reader().map_err(io::Error::other)?;
    Ok(Watermark::of(&store).map_err(io::Error::other)?.is_behind(recorded))
}

fn new_token() -> io::Result<String> {
    clock::fresh_token().map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn database(lineage: &str, instance: &str, address: &str) -> Fingerprint {
        let addresses = address.split(',').map(str::to_owned).collect();
        Fingerprint { lineage: lineage.to_owned(), instance: instance.to_owned(), addresses }
    }

    fn claim(token: &str) -> Claim {
        Claim { lineage: "live".to_owned(), token: token.to_owned() }
    }

    #[test]
    fn only_the_owner_and_its_standbys_may_write() {
        let (token, watermark) = ("first".to_owned(), Watermark::default());
        let owner = Owner { database: database("live", "monday", "a,b"), token, watermark };
        let copy = Err(NotOwner::Copy("a".to_owned()));
        for (case, fingerprint, token, expected) in [
            ("a failover", database("live", "tuesday", "b"), "first", Ok(())),
            ("a new address", database("live", "monday", "pooler"), "first", Ok(())),
            ("a dump restored in place", database("dump", "monday", "a"), "first", copy.clone()),
            ("a physical copy", database("live", "tuesday", "drill"), "first", copy.clone()),
            ("a former owner", database("live", "monday", "a"), "earlier", copy.clone()),
            ("an old state", database("live", "monday", "a"), OUTDATED, Err(NotOwner::Outdated)),
        ] {
            let result = check_claim(&fingerprint, Some(&claim(token)), Some(&owner));
            assert_eq!(result, expected, "{case}");
        }
        assert_eq!(check_claim(&owner.database, None, Some(&owner)), Ok(()), "a lost catalogue");
        assert_eq!(check_claim(&database("copy", "x", "y"), None, Some(&owner)), copy);
    }

    #[test]
    fn only_the_owner_may_replace_a_lost_record() {
        let (live, dump) = (database("live", "x", "a"), database("dump", "x", "b"));
        assert_eq!(check_claim(&live, None, None), Ok(()));
        assert_eq!(check_claim(&live, Some(&claim("first")), None), Ok(()));
        assert_eq!(check_claim(&dump, Some(&claim("first")), None), Err(NotOwner::Unknown));
    }
}
