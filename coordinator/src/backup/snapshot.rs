//! Copies one state of a data folder or a backup, and verifies every file on the way.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use manyhands_core::base::digest::Digest;
use manyhands_os::{advice, disk};

use super::Copied;
use super::catalogue::{CATALOGUE, Catalogue};
use super::commit::sync_tree;
use super::error::{BackupError, at};
use super::folders::{FOLDERS, Source};
use crate::blobs::{BlobError, Blobs, concurrently, relative_path};
use crate::damage::Lost;
use crate::folder::{
    ACME, BLOBS, COMMUNITY, COORDINATORS, DATABASE, KEY, SECRETS, SITE, STARTS, had_site,
};
use crate::progress::{OnProgress, Phase, Progress};
use crate::references::{References, listed};
use crate::secrets::Secrets;
use crate::storage::StorageError;
use crate::storage::target::check_listed;
use crate::store::sqlite::{
    CopyError, SqliteStore, copy_closed_database, copy_database_with_progress,
};
use crate::watermark::Watermark;

/// So much of a file is copied at a time.
const PIECE_BYTES: usize = 1 << 20;

/// The migrated copy of a database in an older format.
const SCRATCH: &str = "coordinator.db.new";

/// A copy that is on disk.
#[derive(Debug, Default)]
pub(super) struct Snapshot {
    pub(super) catalogue: Catalogue,
    copied: Copied,
    /// A line for each damaged or missing file, by its name.
    problems: BTreeMap<String, String>,
}

impl Snapshot {
    /// Copies blobs to the store that `open_blobs` gives for the source's, and all other files to
    /// `files`. If that is not `root`, `root` is an earlier backup, whose files replace damaged
    /// ones.
    pub(super) fn take(
        source: &Source,
        (files, root): (&Path, &Path),
        open_blobs: impl FnOnce(&Blobs) -> Result<Blobs, BackupError>,
        progress: OnProgress<'_>,
    ) -> Result<Self, BackupError> {
        disk::private_folder(files).map_err(at(files))?;
        let catalogue = Catalogue { made_at_ms: source.made_at_ms(), ..Catalogue::default() };
        let snapshot = Self { catalogue, ..Self::default() };
        let is_shared = source.grid.database.url().is_some();
        // PostgreSQL may have been restored on purpose, and the coordinator logs that.
        let watermark =
            if is_shared { Watermark::default() } else { Watermark::read(&source.root) };
        let mut copier = Copier { source, files, root, progress, snapshot };
        match &source.catalogue {
            Some(catalogue) => copier.copy_listed(catalogue)?,
            None if is_shared => copier.export()?,
            None => copier.copy_unlisted()?,
        }
        let scratch = files.join(SCRATCH);
        let store = open_database(&source.root, &files.join(DATABASE), &scratch)?;
        copier.check_watermark(&store, watermark)?;
        let from = source.grid.blobs()?;
        let staleness = from.staleness(&source.grid.database)?;
        copier.snapshot.problems.extend(staleness.map(|it| (DATABASE.to_owned(), it)));
        copier.copy_blobs(&store, (&from, &open_blobs(&from)?))?;
        store.close().map_err(|error| BackupError::Read(error.into()))?;
        disk::remove(&scratch).map_err(at(&scratch))?;
        FOLDERS.iter().try_for_each(|name| sync_tree(&files.join(name))).map_err(at(files))?;
        [files, root].into_iter().try_for_each(disk::sync_folder).map_err(at(root))?;
        let database = files.join(DATABASE);
        copier.snapshot.copied.database_bytes =
            fs::metadata(&database).map_err(at(&database))?.len();
        Ok(copier.snapshot)
    }

    /// The store in the folder of a backup or a restore.
    pub(super) fn open_blobs(root: &Path) -> Result<Blobs, BackupError> {
        Ok(Blobs::open(&root.join(BLOBS), u64::MAX, Duration::ZERO)?)
    }

    pub(super) fn outcome(self) -> Result<Copied, BackupError> {
        Self::outcome_of(self.copied, self.problems.into_values().collect())
    }

    pub(super) fn outcome_of(copied: Copied, problems: Vec<String>) -> Result<Copied, BackupError> {
        if problems.is_empty() {
            Ok(copied)
        } else {
            Err(BackupError::Incomplete { copied, problems })
        }
    }
}

struct Copier<'a> {
    source: &'a Source,
    files: &'a Path,
    root: &'a Path,
    progress: OnProgress<'a>,
    snapshot: Snapshot,
}

/// Why a source file was not copied.
type Skipped = String;

impl Copier<'_> {
    /// Copies the files of a backup by its catalogue.
    fn copy_listed(&mut self, catalogue: &Catalogue) -> Result<(), BackupError> {
        (self.progress)(Progress { phase: Phase::Database, done: 0, total: 1 });
        for (name, digest) in &catalogue.files {
            let path = self.source.file(name);
            if let Err(reason) = self.copy_file(&path, name, Some(*digest))? {
                if [KEY, DATABASE].contains(&name.as_str()) {
                    return Err(BackupError::Corrupt { path, reason });
                }
                self.report(name, &reason);
            }
        }
        Ok(())
    }

    /// Copies the files of a data folder, or of a backup without a catalogue.
    fn copy_unlisted(&mut self) -> Result<(), BackupError> {
        let from = &self.source.root;
        if self.source.has_lost_catalogue() {
            self.report(CATALOGUE, "missing, so only blobs and databases were verified");
        }
        // First, so that it names no job and no volunteer that the other database does not have.
        if (from.join(COMMUNITY).exists() || had_site(from))
            && let Err(error) = self.copy_database(COMMUNITY)
        {
            disk::remove(&self.files.join(COMMUNITY)).map_err(at(self.files))?;
            self.report(COMMUNITY, &error.to_string());
            self.keep_previous(COMMUNITY)?;
        }
        self.copy_database(DATABASE)?;
        self.copy_tree(SECRETS, &mut vec![self.root.to_owned()])?;
        self.copy_local_files()
    }

    /// Writes a snapshot of PostgreSQL as the files of a plain data folder.
    fn export(&mut self) -> Result<(), BackupError> {
        (self.progress)(Progress { phase: Phase::Database, done: 0, total: 1 });
        self.source.grid.export(self.files)?;
        let secrets = disk::entries(&self.files.join(SECRETS)).map_err(at(self.files))?;
        let secrets = secrets.iter().filter_map(|path| path.file_name()?.to_str());
        let secrets = secrets.map(|name| format!("{SECRETS}/{name}"));
        for name in [DATABASE, COMMUNITY].map(str::to_owned).into_iter().chain(secrets) {
            self.list(&name).map_err(at(self.files))?;
        }
        self.copy_local_files()
    }

    /// Copies what is in a coordinator's folder with any database.
    fn copy_local_files(&mut self) -> Result<(), BackupError> {
        let from = &self.source.root;
        if let Err(reason) = self.copy_file(&from.join(KEY), KEY, None)? {
            return Err(BackupError::Corrupt { path: from.join(KEY), reason });
        }
        for name in [COORDINATORS, STARTS, SITE, ACME] {
            self.copy_tree(name, &mut vec![self.root.to_owned()])?;
        }
        Ok(())
    }

    fn copy_database(&mut self, name: &str) -> Result<(), CopyError> {
        let (from, to) = (self.source.root.join(name), self.files.join(name));
        let mut pages =
            |done, total| (self.progress)(Progress { phase: Phase::Database, done, total });
        match self.source.is_live.then(|| copy_database_with_progress(&from, &to, &mut pages)) {
            None => copy_closed_database(&from, &to)?,
            Some(Err(error)) if error.is_read_only() && !self.source.is_in_use() => {
                copy_closed_database(&from, &to)?;
            }
            Some(copied) => copied?,
        }
        Ok(self.list(name)?)
    }

    /// Adds a file of the copy to the catalogue.
    fn list(&mut self, name: &str) -> io::Result<()> {
        let digest =
            blake3::Hasher::new().update_reader(File::open(self.files.join(name))?)?.finalize();
        self.snapshot.catalogue.files.insert(name.to_owned(), Digest(digest.into()));
        Ok(())
    }

    /// Copies a file or a folder, if there is one. Links are followed, except to `visited` folders.
    fn copy_tree(&mut self, name: &str, visited: &mut Vec<PathBuf>) -> Result<(), BackupError> {
        let path = self.source.root.join(name);
        if !path.is_dir() {
            if let Err(reason) = self.copy_file(&path, name, None)?
                && path.symlink_metadata().is_ok()
            {
                self.report(name, &reason);
                self.keep_previous(name)?;
            }
            return Ok(());
        }
        let real = fs::canonicalize(&path).map_err(at(&path))?;
        if visited.iter().any(|folder| folder.starts_with(&real)) || real.starts_with(self.root) {
            return Ok(());
        }
        visited.push(real);
        for entry in disk::entries(&path).map_err(at(&path))? {
            let child = entry.file_name().unwrap_or_default();
            match child.to_str() {
                Some(child) => self.copy_tree(&format!("{name}/{child}"), visited)?,
                None => {
                    self.report(&format!("{name}/{}", child.display()), "its name is not UTF-8")
                }
            }
        }
        visited.pop();
        Ok(())
    }

    /// Copies a file durably, for its owner only, and lists it. A failure to write is an error.
    fn copy_file(
        &mut self,
        from: &Path,
        name: &str,
        expected: Option<Digest>,
    ) -> Result<Result<(), Skipped>, BackupError> {
        if !from.is_file() {
            return Ok(Err("missing, or no regular file".to_owned()));
        }
        let (to, mut hasher) = (self.files.join(name), blake3::Hasher::new());
        disk::private_folder(to.parent().unwrap_or(self.files)).map_err(at(&to))?;
        let mut options = File::options();
        let file = disk::private(options.write(true).create(true).truncate(true)).open(&to);
        let mut file = file.map_err(at(&to))?;
        let read = read_pieces(from, |piece| {
            hasher.update(piece);
            file.write_all(piece).map_err(at(&to))
        })?;
        file.sync_all().map_err(at(&to))?;
        let digest = Digest(hasher.finalize().into());
        let copied = read.and_then(|()| match expected {
            Some(expected) if expected != digest => Err(format!("it does not match {CATALOGUE}")),
            Some(_) | None => Ok(()),
        });
        if copied.is_ok() {
            self.snapshot.catalogue.files.insert(name.to_owned(), digest);
        } else {
            self.snapshot.catalogue.files.remove(name);
            fs::remove_file(&to).map_err(at(&to))?;
        }
        Ok(copied)
    }

    /// Takes a file from the earlier backup, if that has it.
    fn keep_previous(&mut self, name: &str) -> Result<(), BackupError> {
        if self.files != self.root && self.root.join(name).is_file() {
            drop(self.copy_file(&self.root.join(name), name, None)?);
        }
        Ok(())
    }

    /// Refuses a database that has lost commits, or that has less than the backup it would replace.
    fn check_watermark(&mut self, store: &SqliteStore, own: Watermark) -> Result<(), BackupError> {
        if let Some(reason) = own.check(store) {
            return Err(BackupError::Corrupt { path: self.source.root.join(DATABASE), reason });
        }
        let found = Watermark::of(store).map_err(|error| BackupError::Read(error.into()))?;
        self.snapshot.catalogue.watermark = found;
        match self.previous_watermark()?.filter(|kept| found.is_behind(*kept)) {
            None => Ok(()),
            Some(kept) => Err(BackupError::Ahead {
                path: self.root.to_owned(),
                kept: kept.to_string(),
                found: found.to_string(),
            }),
        }
    }

    /// That of the earlier backup, if there is one that can be read.
    fn previous_watermark(&self) -> Result<Option<Watermark>, BackupError> {
        if self.files == self.root {
            return Ok(None);
        }
        if let Ok(Some(catalogue)) = Catalogue::read(self.root) {
            return Ok(Some(catalogue.watermark));
        }
        let folder = self.files.join("previous");
        disk::private_folder(&folder).map_err(at(&folder))?;
        let (from, copy) = (self.root.join(DATABASE), folder.join(DATABASE));
        let store =
            copy_closed_database(&from, &copy).and_then(|()| SqliteStore::open_copy(&from, &copy));
        let watermark = store.ok().and_then(|store| Watermark::of(&store).ok());
        disk::remove(&folder).map_err(at(&folder))?;
        Ok(watermark)
    }

    /// Copies the blobs that the copied database refers to.
    fn copy_blobs(
        &mut self,
        store: &SqliteStore,
        (from, to): (&Blobs, &Blobs),
    ) -> Result<(), BackupError> {
        let secrets = Secrets::existing(self.files.join(SECRETS));
        let unreadable = |error: Box<dyn std::error::Error + Send + Sync>| BackupError::Read(error);
        let jobs = listed(store).map_err(|error| unreadable(error.into()))?;
        self.copy_each(jobs.iter().map(|job| job.manifest).collect(), (from, to))?;
        let collect =
            || References::collect(store, to, &secrets).map_err(|error| unreadable(error.into()));
        let references = collect()?;
        let mut wanted =
            self.source.catalogue.as_ref().map(|it| it.blobs.clone()).unwrap_or_default();
        let held = from.digests().map_err(StorageError::from)?.into_iter().chain(to.digests()?);
        wanted.extend(held.filter(|blob| references.may_need(blob)));
        self.copy_each(wanted, (from, to))?;
        check_listed(to)?;
        for damage in collect()?.damage {
            let name = damage.file().display().to_string();
            self.snapshot.problems.insert(name, damage.to_string());
            if let Lost::Secret { manifest, .. } = damage.lost {
                self.keep_previous(&format!("{SECRETS}/{manifest}"))?;
            }
        }
        self.snapshot.copied.blobs = self.snapshot.catalogue.blobs.len() as u64;
        Ok(())
    }

    fn copy_each(
        &mut self,
        wanted: BTreeSet<Digest>,
        (from, to): (&Blobs, &Blobs),
    ) -> Result<(), BackupError> {
        let copied = &self.snapshot.catalogue.blobs;
        let wanted: Vec<Digest> = wanted.into_iter().filter(|it| !copied.contains(it)).collect();
        let mut progress = Progress { phase: Phase::Blobs, done: 0, total: wanted.len() as u64 };
        let copy = |blob: &Digest| copy_blob(from, to, blob);
        concurrently(&wanted, to.transfers_with(from), copy, |blob, outcome| {
            (self.progress)(progress);
            progress.done += 1;
            match outcome {
                Ok(Some(fresh_bytes)) => self.snapshot.copied.fresh_bytes += fresh_bytes,
                Ok(None) => {
                    let problem = "damaged or missing in the source; the backup's is intact";
                    self.report(&blob_name(blob), problem);
                }
                Err(error) if error.is_loss() => {
                    self.report(&blob_name(blob), &format!("not copied: {}", loss(&error)));
                    return Ok(());
                }
                Err(error @ BlobError::Bucket(_)) => return Err(StorageError::from(error).into()),
                Err(error) => return Err(error.into()),
            }
            self.snapshot.catalogue.blobs.insert(*blob);
            Ok(())
        })
    }

    fn report(&mut self, name: &str, problem: &str) {
        self.snapshot.problems.insert(name.to_owned(), format!("{name}: {problem}"));
    }
}

/// The copied database keeps its format, so that the release that wrote it can open it. An older
/// one is read through a migrated second copy.
fn open_database(source: &Path, copy: &Path, scratch: &Path) -> Result<SqliteStore, CopyError> {
    if SqliteStore::is_current(copy)? {
        return Ok(SqliteStore::open_reader(copy)?);
    }
    fs::copy(copy, scratch)?;
    SqliteStore::open_copy(&source.join(DATABASE), scratch)
}

/// Copies a blob unless the target has it intact. Returns the bytes copied, or `None` if only the
/// target has it.
fn copy_blob(from: &Blobs, to: &Blobs, blob: &Digest) -> Result<Option<u64>, BlobError> {
    match to.verify(blob) {
        Ok(bytes) => Ok((from.size(blob)? == Some(bytes)).then_some(0)),
        Err(error) if error.is_loss() => to.copy_from(from, blob).map(Some),
        Err(error) => Err(error),
    }
}

fn loss(error: &BlobError) -> String {
    match error {
        BlobError::Unreadable(_, error) => advice::file(error).to_string(),
        BlobError::Damaged(_) => "it has the wrong digest".to_owned(),
        _ => "it is missing".to_owned(),
    }
}

fn blob_name(blob: &Digest) -> String {
    Path::new(BLOBS).join(relative_path(blob)).display().to_string()
}

/// Passes a file to `write` in pieces. A failure to read skips the file.
fn read_pieces(
    from: &Path,
    mut write: impl FnMut(&[u8]) -> Result<(), BackupError>,
) -> Result<Result<(), Skipped>, BackupError> {
    let skipped = |error: io::Error| Ok(Err(advice::file(&error).to_string()));
    let file = match File::open(from) {
        Ok(file) => file,
        Err(error) => return skipped(error),
    };
    let mut piece = Vec::new();
    loop {
        piece.clear();
        match (&file).take(PIECE_BYTES as u64).read_to_end(&mut piece) {
            Ok(0) => return Ok(Ok(())),
            Ok(_) => write(&piece)?,
            Err(error) => return skipped(error),
        }
    }
}
