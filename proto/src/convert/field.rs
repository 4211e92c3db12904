//! Helpers that validate and convert individual fields.

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::{Key, Signature};

use super::error::{Fault, WireError};

pub(super) fn required<T>(field: &str, value: Option<T>) -> Result<T, WireError> {
    value.ok_or_else(|| WireError::missing(field))
}

/// Converts a required sub-message.
pub(super) fn nested<W, D>(field: &str, value: Option<W>) -> Result<D, WireError>
where
    D: TryFrom<W, Error = WireError>,
{
    D::try_from(required(field, value)?).map_err(|error| error.within(field))
}

pub(super) fn optional<W, D>(field: &str, value: Option<W>) -> Result<Option<D>, WireError>
where
    D: TryFrom<W, Error = WireError>,
{
    value.map(D::try_from).transpose().map_err(|error| error.within(field))
}

/// Converts a list of at most `max` sub-messages. The length is checked first.
pub(super) fn list<W, D>(field: &str, max: usize, values: Vec<W>) -> Result<Vec<D>, WireError>
where
    D: TryFrom<W, Error = WireError>,
{
    check_count(field, max, values.len())?;
    let convert = |(index, value)| {
        D::try_from(value).map_err(|error: WireError| error.within(&format!("{field}[{index}]")))
    };
    values.into_iter().enumerate().map(convert).collect()
}

/// Fails if a list has more than `max` items.
pub(super) fn check_count(field: &str, max: usize, actual: usize) -> Result<(), WireError> {
    if actual > max {
        return Err(WireError::new(field, Fault::TooMany { max, actual }));
    }
    Ok(())
}

/// Fails if a string or byte field is longer than `max` bytes.
pub(super) fn bounded<T: AsRef<[u8]>>(field: &str, max: usize, value: T) -> Result<T, WireError> {
    let actual = value.as_ref().len();
    if actual > max {
        return Err(WireError::new(field, Fault::TooLong { max, actual }));
    }
    Ok(value)
}

/// Converts a field that must have exactly `N` bytes.
pub(super) fn array<const N: usize>(field: &str, bytes: &[u8]) -> Result<[u8; N], WireError> {
    let error = |_| WireError::new(field, Fault::Length { expected: N, actual: bytes.len() });
    bytes.try_into().map_err(error)
}

/// Converts an optional byte field, for which empty means absent.
pub(super) fn if_set<T>(
    bytes: &[u8],
    read: impl FnOnce(&[u8]) -> Result<T, WireError>,
) -> Result<Option<T>, WireError> {
    if bytes.is_empty() { Ok(None) } else { read(bytes).map(Some) }
}

/// Converts a number to a narrower integer type.
pub(super) fn narrow<W, D>(field: &str, value: W) -> Result<D, WireError>
where
    W: Copy + Into<u64>,
    D: TryFrom<W> + Bounded,
{
    let error = |_| WireError::new(field, Fault::TooLarge { max: D::MAX, actual: value.into() });
    D::try_from(value).map_err(error)
}

/// An integer type with a known maximum.
pub(super) trait Bounded {
    const MAX: u64;
}

impl Bounded for u8 {
    const MAX: u64 = Self::MAX as u64;
}

impl Bounded for u16 {
    const MAX: u64 = Self::MAX as u64;
}

impl Bounded for u32 {
    const MAX: u64 = Self::MAX as u64;
}

/// Converts a byte field to a digest.
///
/// # Errors
/// If it does not have 32 bytes.
pub fn digest(field: &str, bytes: &[u8]) -> Result<Digest, WireError> {
    array(field, bytes).map(Digest)
}

/// Converts a byte field to a key, without checking that it is a valid curve point.
///
/// # Errors
/// If it does not have 32 bytes.
pub fn key(field: &str, bytes: &[u8]) -> Result<Key, WireError> {
    array(field, bytes).map(Key)
}

/// Converts a byte field to a signature.
///
/// # Errors
/// If it does not have 64 bytes.
pub fn signature(field: &str, bytes: &[u8]) -> Result<Signature, WireError> {
    array(field, bytes).map(Signature)
}

pub(crate) fn digest_bytes(digest: &Digest) -> Bytes {
    Bytes::copy_from_slice(digest.as_bytes())
}
