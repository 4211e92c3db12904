//! Copies a release into a data folder. It is served only when every file has been verified.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use manyhands_os::disk;

use super::offer::{KEY_FILE, Offer};
use crate::download::Progress;
use crate::error::ReleaseError;
use crate::key::Key;
use crate::list::{List, make_public, write_public};
use crate::release::Release;

/// A release that was added.
#[derive(Debug)]
pub struct Added {
    /// What is now served.
    pub offer: Offer,
    /// The listed files that the source did not have.
    pub absent: Vec<String>,
}

pub(super) fn folder(data: &Path) -> PathBuf {
    data.join("releases")
}

/// Adds a release that was opened with `key`, or completes an earlier copy of it. Another build of
/// the same version is deleted only if `may_replace` is set. Blocks.
///
/// # Errors
/// If a file is corrupt, or cannot be read or written. No other release has changed then.
pub fn add(
    data: &Path,
    release: &Release<'_>,
    key: Option<&Key>,
    may_replace: bool,
    progress: &mut dyn Progress,
) -> Result<Added, ReleaseError> {
    let (version, root) = (release.version()?, folder(data));
    let write_error = ReleaseError::writing(&root);
    disk::private_folder(data).and_then(|()| create(&root)).map_err(&write_error)?;
    let _lock = lock(&root).map_err(&write_error)?;
    let live = root.join(version.to_string());
    let stored = List::load(&live);
    let absent = if stored.as_ref() == Some(&release.list) {
        copy(release, key, &live, progress)?
    } else if stored.is_some() && !may_replace {
        return Err(ReleaseError::OtherBuild { version });
    } else {
        let staging = root.join(format!(".{version}.new"));
        let absent = copy(release, key, &staging, progress).inspect_err(|error| {
            // After a broken connection, the next attempt continues.
            if !matches!(error, ReleaseError::Read { .. }) {
                drop(disk::remove(&staging));
            }
        })?;
        let replaced = disk::remove(&live).and_then(|()| disk::rename(&staging, &live));
        replaced.map_err(&write_error).map(|()| absent)?
    };
    let no_list = || ReleaseError::NoList { location: live.display().to_string() };
    Ok(Added { offer: Offer::read(&live, version).ok_or_else(no_list)?, absent })
}

/// Copies the files that the source has, and returns the names of the others.
fn copy(
    release: &Release<'_>,
    key: Option<&Key>,
    to: &Path,
    progress: &mut dyn Progress,
) -> Result<Vec<String>, ReleaseError> {
    create(to).map_err(ReleaseError::writing(to))?;
    let mut absent = Vec::new();
    for name in release.list.files.keys() {
        match release.download(name, to, progress) {
            Err(ReleaseError::Absent { name, .. }) => {
                // A file that is still there has another digest.
                disk::remove_file(&to.join(&name)).map_err(ReleaseError::writing(to))?;
                absent.push(name);
            }
            result => drop(result?),
        }
    }
    if absent.len() == release.list.files.len() {
        return Err(ReleaseError::Empty { location: release.location() });
    }
    if let Some(key) = key {
        write_public(&to.join(KEY_FILE), key.to_string().as_bytes())?;
    }
    release.list.save(to).map(|()| absent)
}

fn create(folder: &Path) -> std::io::Result<()> {
    if folder.is_dir() { Ok(()) } else { fs::create_dir(folder).and_then(|()| make_public(folder)) }
}

/// Waits for another command that adds a release.
fn lock(root: &Path) -> std::io::Result<File> {
    let file = File::options().create(true).append(true).open(root.join(".lock"))?;
    file.lock().map(|()| file)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::source::Folder;
    use crate::store::{NotServed, Store};
    use crate::testing::write_release;

    const PROGRAM: &str = "manyhands-1.0.0-x86_64-linux.gz";
    const SYSROOT: &str = "manyhands-sysroot-1.0.0.tar.gz";

    fn add_from(dir: &Path) -> Result<Added, ReleaseError> {
        let source = Folder(dir.join("from"));
        add(&dir.join("data"), &Release::open(&source, None)?, None, true, &mut ())
    }

    #[tokio::test]
    async fn corrupt_build_does_not_replace_an_intact_one() {
        let dir = tempfile::tempdir().unwrap();
        let (from, store) = (dir.path().join("from"), Store::new(&dir.path().join("data"), 1));
        write_release(&from, &[(PROGRAM, b"first")]);
        add_from(dir.path()).unwrap();
        write_release(&from, &[(PROGRAM, b"second"), (SYSROOT, b"libraries")]);
        fs::write(from.join(SYSROOT), "libra").unwrap();
        assert!(matches!(add_from(dir.path()), Err(ReleaseError::Corrupt { .. })));
        assert_eq!(store.file(PROGRAM).await.unwrap().size_bytes, 5);
        assert_eq!(disk::entries(&dir.path().join("data/releases")).unwrap().len(), 2);
    }

    #[tokio::test]
    async fn newer_release_displaces_only_the_programs_that_it_has() {
        let dir = tempfile::tempdir().unwrap();
        let (from, store) = (dir.path().join("from"), Store::new(&dir.path().join("data"), 1));
        write_release(&from, &[(PROGRAM, b"linux"), ("manyhands-1.0.0-aarch64-macos.gz", b"mac")]);
        add_from(dir.path()).unwrap();
        let newer = "manyhands-2.0.0-aarch64-macos.gz";
        write_release(&from, &[(newer, b"mac")]);
        fs::rename(from.join(newer), from.join("absent")).unwrap();
        assert!(matches!(add_from(dir.path()), Err(ReleaseError::Empty { .. })));
        assert_eq!(store.versions().len(), 1);
        write_release(&from, &[(newer, b"mac")]);
        add_from(dir.path()).unwrap();
        let names: Vec<_> = store.programs().await.into_iter().map(|it| it.file.name).collect();
        assert_eq!(names, [newer, PROGRAM]);
    }

    #[tokio::test]
    async fn adding_again_completes_and_repairs_a_release() {
        let dir = tempfile::tempdir().unwrap();
        let (from, store) = (dir.path().join("from"), Store::new(&dir.path().join("data"), 1));
        write_release(&from, &[(PROGRAM, b"program"), (SYSROOT, b"libraries")]);
        fs::remove_file(from.join(SYSROOT)).unwrap();
        let added = add_from(dir.path()).unwrap();
        assert_eq!(added.absent, [SYSROOT]);
        assert!(added.offer.missing().contains(&SYSROOT.to_owned()));
        assert!(!added.offer.missing().contains(&PROGRAM.to_owned()));

        store.file(PROGRAM).await.unwrap();
        fs::write(dir.path().join("data/releases/1.0.0").join(PROGRAM), "damaged!").unwrap();
        assert!(matches!(store.file(PROGRAM).await, Err(NotServed::Damaged(_))));
        fs::write(from.join(SYSROOT), "libraries").unwrap();
        assert!(add_from(dir.path()).unwrap().absent.is_empty());
        for path in [PROGRAM, SYSROOT, "1.0.0/SHA256SUMS"] {
            store.file(path).await.unwrap();
        }
        for path in ["", "1.0.0/../.lock", "2.0.0/SHA256SUMS", "../releases/.lock", ".key"] {
            assert!(matches!(store.file(path).await, Err(NotServed::Absent)), "{path}");
        }
    }
}
