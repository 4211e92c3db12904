//! Converts what a native job needs, and what a host offers to such jobs.

use bytes::Bytes;
use manyhands_core::internal::{Isa, NativeApp, NativeOffer, SIGNERS_MAX};

use super::error::WireError;
use super::field::{check_count, key, narrow};
use crate::v1;

impl From<NativeApp> for v1::NativeApp {
    fn from(NativeApp { cores, isa, is_pinned }: NativeApp) -> Self {
        Self { cores: cores.into(), isa: isa.name().to_owned(), is_pinned }
    }
}

impl TryFrom<v1::NativeApp> for NativeApp {
    type Error = WireError;

    fn try_from(wire: v1::NativeApp) -> Result<Self, WireError> {
        let (cores, isa) = (narrow("cores", wire.cores)?, isa(&wire.isa)?);
        Ok(Self { cores, isa, is_pinned: wire.is_pinned })
    }
}

impl From<NativeOffer> for v1::NativeOffer {
    fn from(offer: NativeOffer) -> Self {
        Self {
            signers: offer.signers.iter().map(|key| Bytes::copy_from_slice(&key.0)).collect(),
            cores: offer.cores.into(),
            memory_bytes: offer.memory_bytes,
            isa: offer.isa.name().to_owned(),
            has_pinned_level: offer.has_pinned_level,
        }
    }
}

impl TryFrom<v1::NativeOffer> for NativeOffer {
    type Error = WireError;

    fn try_from(wire: v1::NativeOffer) -> Result<Self, WireError> {
        check_count("signers", SIGNERS_MAX, wire.signers.len())?;
        let signers = wire.signers.iter().map(|signer| key("signers", signer));
        Ok(Self {
            signers: signers.collect::<Result<_, _>>()?,
            cores: narrow("cores", wire.cores)?,
            memory_bytes: wire.memory_bytes,
            isa: isa(&wire.isa)?,
            has_pinned_level: wire.has_pinned_level,
        })
    }
}

fn isa(name: &str) -> Result<Isa, WireError> {
    Isa::from_name(name).ok_or_else(|| WireError::domain("isa", &"must be x86_64 or aarch64"))
}
