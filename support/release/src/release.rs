//! Finds a release in a source, and checks its signature.

use std::fs;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use crate::download::{Download, Progress};
use crate::error::ReleaseError;
use crate::key::Key;
use crate::list::List;
use crate::names::{LIST, SIGNATURE};
use crate::source::{Body, Source};
use crate::version::Version;

/// The size limit for the list and its signature. A release has about forty files.
const LIST_BYTES_MAX: u64 = 1 << 20;

/// A release whose list has been read. All its functions block.
#[expect(missing_debug_implementations, reason = "a source is not `Debug`")]
pub struct Release<'a> {
    source: &'a dyn Source,
    /// Empty, or the subfolder with a slash.
    folder: String,
    /// Its files.
    pub list: List,
}

impl<'a> Release<'a> {
    /// The source's main release. With a `key`, it must be signed with that.
    ///
    /// # Errors
    /// If there is none, or the signature is missing or wrong.
    pub fn open(source: &'a dyn Source, key: Option<&Key>) -> Result<Self, ReleaseError> {
        let release = Self::read(source, String::new())?;
        // A sign-in page in place of the list is not a forgery.
        release.version()?;
        release.verify(key)
    }

    /// Like [`open`](Self::open), for one version.
    ///
    /// # Errors
    /// Also if the source has only other versions.
    pub fn of_version(
        source: &'a dyn Source,
        wanted: Version,
        key: Option<&Key>,
    ) -> Result<Self, ReleaseError> {
        let release = match Self::read(source, format!("{wanted}/")) {
            Err(ReleaseError::NoList { .. }) => Self::read(source, String::new())?,
            // A bucket may forbid what it lacks.
            Err(ReleaseError::Read { source: error, .. })
                if error.kind() == io::ErrorKind::PermissionDenied =>
            {
                Self::read(source, String::new())?
            }
            release => release?,
        };
        if !release.list.versions().any(|version| version == wanted) {
            let (location, found) = (source.to_string(), release.version()?);
            return Err(ReleaseError::OtherVersion { location, found, wanted });
        }
        release.verify(key)
    }

    fn read(source: &'a dyn Source, folder: String) -> Result<Self, ReleaseError> {
        let no_list = || ReleaseError::NoList { location: source.to_string() };
        let text = read_small(source, &format!("{folder}{LIST}"))?.ok_or_else(no_list)?;
        let signature = read_small(source, &format!("{folder}{SIGNATURE}"))?;
        Ok(Self { source, folder, list: List::parse(text, signature) })
    }

    fn verify(self, key: Option<&Key>) -> Result<Self, ReleaseError> {
        match key.is_none_or(|key| self.list.signed_comment(key).is_some()) {
            true => Ok(self),
            false => Err(ReleaseError::Unsigned { location: self.source.to_string() }),
        }
    }

    /// The newest version among its files.
    ///
    /// # Errors
    /// If none of them is ours.
    pub fn version(&self) -> Result<Version, ReleaseError> {
        self.list.version().ok_or_else(|| ReleaseError::NoVersion { location: self.location() })
    }

    /// Where it is, for messages.
    #[must_use]
    pub fn location(&self) -> String {
        self.source.to_string()
    }

    /// Downloads a file into `folder`, unless that has it, and returns its path. The file appears
    /// only when it is complete and verified. An interrupted download continues at the next call.
    ///
    /// # Errors
    /// If the file is absent or corrupt, or cannot be read or written.
    pub fn download(
        &self,
        name: &str,
        folder: &Path,
        progress: &mut dyn Progress,
    ) -> Result<PathBuf, ReleaseError> {
        let absent = || ReleaseError::Absent { location: self.location(), name: name.to_owned() };
        let digest = *self.list.files.get(name).ok_or_else(absent)?;
        fs::create_dir_all(folder).map_err(ReleaseError::writing(folder))?;
        let (path, target) = (&format!("{}{name}", self.folder), &folder.join(name));
        match (Download { source: self.source, path, digest, target }).run(progress) {
            Err(ReleaseError::Read { source, .. }) if source.kind() == io::ErrorKind::NotFound => {
                Err(absent())
            }
            result => result.map(|()| target.clone()),
        }
    }
}

/// Returns `None` if the source lacks the file.
fn read_small(source: &dyn Source, path: &str) -> Result<Option<Vec<u8>>, ReleaseError> {
    let mut bytes = Vec::new();
    let read = |body: Body<'_>| body.reader.take(LIST_BYTES_MAX + 1).read_to_end(&mut bytes);
    let error = match source.open(path, 0).and_then(read) {
        Ok(count) if count as u64 <= LIST_BYTES_MAX => return Ok(Some(bytes)),
        Ok(_) => io::ErrorKind::FileTooLarge.into(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => error,
    };
    Err(ReleaseError::Read { address: source.address(path), source: error })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::source::Folder;
    use crate::testing::{Signer, write_release};

    fn error(result: Result<Release<'_>, ReleaseError>) -> String {
        result.err().unwrap().to_string()
    }

    #[test]
    fn list_must_be_signed_with_the_given_key() {
        let (dir, signer) = (tempfile::tempdir().unwrap(), Signer::new());
        let (source, key) = (Folder(dir.path().into()), signer.key());
        assert!(error(Release::open(&source, None)).contains("SHA256SUMS is missing"));
        write_release(dir.path(), &[("manyhands-0.9.0-a.zst", b"a")]);
        assert!(error(Release::open(&source, Some(&key))).contains("not signed"));
        signer.sign(dir.path());
        let release = Release::open(&source, Some(&key)).unwrap();
        assert_eq!(release.list.signed_comment(&key).unwrap(), "built by a test");
        assert!(error(Release::open(&source, Some(&Signer::new().key()))).contains("not signed"));
        write_release(dir.path(), &[("manyhands-9.9.9-a.zst", b"a")]);
        assert!(error(Release::open(&source, Some(&key))).contains("not signed"));
    }

    #[test]
    fn version_is_found_in_the_folder_or_its_subfolder() {
        let dir = tempfile::tempdir().unwrap();
        write_release(dir.path(), &[("manyhands-2.0.0-a.gz", b"new")]);
        write_release(&dir.path().join("1.0.0"), &[("manyhands-1.0.0-a.gz", b"old")]);
        let source = Folder(dir.path().into());
        let find = |version: &str| Release::of_version(&source, version.parse().unwrap(), None);
        for (version, content) in [("1.0.0", "old"), ("2.0.0", "new")] {
            let name = format!("manyhands-{version}-a.gz");
            let path = find(version).unwrap().download(&name, &dir.path().join("to"), &mut ());
            assert_eq!(fs::read_to_string(path.unwrap()).unwrap(), content);
        }
        assert!(error(find("3.0.0")).ends_with("has version 2.0.0, but this program needs 3.0.0"));
    }
}
