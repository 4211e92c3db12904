//! Copies a consistent snapshot of a data folder or a backup, and verifies every file.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use manyhands_core::base::digest::Digest;
use manyhands_os::{advice, disk};
use manyhands_store::{CopyError, SqliteStore, copy_closed_database, copy_database_with_progress};

use super::catalogue::{CATALOGUE, Catalogue};
use super::commit::sync_tree;
use super::folders::Source;
use super::layout::FOLDERS;
use super::outcome::{BackupError, Copied, file_error};
use crate::maintenance::progress::{OnProgress, Phase, Progress};
use crate::storage::StorageError;
use crate::storage::blobs::{BlobError, Blobs, relative_path, run_parallel};
use crate::storage::damage::Lost;
use crate::storage::folder::{
    ACME, BLOBS, COMMUNITY, COORDINATORS, DATABASE, KEY, SECRETS, SITE, STARTS, had_site,
};
use crate::storage::references::{References, all_jobs};
use crate::storage::secrets::Secrets;
use crate::storage::target::check_copied;
use crate::storage::watermark::Watermark;

const CHUNK_BYTES: usize = 1 << 20;

/// The migrated copy of a database in an older format.
const SCRATCH: &str = "coordinator.db.new";

/// A copy that has been written to disk.
#[derive(Debug, Default)]
pub(super) struct Snapshot {
    pub(super) catalogue: Catalogue,
    copied: Copied,
    /// A line for each damaged or missing file, by its name.
    problems: BTreeMap<String, String>,
}

impl Snapshot {
    /// Copies the blobs to the store that `open_blobs` returns, and all other files to `files`. If
    /// `files` differs from `root`, then `root` is an earlier backup, whose files replace any that
    /// are damaged in the source.
    pub(super) fn take(
        source: &Source,
        files: &Path,
        root: &Path,
        open_blobs: impl FnOnce(&Blobs) -> Result<Blobs, BackupError>,
        progress: OnProgress<'_>,
    ) -> Result<Self, BackupError> {
        disk::private_folder(files).map_err(file_error(files))?;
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
        copier.snapshot.problems.extend(staleness.map(|problem| (DATABASE.to_owned(), problem)));
        copier.copy_blobs(&store, &from, &open_blobs(&from)?)?;
        store.close().map_err(|error| BackupError::Read(error.into()))?;
        disk::remove(&scratch).map_err(file_error(&scratch))?;
        let mut folders = FOLDERS.iter().map(|name| files.join(name));
        folders.try_for_each(|folder| sync_tree(&folder)).map_err(file_error(files))?;
        [files, root].into_iter().try_for_each(disk::sync_folder).map_err(file_error(root))?;
        let database = files.join(DATABASE);
        copier.snapshot.copied.database_bytes =
            fs::metadata(&database).map_err(file_error(&database))?.len();
        Ok(copier.snapshot)
    }

    /// Opens the blob folder of a backup or of a restored data folder.
    pub(super) fn open_blobs(root: &Path) -> Result<Blobs, BackupError> {
        Ok(Blobs::open(&root.join(BLOBS), u64::MAX, Duration::ZERO)?)
    }

    pub(super) fn outcome(self) -> Result<Copied, BackupError> {
        Self::to_result(self.copied, self.problems.into_values().collect())
    }

    pub(super) fn to_result(copied: Copied, problems: Vec<String>) -> Result<Copied, BackupError> {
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
type SkipReason = String;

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
            self.report(CATALOGUE, "missing, so only job data and databases were verified");
        }
        // Copied first, so that it mentions no job or volunteer that the main database lacks.
        if (from.join(COMMUNITY).exists() || had_site(from))
            && let Err(error) = self.copy_database(COMMUNITY)
        {
            disk::remove(&self.files.join(COMMUNITY)).map_err(file_error(self.files))?;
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
        let secrets = disk::entries(&self.files.join(SECRETS)).map_err(file_error(self.files))?;
        let secrets = secrets.iter().filter_map(|path| path.file_name()?.to_str());
        let secrets = secrets.map(|name| format!("{SECRETS}/{name}"));
        for name in [DATABASE, COMMUNITY].map(str::to_owned).into_iter().chain(secrets) {
            self.add_to_catalogue(&name).map_err(file_error(self.files))?;
        }
        self.copy_local_files()
    }

    /// Copies the files that a data folder has with either database.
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
        Ok(self.add_to_catalogue(name)?)
    }

    /// Adds a file of the copy to the catalogue.
    fn add_to_catalogue(&mut self, name: &str) -> io::Result<()> {
        let digest =
            blake3::Hasher::new().update_reader(File::open(self.files.join(name))?)?.finalize();
        self.snapshot.catalogue.files.insert(name.to_owned(), Digest(digest.into()));
        Ok(())
    }

    /// Copies a file or folder, if it exists. Links are followed, except to `visited` folders.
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
        let real = fs::canonicalize(&path).map_err(file_error(&path))?;
        if visited.iter().any(|folder| folder.starts_with(&real)) || real.starts_with(self.root) {
            return Ok(());
        }
        visited.push(real);
        for entry in disk::entries(&path).map_err(file_error(&path))? {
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

    /// Copies a file durably and privately, and adds it to the catalogue. The outer error is a
    /// failure to write; the inner one means that the source file was skipped.
    fn copy_file(
        &mut self,
        from: &Path,
        name: &str,
        expected: Option<Digest>,
    ) -> Result<Result<(), SkipReason>, BackupError> {
        if !from.is_file() {
            return Ok(Err("missing, or not a regular file".to_owned()));
        }
        let (to, mut hasher) = (self.files.join(name), blake3::Hasher::new());
        disk::private_folder(to.parent().unwrap_or(self.files)).map_err(file_error(&to))?;
        let mut options = File::options();
        let file = disk::private(options.write(true).create(true).truncate(true)).open(&to);
        let mut file = file.map_err(file_error(&to))?;
        let read = read_chunks(from, |chunk| {
            hasher.update(chunk);
            file.write_all(chunk).map_err(file_error(&to))
        })?;
        file.sync_all().map_err(file_error(&to))?;
        let digest = Digest(hasher.finalize().into());
        let copied = read.and_then(|()| match expected {
            Some(expected) if expected != digest => {
                Err(format!("it is damaged: its checksum differs from the one in {CATALOGUE}"))
            }
            Some(_) | None => Ok(()),
        });
        if copied.is_ok() {
            self.snapshot.catalogue.files.insert(name.to_owned(), digest);
        } else {
            self.snapshot.catalogue.files.remove(name);
            fs::remove_file(&to).map_err(file_error(&to))?;
        }
        Ok(copied)
    }

    /// Reuses a file from the earlier backup, if it has one.
    fn keep_previous(&mut self, name: &str) -> Result<(), BackupError> {
        if self.files != self.root && self.root.join(name).is_file() {
            drop(self.copy_file(&self.root.join(name), name, None)?);
        }
        Ok(())
    }

    /// Refuses a database that has lost commits, or that is behind the backup it would replace.
    fn check_watermark(
        &mut self,
        store: &SqliteStore,
        recorded: Watermark,
    ) -> Result<(), BackupError> {
        if let Some(reason) = recorded.check(store) {
            return Err(BackupError::Corrupt { path: self.source.root.join(DATABASE), reason });
        }
        let current = Watermark::of(store).map_err(|error| BackupError::Read(error.into()))?;
        self.snapshot.catalogue.watermark = current;
        let Some(previous) = self.previous_watermark()?.filter(|old| current.is_behind(*old))
        else {
            return Ok(());
        };
        let path = self.root.to_owned();
        // The existing backup is ahead of its source.
        Err(BackupError::Ahead { path, kept: previous.to_string(), found: current.to_string() })
    }

    /// The earlier backup's watermark, if it is readable.
    fn previous_watermark(&self) -> Result<Option<Watermark>, BackupError> {
        if self.files == self.root {
            return Ok(None);
        }
        if let Ok(Some(catalogue)) = Catalogue::read(self.root) {
            return Ok(Some(catalogue.watermark));
        }
        let folder = self.files.join("previous");
        disk::private_folder(&folder).map_err(file_error(&folder))?;
        let (from, copy) = (self.root.join(DATABASE), folder.join(DATABASE));
        let store =
            copy_closed_database(&from, &copy).and_then(|()| SqliteStore::open_copy(&from, &copy));
        let watermark = store.ok().and_then(|store| Watermark::of(&store).ok());
        disk::remove(&folder).map_err(file_error(&folder))?;
        Ok(watermark)
    }

    /// Copies the blobs that the copied database refers to.
    fn copy_blobs(
        &mut self,
        store: &SqliteStore,
        from: &Blobs,
        to: &Blobs,
    ) -> Result<(), BackupError> {
        let secrets = Secrets::existing(self.files.join(SECRETS));
        let unreadable = |error: Box<dyn std::error::Error + Send + Sync>| BackupError::Read(error);
        let jobs = all_jobs(store).map_err(|error| unreadable(error.into()))?;
        self.copy_each(jobs.iter().map(|job| job.manifest).collect(), from, to)?;
        let collect =
            || References::collect(store, to, &secrets).map_err(|error| unreadable(error.into()));
        let references = collect()?;
        let catalogue = self.source.catalogue.as_ref();
        let mut needed = catalogue.map(|catalogue| catalogue.blobs.clone()).unwrap_or_default();
        let available =
            from.digests().map_err(StorageError::from)?.into_iter().chain(to.digests()?);
        needed.extend(available.filter(|blob| references.may_need(blob)));
        self.copy_each(needed, from, to)?;
        check_copied(to)?;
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
        needed: BTreeSet<Digest>,
        from: &Blobs,
        to: &Blobs,
    ) -> Result<(), BackupError> {
        let copied = &self.snapshot.catalogue.blobs;
        let needed: Vec<Digest> =
            needed.into_iter().filter(|blob| !copied.contains(blob)).collect();
        let mut progress = Progress { phase: Phase::Blobs, done: 0, total: needed.len() as u64 };
        let copy = |blob: &Digest| copy_blob(from, to, blob);
        run_parallel(&needed, to.transfers_with(from), copy, |blob, outcome| {
            (self.progress)(progress);
            progress.done += 1;
            match outcome {
                Ok(Some(fresh_bytes)) => self.snapshot.copied.fresh_bytes += fresh_bytes,
                Ok(None) => {
                    let problem = "damaged or missing in the source; the backup's copy is intact";
                    self.report(&blob_name(blob), problem);
                }
                Err(error) if error.is_loss() => {
                    self.report(
                        &blob_name(blob),
                        &format!("not copied: {}", describe_loss(&error)),
                    );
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
/// format is read through a second, migrated copy.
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

fn describe_loss(error: &BlobError) -> String {
    match error {
        BlobError::Unreadable(_, error) => advice::file(error).to_string(),
        BlobError::Damaged(_) => "the file is damaged".to_owned(),
        _ => "the file is missing".to_owned(),
    }
}

fn blob_name(blob: &Digest) -> String {
    Path::new(BLOBS).join(relative_path(blob)).display().to_string()
}

/// Passes a file to `write` in pieces. A failure to read skips the file.
fn read_chunks(
    from: &Path,
    mut write: impl FnMut(&[u8]) -> Result<(), BackupError>,
) -> Result<Result<(), SkipReason>, BackupError> {
    let skipped = |error: io::Error| Ok(Err(advice::file(&error).to_string()));
    let file = match File::open(from) {
        Ok(file) => file,
        Err(error) => return skipped(error),
    };
    let mut chunk = Vec::new();
    loop {
        chunk.clear();
        match (&file).take(CHUNK_BYTES as u64).read_to_end(&mut chunk) {
            Ok(0) => return Ok(Ok(())),
            Ok(_) => write(&chunk)?,
            Err(error) => return skipped(error),
        }
    }
}
