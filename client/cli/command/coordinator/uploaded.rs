//! Reads a job file that was uploaded through the website, as `manyhands submit` would.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use manyhands::job_file::{FileCache, Stage, Workflow, WorkflowFile};
use manyhands::upload::{Content, LocalBlob};
use manyhands_coordinator::blobs::Blobs;
use manyhands_coordinator::internal::announce_upload;
use manyhands_coordinator::{UploadedJob, UploadedStage};
use manyhands_core::job::private::JobSecret;
use manyhands_proto::private::Cipher;

const BUFFER_BYTES: usize = 256 << 10;

/// See [`manyhands_coordinator::JobReader`].
pub(super) fn read(path: &Path, secret: JobSecret, blobs: &Blobs) -> Result<UploadedJob, String> {
    let file = WorkflowFile::read_uploaded(path).map_err(|error| error.to_string())?;
    let workflow = file.describe(secret, &FileCache::new(None), &BTreeMap::new());
    let Workflow { name, stages: described } = workflow.map_err(|error| error.to_string())?;
    let mut stages = Vec::new();
    let mut warnings = Vec::new();
    let mut without_browsers = Vec::new();
    let mut restrictions = BTreeMap::new();
    for (Stage { job, temporary, .. }, optional) in
        described.into_iter().zip(file.optional_outputs())
    {
        let keys = job.manifest.restrictions();
        announce_upload(job.blobs.iter().map(|blob| blob.digest).collect(), keys.confidential)?;
        restrictions.insert(job.digest, keys.clone());
        for blob in &job.blobs {
            store_blob(blobs, blob).map_err(|error| error.to_string())?;
        }
        without_browsers.extend((!job.manifest.allows_browsers()).then_some(job.digest));
        warnings.extend_from_slice(job.warnings());
        stages.push(UploadedStage {
            manifest: job.digest,
            secret: job.secret,
            temporary,
            optional,
        });
    }
    let (manifest, secret) =
        stages.last().map(|it| (it.manifest, it.secret)).ok_or("the job file defines no job")?;
    let public = file.public().cloned();
    Ok(UploadedJob {
        manifest,
        secret,
        doubts: warnings,
        name,
        stages,
        without_browsers,
        restrictions,
        public,
    })
}

fn store_blob(blobs: &Blobs, blob: &LocalBlob) -> Result<(), Box<dyn Error>> {
    // `keep` retains the blob and returns `true` if it is already stored.
    if blobs.keep(&blob.digest)? {
        return Ok(());
    }
    let mut incoming = blobs.begin(blob.digest, blob.size_bytes)?;
    match &blob.content {
        Content::Memory(bytes) => incoming.write(bytes)?,
        Content::File(path, key) => {
            let mut file = File::open(path)?;
            let mut cipher = key.as_ref().map(Cipher::new);
            let mut buffer = vec![0; BUFFER_BYTES];
            while let read @ 1.. = file.read(&mut buffer)? {
                cipher.iter_mut().for_each(|cipher| cipher.apply(&mut buffer[..read]));
                incoming.write(&buffer[..read])?;
            }
        }
    }
    incoming.finish()?;
    Ok(())
}
