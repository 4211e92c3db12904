//! An on-disk cache of validated modules. Preparing a large module, such as an interpreter with its
//! libraries, takes seconds.

use std::path::{Path, PathBuf};
use std::{fs, io};

use manyhands_prepare::{Kind, Report};
use serde::{Deserialize, Serialize};

/// Smaller modules are prepared too quickly to be worth caching.
const CACHED_BYTES_MIN: usize = 4 << 20;

/// When there are more entries, the oldest are deleted.
const ENTRIES_MAX: usize = 8;

/// An entry is the report's length (little-endian), the report as JSON, and the module.
const LENGTH_BYTES: usize = 4;

/// The serialised form of a [`Report`].
#[derive(Serialize, Deserialize)]
struct StoredReport {
    has_steps: bool,
    warms: bool, // has a warm-up phase
    profile_min: u32,
    given_bytes: usize,
    functions: u32,
    imports: Vec<String>,
    memory_bytes_min: u64,
    memory_bytes_max: Option<u64>,
    mutable_globals: u32,
    nan_points: u32,
    loops: u32,
    loops_settled: u32,
    prepared_bytes: usize,
}

/// The path of a module's cache entry, which may not exist yet.
#[derive(Debug)]
pub(super) struct CacheEntry(PathBuf);

impl CacheEntry {
    /// Returns `None` if the module is small, or the user has no cache folder.
    pub(super) fn for_module(module: impl io::Read) -> Option<Self> {
        Self::in_folder(&manyhands_os::user_cache::folder("programs")?, module)
    }

    /// The entry for another form of `module`, such as the resumable one.
    pub(super) fn for_form(form: &str, module: &[u8]) -> Option<Self> {
        Self::for_module(io::Read::chain(format!("{form}\0").as_bytes(), module))
    }

    fn in_folder(folder: &Path, module: impl io::Read) -> Option<Self> {
        let mut hasher = blake3::Hasher::new_derive_key("manyhands known program v1");
        hasher.update(env!("CARGO_PKG_VERSION").as_bytes()).update(&[0]);
        hasher.update_reader(module).ok()?;
        (hasher.count() >= CACHED_BYTES_MIN as u64)
            .then(|| Self(folder.join(hasher.finalize().to_hex().as_str())))
    }

    /// Reads the cached module and its preparation report.
    pub(super) fn get(&self) -> Option<(Vec<u8>, Report)> {
        let mut bytes = fs::read(&self.0).ok()?;
        let (length, rest) = bytes.split_first_chunk::<LENGTH_BYTES>()?;
        let (report, module) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
        let report = serde_json::from_slice::<StoredReport>(report).ok()?;
        bytes.drain(..bytes.len() - module.len());
        Some((bytes, report.into()))
    }

    /// Writes the entry. Errors such as a full disk are ignored, as they only cause a cache miss.
    pub(super) fn put(&self, module: &[u8], report: &Report) {
        drop(self.0.parent().map(|folder| write(folder, &self.0, module, report)));
    }
}

fn write(folder: &Path, path: &Path, module: &[u8], report: &Report) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    let report = serde_json::to_vec(&StoredReport::from(report))?;
    let length = u32::try_from(report.len()).map_err(io::Error::other)?;
    let temporary = tempfile::NamedTempFile::new_in(folder)?;
    fs::write(temporary.path(), [&length.to_le_bytes(), &report[..], module].concat())?;
    manyhands_os::disk::persist(temporary.into_temp_path(), path)?;
    let mut entries = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        entries.push((entry.metadata()?.modified()?, entry.path()));
    }
    entries.sort();
    let surplus = entries.len().saturating_sub(ENTRIES_MAX);
    entries[..surplus].iter().try_for_each(|(_, path)| fs::remove_file(path))
}

impl From<&Report> for StoredReport {
    fn from(report: &Report) -> Self {
        Self {
            has_steps: report.kind == Kind::Step,
            warms: report.warms,
            profile_min: report.profile_min,
            given_bytes: report.given_bytes,
            functions: report.functions,
            imports: report.imports.clone(),
            memory_bytes_min: report.memory_bytes_min,
            memory_bytes_max: report.memory_bytes_max,
            mutable_globals: report.mutable_globals,
            nan_points: report.nan_points,
            loops: report.loops,
            loops_settled: report.loops_settled,
            prepared_bytes: report.prepared_bytes,
        }
    }
}

impl From<StoredReport> for Report {
    fn from(stored: StoredReport) -> Self {
        Self {
            kind: if stored.has_steps { Kind::Step } else { Kind::Command },
            warms: stored.warms,
            profile_min: stored.profile_min,
            given_bytes: stored.given_bytes,
            functions: stored.functions,
            imports: stored.imports,
            memory_bytes_min: stored.memory_bytes_min,
            memory_bytes_max: stored.memory_bytes_max,
            mutable_globals: stored.mutable_globals,
            nan_points: stored.nan_points,
            loops: stored.loops,
            loops_settled: stored.loops_settled,
            prepared_bytes: stored.prepared_bytes,
        }
    }
}

#[cfg(test)]
mod tests {
    use manyhands_prepare::prepare;

    use super::*;

    /// A module with a data segment of `bytes` copies of `fill`.
    fn program(bytes: usize, fill: char) -> Vec<u8> {
        let data = fill.to_string().repeat(bytes);
        let wat = format!(
            r#"(module (memory (export "memory") 100)
                (data (i32.const 0) "{data}") (func (export "_start")))"#
        );
        wat::parse_str(wat).unwrap()
    }

    #[test]
    fn only_large_programs_are_cached() {
        let folder = tempfile::tempdir().unwrap();
        let entry_for = |module: &[u8]| CacheEntry::in_folder(folder.path(), module);
        let large = program(CACHED_BYTES_MIN, 'a');
        let small = program(10, 'a');
        let report = prepare(&small).unwrap().report;
        let entry = entry_for(&large).unwrap();
        assert!(entry.get().is_none());
        entry.put(b"module", &report);
        assert_eq!(entry.get(), Some((b"module".to_vec(), report)));
        assert!(entry_for(&program(CACHED_BYTES_MIN, 'b')).unwrap().get().is_none());
        assert!(entry_for(&small).is_none());
    }
}
