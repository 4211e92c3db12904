//! Describes a file that a job needs and that is damaged or missing.

use std::fmt;
use std::path::{Path, PathBuf};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::JobId;

use super::blobs::relative_path;
use super::folder::{BLOBS, DATABASE, SECRETS};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Damage {
    pub(crate) job: JobId,
    pub(crate) lost: Lost,
}

/// The role of the lost file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Lost {
    Manifest(Digest),
    /// The module or an input.
    Input(Digest),
    /// The key of private inputs.
    Secret {
        manifest: Digest,
        commitment: Digest,
    },
    /// A canonical output that is a blob.
    Output {
        unit: u32,
        blob: Digest,
    },
    /// Canonical outputs in the unit's row.
    InlineOutput {
        unit: u32,
    },
}

impl Damage {
    /// The blob whose upload repairs it.
    pub(crate) fn blob(self) -> Option<Digest> {
        match self.lost {
            Lost::Manifest(blob) | Lost::Input(blob) | Lost::Output { blob, .. } => Some(blob),
            Lost::Secret { .. } | Lost::InlineOutput { .. } => None,
        }
    }

    /// The unit whose recomputation repairs it.
    pub(crate) fn unit(self) -> Option<u32> {
        match self.lost {
            Lost::Output { unit, .. } | Lost::InlineOutput { unit } => Some(unit),
            Lost::Manifest(_) | Lost::Input(_) | Lost::Secret { .. } => None,
        }
    }

    /// The file's path relative to the data folder.
    pub(crate) fn file(self) -> PathBuf {
        match (self.blob(), self.lost) {
            (Some(blob), _) => Path::new(BLOBS).join(relative_path(&blob)),
            (None, Lost::Secret { manifest, .. }) => Path::new(SECRETS).join(manifest.to_string()),
            (None, _) => DATABASE.into(),
        }
    }
}

impl fmt::Display for Damage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let role = match self.lost {
            Lost::Manifest(_) => "the description".to_owned(),
            Lost::Input(_) => "the program or an input".to_owned(),
            Lost::Secret { .. } => "the encryption key for the private inputs".to_owned(),
            Lost::Output { unit, .. } | Lost::InlineOutput { unit } => {
                format!("an output of unit {unit}")
            }
        };
        write!(f, "{}: {role} of job {} is damaged or missing", self.file().display(), self.job)
    }
}
