//! Converts between the engine's types and SQL values, and maps database errors.

use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{JobId, UnitId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::HostGroup;
use manyhands_core::store::StoreError;

/// Converts to SQL's signed integers, saturating at `i64::MAX`.
pub(super) fn signed(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

/// The inverse of [`signed`].
pub(super) fn unsigned(field: &'static str, number: i64) -> Result<u64, StoreError> {
    u64::try_from(number).map_err(|error| corrupt(field, error))
}

pub(super) fn stamp(at: Timestamp) -> i64 {
    signed(at.0)
}

/// Packs a unit id into one integer, preserving the order.
pub(super) fn unit_key(id: UnitId) -> i64 {
    signed(id.job.0.saturating_mul(1 << 32).saturating_add(u64::from(id.index)))
}

/// The inverse of [`unit_key`].
pub(super) fn unit_id(key: i64) -> Result<UnitId, StoreError> {
    let key = unsigned("unit id", key)?;
    let index = u32::try_from(key & u64::from(u32::MAX)).map_err(|e| corrupt("unit id", e))?;
    Ok(JobId(key >> 32).unit(index))
}

pub(super) fn digest(bytes: &[u8]) -> Result<Digest, StoreError> {
    bytes.try_into().map(Digest).map_err(|error| corrupt("digest", error))
}

pub(super) fn key(bytes: &[u8]) -> Result<Key, StoreError> {
    bytes.try_into().map(Key).map_err(|error| corrupt("key", error))
}

pub(super) fn block_bytes(block: Option<AddressBlock>) -> Vec<u8> {
    block.map(|block| block.as_bytes().to_vec()).unwrap_or_default()
}

pub(super) fn block(bytes: &[u8]) -> Result<Option<AddressBlock>, StoreError> {
    if bytes.is_empty() {
        return Ok(None);
    }
    let block = AddressBlock::from_bytes(bytes).ok_or_else(|| corrupt("block", bytes.len()))?;
    Ok(Some(block))
}

/// Converts to a smaller integer type, or reports `field` as corrupt.
pub(super) fn narrow<N, M>(field: &'static str, number: N) -> Result<M, StoreError>
where
    M: TryFrom<N, Error: std::fmt::Display>,
{
    M::try_from(number).map_err(|error| corrupt(field, error))
}

/// The error for an invalid stored value.
pub(super) fn corrupt(field: &'static str, reason: impl std::fmt::Display) -> StoreError {
    StoreError::Corrupt { what: field, reason: reason.to_string() }
}

pub(super) fn backend(error: rusqlite::Error) -> StoreError {
    StoreError::Backend(Box::new(error))
}

pub(super) fn is_full(error: &rusqlite::Error) -> bool {
    error.sqlite_error_code() == Some(rusqlite::ErrorCode::DiskFull)
}

/// Collects exactly two items, or reports `field` as corrupt.
pub(super) fn exactly_two<T>(
    field: &'static str,
    items: impl Iterator<Item = Result<T, StoreError>>,
) -> Result<[T; 2], StoreError> {
    let items: Vec<T> = items.collect::<Result<_, _>>()?;
    let count = items.len();
    items.try_into().map_err(|_other| corrupt(field, format!("expected 2 entries, found {count}")))
}

pub(crate) fn group(name: Option<String>) -> Result<Option<HostGroup>, StoreError> {
    name.map(|name| name.parse().map_err(|error| corrupt("group", error))).transpose()
}
