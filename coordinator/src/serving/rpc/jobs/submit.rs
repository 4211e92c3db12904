//! Job submission: checks a manifest's signature, blobs and secret, then passes it to the engine.

use bytes::Bytes;
use manyhands_core::api::command::{Command, Submit, SubmitOptions};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::JobId;
use manyhands_core::base::key::Signature;
use manyhands_core::internal::{ReaderChange, RestrictionKeys};
use manyhands_core::job::manifest::{Manifest, Role};
use manyhands_core::job::private::JobSecret;
use manyhands_core::schedule::forecast::Wait;
use manyhands_proto::convert::{
    MANIFEST_BYTES_MAX, MANIFEST_SIGNATURE, WireError, decode_manifest,
};
use manyhands_proto::identity::PublicKey;
use manyhands_proto::{convert, v1};
use tonic::Status;

use super::{quota, reuse, view};
use crate::auth::engine_key;
use crate::serving::rpc::access::Access;
use crate::serving::rpc::blob_access::{self, Readers};
use crate::shared::{Shared, read_blob, run_blocking, status, unexpected_reply};
use crate::storage::blobs::{BlobError, Blobs};
use crate::storage::references::manifest_blobs;

/// The signature of a job that was submitted on the site. A browser has no key, so workers get the
/// coordinator's signature instead.
pub(crate) const UNSIGNED: Signature = Signature([0; 64]);

/// The options of a submission that are not part of its manifest.
#[derive(Clone, Copy)]
pub(super) struct Options {
    /// The job whose results it reuses.
    pub(super) source: Option<JobId>,
    pub(super) allows_browsers: bool,
}

/// Submits a job, or lists the blobs that must be uploaded first.
pub(super) async fn submit(
    shared: &Shared,
    access: &Access,
    request: v1::SubmitRequest,
    options: Options,
) -> Result<v1::SubmitReply, Status> {
    access.own_jobs(shared, Vec::from_iter(options.source)).await?;
    let submission = Submission::verify(access.key, request, options.allows_browsers)?;
    let Some((submit, missing)) = submission.load(shared, access).await? else {
        return Ok(missing_reply(&[submission.digest]));
    };
    if !missing.is_empty() {
        return Ok(missing_reply(&missing));
    }
    submission.store_secret(shared, &submit.manifest).await?;
    let blobs = quota::blobs(&submit);
    let created = create(shared, submit, options.source).await;
    created.inspect_err(|error| quota::free_if_refused(shared, blobs, error))
}

/// A submission whose submitter has been authenticated.
pub(super) struct Submission {
    pub(super) submitter: PublicKey,
    pub(super) digest: Digest,
    pub(super) signature: Signature,
    pub(super) secret: Bytes,
    pub(super) allows_browsers: bool,
    pub(super) restrictions: RestrictionKeys,
}

impl Submission {
    /// Checks a request's signature.
    pub(super) fn verify(
        submitter: PublicKey,
        request: v1::SubmitRequest,
        allows_browsers: bool,
    ) -> Result<Self, Status> {
        let digest = convert::digest("manifest", &request.manifest).map_err(status::wire)?;
        let signature =
            convert::signature("signature", &request.signature).map_err(status::wire)?;
        let is_signed = submitter.verify(MANIFEST_SIGNATURE, digest.as_bytes(), &request.signature);
        is_signed.map_err(|error| Status::invalid_argument(format!("signature: {error}")))?;
        let hosts = (!request.hosts.is_empty()).then(|| request.hosts.parse()).transpose();
        let hosts = hosts.map_err(|error| Status::invalid_argument(format!("hosts: {error}")))?;
        let restrictions = RestrictionKeys { hosts, confidential: request.confidential };
        Ok(Self {
            submitter,
            digest,
            signature,
            secret: request.secret,
            allows_browsers,
            restrictions,
        })
    }

    /// The engine's command and the blobs that it lacks, or `None` if the manifest is missing. A
    /// blob that the caller may not read counts as missing.
    pub(super) async fn load(
        &self,
        shared: &Shared,
        access: &Access,
    ) -> Result<Option<(Submit, Vec<Digest>)>, Status> {
        let Self { digest, signature, .. } = *self;
        let stored = read_blob(&shared.blobs, digest, move |blobs| load(blobs, digest)).await?;
        let Some(StoredManifest { manifest, mut missing, bytes }) = stored else { return Ok(None) };
        let blobs = manifest.as_ref().map(manifest_blobs).unwrap_or_default();
        let readers = Readers::load(shared, [&blobs[..], &[digest]].concat()).await?;
        let is_hidden = |blob: &Digest| readers.hides(blob, access.grant.caller());
        if is_hidden(&digest) {
            return Ok(None);
        }
        missing.extend(blobs.into_iter().filter(is_hidden));
        missing.sort_unstable();
        missing.dedup();
        let mut keys = self.restrictions.clone();
        keys.confidential =
            keys.confidential.or_else(|| shared.config.jobs.confidential.then_some(true));
        let manifest = manifest.map_err(status::wire)?.with_browsers(self.allows_browsers);
        let manifest = manifest.with_restrictions(keys);
        if matches!(manifest.role(), Role::Expansion(_)) {
            return Err(Status::invalid_argument(
                "manifest: only a coordinator creates expansions",
            ));
        }
        let (submitter, options) = (engine_key(self.submitter), SubmitOptions::default());
        let submit =
            Submit { manifest, digest, submitter, signature, stored_bytes: bytes, options };
        Ok(Some((submit, missing)))
    }

    /// Checks and stores the secret of the job's private inputs.
    pub(super) async fn store_secret(
        &self,
        shared: &Shared,
        manifest: &Manifest,
    ) -> Result<(), Status> {
        let Some(secret) = check_secret(manifest, &self.secret)? else { return Ok(()) };
        let (secrets, digest) = (shared.secrets.clone(), self.digest);
        run_blocking(move || Ok(secrets.store(&digest, &secret)?)).await
    }
}

/// Passes a checked submission to the engine. It reuses the results of `source`, if any.
pub(super) async fn create(
    shared: &Shared,
    submit: Submit,
    source: Option<JobId>,
) -> Result<v1::SubmitReply, Status> {
    let blobs = quota::blobs(&submit);
    let restricted = Readers::load(shared, blobs.clone()).await?.into_restricted();
    // The sweeper may have ended their grace period since they were checked.
    let store = shared.blobs.clone();
    if !run_blocking(move || store.missing(&blobs)).await?.is_empty() {
        return Err(Status::unavailable("an uploaded file was removed meanwhile; submit again"));
    }
    let is_confidential = submit.manifest.restrictions().resolve().is_confidential;
    let reply = match source {
        Some(source) => reuse::extend(shared, submit, source).await?,
        None => shared.engine.call(Command::Submit(Box::new(submit))).await?,
    };
    match reply {
        Reply::Submitted { job, is_new } => {
            // Hosts with a lease can read them meanwhile.
            if !is_confidential {
                blob_access::change(shared, &restricted, ReaderChange::OPEN).await?;
            }
            let waits = view::forecast(shared, job).await?.waits.filter(Wait::needs_new_host);
            let cannot_end = waits.map_or_else(String::new, |wait| wait.to_string());
            Ok(v1::SubmitReply { job: job.0, existed: !is_new, missing: Vec::new(), cannot_end })
        }
        Reply::Refused(refusal) => Err(status::refused(&refusal)),
        _ => Err(unexpected_reply()),
    }
}

/// Checks the submitted secret against the manifest's commitment.
fn check_secret(manifest: &Manifest, sent: &[u8]) -> Result<Option<JobSecret>, Status> {
    let Some(commitment) = manifest.draft().secret else {
        return match sent.len() {
            0 => Ok(None),
            _ => Err(Status::invalid_argument(
                "an encryption secret was sent, but the job has no private inputs",
            )),
        };
    };
    let message = format!("the job's encryption secret has {} bytes, but must have 32", sent.len());
    let wrong_length = |_| Status::invalid_argument(message);
    let secret = JobSecret(sent.try_into().map_err(wrong_length)?);
    if secret.commitment() != commitment {
        let message = "the encryption secret is not the one that this job was created with";
        return Err(Status::invalid_argument(message));
    }
    Ok(Some(secret))
}

/// A stored manifest and the state of its blobs.
struct StoredManifest {
    manifest: Result<Manifest, WireError>,
    /// The blobs that it refers to and that are not stored.
    missing: Vec<Digest>,
    /// The stored size of the manifest and its blobs.
    bytes: u64,
}

/// Reads and decodes a manifest, if it is stored. Blocks.
fn load(blobs: &Blobs, digest: Digest) -> Result<Option<StoredManifest>, BlobError> {
    if !blobs.keep(&digest)? {
        return Ok(None);
    }
    let encoded = blobs.get(&digest, MANIFEST_BYTES_MAX as u64)?;
    let manifest = decode_manifest(&encoded);
    let mut missing = manifest.as_ref().map(manifest_blobs).unwrap_or_default();
    let sizes = blobs.held(&missing)?;
    missing.retain(|digest| !sizes.contains_key(digest));
    let bytes = sizes.values().fold(encoded.len() as u64, |sum, bytes| sum.saturating_add(*bytes));
    Ok(Some(StoredManifest { manifest, missing, bytes }))
}

pub(super) fn missing_reply(missing: &[Digest]) -> v1::SubmitReply {
    let missing = missing.iter().map(|digest| Bytes::copy_from_slice(&digest.0)).collect();
    v1::SubmitReply { missing, ..Default::default() }
}
