//! Prepares modules and caches the results, since preparing a large module takes longer than many
//! jobs.

use std::collections::BTreeMap;
use std::env;
use std::fs::File;
use std::io::{self, Read as _, Take};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::limits::MODULE_BYTES_MAX;
use manyhands_core::job::manifest::AppVersion;
use manyhands_core::job::requirement::Kind;
use manyhands_prepare::{Kind as ModuleKind, Report};
use manyhands_sandbox::internal::caches::entry_name;
use manyhands_sandbox::sealed;

use super::error::JobError;
use crate::agent::source::BlobSource;
use crate::cache::{Pin, blocking};

/// Capacity of [`PreparedModules`].
const MODULES_MAX: usize = 64;

/// Modules of at least this size are also cached on disk. Smaller ones take under a second.
const DISK_CACHE_BYTES_MIN: u64 = 8 << 20;

/// The digest and properties of a prepared module.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Prepared {
    pub(super) digest: Digest,
    pub(super) kind: ModuleKind,
    pub(super) profile_min: u32,
    pub(super) warms: bool, // has a warm-up phase
}

/// Prepared modules of earlier jobs, by the digest of the original module.
#[derive(Clone, Debug, Default)]
pub(in crate::agent) struct PreparedModules(BTreeMap<Digest, Prepared>);

impl PreparedModules {
    pub(super) fn contains(&self, original: &Digest) -> bool {
        self.0.contains_key(original)
    }

    pub(super) fn insert(&mut self, original: Digest, prepared: Prepared) {
        if self.0.len() >= MODULES_MAX {
            self.0.clear();
        }
        self.0.insert(original, prepared);
    }
}

/// Returns the prepared form of a job's module, cached under its own digest. It is always derived
/// locally from the module that the manifest names, and never downloaded.
pub(super) async fn prepare(
    blobs: &BlobSource,
    modules: &PreparedModules,
    folder: &Path,
    app: &AppVersion,
) -> Result<(Prepared, Pin), JobError> {
    if app.module_bytes > MODULE_BYTES_MAX {
        return Err(JobError::ModuleBytes(app.module_bytes));
    }
    if let Some(prepared) = modules.0.get(&app.module)
        && let Some(pin) = blobs.cache.get(prepared.digest).await?
    {
        prepared.check(app)?;
        return Ok((*prepared, pin));
    }
    let (folder, original) = (folder.to_owned(), app.module);
    let entry = match app.module_bytes {
        DISK_CACHE_BYTES_MIN.. => blocking(move || entry_path(&folder, original)).await.ok(),
        _ => None,
    };
    if let Some(path) = entry.clone()
        && let Some((prepared, module)) = blocking(move || open_entry(&path)).await
    {
        prepared.check(app)?;
        if let Some(pin) = blobs.cache.get(prepared.digest).await? {
            return Ok((prepared, pin));
        }
        if let Some(bytes) = blocking(move || read_module(module, prepared.digest)).await {
            return Ok((prepared, blobs.cache.put(bytes).await?));
        }
    }
    let module = blobs.obtain(app.module, app.module_bytes).await?.read().await?;
    let output = blocking(move || manyhands_prepare::prepare(&module)).await?;
    let Report { kind, profile_min, warms, .. } = output.report;
    let prepared = Prepared { digest: Digest(output.digest), kind, profile_min, warms };
    prepared.check(app)?;
    let bytes = Bytes::from(output.bytes);
    if let Some(path) = entry
        && let Ok(_space) = blobs.cache.disk().reserve(bytes.len() as u64)
    {
        let content = bytes.clone();
        if let Err(error) = blocking(move || write_entry(&path, &prepared, &content)).await {
            tracing::debug!(%error, "cannot save a job's program in the disk cache");
        }
    }
    Ok((prepared, blobs.cache.put(bytes).await?))
}

impl Prepared {
    /// Checks the module against the profile and kind that the manifest declares.
    fn check(&self, app: &AppVersion) -> Result<(), JobError> {
        let (declared, needed) = (app.profile, self.profile_min);
        if needed > declared {
            return Err(JobError::Profile { declared, needed });
        }
        match (app.kind, self.kind) {
            (Kind::Command, ModuleKind::Command) | (Kind::Step, ModuleKind::Step) => Ok(()),
            (declared, actual) => Err(JobError::Kind { declared, actual }),
        }
    }
}

/// The path of a module's disk cache entry. It depends on this executable's hash, because another
/// build may prepare the module differently.
fn entry_path(folder: &Path, original: Digest) -> io::Result<PathBuf> {
    let mut hasher = blake3::Hasher::new_derive_key("manyhands prepared module v1");
    hasher.update(original.as_bytes()).update_reader(File::open(env::current_exe()?)?)?;
    Ok(folder.join(format!("{}.prepared", entry_name(original.as_bytes(), &hasher))))
}

/// Size of an entry's header: two flags (step program, warms up), the profile and the digest. The
/// header is followed by its own hash, so it can be verified without reading the module.
const HEADER_BYTES: usize = 1 + 1 + 4 + 32;

fn write_entry(path: &Path, prepared: &Prepared, bytes: &[u8]) -> io::Result<()> {
    let Prepared { digest, kind, profile_min, warms } = prepared;
    let is_step = *kind == ModuleKind::Step;
    let flags = [u8::from(is_step), u8::from(*warms)];
    let header = [&flags[..], &profile_min.to_le_bytes(), digest.as_bytes()].concat();
    sealed::write(path, &[&header, Digest::of(&header).as_bytes(), bytes])
}

/// Returns an entry's header and a reader for its module. A corrupt file counts as missing.
fn open_entry(path: &Path) -> Option<(Prepared, Take<File>)> {
    let file = File::open(path).ok()?;
    let content_bytes = file.metadata().ok()?.len().checked_sub(sealed::HASH_BYTES as u64)?;
    let (mut content, mut header, mut hash) =
        (file.take(content_bytes), [0; HEADER_BYTES], [0; 32]);
    content.read_exact(&mut header).and_then(|()| content.read_exact(&mut hash)).ok()?;
    if Digest::of(&header) != Digest(hash) {
        return None;
    }
    let [is_step, warms, rest @ ..] = &header;
    let (profile_min, digest) = rest.split_first_chunk()?;
    let prepared = Prepared {
        digest: Digest(digest.try_into().ok()?),
        kind: if *is_step == 1 { ModuleKind::Step } else { ModuleKind::Command },
        profile_min: u32::from_le_bytes(*profile_min),
        warms: *warms == 1,
    };
    Some((prepared, content))
}

fn read_module(mut module: Take<File>, digest: Digest) -> Option<Bytes> {
    let mut bytes = Vec::new();
    module.read_to_end(&mut bytes).ok()?;
    (Digest::of(&bytes) == digest).then(|| bytes.into())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn disk_cache_entry_round_trips_and_detects_corruption() {
        let folder = tempfile::tempdir().unwrap();
        let path = entry_path(folder.path(), Digest([1; 32])).unwrap();
        let load = |path| {
            open_entry(path).and_then(|(it, module)| Some((it, read_module(module, it.digest)?)))
        };
        assert_eq!(load(&path), None);
        let module = Bytes::from_static(b"\0asm module bytes");
        let prepared = Prepared {
            digest: Digest::of(&module),
            kind: ModuleKind::Step,
            profile_min: 3,
            warms: true,
        };
        write_entry(&path, &prepared, &module).unwrap();
        assert_eq!(load(&path), Some((prepared, module)));

        let mut bytes = fs::read(&path).unwrap();
        for offset in 0..bytes.len() - sealed::HASH_BYTES {
            bytes[offset] ^= 1;
            fs::write(&path, &bytes).unwrap();
            assert_eq!(load(&path), None, "byte {offset}");
            bytes[offset] ^= 1;
        }
        fs::write(&path, &bytes[..7]).unwrap();
        assert_eq!(load(&path), None);
    }
}
