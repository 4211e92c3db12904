//! A job comes in: its manifest is read, its signature and blobs are checked, then it is decided.

use bytes::Bytes;
use manyhands_core::api::command::{Command, Submit};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::JobId;
use manyhands_core::base::key::Signature;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::private::JobSecret;
use manyhands_core::schedule::forecast::Wait;
use manyhands_proto::convert::{
    self, MANIFEST_BYTES_MAX, MANIFEST_SIGNATURE, WireError, decode_manifest,
};
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1;
use tonic::Status;

use super::{reuse, view};
use crate::blobs::{BlobError, Blobs};
use crate::references::named;
use crate::rpc::blobs::{off_runtime, reading};
use crate::rpc::callers::engine_key;
use crate::rpc::{Shared, status};

/// In the place of the signature of a job that came through the site. A browser has no key: workers get the coordinator's own
/// signature of it.
pub(crate) const UNSIGNED: Signature = Signature([0; 64]);

/// What a submission says beside its manifest.
#[derive(Clone, Copy)]
pub(super) struct Options {
    /// The job whose results it reuses.
    pub(super) source: Option<JobId>,
    pub(super) allows_browsers: bool,
}

/// Submits, or names the blobs that must be put before.
pub(super) async fn submit(
    shared: &Shared,
    submitter: PublicKey,
    request: v1::SubmitRequest,
    options: Options,
) -> Result<v1::SubmitReply, Status> {
    let digest = convert::digest("manifest", &request.manifest).map_err(status::wire)?;
    let signature = convert::signature("signature", &request.signature).map_err(status::wire)?;
    let is_signed = submitter.verify(MANIFEST_SIGNATURE, digest.as_bytes(), &request.signature);
    is_signed.map_err(|error| Status::invalid_argument(format!("signature: {error}")))?;
    take(shared, submitter, (digest, signature), &request.secret, options).await
}

/// The same for somebody who is signed in at the site.
pub(crate) async fn submit_for(
    shared: &Shared,
    submitter: PublicKey,
    digest: Digest,
    secret: Option<JobSecret>,
    allows_browsers: bool,
) -> Result<v1::SubmitReply, Status> {
    let secret = secret.as_ref().map_or(&[][..], |it| &it.0);
    take(shared, submitter, (digest, UNSIGNED), secret, Options { source: None, allows_browsers })
        .await
}

async fn take(
    shared: &Shared,
    submitter: PublicKey,
    (digest, signature): (Digest, Signature),
    secret: &[u8],
    options: Options,
) -> Result<v1::SubmitReply, Status> {
    let Some(read) = reading(&shared.blobs, digest, move |blobs| read(blobs, digest)).await? else {
        return Ok(lacking(&[digest]));
    };
    let manifest = read.manifest.map_err(status::wire)?.with_browsers(options.allows_browsers);
    if !read.missing.is_empty() {
        return Ok(lacking(&read.missing));
    }
    let secret = secret_of(&manifest, secret)?;
    if let Some(secret) = secret {
        let secrets = shared.secrets.clone();
        off_runtime(move || Ok(secrets.keep(&digest, &secret)?)).await?;
    }
    let submitter = engine_key(submitter);
    let submit = Submit { manifest, digest, submitter, signature, stored_bytes: read.bytes };
    let reply = match options.source {
        Some(source) => reuse::extend(shared, submit, source).await?,
        None => {
            shared.engine.ask(Command::Submit(Box::new(submit))).await.map_err(status::engine)?
        }
    };
    match reply {
        Reply::Submitted { job, is_new } => {
            let waits = view::forecast(shared, job).await?.waits.filter(Wait::is_for_good);
            let cannot_end = waits.map_or_else(String::new, |wait| wait.to_string());
            Ok(v1::SubmitReply { job: job.0, existed: !is_new, missing: Vec::new(), cannot_end })
        }
        Reply::Refused(refusal) => Err(status::refused(&refusal)),
        _ => Err(status::confused()),
    }
}

/// The secret that came, if it is the one that the manifest commits to.
fn secret_of(manifest: &Manifest, sent: &[u8]) -> Result<Option<JobSecret>, Status> {
    let Some(commitment) = manifest.draft().secret else {
        return match sent.len() {
            0 => Ok(None),
            _ => Err(Status::invalid_argument("secret: the manifest has no private inputs")),
        };
    };
    let length = |_| {
        let length = sent.len();
        Status::invalid_argument(format!("secret: has {length} bytes where 32 are needed"))
    };
    let secret = JobSecret(sent.try_into().map_err(length)?);
    if secret.commitment() != commitment {
        return Err(Status::invalid_argument(
            "secret: is not the one that the manifest commits to",
        ));
    }
    Ok(Some(secret))
}

/// What was found under a manifest's digest.
struct Read {
    manifest: Result<Manifest, WireError>,
    /// Blobs that it names and that are not held.
    missing: Vec<Digest>,
    /// How many bytes are held of it and of all that it names.
    bytes: u64,
}

/// Reads and checks a manifest, if it is held; blocks.
fn read(blobs: &Blobs, digest: Digest) -> Result<Option<Read>, BlobError> {
    if !blobs.keep(&digest)? {
        return Ok(None);
    }
    let written = blobs.get(&digest, MANIFEST_BYTES_MAX as u64)?;
    let manifest = decode_manifest(&written);
    let mut missing = match &manifest {
        Ok(manifest) => named(manifest),
        Err(_) => Vec::new(),
    };
    let held = blobs.held(&missing)?;
    missing.retain(|digest| !held.contains_key(digest));
    let bytes = held.values().fold(written.len() as u64, |sum, bytes| sum.saturating_add(*bytes));
    Ok(Some(Read { manifest, missing, bytes }))
}

fn lacking(missing: &[Digest]) -> v1::SubmitReply {
    let missing = missing.iter().map(|digest| Bytes::copy_from_slice(&digest.0)).collect();
    v1::SubmitReply { missing, ..Default::default() }
}
