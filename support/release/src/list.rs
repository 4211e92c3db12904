//! A release's list of digests, and its signature.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use manyhands_core::base::text::decode;
use manyhands_os::disk;
use sha2::Digest as _;

use crate::error::ReleaseError;
use crate::key::Key;
use crate::names::{self, LIST, SIGNATURE};
use crate::version::Version;

/// A file's digest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sha256([u8; 32]);

impl Sha256 {
    pub(crate) fn of(mut reader: impl Read) -> io::Result<Self> {
        let (mut hasher, mut buffer) = (sha2::Sha256::new(), vec![0; 1 << 16]);
        loop {
            match reader.read(&mut buffer)? {
                0 => return Ok(Self(hasher.finalize().into())),
                count => hasher.update(&buffer[..count]),
            }
        }
    }

    pub(crate) fn of_file(path: &Path) -> io::Result<Self> {
        Self::of(File::open(path)?)
    }
}

impl std::fmt::Display for Sha256 {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&HEXLOWER.encode(&self.0))
    }
}

/// The files of a release.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct List {
    text: Vec<u8>,
    signature: Option<Vec<u8>>,
    /// The digest of each file.
    pub files: BTreeMap<String, Sha256>,
    /// The numbers of the lines that are not a digest and a plain file name.
    pub skipped_lines: Vec<usize>,
}

impl List {
    /// Parses the output of `sha256sum`. The signature is not checked.
    #[must_use]
    pub fn parse(text: Vec<u8>, signature: Option<Vec<u8>>) -> Self {
        let (mut files, mut skipped_lines) = (BTreeMap::new(), Vec::new());
        for (number, line) in (1..).zip(decode(text.clone()).unwrap_or_default().lines()) {
            match entry(line) {
                Some((name, digest)) => drop(files.insert(name.to_owned(), digest)),
                None if line.trim().is_empty() => {}
                None => skipped_lines.push(number),
            }
        }
        Self { text, signature, files, skipped_lines }
    }

    /// The list that [`save`](Self::save) has written to a folder.
    #[must_use]
    pub fn load(folder: &Path) -> Option<Self> {
        Some(Self::parse(fs::read(folder.join(LIST)).ok()?, fs::read(folder.join(SIGNATURE)).ok()))
    }

    /// Writes the list and its signature.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn save(&self, folder: &Path) -> Result<(), ReleaseError> {
        match &self.signature {
            Some(signature) => write_public(&folder.join(SIGNATURE), signature)?,
            None => {
                disk::remove_file(&folder.join(SIGNATURE)).map_err(ReleaseError::writing(folder))?
            }
        }
        write_public(&folder.join(LIST), &self.text)
    }

    /// The newest version among its files.
    #[must_use]
    pub fn version(&self) -> Option<Version> {
        self.versions().max()
    }

    /// The version of each file that has one.
    pub fn versions(&self) -> impl Iterator<Item = Version> {
        self.files.keys().filter_map(|name| names::version_of(name))
    }

    /// Whether it has a signature, by any key.
    #[must_use]
    pub fn has_signature(&self) -> bool {
        self.signature.is_some()
    }

    /// The signer's description of the release, if `key` has signed it.
    #[must_use]
    pub fn signed_comment(&self, key: &Key) -> Option<String> {
        key.verify(&self.text, self.signature.as_ref()?)
    }

    /// Whether a folder has an intact copy of a listed file.
    #[must_use]
    pub fn is_intact(&self, folder: &Path, name: &str) -> bool {
        let has = |digest: &Sha256| Sha256::of_file(&folder.join(name)).ok() == Some(*digest);
        self.files.get(name).is_some_and(has)
    }
}

fn entry(line: &str) -> Option<(&str, Sha256)> {
    let (digest, name) = line.trim().split_once([' ', '\t'])?;
    let name = name.trim_start_matches([' ', '*']).trim_start_matches("./");
    let digest = HEXLOWER_PERMISSIVE.decode(digest.as_bytes()).ok()?.try_into().ok()?;
    let is_file = names::is_valid(name) && ![LIST, SIGNATURE].contains(&name);
    is_file.then_some((name, Sha256(digest)))
}

/// Replaces a small file, which everybody may read.
pub(crate) fn write_public(path: &Path, bytes: &[u8]) -> Result<(), ReleaseError> {
    disk::replace(path, bytes).and_then(|()| make_public(path)).map_err(ReleaseError::writing(path))
}

/// Lets everybody read a file or folder, since root may write it for a service's account.
///
/// # Errors
/// If its permissions cannot be changed.
pub fn make_public(path: &Path) -> io::Result<()> {
    #[cfg(unix)]
    {
        let mode = if path.is_dir() { 0o755 } else { 0o644 };
        fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(mode))
    }
    #[cfg(not(unix))]
    fs::metadata(path).map(drop)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn spellings_of_a_line_are_equal() {
        let digest = "ab".repeat(32);
        let plain = List::parse(format!("{digest}  a.gz\n").into(), None).files;
        assert_eq!(plain["a.gz"].to_string(), digest);
        let utf16 = format!("\u{feff}{digest}  a.gz\r\n");
        for text in [
            format!("{} *a.gz\r\n\r\n", digest.to_uppercase()).into_bytes(),
            format!("\u{feff}{digest}  ./a.gz").into_bytes(),
            utf16.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        ] {
            let list = List::parse(text, None);
            assert_eq!((&list.files, list.skipped_lines), (&plain, Vec::new()));
        }
    }

    #[test]
    fn lines_with_paths_or_short_digests_are_skipped() {
        let digest = "ab".repeat(32);
        let text = format!("{digest}  ../key\n{digest}  a\nabcd  b\n{digest}  SHA256SUMS\n");
        let list = List::parse(text.into(), None);
        assert_eq!((list.files.len(), list.skipped_lines), (1, vec![1, 3, 4]));
    }

    proptest! {
        #[test]
        fn listed_names_stay_in_their_folder(name in "[a-z./\\\\: *-]{0,8}") {
            let list = List::parse(format!("{}  {name}\n", "0".repeat(64)).into(), None);
            for name in list.files.keys() {
                prop_assert_eq!(Path::new(name).file_name(), Some(name.as_ref()));
            }
        }
    }
}
