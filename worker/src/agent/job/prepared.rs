//! Modules in the form that slots compile, and what is remembered of them: preparing a large one takes longer than many jobs.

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
use manyhands_prepare::{Kind as Found, Report};

use super::JobError;
use super::program::{Program, Toolchain};
use crate::agent::inputs::BlobSource;
use crate::cache::{Pin, blocking};
use crate::sandbox::sealed;

/// Modules of which it is remembered what they became.
const KNOWN_MAX: usize = 64;

/// From this size on, a prepared module is kept for later workers, too. Smaller ones take less than a second.
const KEPT_BYTES_MIN: u64 = 8 << 20;

/// What a module became.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Prepared {
    pub(super) digest: Digest,
    pub(super) kind: Found,
    pub(super) profile_min: u32,
    pub(super) warms: bool,
}

/// What the modules of earlier jobs became, by their digests.
#[derive(Clone, Debug, Default)]
pub(in crate::agent) struct PreparedModules(BTreeMap<Digest, Prepared>);

impl PreparedModules {
    /// Remembers the program of a job.
    pub(in crate::agent) fn insert(&mut self, program: &Program) {
        if self.0.len() >= KNOWN_MAX {
            self.0.clear();
        }
        self.0.insert(program.given, program.prepared);
    }
}

/// The module in the form that slots compile. It is made from the bytes that the manifest names, never by somebody else, and
/// its own digest names it in the cache.
pub(super) async fn prepare(
    blobs: &BlobSource,
    toolchain: &Toolchain,
    app: &AppVersion,
) -> Result<(Prepared, Pin), JobError> {
    if app.module_bytes > MODULE_BYTES_MAX {
        return Err(JobError::ModuleBytes(app.module_bytes));
    }
    if let Some(prepared) = toolchain.prepared.0.get(&app.module)
        && let Some(pin) = blobs.cache().get(prepared.digest).await?
    {
        prepared.check(app)?;
        return Ok((*prepared, pin));
    }
    let (folder, given) = (toolchain.folder.clone(), app.module);
    let place = match app.module_bytes {
        KEPT_BYTES_MIN.. => blocking(move || place(&folder, given)).await.ok(),
        _ => None,
    };
    if let Some(path) = place.clone()
        && let Some((prepared, module)) = blocking(move || open(&path)).await
    {
        prepared.check(app)?;
        if let Some(pin) = blobs.cache().get(prepared.digest).await? {
            return Ok((prepared, pin));
        }
        if let Some(bytes) = blocking(move || read(module, prepared.digest)).await {
            return Ok((prepared, blobs.cache().put(bytes).await?));
        }
    }
    let module = blobs.obtain(app.module, app.module_bytes).await?.read().await?;
    let made = blocking(move || manyhands_prepare::prepare(&module)).await?;
    let Report { kind, profile_min, warms, .. } = made.report;
    let prepared = Prepared { digest: Digest(made.digest), kind, profile_min, warms };
    prepared.check(app)?;
    let bytes = Bytes::from(made.bytes);
    if let Some(path) = place {
        let kept = bytes.clone();
        if let Err(error) = blocking(move || keep(&path, &prepared, &kept)).await {
            tracing::debug!(%error, "a prepared module is not kept for later workers");
        }
    }
    Ok((prepared, blobs.cache().put(bytes).await?))
}

impl Prepared {
    /// Refuses what is not as the manifest says.
    fn check(&self, app: &AppVersion) -> Result<(), JobError> {
        let (said, needed) = (app.profile, self.profile_min);
        if needed > said {
            return Err(JobError::Profile { said, needed });
        }
        match (app.kind, self.kind) {
            (Kind::Command, Found::Command) | (Kind::Step, Found::Step) => Ok(()),
            (said, found) => Err(JobError::Kind { said, found }),
        }
    }
}

/// Where a module is kept as this program prepares it: another build may do so otherwise.
fn place(folder: &Path, given: Digest) -> io::Result<PathBuf> {
    let mut hasher = blake3::Hasher::new_derive_key("manyhands prepared module v1");
    hasher.update(given.as_bytes()).update_reader(File::open(env::current_exe()?)?)?;
    Ok(folder.join(format!("{}.prepared", hasher.finalize().to_hex())))
}

/// Bytes before those of the module: whether it is a step program, whether it warms up, the profile, and its digest. Their own
/// hash follows them, so that they can be believed without reading the rest.
const HEAD_BYTES: usize = 1 + 1 + 4 + 32;

fn keep(path: &Path, prepared: &Prepared, bytes: &[u8]) -> io::Result<()> {
    let Prepared { digest, kind, profile_min, warms } = prepared;
    let is_step = *kind == Found::Step;
    let flags = [u8::from(is_step), u8::from(*warms)];
    let head = [&flags[..], &profile_min.to_le_bytes(), digest.as_bytes()].concat();
    sealed::write(path, &[&head, Digest::of(&head).as_bytes(), bytes])
}

/// What was kept, and the module, unread. Anything wrong with the file is the same as no file.
fn open(path: &Path) -> Option<(Prepared, Take<File>)> {
    let file = File::open(path).ok()?;
    let content_bytes = file.metadata().ok()?.len().checked_sub(sealed::HASH_BYTES as u64)?;
    let (mut content, mut head, mut hash) = (file.take(content_bytes), [0; HEAD_BYTES], [0; 32]);
    content.read_exact(&mut head).and_then(|()| content.read_exact(&mut hash)).ok()?;
    if Digest::of(&head) != Digest(hash) {
        return None;
    }
    let [is_step, warms, rest @ ..] = &head;
    let (profile_min, digest) = rest.split_first_chunk()?;
    let prepared = Prepared {
        digest: Digest(digest.try_into().ok()?),
        kind: if *is_step == 1 { Found::Step } else { Found::Command },
        profile_min: u32::from_le_bytes(*profile_min),
        warms: *warms == 1,
    };
    Some((prepared, content))
}

fn read(mut module: Take<File>, digest: Digest) -> Option<Bytes> {
    let mut bytes = Vec::new();
    module.read_to_end(&mut bytes).ok()?;
    (Digest::of(&bytes) == digest).then(|| bytes.into())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_prepared_module_is_found_again_unless_its_file_is_damaged() {
        let folder = tempfile::tempdir().unwrap();
        let path = place(folder.path(), Digest([1; 32])).unwrap();
        let read = |path| open(path).and_then(|(it, module)| Some((it, read(module, it.digest)?)));
        assert_eq!(read(&path), None);
        let module = Bytes::from_static(b"\0asm and so on");
        let prepared = Prepared {
            digest: Digest::of(&module),
            kind: Found::Step,
            profile_min: 3,
            warms: true,
        };
        keep(&path, &prepared, &module).unwrap();
        assert_eq!(read(&path), Some((prepared, module)));

        let mut bytes = fs::read(&path).unwrap();
        for at in 0..bytes.len() - sealed::HASH_BYTES {
            bytes[at] ^= 1;
            fs::write(&path, &bytes).unwrap();
            assert_eq!(read(&path), None, "byte {at}");
            bytes[at] ^= 1;
        }
        fs::write(&path, &bytes[..7]).unwrap();
        assert_eq!(read(&path), None);
    }
}
