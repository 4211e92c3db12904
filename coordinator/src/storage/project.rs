//! Imports the *coordinator record*, in which the project's key lists the coordinators' keys and
//! addresses. It is stored in the data folder.

use std::io;
use std::path::{Path, PathBuf};

use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::peer::{Coordinators, CoordinatorsError, SignedCoordinators};
use manyhands_os::advice;
use manyhands_proto::document::coordinators::{CoordinatorsFileError, read_file, write_file};
use manyhands_proto::identity::PublicKey;

/// Why a coordinator record cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ProjectError {
    /// The file cannot be read, or is not a signed record.
    #[error("cannot use the list of coordinators in {}: {source}", path.display())]
    File {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: CoordinatorsFileError,
    },
    /// The record has expired, is outdated, or belongs to another project.
    #[error("cannot use the list of coordinators in {}: {source}", path.display())]
    Refused {
        /// The file.
        path: PathBuf,
        /// The reason.
        source: CoordinatorsError,
    },
    /// The record does not list this coordinator, so it would direct hosts elsewhere.
    #[error(
        "the list of coordinators in {} does not list this coordinator's key {key}: sign a new \
         list that includes it",
        path.display()
    )]
    NotNamed {
        /// The file.
        path: PathBuf,
        /// This coordinator's key.
        key: PublicKey,
    },
    /// The record cannot be saved.
    #[error("cannot save the coordinator list {}: {}", path.display(), advice::new_file(source))]
    Keep {
        /// The destination.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
}

/// Imports the record in `new_file`, if any, into `stored_file`, and returns the stored record. It
/// is `None` if the project has no separate key. A stored record is returned even after it has
/// expired, since it still identifies the project. On error, `stored_file` is unchanged.
pub(crate) fn import_record(
    new_file: Option<&Path>,
    stored_file: &Path,
    own_key: PublicKey,
    now: Timestamp,
) -> Result<Option<SignedCoordinators>, ProjectError> {
    let file = |path: &Path, source| ProjectError::File { path: path.to_owned(), source };
    let mut current = match read_file(stored_file) {
        Ok(record) => Some(record),
        Err(CoordinatorsFileError::Read(error)) if error.kind() == io::ErrorKind::NotFound => None,
        Err(source) => return Err(file(stored_file, source)),
    };
    if let Some(path) = new_file {
        let imported = read_file(path).map_err(|source| file(path, source))?;
        let mut coordinators = match current.take() {
            Some(current) => Coordinators::restored(current),
            None => Coordinators::new(*imported.record.project()),
        };
        let refused = |source| ProjectError::Refused { path: path.to_owned(), source };
        let is_newer = coordinators.insert_record(imported, now).map_err(refused)?;
        current = coordinators.record().cloned();
        if let Some(record) = current.as_ref().filter(|_| is_newer) {
            check_listed(record, path, own_key)?;
            let save_error = |source| ProjectError::Keep { path: stored_file.to_owned(), source };
            write_file(stored_file, record).map_err(save_error)?;
        }
    }
    if let Some(record) = &current {
        check_listed(record, new_file.unwrap_or(stored_file), own_key)?;
    }
    Ok(current)
}

fn check_listed(
    record: &SignedCoordinators,
    path: &Path,
    own_key: PublicKey,
) -> Result<(), ProjectError> {
    let key = Key(*own_key.as_bytes());
    if record.record.coordinators().iter().any(|entry| entry.key == key) {
        return Ok(());
    }
    Err(ProjectError::NotNamed { path: path.to_owned(), key: own_key })
}

#[cfg(test)]
mod tests {
    use manyhands_core::base::time::Span;
    use manyhands_core::peer::{CoordinatorAt, CoordinatorRecord};
    use manyhands_proto::identity::Identity;
    use manyhands_proto::peer::sign_coordinators;

    use super::*;

    const NOW: Timestamp = Timestamp(1_800_000_000_000);

    fn identity(seed: u8) -> Identity {
        Identity::from_seed(&[seed; 32])
    }

    /// Writes a record of the project `project` that lists the coordinator `listed`.
    fn file(dir: &Path, project: u8, listed: u8, seq: u64, expiry: Timestamp) -> PathBuf {
        let key = |seed| Key(*identity(seed).public_key().as_bytes());
        let at = CoordinatorAt { key: key(listed), addresses: vec!["grid.example:1".to_owned()] };
        let record = CoordinatorRecord::new(key(project), vec![at], seq, expiry).unwrap();
        let path = dir.join(format!("{project}-{listed}-{seq}"));
        write_file(&path, &sign_coordinators(&identity(project), record).unwrap()).unwrap();
        path
    }

    #[test]
    fn imported_record_is_stored_until_a_newer_one_replaces_it() {
        let dir = tempfile::tempdir().unwrap();
        let stored_file = dir.path().join("stored");
        let own_key = identity(2).public_key();
        let expiry = NOW.plus(Span::hours(9));
        let import =
            |new_file: Option<&Path>, now| import_record(new_file, &stored_file, own_key, now);
        assert!(import(None, NOW).unwrap().is_none());
        let [first, second] = [1, 2].map(|seq| file(dir.path(), 1, 2, seq, expiry));
        assert!(import(Some(&first), NOW).unwrap().is_some());
        let seq = |new_file: Option<&Path>| import(new_file, NOW).unwrap().unwrap().record.seq();
        assert_eq!(seq(None), 1);
        assert_eq!(seq(Some(&second)), 2);
        assert_eq!(seq(Some(&second)), 2, "importing the same record again changes nothing");
        let older = import(Some(&first), NOW).unwrap_err().to_string();
        assert!(older.ends_with("is not newer than stored version 2"), "{older}");
        // An expired record still identifies the project.
        assert!(import(None, expiry.plus(Span::hours(9))).unwrap().is_some());
        let expired = import(Some(&file(dir.path(), 1, 2, 3, expiry)), expiry.plus(Span::hours(9)));
        let expired = expired.unwrap_err().to_string();
        assert!(expired.ends_with("expired 9 h ago"), "{expired}");
        assert_eq!(seq(None), 2);
    }

    #[test]
    fn foreign_or_forged_record_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let stored_file = dir.path().join("stored");
        let own_key = identity(2).public_key();
        let expiry = NOW.plus(Span::hours(9));
        let error_for = |new_file: &Path| {
            import_record(Some(new_file), &stored_file, own_key, NOW).unwrap_err().to_string()
        };
        let message = error_for(&file(dir.path(), 1, 3, 1, expiry));
        let expected = format!("does not list this coordinator's key {own_key}");
        assert!(message.contains(&expected), "{message}");
        assert!(!stored_file.exists());
        import_record(Some(&file(dir.path(), 1, 2, 1, expiry)), &stored_file, own_key, NOW)
            .unwrap();
        let message = error_for(&file(dir.path(), 4, 2, 9, expiry));
        assert!(message.ends_with("belongs to a different project"), "{message}");
        let forged = dir.path().join("forged");
        let text = std::fs::read_to_string(&stored_file).unwrap().replace("\"seq\":1", "\"seq\":7");
        std::fs::write(&forged, text).unwrap();
        assert!(error_for(&forged).contains("changed or forged"), "{}", error_for(&forged));
        let stored = import_record(None, &stored_file, own_key, NOW).unwrap().unwrap();
        assert_eq!(stored.record.seq(), 1);
    }
}
