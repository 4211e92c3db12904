//! Exports the data that is stored about a host, for its owner.

use crate::base::key::Key;
use crate::host::Host;
use crate::host::volunteer::Volunteer;
use crate::store::{Store, StoreError};

/// The data stored about a host, except its results (in the rows of their units) and its credit (in
/// the ledger).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataExport {
    /// The host's row.
    pub host: Host,
    /// The host's owner.
    pub volunteer: Volunteer,
    /// Whether there is proof that the host contradicted itself.
    pub has_contradicted: bool,
}

/// Reads the data stored about the host with this key, if it exists.
pub(super) fn read(store: &dyn Store, key: &Key) -> Result<Option<DataExport>, StoreError> {
    let Some(host) = store.host_by_key(key)? else { return Ok(None) };
    let missing = || StoreError::Missing { what: format!("volunteer {}", host.owner()) };
    let volunteer = store.volunteer(host.owner())?.ok_or_else(missing)?;
    let has_contradicted = store.evidence(host.id)?.is_some();
    Ok(Some(DataExport { host, volunteer, has_contradicted }))
}
