//! Generates secret keys, and reads and atomically creates the files that hold them.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use manyhands_os::{advice, disk};

use crate::{Identity, KEY_BYTES, base32};

/// Prefix of the key line. The number is the format version.
const KEY_PREFIX: &str = "manyhands-secret-key-1";

const COMMENT: &str = "# Secret key: back it up and keep it private. It proves your identity.";

/// Maximum size of a key file, which allows for a few lines of comments.
const FILE_BYTES_MAX: u64 = 4096;

/// An error from loading or creating a key file.
#[derive(Debug, thiserror::Error)]
pub enum KeyFileError {
    /// The file cannot be read.
    #[error("cannot read the key file {path}: {}", advice::file(source))]
    Read {
        /// The key file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The file does not exist and cannot be created.
    #[error("cannot create the key file {path}: {}", advice::new_file(source))]
    Create {
        /// The key file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The file is accessible to its group or to other users.
    #[error("other users can access the key file {path} (mode {mode:o}): run `chmod 600 {path}`")]
    Exposed {
        /// The key file.
        path: PathBuf,
        /// The file's permission bits.
        mode: u32,
    },
    /// The file does not contain `manyhands-secret-key-1` followed by a key.
    #[error(
        "the key file {path} is corrupt or from an incompatible version: restore it from a backup, \
         or delete it to create a new identity"
    )]
    Malformed {
        /// The key file.
        path: PathBuf,
    },
    /// The operating system's random number generator failed.
    #[error("cannot generate a key: the system's random number generator failed")]
    Entropy(#[from] getrandom::Error),
}

impl Identity {
    /// Reads the key file at `path`, or creates it with a fresh key if there is none.
    ///
    /// If several processes create the file concurrently, all return the same key. A new file has
    /// mode 600, and it and its directory entry are synced to disk before this returns.
    ///
    /// # Errors
    /// If the file cannot be read or created, is accessible to other users, or is malformed.
    pub fn load_or_create(path: &Path) -> Result<Self, KeyFileError> {
        match Self::load(path) {
            Err(KeyFileError::Read { source, .. }) if source.kind() == io::ErrorKind::NotFound => {}
            result => return result,
        }
        let identity = Self::generate()?;
        match create(path, &identity) {
            Ok(()) => Ok(identity),
            // Another process created the file first, so use its key.
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Self::load(path),
            Err(source) => Err(KeyFileError::Create { path: path.into(), source }),
        }
    }

    /// Reads the key file at `path`.
    ///
    /// # Errors
    /// As for [`Identity::load_or_create`], or if the file does not exist.
    pub fn load(path: &Path) -> Result<Self, KeyFileError> {
        let read_error = |source| KeyFileError::Read { path: path.into(), source };
        let file = File::open(path).map_err(read_error)?;
        // Check the open file, not the path, so that the file cannot be swapped after the check.
        let metadata = file.metadata().map_err(read_error)?;
        if metadata.is_dir() {
            return Err(read_error(io::ErrorKind::IsADirectory.into()));
        }
        check_permissions(path, &metadata)?;

        let mut text = String::new();
        file.take(FILE_BYTES_MAX).read_to_string(&mut text).map_err(read_error)?;
        parse(&text).ok_or_else(|| KeyFileError::Malformed { path: path.into() })
    }

    /// Generates a random key without storing it.
    ///
    /// # Errors
    /// If the operating system's random number generator fails.
    pub fn generate() -> Result<Self, getrandom::Error> {
        let mut seed = [0; KEY_BYTES];
        getrandom::fill(&mut seed)?;
        Ok(Self::from_seed(&seed))
    }
}

fn parse(text: &str) -> Option<Identity> {
    let mut lines = text.lines().filter(|line| !line.starts_with('#'));
    let seed = lines.next()?.strip_prefix(KEY_PREFIX)?.strip_prefix(' ')?;
    let seed = base32::decode(seed)?;
    lines.next().is_none().then(|| Identity::from_seed(&seed))
}

#[cfg(unix)]
fn check_permissions(path: &Path, metadata: &std::fs::Metadata) -> Result<(), KeyFileError> {
    use std::os::unix::fs::PermissionsExt;

    let mode = metadata.permissions().mode() & 0o7777;
    if mode & 0o077 == 0 { Ok(()) } else { Err(KeyFileError::Exposed { path: path.into(), mode }) }
}

/// On other systems, a user's profile folder is already private.
#[cfg(not(unix))]
fn check_permissions(_path: &Path, _metadata: &std::fs::Metadata) -> Result<(), KeyFileError> {
    Ok(())
}

/// Writes a temporary file and renames it to `path` unless that exists. Readers never see a partial
/// file, and an existing key is never overwritten.
fn create(path: &Path, identity: &Identity) -> io::Result<()> {
    let folder = match path.parent() {
        Some(folder) if folder != Path::new("") => folder,
        _ => Path::new("."),
    };
    // Temporary files are created with mode 600.
    let mut file = tempfile::Builder::new().prefix(".key-").tempfile_in(disk::long_path(folder))?;
    writeln!(file, "{COMMENT}\n{KEY_PREFIX} {}", base32::encode(identity.seed()))?;
    file.as_file().sync_all()?;
    file.persist_noclobber(disk::long_path(path)).map_err(|failure| failure.error)?;
    disk::sync_folder(folder)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::sync::Barrier;

    use super::*;
    use crate::PublicKey;

    fn key(path: &Path) -> PublicKey {
        Identity::load_or_create(path).unwrap().public_key()
    }

    #[test]
    fn key_is_created_once_and_then_loaded() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("key");
        assert_eq!(key(&path), key(&path));
        assert_ne!(key(&path), key(&folder.path().join("other")));
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 2, "a temporary file remains");
    }

    #[test]
    fn concurrent_creators_get_the_same_key() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("key");
        let barrier = Barrier::new(8);
        let keys: Vec<PublicKey> = std::thread::scope(|scope| {
            let load_key = || {
                barrier.wait();
                key(&path)
            };
            let threads: Vec<_> = (0..8).map(|_| scope.spawn(load_key)).collect();
            threads.into_iter().map(|thread| thread.join().unwrap()).collect()
        });
        assert!(keys.iter().all(|actual| *actual == key(&path)), "{keys:?}");
    }

    #[cfg(unix)]
    #[test]
    fn file_accessible_to_other_users_is_rejected() {
        use std::os::unix::fs::PermissionsExt;

        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("key");
        key(&path);
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);

        for mode in [0o640, 0o604, 0o620] {
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
            let error = Identity::load_or_create(&path).unwrap_err();
            assert!(matches!(error, KeyFileError::Exposed { mode: m, .. } if m == mode));
            assert!(error.to_string().contains("chmod 600"), "{error}");
        }
    }

    #[test]
    fn folder_is_rejected() {
        let folder = tempfile::tempdir().unwrap();
        let error = Identity::load_or_create(folder.path()).unwrap_err().to_string();
        assert!(error.ends_with("this is a folder; specify a file"), "{error}");
    }

    #[test]
    fn malformed_file_is_rejected_and_not_overwritten() {
        let seed = base32::encode(&[9; 32]);
        let texts =
            ["", "# only a comment\n", "manyhands-secret-key-1\n", "manyhands-secret-key-2 aa\n"];
        let line = format!("{KEY_PREFIX} {seed}\n");
        let damaged = [format!("{KEY_PREFIX} {}\n", &seed[1..]), line.repeat(2)];
        for text in texts.into_iter().map(str::to_owned).chain(damaged) {
            assert!(parse(&text).is_none(), "{text:?}");
        }
        assert!(parse(&format!("# comment\n{line}")).is_some());

        let folder = tempfile::tempdir().unwrap();
        // The file has mode 600 like a real key file, so only its content is wrong.
        let (mut file, path) =
            tempfile::NamedTempFile::new_in(folder.path()).unwrap().keep().unwrap();
        file.write_all(b"not a key").unwrap();
        assert!(matches!(Identity::load_or_create(&path), Err(KeyFileError::Malformed { .. })));
        assert_eq!(fs::read(&path).unwrap(), b"not a key");
    }
}
