//! Runs units of native jobs on this machine, in the containers that a host would use.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use manyhands::job_file::JobFile;
use manyhands::upload;
use manyhands_console::failure::Failure;
use manyhands_core::base::digest::Digest;
use manyhands_core::internal::NativeApp;
use manyhands_image::remove_tree;
use manyhands_worker::SlotProgram;
use manyhands_worker::internal::{
    NativeControl, NativeInput, NativeRunner, NativeSpec, RunnerOptions, unpack_image,
};
use manyhands_worker::sandbox::{Content, Limits, Outcome, RunReport, Unit};
use manyhands_worker::slots::{InputFile, Priority};
use tokio::sync::watch;

/// A host's default scratch space.
const SCRATCH_BYTES: u64 = 50 << 30;

/// The runner and the unpacked images, in a temporary folder.
pub(super) struct Containers {
    runner: NativeRunner,
    images: BTreeSet<Digest>,
    folder: WorkFolder,
}

/// A numbered folder that is locked while a check uses it. If the check is killed, the next one
/// empties it.
struct WorkFolder {
    path: PathBuf,
    _lock: File,
}

impl WorkFolder {
    fn create(parent: &Path) -> io::Result<Self> {
        fs::create_dir_all(parent)?;
        let mut number = 0;
        loop {
            let lock = File::create(parent.join(format!("{number}.lock")))?;
            match lock.try_lock() {
                Err(fs::TryLockError::WouldBlock) => number += 1,
                result => {
                    let path = parent.join(number.to_string());
                    result.map_err(io::Error::from).and_then(|()| remove_tree(&path))?;
                    fs::create_dir(&path)?;
                    #[cfg(unix)]
                    fs::set_permissions(
                        &path,
                        std::os::unix::fs::PermissionsExt::from_mode(0o700),
                    )?;
                    return Ok(Self { path, _lock: lock });
                }
            }
        }
    }
}

impl Drop for WorkFolder {
    fn drop(&mut self) {
        drop(remove_tree(&self.path));
    }
}

impl Containers {
    pub(super) async fn open() -> Result<Self, Failure> {
        // Images are too large for many a /tmp.
        let cache = manyhands_os::user_cache::folder("checks");
        let folder = WorkFolder::create(&cache.ok_or_else(|| Failure::failed("HOME is not set"))?)?;
        let program = SlotProgram { program: std::env::current_exe()?, args: vec!["slot".into()] };
        let (priority, cgroup) = (Priority::Inherited, None);
        let options =
            RunnerOptions { folder: folder.path.join("runner"), program, priority, cgroup };
        let runner = NativeRunner::open(options).await.map_err(|error| {
            Failure::failed(format!("cannot run a native unit on this machine: {error}"))
        })?;
        Ok(Self { runner, images: BTreeSet::new(), folder })
    }

    /// Runs unit `index`, which is loaded as `unit`. The report has all outputs in memory.
    pub(super) async fn run(
        &mut self,
        (job, app): (&JobFile, NativeApp),
        index: u32,
        unit: Unit,
    ) -> Result<RunReport, Failure> {
        let missing = || Failure::failed(format!("the job has no unit {index}"));
        let mut declared = job.manifest.unit(index).ok_or_else(missing)?;
        declared.args = unit.args.into_iter().skip(1).collect();
        let limits = Limits { scratch_bytes: SCRATCH_BYTES, ..unit.limits };
        let mut spec = NativeSpec::new((job.manifest.draft(), app), declared, &unit.seed, limits);
        spec.root = self.unpack(job).await?;
        let files = unit.inputs.iter().map(|input| (input.path(), input.bytes().clone()));
        let inputs = files.chain([(InputFile::STDIN, unit.stdin)]);
        spec.inputs
            .extend(inputs.map(|(path, bytes)| NativeInput::in_memory(path.to_owned(), bytes)));
        let (_control, control) = watch::channel(NativeControl::Run);
        let report = self.runner.run(spec, 0, control, drop).await;
        let mut report = report.ok_or_else(|| Failure::failed("the unit was interrupted"))?;
        if let Outcome::Success(outputs) = &mut report.outcome {
            for output in outputs {
                if let Content::File(path) = &output.content {
                    output.content = Content::Inline(fs::read(path)?.into());
                }
            }
        }
        Ok(report)
    }

    async fn unpack(&mut self, job: &JobFile) -> Result<PathBuf, Failure> {
        let digest = job.manifest.draft().app.module;
        let root = self.folder.path.join(digest.to_string());
        let image = job.blobs.iter().find(|blob| blob.digest == digest).map(|blob| &blob.content);
        if let Some(upload::Content::File(image, _)) = image
            && self.images.insert(digest)
        {
            let (image, root) = (image.clone(), root.clone());
            let unpacking = tokio::task::spawn_blocking(move || unpack_image(&image, &root));
            let result = unpacking.await.map_err(Failure::failed)?;
            result.map_err(|error| Failure::failed(format!("cannot unpack the image: {error}")))?;
        }
        Ok(root)
    }
}
