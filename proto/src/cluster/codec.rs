//! Encodes basic types for cluster messages: integers as varints, collections with a length prefix.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use manyhands_core::internal::HostGroup;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::trust::statement::Path;
use prost::encoding::{decode_varint, encode_varint};

use crate::convert::{decode_manifest, encode_manifest};

/// Maximum nesting of `Box`es, which are the only way to make a message type recursive.
const DEPTH_MAX: u8 = 4;

/// Limits on the count and length of interned `&'static str` field names, which are never freed.
const NAMES_MAX: usize = 1_024;
const NAME_BYTES_MAX: usize = 128;

/// The bytes are not a valid message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("received a malformed message from another coordinator")]
pub struct Malformed;

/// The bytes that are left to decode.
#[derive(Debug)]
pub struct Input<'a> {
    bytes: &'a [u8],
    depth: u8,
}

impl<'a> Input<'a> {
    pub(super) fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, depth: 0 }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    fn split_off(&mut self, count: usize) -> Result<&'a [u8], Malformed> {
        self.bytes.split_off(..count).ok_or(Malformed)
    }

    fn slice(&mut self) -> Result<&'a [u8], Malformed> {
        let count = usize::take(self)?;
        self.split_off(count)
    }
}

/// A type that coordinators send each other. Every value takes at least one byte.
pub trait Wire: Sized {
    /// Appends the value.
    fn put(&self, out: &mut Vec<u8>);

    /// Reads a value.
    ///
    /// # Errors
    /// If the input does not start with a valid value.
    fn take(input: &mut Input<'_>) -> Result<Self, Malformed>;
}

fn write_slice(bytes: &[u8], out: &mut Vec<u8>) {
    bytes.len().put(out);
    out.extend_from_slice(bytes);
}

macro_rules! integers {
    ($($type:ty)*) => {$(
        impl Wire for $type {
            fn put(&self, out: &mut Vec<u8>) {
                encode_varint(u64::try_from(*self).unwrap_or(u64::MAX), out);
            }

            fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
                let number = decode_varint(&mut input.bytes).ok();
                number.and_then(|number| number.try_into().ok()).ok_or(Malformed)
            }
        }
    )*};
}

integers!(u16 u32 u64 usize);

impl Wire for u8 {
    fn put(&self, out: &mut Vec<u8>) {
        out.push(*self);
    }

    fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
        input.bytes.split_off_first().copied().ok_or(Malformed)
    }
}

impl Wire for bool {
    fn put(&self, out: &mut Vec<u8>) {
        out.push(u8::from(*self));
    }

    fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
        Ok(u8::take(input)? != 0)
    }
}

impl<const N: usize> Wire for [u8; N] {
    fn put(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(self);
    }

    fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
        input.split_off(N)?.try_into().or(Err(Malformed))
    }
}

impl Wire for String {
    fn put(&self, out: &mut Vec<u8>) {
        write_slice(self.as_bytes(), out);
    }

    fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
        Self::from_utf8(input.slice()?.to_vec()).or(Err(Malformed))
    }
}

impl Wire for &'static str {
    fn put(&self, out: &mut Vec<u8>) {
        write_slice(self.as_bytes(), out);
    }

    fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
        static NAMES: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
        let name = String::take(input)?;
        let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(interned) = names.get(name.as_str()) {
            return Ok(interned);
        }
        if names.len() >= NAMES_MAX || name.len() > NAME_BYTES_MAX {
            return Err(Malformed);
        }
        let name: &str = name.leak();
        names.insert(name);
        Ok(name)
    }
}

impl<T: Wire> Wire for Option<T> {
    fn put(&self, out: &mut Vec<u8>) {
        self.is_some().put(out);
        self.iter().for_each(|value| value.put(out));
    }

    fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
        bool::take(input)?.then(|| T::take(input)).transpose()
    }
}

impl<T: Wire> Wire for Box<T> {
    fn put(&self, out: &mut Vec<u8>) {
        (**self).put(out);
    }

    fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
        if input.depth == DEPTH_MAX {
            return Err(Malformed);
        }
        input.depth += 1;
        let value = T::take(input).map(Self::new);
        input.depth -= 1;
        value
    }
}

impl<A: Wire, B: Wire> Wire for (A, B) {
    fn put(&self, out: &mut Vec<u8>) {
        self.0.put(out);
        self.1.put(out);
    }

    fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
        Ok((A::take(input)?, B::take(input)?))
    }
}

macro_rules! collections {
    ($($type:ident $($bound:ident)?;)*) => {$(
        impl<T: Wire $(+ $bound)?> Wire for $type<T> {
            fn put(&self, out: &mut Vec<u8>) {
                self.len().put(out);
                self.iter().for_each(|item| item.put(out));
            }

            /// Does not preallocate, because the length prefix is untrusted.
            fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
                (0..usize::take(input)?).map(|_| T::take(input)).collect()
            }
        }
    )*};
}

collections! { Vec; BTreeSet Ord; }

impl Wire for Manifest {
    /// Encoding cannot fail for a manifest that was decoded. If it did, the receiver would reject
    /// the empty bytes.
    fn put(&self, out: &mut Vec<u8>) {
        write_slice(&encode_manifest(self).map(|(bytes, _)| bytes).unwrap_or_default(), out);
        self.allows_browsers().put(out);
        self.restrictions().put(out);
    }

    fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
        let manifest = decode_manifest(input.slice()?).or(Err(Malformed))?;
        Ok(manifest.with_browsers(Wire::take(input)?).with_restrictions(Wire::take(input)?))
    }
}

impl Wire for HostGroup {
    fn put(&self, out: &mut Vec<u8>) {
        write_slice(self.as_str().as_bytes(), out);
    }

    fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
        String::take(input)?.parse().or(Err(Malformed))
    }
}

impl Wire for Path {
    fn put(&self, out: &mut Vec<u8>) {
        (self.index(), self.siblings().to_vec()).put(out);
    }

    fn take(input: &mut Input<'_>) -> Result<Self, Malformed> {
        let (at, beside) = Wire::take(input)?;
        Self::from_parts(at, beside).ok_or(Malformed)
    }
}
