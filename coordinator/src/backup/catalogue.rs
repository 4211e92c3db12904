//! `backup.json`: the files of a backup. Its first line is the catalogue, its second one the BLAKE3
//! digest of the first.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Component, Path};

use manyhands_core::base::digest::Digest;
use manyhands_os::disk;
use serde::{Deserialize, Serialize};

use super::error::{BackupError, at};
use super::folders::TOP_LEVEL;
use crate::watermark::Watermark;

pub(super) const CATALOGUE: &str = "backup.json";

const FORMAT: u32 = 1;

/// See the module.
#[derive(Debug, Default)]
pub(super) struct Catalogue {
    /// When the state that it describes was current.
    pub(super) made_at_ms: u64,
    /// How far its database has come.
    pub(super) watermark: Watermark,
    /// All but the blobs, by their path in the folder.
    pub(super) files: BTreeMap<String, Digest>,
    pub(super) blobs: BTreeSet<Digest>,
}

#[derive(Serialize, Deserialize)]
struct Stored {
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
            read => read.map_err(at(&path))?,
        };
        let reason = "or it is of a later release; without it, a restore verifies only blobs and \
                      the structure of the databases";
        let corrupt =
            || BackupError::Corrupt { path, reason: format!("it fails its check, {reason}") };
        Self::parse(&bytes).map(Some).ok_or_else(corrupt)
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        let (body, checksum) = str::from_utf8(bytes).ok()?.strip_suffix('\n')?.split_once('\n')?;
        if serde_json::from_str::<&str>(checksum).ok()? != Digest::of(body.as_bytes()).to_string() {
            return None;
        }
        let stored = serde_json::from_str::<Stored>(body).ok().filter(|it| it.format == FORMAT)?;
        let file = |(name, digest): (String, String)| {
            let path = Path::new(&name);
            let is_inside = TOP_LEVEL.iter().any(|top| path.starts_with(top))
                && path.components().all(|part| matches!(part, Component::Normal(_)));
            is_inside.then_some((name, digest.parse().ok()?))
        };
        Some(Self {
            made_at_ms: stored.made_at_ms,
            watermark: stored.watermark,
            files: stored.files.into_iter().map(file).collect::<Option<_>>()?,
            blobs: stored.blobs.iter().map(|blob| blob.parse().ok()).collect::<Option<_>>()?,
        })
    }

    /// Writes it atomically and durably.
    pub(super) fn write(&self, folder: &Path) -> Result<(), BackupError> {
        let stored = Stored {
            format: FORMAT,
            made_at_ms: self.made_at_ms,
            watermark: self.watermark,
            files: self.files.iter().map(|(name, it)| (name.clone(), it.to_string())).collect(),
            blobs: self.blobs.iter().map(ToString::to_string).collect(),
        };
        let path = folder.join(CATALOGUE);
        let write = || {
            let body = serde_json::to_string(&stored)?;
            let checksum = Digest::of(body.as_bytes());
            disk::replace(&path, format!("{body}\n\"{checksum}\"\n").as_bytes())?;
            disk::sync_folder(folder)
        };
        write().map_err(at(&path))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(name: &str) -> Vec<u8> {
        let folder = tempfile::tempdir().unwrap();
        let files = [(name.to_owned(), Digest::of(b"a"))].into();
        let catalogue = Catalogue {
            made_at_ms: 7,
            files,
            blobs: [Digest::of(b"b")].into(),
            ..Catalogue::default()
        };
        catalogue.write(folder.path()).unwrap();
        fs::read(folder.path().join(CATALOGUE)).unwrap()
    }

    #[test]
    fn every_changed_or_missing_byte_is_noticed() {
        let bytes = written("site/log 12:30.md");
        assert_eq!(Catalogue::parse(&bytes).unwrap().made_at_ms, 7);
        for at in 0..bytes.len() {
            let mut changed = bytes.clone();
            changed[at] ^= 1;
            assert!(Catalogue::parse(&changed).is_none(), "changed at {at}");
            assert!(Catalogue::parse(&bytes[..at]).is_none(), "cut at {at}");
        }
    }

    #[test]
    fn names_cannot_leave_the_folder() {
        for name in ["/etc/passwd", "site/../../a", "lock"] {
            assert!(Catalogue::parse(&written(name)).is_none(), "{name}");
        }
    }
}
