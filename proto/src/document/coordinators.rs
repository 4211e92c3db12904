//! The file format of a coordinator record, which lists a project's coordinators. It is canonical
//! JSON, with the same signature as the record's wire form.

#[cfg(feature = "os")]
use std::{fs, io, io::Read as _, path::Path};

use bytes::Bytes;
use manyhands_core::peer::SignedCoordinators;
use serde::{Deserialize, Serialize};

use super::{DocumentError, canonical, content_error, hex, unhex};
use crate::identity::PublicKey;
use crate::peer::{RecordError, open_coordinators};
use crate::v1;

/// Maximum file size. Eight coordinators with four addresses each need about 9 KiB.
pub const COORDINATORS_BYTES_MAX: usize = 16 << 10;

/// The value of the `document` member, which identifies the file's type.
const DOCUMENT: &str = "manyhands coordinators 1";

/// An error from reading a coordinator record file.
#[derive(Debug, thiserror::Error)]
pub enum CoordinatorsFileError {
    /// The file cannot be read.
    #[cfg(feature = "os")]
    #[error("{}", manyhands_os::advice::file(.0))]
    Read(#[from] io::Error),
    /// The file is malformed.
    #[error(transparent)]
    Document(#[from] DocumentError),
    /// The record is invalid, or not signed by its project's key.
    #[error(transparent)]
    Record(#[from] RecordError),
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct RecordJson {
    coordinators: Vec<CoordinatorJson>,
    document: String,
    expires_at_ms: u64,
    project: String,
    seq: u64,
    signature: String,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct CoordinatorJson {
    addresses: Vec<String>,
    key: String,
}

/// Encodes a record as one line of JSON.
///
/// # Errors
/// If a key is invalid, or a number is too large for canonical JSON.
pub fn write(signed: &SignedCoordinators) -> Result<Vec<u8>, DocumentError> {
    let wire = v1::CoordinatorRecord::from(signed.clone());
    let invalid = |field: &str| content_error(format!("`{field}` is not a valid key"));
    let key = |field: &str, bytes: &[u8]| {
        PublicKey::from_bytes(bytes).map(|key| key.to_string()).map_err(|_invalid| invalid(field))
    };
    let mut coordinators = Vec::new();
    for v1::CoordinatorAt { key: raw_key, addresses } in wire.coordinators {
        coordinators.push(CoordinatorJson { addresses, key: key("key", &raw_key)? });
    }
    let json = RecordJson {
        coordinators,
        document: DOCUMENT.to_owned(),
        expires_at_ms: wire.expires_at_ms,
        project: key("project", &wire.project)?,
        seq: wire.seq,
        signature: hex(&wire.signature),
    };
    let mut text = canonical::write(&serde_json::to_value(json).map_err(content_error)?)?;
    text.push(b'\n');
    Ok(text)
}

/// Parses a record and verifies its project's signature.
/// [`Coordinators`](manyhands_core::peer::Coordinators) checks whether it is still current.
///
/// # Errors
/// If the record is malformed, or its signature is invalid.
pub fn open(bytes: &[u8]) -> Result<SignedCoordinators, CoordinatorsFileError> {
    let value = canonical::read(bytes, COORDINATORS_BYTES_MAX).map_err(DocumentError::from)?;
    let json: RecordJson = serde_json::from_value(value).map_err(content_error)?;
    if json.document != DOCUMENT {
        return Err(content_error(format!("`document` must be {DOCUMENT:?}")).into());
    }
    let key = |field: &str, text: &str| -> Result<Bytes, DocumentError> {
        let key: Result<PublicKey, _> = text.parse();
        let key = key.map_err(|error| content_error(format!("`{field}`: {error}")))?;
        Ok(Bytes::copy_from_slice(key.as_bytes()))
    };
    let mut coordinators = Vec::new();
    for CoordinatorJson { addresses, key: raw_key } in json.coordinators {
        coordinators.push(v1::CoordinatorAt { key: key("key", &raw_key)?, addresses });
    }
    let signature = unhex(&json.signature).ok_or(DocumentError::SignatureText)?;
    Ok(open_coordinators(v1::CoordinatorRecord {
        project: key("project", &json.project)?,
        coordinators,
        seq: json.seq,
        expires_at_ms: json.expires_at_ms,
        signature: Bytes::copy_from_slice(&signature),
    })?)
}

/// Reads a record from a file, stopping at the size limit.
///
/// # Errors
/// As for [`open`], or if the file cannot be read.
#[cfg(feature = "os")]
pub fn read_file(path: &Path) -> Result<SignedCoordinators, CoordinatorsFileError> {
    let mut bytes = Vec::new();
    fs::File::open(path)?.take(COORDINATORS_BYTES_MAX as u64 + 1).read_to_end(&mut bytes)?;
    open(&bytes)
}

/// Writes a record to `path` atomically.
///
/// # Errors
/// If the record cannot be encoded or written.
#[cfg(feature = "os")]
pub fn write_file(path: &Path, signed: &SignedCoordinators) -> io::Result<()> {
    let text = write(signed).map_err(io::Error::other)?;
    manyhands_os::disk::replace(path, &text)
}

#[cfg(test)]
mod tests {
    use manyhands_core::base::key::Key;
    use manyhands_core::base::time::Timestamp;
    use manyhands_core::peer::{CoordinatorAt, CoordinatorRecord};

    use super::*;
    use crate::identity::Identity;
    use crate::peer::sign_coordinators;

    fn signed() -> SignedCoordinators {
        let [project, coordinator] = [[1; 32], [2; 32]].map(|seed| Identity::from_seed(&seed));
        let key = |identity: &Identity| Key(*identity.public_key().as_bytes());
        let addresses = vec!["grid.example.org:7654".to_owned(), "[2001:db8::1]:7654".to_owned()];
        let entries = vec![CoordinatorAt { key: key(&coordinator), addresses }];
        let record =
            CoordinatorRecord::new(key(&project), entries, 7, Timestamp(1_800_000_000_000))
                .unwrap();
        sign_coordinators(&project, record).unwrap()
    }

    #[cfg(feature = "os")]
    #[test]
    fn file_round_trips() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("record");
        write_file(&path, &signed()).unwrap();
        assert_eq!(read_file(&path).unwrap(), signed());
        assert!(matches!(
            read_file(&dir.path().join("none")),
            Err(CoordinatorsFileError::Read(error)) if error.kind() == io::ErrorKind::NotFound
        ));
    }

    #[test]
    fn any_changed_byte_is_detected() {
        let text = write(&signed()).unwrap();
        for index in 0..text.len() - 1 {
            let mut changed = text.clone();
            changed[index] ^= 1;
            assert!(open(&changed).is_err(), "byte {index}");
        }
    }

    #[test]
    fn invalid_files_return_specific_errors() {
        let error_of = |text: &[u8]| open(text).unwrap_err().to_string();
        assert!(error_of(b"hello").starts_with("not valid JSON"));
        assert!(error_of(b"{}").contains("missing field"), "{}", error_of(b"{}"));
        let too_long = "the document is larger than 16384 bytes";
        assert_eq!(error_of(&[b' '; COORDINATORS_BYTES_MAX + 1]), too_long);
        let text = String::from_utf8(write(&signed()).unwrap()).unwrap();
        let forged = text.replace("\"seq\":7", "\"seq\":8");
        let expected =
            "the signature by `project` is invalid: the address record was changed or forged";
        assert_eq!(error_of(forged.as_bytes()), expected);
        let other = text.replace("coordinators 1", "coordinators 2");
        assert!(error_of(other.as_bytes()).contains("`document` must be"));
    }
}
