//! Remembers from which file each job was submitted, so that printed commands can name it.

use std::fs;
use std::path::{Path, PathBuf};

use manyhands::workflow;
use manyhands_os::internal::for_user;
use manyhands_os::{disk, user_cache};
use manyhands_proto::v1;

/// When there are more entries, the oldest are dropped.
const ENTRIES_MAX: usize = 1_000;

/// A job's number and time of submission, which tell it from those of other grids.
type Key = (u64, u64);

/// Records the file of a job and of its stages. An error only leaves the name unknown.
pub(crate) fn put(job: &v1::Job, file: &Path) -> Option<()> {
    let (file, path) = (std::path::absolute(file).ok()?, path()?);
    let keys: Vec<Key> = workflow::stages(job).chain([job]).map(key).collect();
    let others = entries().into_iter().flatten().filter(|(it, _)| !keys.contains(it));
    let entries = keys.iter().map(|it| (*it, file.clone())).chain(others).take(ENTRIES_MAX);
    fs::create_dir_all(path.parent()?).ok()?;
    disk::replace(&path, &serde_json::to_vec(&entries.collect::<Vec<_>>()).ok()?).ok()
}

/// The job's file, if it was submitted here and still exists.
pub(crate) fn get(job: &v1::Job) -> Option<PathBuf> {
    let entry = entries()?.into_iter().find(|(it, _)| *it == key(job));
    entry.map(|(_, file)| file).filter(|file| file.is_file())
}

/// A job file as a word of a command that is run in the current folder.
pub(crate) fn word(file: Option<&Path>) -> String {
    let Some(file) = file else { return "JOB.toml".to_owned() };
    let folder = std::env::current_dir().unwrap_or_default();
    for_user(file.strip_prefix(folder).unwrap_or(file).display())
}

fn key(job: &v1::Job) -> Key {
    (job.id, job.submitted_at_ms)
}

fn path() -> Option<PathBuf> {
    Some(user_cache::folder("jobs")?.join("files.json"))
}

/// The newest first.
fn entries() -> Option<Vec<(Key, PathBuf)>> {
    serde_json::from_slice(&fs::read(path()?).ok()?).ok()
}
