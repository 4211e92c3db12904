//! Exactly one database owns a place for blobs. A copy of it only reads, because it would delete
//! what only the original refers to.
//!
//! A record beside the blobs names the owner, and the owner's catalogue has a matching claim.

use std::io;
use std::sync::{MutexGuard, PoisonError};

use serde::{Deserialize, Serialize};

use super::backend::Result;
use super::catalogue::{Catalogue, Claim};
use super::{BlobError, Blobs};
use crate::clock;
use crate::database::{Database, Fingerprint};
use crate::watermark::Watermark;

/// Addresses that a record remembers.
const ADDRESSES_MAX: usize = 32;

/// The token of a database that was found to be an earlier state. It stays a copy when it catches
/// up.
const OUTDATED: &str = "outdated";

/// The record.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
struct Owner {
    #[serde(flatten)]
    database: Fingerprint,
    /// Changes with each takeover.
    token: String,
    /// How far the database had come at its last sweep.
    watermark: Watermark,
}

/// Whether a store may be written.
#[derive(Clone, Debug)]
pub(super) enum Access {
    /// It is a folder beside the only database that can refer to it.
    Private,
    /// The record had this token.
    Owner(String),
    Denied(NotOwner),
}

/// Why a database may only read its blobs.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotOwner {
    /// Another copy of the database owns them. It was last reached at this address.
    #[error(
        "this database is a copy, or was restored or moved: the grid's blobs belong to the one \
         that was at {0}"
    )]
    Copy(String),
    /// The database has gone back to an earlier state.
    #[error("this database is an earlier state of the one that owns the grid's blobs")]
    Outdated,
    /// No record names an owner, and nothing shows that it is this database.
    #[error("the grid's blobs may belong to another copy of this database")]
    Unknown,
}

/// What to do with the watermark in the record.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Progress {
    /// Nothing. A running grid that has lost commits in a failover goes on.
    Ignore,
    /// A database that is behind it is not the owner.
    Compare,
    /// Store this one.
    Record(Watermark),
}

/// Decides whether a database is the owner. Physical copies have the owner's lineage and claim, so
/// the address or the running instance has to match too.
fn judge(
    own: &Fingerprint,
    claim: Option<&Claim>,
    owner: Option<&Owner>,
) -> std::result::Result<(), NotOwner> {
    if claim.is_some_and(|claim| claim.token == OUTDATED) {
        return Err(NotOwner::Outdated);
    }
    let claim_of_other = claim.filter(|claim| claim.lineage != own.lineage);
    let Some(Owner { database, token, .. }) = owner else {
        return claim_of_other.map_or(Ok(()), |_| Err(NotOwner::Unknown));
    };
    let is_owner = database.lineage == own.lineage
        && claim.is_none_or(|claim| claim.token == *token)
        && (database.instance == own.instance || !database.addresses.is_disjoint(&own.addresses));
    let address = || database.addresses.first().cloned().unwrap_or_default();
    if is_owner { Ok(()) } else { Err(NotOwner::Copy(address())) }
}

impl Blobs {
    /// Finds out whether this database owns the blobs, and claims them if none does.
    ///
    /// # Errors
    /// [`BlobError::NotOwner`]; the store then only reads.
    pub(crate) fn check_owner(&self, database: &Database, progress: Progress) -> Result<()> {
        if self.is_private(database) {
            *self.access() = Access::Private;
            return Ok(());
        }
        let (owner, own) = (self.owner()?, database.fingerprint()?);
        let catalogue = Catalogue::open(database)?;
        let claim = catalogue.claim()?;
        judge(&own, claim.as_ref(), owner.as_ref()).map_err(|it| self.deny(it))?;
        let known = owner.as_ref().map(|it| it.watermark).unwrap_or_default();
        let watermark = match progress {
            Progress::Compare if is_behind(database, known)? => {
                catalogue.set_claim(&Claim { lineage: own.lineage, token: OUTDATED.to_owned() })?;
                return Err(self.deny(NotOwner::Outdated));
            }
            Progress::Compare | Progress::Ignore => known,
            Progress::Record(watermark) => watermark,
        };
        let Claim { token, .. } = match claim {
            Some(claim) => claim,
            None => {
                let token = owner.as_ref().map_or_else(new_token, |it| Ok(it.token.clone()))?;
                catalogue.first_claim(&Claim { lineage: own.lineage.clone(), token })?
            }
        };
        let mut current = Owner { database: own, token, watermark };
        let earlier = owner.iter().flat_map(|it| &it.database.addresses).take(ADDRESSES_MAX);
        current.database.addresses.extend(earlier.cloned());
        if owner.as_ref() != Some(&current) {
            self.write_owner(&current)?;
        }
        *self.access() = Access::Owner(current.token);
        Ok(())
    }

    /// A problem for a backup or a scrub to report, if the database is behind the owner's last
    /// sweep, as a former primary is. This changes nothing.
    pub(crate) fn staleness(&self, database: &Database) -> Result<Option<String>> {
        let owner = if self.is_private(database) { None } else { self.owner()? };
        let is_stale = is_behind(database, owner.map(|it| it.watermark).unwrap_or_default())?;
        let advice = "name the current server, or run `reconcile --take-over` after a restore";
        Ok(is_stale.then(|| format!("{}: {advice}", NotOwner::Outdated)))
    }

    /// Makes this database the owner. The former one stops deleting before its next batch.
    pub(crate) fn take_over(&self, database: &Database) -> Result<()> {
        if self.is_private(database) {
            return Ok(());
        }
        let (own, token) = (database.fingerprint()?, new_token()?);
        let claim = Claim { lineage: own.lineage.clone(), token: token.clone() };
        Catalogue::open(database)?.set_claim(&claim)?;
        let owner = Owner { database: own, token, watermark: Watermark::default() };
        self.write_owner(&owner)?;
        *self.access() = Access::Owner(owner.token);
        Ok(())
    }

    /// Whether a record names an owner.
    pub(crate) fn has_owner(&self) -> Result<bool> {
        Ok(self.owner()?.is_some())
    }

    /// Whether the record has the token of this database's claim.
    pub(crate) fn was_claimed_by(&self, database: &Database) -> Result<bool> {
        let both = Catalogue::open(database)?.claim()?.zip(self.owner()?);
        Ok(both.is_some_and(|(claim, owner)| claim.token == owner.token))
    }

    /// Fails unless the last check allowed writes.
    pub(crate) fn check_writable(&self) -> Result<()> {
        match &*self.access() {
            Access::Denied(reason) => Err(reason.clone().into()),
            Access::Private | Access::Owner(_) => Ok(()),
        }
    }

    /// Fails unless the record still names this database.
    pub(super) fn confirm_owner(&self) -> Result<()> {
        let Access::Owner(token) = self.access().clone() else { return self.check_writable() };
        match self.owner()? {
            Some(owner) if owner.token == token => Ok(()),
            Some(Owner { mut database, .. }) => {
                Err(self.deny(NotOwner::Copy(database.addresses.pop_first().unwrap_or_default())))
            }
            None => Err(NotOwner::Unknown.into()),
        }
    }

    fn is_private(&self, database: &Database) -> bool {
        self.remote().is_none() && database.url().is_none()
    }

    fn deny(&self, reason: NotOwner) -> BlobError {
        *self.access() = Access::Denied(reason.clone());
        reason.into()
    }

    /// A damaged record counts as none.
    fn owner(&self) -> Result<Option<Owner>> {
        Ok(self.backend().read_owner()?.and_then(|record| serde_json::from_slice(&record).ok()))
    }

    fn write_owner(&self, owner: &Owner) -> Result<()> {
        self.backend().write_owner(serde_json::to_vec_pretty(owner).map_err(io::Error::other)?)
    }

    fn access(&self) -> MutexGuard<'_, Access> {
        self.shared.access.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn is_behind(database: &Database, known: Watermark) -> io::Result<bool> {
    if known == Watermark::default() {
        return Ok(false);
    }
    let store = database.reader().map_err(io::Error::other)?;
    Ok(Watermark::of(&store).map_err(io::Error::other)?.is_behind(known))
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
        for (what, own, token, expected) in [
            ("a failover", database("live", "tuesday", "b"), "first", Ok(())),
            ("a new address", database("live", "monday", "pooler"), "first", Ok(())),
            ("a dump restored in place", database("dump", "monday", "a"), "first", copy.clone()),
            ("a physical copy", database("live", "tuesday", "drill"), "first", copy.clone()),
            ("a former owner", database("live", "monday", "a"), "earlier", copy.clone()),
            ("an old state", database("live", "monday", "a"), OUTDATED, Err(NotOwner::Outdated)),
        ] {
            assert_eq!(judge(&own, Some(&claim(token)), Some(&owner)), expected, "{what}");
        }
        assert_eq!(judge(&owner.database, None, Some(&owner)), Ok(()), "a lost catalogue");
        assert_eq!(judge(&database("copy", "x", "y"), None, Some(&owner)), copy);
    }

    #[test]
    fn a_lost_record_is_replaced_by_the_owner_and_not_by_a_copy() {
        let (live, dump) = (database("live", "x", "a"), database("dump", "x", "b"));
        assert_eq!(judge(&live, None, None), Ok(()));
        assert_eq!(judge(&live, Some(&claim("first")), None), Ok(()));
        assert_eq!(judge(&dump, Some(&claim("first")), None), Err(NotOwner::Unknown));
    }
}
