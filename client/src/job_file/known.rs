//! What preparing a large program told, kept for the next job with it: an interpreter with its libraries takes seconds each time.

use std::path::{Path, PathBuf};
use std::{fs, io};

use manyhands_prepare::{Kind, Report};
use serde::{Deserialize, Serialize};

/// Smaller programs are prepared sooner than anybody notices.
const LARGE: usize = 4 << 20;

/// Programs that are remembered, the ones used last.
const KNOWN_MAX: usize = 8;

/// How many bytes say how long the report is.
const LENGTH: usize = 4;

/// A [`Report`] as it is written.
#[derive(Serialize, Deserialize)]
struct Written {
    has_steps: bool,
    warms: bool,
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

/// Where a program is remembered.
#[derive(Debug)]
pub(super) struct Known(PathBuf);

impl Known {
    /// The place of `given`; `None` if it is prepared soon enough, or the user has no folder for such things.
    pub(super) fn of(given: impl io::Read) -> Option<Self> {
        Self::within(&crate::cached::folder("programs")?, given)
    }

    /// The place of the resumable form of `given`.
    pub(super) fn resumable(given: &[u8]) -> Option<Self> {
        Self::of(io::Read::chain(b"resumable\0".as_slice(), given))
    }

    fn within(folder: &Path, given: impl io::Read) -> Option<Self> {
        let mut hasher = blake3::Hasher::new_derive_key("manyhands known program v1");
        hasher
            .update(env!("CARGO_PKG_VERSION").as_bytes())
            .update(&[0])
            .update_reader(given)
            .ok()?;
        (hasher.count() >= LARGE as u64)
            .then(|| Self(folder.join(hasher.finalize().to_hex().as_str())))
    }

    /// The module that became of it, and what was seen on the way.
    pub(super) fn get(&self) -> Option<(Vec<u8>, Report)> {
        let mut kept = fs::read(&self.0).ok()?;
        let (length, rest) = kept.split_first_chunk::<LENGTH>()?;
        let (report, module) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
        let report = serde_json::from_slice::<Written>(report).ok()?;
        kept.drain(..kept.len() - module.len());
        Some((kept, report.into()))
    }

    /// Remembers it. On a full disk, it is prepared again the next time.
    pub(super) fn put(&self, module: &[u8], report: &Report) {
        drop(self.0.parent().map(|folder| write(folder, &self.0, module, report)));
    }
}

fn write(folder: &Path, path: &Path, module: &[u8], report: &Report) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    let report = serde_json::to_vec(&Written::from(report))?;
    let length = u32::try_from(report.len()).map_err(io::Error::other)?;
    let aside = tempfile::NamedTempFile::new_in(folder)?;
    fs::write(aside.path(), [&length.to_le_bytes(), &report[..], module].concat())?;
    manyhands_os::disk::persist(aside.into_temp_path(), path)?;
    let mut all = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        all.push((entry.metadata()?.modified()?, entry.path()));
    }
    all.sort();
    let surplus = all.len().saturating_sub(KNOWN_MAX);
    all[..surplus].iter().try_for_each(|(_, path)| fs::remove_file(path))
}

impl From<&Report> for Written {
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

impl From<Written> for Report {
    fn from(written: Written) -> Self {
        Self {
            kind: if written.has_steps { Kind::Step } else { Kind::Command },
            warms: written.warms,
            profile_min: written.profile_min,
            given_bytes: written.given_bytes,
            functions: written.functions,
            imports: written.imports,
            memory_bytes_min: written.memory_bytes_min,
            memory_bytes_max: written.memory_bytes_max,
            mutable_globals: written.mutable_globals,
            nan_points: written.nan_points,
            loops: written.loops,
            loops_settled: written.loops_settled,
            prepared_bytes: written.prepared_bytes,
        }
    }
}

#[cfg(test)]
mod tests {
    use manyhands_prepare::prepare;

    use super::*;

    /// A program with a constant of so many bytes, all of them `fill`.
    fn program(bytes: usize, fill: char) -> Vec<u8> {
        let data = fill.to_string().repeat(bytes);
        let wat = format!(
            r#"(module (memory (export "memory") 100) (data (i32.const 0) "{data}") (func (export "_start")))"#
        );
        wat::parse_str(wat).unwrap()
    }

    #[test]
    fn a_large_program_is_remembered_and_a_small_one_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let of = |given: &[u8]| Known::within(folder.path(), given);
        let (large, small) = (program(LARGE, 'a'), program(10, 'a'));
        let report = prepare(&small).unwrap().report;
        let known = of(&large).unwrap();
        assert!(known.get().is_none());
        known.put(b"module", &report);
        assert_eq!(known.get(), Some((b"module".to_vec(), report)));
        assert!(of(&program(LARGE, 'b')).unwrap().get().is_none());
        assert!(of(&small).is_none());
    }
}
