//! A backup's catalogue, `backup.json`, which lists its files. The first line is the JSON
//! catalogue, and the second is the BLAKE3 digest of the first.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path};
use std::{fs, io};

use manyhands_core::base::digest::Digest;
use manyhands_os::disk;
use serde::{Deserialize, Serialize};

use super::layout::TOP_LEVEL;
use super::outcome::{BackupError, file_error};
use crate::storage::watermark::Watermark;

pub(super) const CATALOGUE: &str = "backup.json";

const FORMAT: u32 = 1;

#[derive(Debug, Default)]
pub(super) struct Catalogue {
    /// The time of the backed-up state.
    pub(super) made_at_ms: u64,
    pub(super) watermark: Watermark,
    /// The digests of all files except blobs, by relative path.
    pub(super) files: BTreeMap<String, Digest>,
    pub(super) blobs: BTreeSet<Digest>,
}

#[derive(Serialize, Deserialize)]
struct CatalogueJson {
    format: u32,
    made_at_ms: u64,
    watermark: Watermark,
    files: BTreeMap<String, String>,
    blobs: Vec<String>,
}

impl Catalogue {
    /// The catalogue of a folder. Backups of release 0.2 have none.
    pub(super) fn read(folder: &Path) -> Result<Option<Self>, BackupError> {
        let path = folder.join(CATALOGUE);
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            read => read.map_err(file_error(&path))?,
        };
        let reason = "its checksum is wrong, or a later release wrote it; if you delete this file, \
            a restore verifies only job files and the structure of the databases";
        let corrupt = || BackupError::Corrupt { path, reason: reason.to_owned() };
        Self::parse(&bytes).map(Some).ok_or_else(corrupt)
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        let (body, checksum) = str::from_utf8(bytes).ok()?.strip_suffix('\n')?.split_once('\n')?;
        if serde_json::from_str::<&str>(checksum).ok()? != Digest::of(body.as_bytes()).to_string() {
            return None;
        }
        let json = serde_json::from_str::<CatalogueJson>(body)
            .ok()
            .filter(|json| json.format == FORMAT)?;
        let file = |(name, digest): (String, String)| {
            let path = Path::new(&name);
            let is_inside = TOP_LEVEL.iter().any(|top| path.starts_with(top))
                && path.components().all(|part| matches!(part, Component::Normal(_)));
            is_inside.then_some((name, digest.parse().ok()?))
        };
        Some(Self {
            made_at_ms: json.made_at_ms,
            watermark: json.watermark,
            files: json.files.into_iter().map(file).collect::<Option<_>>()?,
            blobs: json.blobs.iter().map(|blob| blob.parse().ok()).collect::<Option<_>>()?,
        })
    }

    /// Writes the catalogue atomically and durably.
    pub(super) fn write(&self, folder: &Path) -> Result<(), BackupError> {
        let json = CatalogueJson {
            format: FORMAT,
            made_at_ms: self.made_at_ms,
            watermark: self.watermark,
            files: self.files.iter().map(|(name, hash)| (name.clone(), hash.to_string())).collect(),
            blobs: self.blobs.iter().map(ToString::to_string).collect(),
        };
        let path = folder.join(CATALOGUE);
        let write = || {
            let body = serde_json::to_string(&json)?;
            let checksum = Digest::of(body.as_bytes());
            disk::replace(&path, format!("{body}\n\"{checksum}\"\n").as_bytes())?;
            disk::sync_folder(folder)
        };
        write().map_err(file_error(&path))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn catalogue_bytes(name: &str) -> Vec<u8> {
        let folder = tempfile::tempdir().unwrap();
        let files = [(name.to_owned(), Digest::of(b"a"))].into();
        let blobs = [Digest::of(b"b")].into();
        let catalogue = Catalogue { made_at_ms: 7, files, blobs, ..Catalogue::default() };
        catalogue.write(folder.path()).unwrap();
        fs::read(folder.path().join(CATALOGUE)).unwrap()
    }

    #[test]
    fn every_changed_or_missing_byte_is_noticed() {
        let bytes = catalogue_bytes("site/log 12:30.md");
        assert_eq!(Catalogue::parse(&bytes).unwrap().made_at_ms, 7);
        for index in 0..bytes.len() {
            let mut changed = bytes.clone();
            changed[index] ^= 1;
            assert!(Catalogue::parse(&changed).is_none(), "changed at {index}");
            assert!(Catalogue::parse(&bytes[..index]).is_none(), "truncated at {index}");
        }
    }

    #[test]
    fn names_cannot_leave_the_folder() {
        for name in ["/etc/passwd", "site/../../a", "lock"] {
            assert!(Catalogue::parse(&catalogue_bytes(name)).is_none(), "{name}");
        }
    }
}
