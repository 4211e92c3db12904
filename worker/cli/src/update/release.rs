//! Verifies a release's signed file list, and selects the executable for this machine.
//!
//! `deploy/release.sh` writes the list, its signature, and each platform's compressed executable as
//! `manyhands-VERSION-SYSTEM.zst`.

use std::env::consts::{ARCH, OS};
use std::fmt;
use std::io::Read as _;
use std::str::FromStr;

use minisign_verify::{PublicKey, Signature};
use sha2::{Digest as _, Sha256};

/// Names and hashes of all files, as `sha256sum` writes them.
pub(crate) const LIST: &str = "SHA256SUMS";
/// The list's signature, as `minisign` writes it.
pub(crate) const SIGNATURE: &str = "SHA256SUMS.minisig";

/// Size limit for the list and its signature. A release has about ten files.
pub(crate) const LIST_BYTES_MAX: u64 = 1 << 20;

/// Size limits for the compressed and the unpacked executable, several times today's sizes.
pub(crate) const PACKED_BYTES_MAX: u64 = 256 << 20;
const PROGRAM_BYTES_MAX: u64 = 1 << 30;

/// The minisign public key that releases must be signed with.
#[derive(Clone, Debug)]
pub(crate) struct Key(PublicKey);

/// A `major.minor.patch` version. Releases have no pre-release or build suffix.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Version([u32; 3]);

/// A released executable for this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Release {
    pub(crate) version: Version,
    pub(crate) file: String,
    sha256: String,
}

/// An invalid or unusable release.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReleaseError {
    #[error("invalid minisign public key: expected 56 characters, starting with RW")]
    Key,
    #[error("refusing the release: it is not signed with the configured key")]
    Unsigned,
    #[error("the release has no build for this system ({ARCH} {OS})")]
    NoBuild,
    #[error("refusing the release: {0} is corrupt")]
    Corrupt(String),
}

impl FromStr for Key {
    type Err = ReleaseError;

    fn from_str(text: &str) -> Result<Self, ReleaseError> {
        PublicKey::from_base64(text.trim()).map(Self).map_err(|_invalid| ReleaseError::Key)
    }
}

impl Version {
    /// The version of this executable.
    pub(crate) fn current() -> Self {
        env!("CARGO_PKG_VERSION").parse().unwrap_or(Self([0; 3]))
    }
}

/// The error for an invalid version string.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InvalidVersion;

impl FromStr for Version {
    type Err = InvalidVersion;

    fn from_str(text: &str) -> Result<Self, InvalidVersion> {
        let numbers: Result<Vec<u32>, _> = text.split('.').map(str::parse).collect();
        let numbers = numbers.map_err(|_invalid| InvalidVersion)?;
        numbers.try_into().map(Self).map_err(|_count| InvalidVersion)
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self([major, minor, patch]) = self;
        write!(f, "{major}.{minor}.{patch}")
    }
}

/// The file name suffix of executables for this machine.
fn suffix() -> String {
    format!("-{ARCH}-{OS}.zst")
}

/// Verifies the list's signature, and returns its newest release for this machine.
pub(crate) fn newest(
    list: &[u8],
    signature: &[u8],
    key: &Key,
) -> Result<Option<Release>, ReleaseError> {
    let signature = str::from_utf8(signature).map_err(|_invalid| ReleaseError::Unsigned)?;
    let signature = Signature::decode(signature).map_err(|_invalid| ReleaseError::Unsigned)?;
    key.0.verify(list, &signature, false).map_err(|_invalid| ReleaseError::Unsigned)?;
    let list = str::from_utf8(list).map_err(|_invalid| ReleaseError::Corrupt(LIST.to_owned()))?;
    let suffix = suffix();
    Ok(list.lines().filter_map(|line| entry(line, &suffix)).max_by_key(|release| release.version))
}

/// Parses a line of the list, if it names an executable for this machine.
fn entry(line: &str, suffix: &str) -> Option<Release> {
    let (sha256, file) = line.split_once(' ')?;
    let file = file.trim_start_matches([' ', '*']);
    let version = file.strip_prefix("manyhands-")?.strip_suffix(suffix)?.parse().ok()?;
    Some(Release { version, file: file.to_owned(), sha256: sha256.to_ascii_lowercase() })
}

impl Release {
    /// Verifies the download against the signed hash, and decompresses it.
    pub(crate) fn unpack(&self, packed: &[u8]) -> Result<Vec<u8>, ReleaseError> {
        let corrupt = || ReleaseError::Corrupt(self.file.clone());
        let hash = data_encoding::HEXLOWER.encode(&Sha256::digest(packed));
        if hash != self.sha256 {
            return Err(corrupt());
        }
        let reader = zstd::Decoder::new(packed).map_err(|_invalid| corrupt())?;
        let mut program = Vec::new();
        let read = reader.take(PROGRAM_BYTES_MAX).read_to_end(&mut program);
        read.map_err(|_invalid| corrupt())?;
        Ok(program)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use minisign::KeyPair;

    use super::*;

    fn sign(list: &str, pair: &KeyPair) -> Vec<u8> {
        let signature = minisign::sign(None, &pair.sk, Cursor::new(list), None, None).unwrap();
        signature.into_string().into_bytes()
    }

    #[test]
    fn newest_release_is_selected_only_from_a_signed_list() {
        let suffix = suffix();
        let hash = "ab".repeat(32);
        let names =
            ["0.9.0", "0.10.1", "0.10.0"].map(|version| format!("manyhands-{version}{suffix}"));
        let others = ["manyhands-9.0.0-other-system.zst", "manyhands_9.0.0-1_amd64.deb"];
        let names = names.iter().map(String::as_str).chain(others);
        let list: String = names.map(|name| format!("{hash}  {name}\n")).collect();
        let pair = KeyPair::generate_unencrypted_keypair().unwrap();
        let key: Key = pair.pk.to_base64().parse().unwrap();
        let signature = sign(&list, &pair);
        let release = newest(list.as_bytes(), &signature, &key).unwrap().unwrap();
        assert_eq!(release.version, "0.10.1".parse().unwrap());
        assert_eq!(release.file, format!("manyhands-0.10.1{suffix}"));

        let changed = list.replace("0.9.0", "9.9.9");
        let result = newest(changed.as_bytes(), &signature, &key);
        assert!(matches!(result, Err(ReleaseError::Unsigned)));
        let other = KeyPair::generate_unencrypted_keypair().unwrap();
        let result = newest(list.as_bytes(), &sign(&list, &other), &key);
        assert!(matches!(result, Err(ReleaseError::Unsigned)));
    }

    #[test]
    fn unpack_verifies_the_hash() {
        let packed = zstd::encode_all(&b"a program"[..], 0).unwrap();
        let sha256 = Sha256::digest(&packed).iter().map(|byte| format!("{byte:02x}")).collect();
        let release = Release { version: Version([1, 0, 0]), file: "p.zst".to_owned(), sha256 };
        assert_eq!(release.unpack(&packed).unwrap(), b"a program");
        assert!(release.unpack(&packed[1..]).is_err());
    }

    #[test]
    fn versions_parse_and_compare_numerically() {
        let version = |text: &str| text.parse::<Version>();
        assert!(version("0.10.0").unwrap() > version("0.9.9").unwrap());
        let invalid = ["", "1", "1.2", "1.2.3.4", "1.2.x", "1.2.-3"];
        assert!(invalid.iter().all(|text| version(text).is_err()));
        assert!(Version::current() > Version([0; 3]));
    }
}
