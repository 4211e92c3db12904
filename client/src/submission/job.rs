//! Submits a single job, without automatic reuse.

use bytes::Bytes;
use manyhands_core::internal::HostChoice;
use manyhands_core::job::manifest::{Manifest, profile};
use manyhands_proto::convert::{Fault, MANIFEST_SIGNATURE};
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;
use thiserror::Error;
use tonic::{Code, Status};

use crate::job_file::JobFile;
use crate::session::Session;
use crate::upload::{self, UploadError, Uploaded};

/// An error while submitting a job.
#[derive(Debug, Error)]
pub enum SubmitError {
    /// An upload failed.
    #[error(transparent)]
    Upload(#[from] UploadError),
    /// Files went missing between upload and submission.
    #[error("the coordinator has lost {0} of the uploaded files; submit the job again")]
    Lost(usize),
    /// A request to the coordinator failed.
    #[error("{}", .0.message())]
    Refused(#[from] Status),
}

/// Uploads the blobs that the coordinator lacks, and submits the job.
///
/// # Errors
/// See [`SubmitError`]. No job is created, but uploaded blobs need not be uploaded again.
pub async fn submit(
    session: &Session,
    identity: &Identity,
    job_file: JobFile,
) -> Result<(v1::SubmitReply, Uploaded), SubmitError> {
    submit_reusing(session, identity, job_file, None).await
}

/// Like [`submit`], but reuses the results of identical units of the job `source`, if any.
///
/// # Errors
/// As [`submit`].
pub async fn submit_reusing(
    session: &Session,
    identity: &Identity,
    job_file: JobFile,
    source: Option<u64>,
) -> Result<(v1::SubmitReply, Uploaded), SubmitError> {
    let manifest = &job_file.manifest;
    let features = [
        (!manifest.allows_browsers(), "`browsers = false`"),
        (!manifest.dependencies().is_empty(), "inputs from other units"),
        (manifest.seed().is_some(), "`seed`"),
    ];
    let new_feature = features.into_iter().find_map(|(is_used, name)| is_used.then_some(name));
    let request = signed_request(identity, &job_file);
    let is_confidential = is_confidential(session, manifest).await?;
    let (blobs, transfers) = (session.blobs(), Some(session.transfers()));
    let uploaded = upload::upload_via(&blobs, transfers, job_file.blobs, is_confidential).await?;
    let reply = match source {
        _ if !job_file.manifest.allows_browsers() => {
            let request = v1::SubmitWithoutBrowsersRequest { submit: Some(request), source };
            session.jobs().submit_without_browsers(request).await
        }
        Some(source) => {
            session.jobs().extend(v1::ExtendRequest { submit: Some(request), source }).await
        }
        None => session.jobs().submit(request).await,
    };
    let reply = reply.map_err(|status| explain_unsupported(status, new_feature))?.into_inner();
    match reply.missing.len() {
        0 => Ok((reply, uploaded)),
        lost => Err(SubmitError::Lost(lost)),
    }
}

/// Whether the job file asks for a confidential job. Fails if it has a key that the coordinator
/// would ignore, so that nothing is uploaded.
pub(super) async fn is_confidential(
    session: &Session,
    manifest: &Manifest,
) -> Result<bool, Status> {
    let restrictions = manifest.restrictions().resolve();
    let has_natural_order = manifest.draft().app.profile >= profile::NATURAL_ORDER
        || manifest.plan().iter().flat_map(|plan| &plan.fan_out).any(|it| it.has_natural_order);
    let features = [
        (restrictions.is_confidential, "`confidential`"),
        (!restrictions.is_empty(), "`hosts`"),
        (has_natural_order, "the order of files in `edition = 2`"),
    ];
    if let Some((_, feature)) = features.into_iter().find(|(is_used, _)| *is_used) {
        // This call is as old as all of these features.
        let defaults = session.confidentiality().defaults(v1::DefaultsRequest {}).await;
        defaults.map_err(|status| explain_unsupported(status, Some(feature)))?;
    }
    Ok(restrictions.is_confidential)
}

pub(super) fn signed_request(identity: &Identity, job_file: &JobFile) -> v1::SubmitRequest {
    let digest = job_file.digest.as_bytes();
    let keys = job_file.manifest.restrictions();
    v1::SubmitRequest {
        hosts: keys.hosts.as_ref().map_or("", HostChoice::as_str).to_owned(),
        confidential: keys.confidential,
        manifest: Bytes::copy_from_slice(digest),
        signature: Bytes::copy_from_slice(&identity.sign(MANIFEST_SIGNATURE, digest)),
        secret: job_file.secret.map_or_else(Bytes::new, |it| Bytes::copy_from_slice(&it.0)),
    }
}

/// Rewords the error of a coordinator that predates `feature`. Such a coordinator rejects the new
/// field as a non-canonical encoding, or lacks the RPC.
fn explain_unsupported(status: Status, feature: Option<&str>) -> Status {
    let is_unknown = status.code() == Code::Unimplemented
        || status.message().ends_with(&Fault::NotCanonical.to_string());
    match feature.filter(|_| is_unknown) {
        Some(feature) => Status::failed_precondition(format!(
            "the coordinator is too old for {feature}; ask its operator to update it, or remove \
             that setting from the job file"
        )),
        None => status,
    }
}
