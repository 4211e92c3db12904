//! The profile: a folder with the user's key and the address of their coordinator.

use std::path::{Path, PathBuf};
use std::{fs, io};

use manyhands_core::peer::SignedCoordinators;
use manyhands_os::{advice, disk};
use manyhands_proto::document::coordinators::{read_file, write_file};
use manyhands_proto::identity::{Identity, KeyFileError};
use manyhands_proto::invite::{Invite, InviteError};
use thiserror::Error;

/// The file with the secret key.
const KEY_FILE: &str = "identity.key";
/// The file with the invite, without its token.
const COORDINATOR_FILE: &str = "coordinator";
/// The file with the newest signed record of the project's coordinators.
const RECORD_FILE: &str = "coordinators";

/// A folder with a key and a coordinator's address.
#[derive(Clone, Debug)]
pub struct Profile {
    dir: PathBuf,
}

/// An error while using a profile.
#[derive(Debug, Error)]
pub enum ProfileError {
    /// No folder was specified, and the environment defines no home folder.
    #[error("cannot locate your profile folder: set HOME, or pass --profile DIR")]
    NoHome,
    /// The user has not joined a coordinator.
    #[error("you have not joined a coordinator: run `manyhands join INVITE`")]
    NotJoined,
    /// A file operation failed.
    #[error("{}: {}", path.display(), advice::file(error))]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// The underlying error.
        error: io::Error,
    },
    /// The key file cannot be read or created.
    #[error(transparent)]
    Key(#[from] KeyFileError),
    /// The saved address is malformed.
    #[error("{}: {error}; run `manyhands join` again", path.display())]
    Invite {
        /// The file.
        path: PathBuf,
        /// The parse error.
        error: InviteError,
    },
}

impl Profile {
    /// Returns the profile in `dir`, or else in the user's config folder. Nothing is created.
    ///
    /// # Errors
    /// [`ProfileError::NoHome`] if `dir` is `None` and the user has no config folder.
    pub fn locate(dir: Option<PathBuf>) -> Result<Self, ProfileError> {
        let dir = dir.or_else(config_dir).ok_or(ProfileError::NoHome)?;
        Ok(Self { dir })
    }

    /// The profile's folder.
    #[must_use]
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// Loads the user's key, creating it on first use.
    ///
    /// # Errors
    /// If the folder or the key file cannot be read or created.
    pub fn identity(&self) -> Result<Identity, ProfileError> {
        self.create_dir()?;
        Ok(Identity::load_or_create(&self.dir.join(KEY_FILE))?)
    }

    /// The address and key of the joined coordinator.
    ///
    /// # Errors
    /// [`ProfileError::NotJoined`] if there is none, or an error if the file cannot be read.
    pub fn coordinator(&self) -> Result<Invite, ProfileError> {
        let path = self.dir.join(COORDINATOR_FILE);
        match fs::read_to_string(&path) {
            Ok(text) => text.trim().parse().map_err(|error| ProfileError::Invite { path, error }),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Err(ProfileError::NotJoined),
            Err(error) => Err(ProfileError::Io { path, error }),
        }
    }

    /// Saves the coordinator's address and key, without the invite's token.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn save_coordinator(&self, invite: &Invite) -> Result<(), ProfileError> {
        self.create_dir()?;
        let path = self.dir.join(COORDINATOR_FILE);
        let text = format!("{}\n", invite.with_token(None));
        disk::replace(&path, text.as_bytes()).map_err(|error| ProfileError::Io { path, error })
    }

    /// The saved record of the project's coordinators. An unreadable record counts as none, because
    /// the coordinator sends it again.
    #[must_use]
    pub fn record(&self) -> Option<SignedCoordinators> {
        read_file(&self.dir.join(RECORD_FILE)).ok()
    }

    /// Saves a record whose signature has been verified.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn save_record(&self, record: &SignedCoordinators) -> Result<(), ProfileError> {
        self.create_dir()?;
        let path = self.dir.join(RECORD_FILE);
        write_file(&path, record).map_err(|error| ProfileError::Io { path, error })
    }

    /// Deletes the saved record, if there is one.
    ///
    /// # Errors
    /// If the file cannot be removed.
    pub fn forget_record(&self) -> Result<(), ProfileError> {
        let path = self.dir.join(RECORD_FILE);
        match fs::remove_file(&path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(ProfileError::Io { path, error })
            }
            Ok(()) | Err(_) => Ok(()),
        }
    }

    fn create_dir(&self) -> Result<(), ProfileError> {
        let io = |error| ProfileError::Io { path: self.dir.clone(), error };
        fs::create_dir_all(&self.dir).map_err(io)
    }
}

/// The platform's default profile folder.
fn config_dir() -> Option<PathBuf> {
    let folder = |name: &str| std::env::var_os(name).filter(|dir| !dir.is_empty());
    let app_dir = |name: &str| folder(name).map(|base| PathBuf::from(base).join("manyhands"));
    if cfg!(windows) {
        return local_or_roaming(app_dir("LOCALAPPDATA"), app_dir("APPDATA"));
    }
    let home = || folder("HOME").map(|home| PathBuf::from(home).join(".config/manyhands"));
    app_dir("XDG_CONFIG_HOME").or_else(home)
}

/// Prefers Windows's local folder, because keys and caches belong to one machine. Earlier releases
/// used the roaming folder, which stays in use if only it contains data.
fn local_or_roaming(local: Option<PathBuf>, roaming: Option<PathBuf>) -> Option<PathBuf> {
    let has_data = |dir: &PathBuf| [KEY_FILE, "worker"].iter().any(|name| dir.join(name).exists());
    roaming.filter(|dir| has_data(dir) && !local.as_ref().is_some_and(has_data)).or(local)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_profile_has_no_coordinator_and_a_stable_key() {
        let dir = tempfile::tempdir().unwrap();
        let profile = Profile::locate(Some(dir.path().join("me"))).unwrap();
        assert!(matches!(profile.coordinator(), Err(ProfileError::NotJoined)));
        let key = profile.identity().unwrap().public_key();
        assert_eq!(profile.identity().unwrap().public_key(), key);
    }

    #[test]
    fn coordinator_is_saved_without_the_token() {
        let dir = tempfile::tempdir().unwrap();
        let profile = Profile::locate(Some(dir.path().to_owned())).unwrap();
        let key = Identity::generate().unwrap().public_key();
        let invite: Invite = format!("manyhands://grid.example:7/#{key}.secret").parse().unwrap();
        profile.save_coordinator(&invite).unwrap();
        let saved = profile.coordinator().unwrap();
        assert_eq!(saved.endpoint(), invite.endpoint());
        assert!(saved.token().is_none());
    }

    #[test]
    fn windows_uses_the_local_folder_unless_only_the_roaming_one_has_data() {
        let dir = tempfile::tempdir().unwrap();
        let [local, roaming] = ["local", "roaming"].map(|name| dir.path().join(name));
        let chosen = || local_or_roaming(Some(local.clone()), Some(roaming.clone())).unwrap();
        assert_eq!(chosen(), local);
        fs::create_dir_all(roaming.join("worker")).unwrap();
        fs::create_dir_all(local.join("compiled")).unwrap();
        assert_eq!(chosen(), roaming);
        fs::create_dir_all(local.join("worker")).unwrap();
        assert_eq!(chosen(), local, "the roaming folder was synced from another machine");
    }

    #[test]
    fn corrupt_coordinator_file_is_named_in_the_error() {
        let dir = tempfile::tempdir().unwrap();
        let profile = Profile::locate(Some(dir.path().to_owned())).unwrap();
        fs::write(dir.path().join(COORDINATOR_FILE), "https://example.org").unwrap();
        let error = profile.coordinator().unwrap_err().to_string();
        assert!(error.contains("coordinator") && error.contains("join"), "{error}");
    }
}
