//! Keeps the blobs of confidential jobs from other members.
//!
//! Such a blob has a list of readers: those who uploaded it, and the scientist whose job wrote it.
//! To anybody else without a lease on it, the coordinator acts as if it lacked the blob, so a guess
//! of its content cannot be confirmed either.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::api::command::Command;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use manyhands_core::internal::access::{Caller, Object, rules};
use manyhands_core::internal::{BlobAccess, ReaderChange};
use tonic::Status;

use super::access::Access;
use crate::shared::{Shared, run_blocking, status};
use crate::storage::blobs::BlobError;

/// The number of blobs that one command changes.
const BATCH: usize = 1_000;

/// The readers of those among some blobs that are not open to all members.
#[derive(Debug, Default)]
pub(super) struct Readers(BTreeMap<Digest, Vec<Key>>);

impl Readers {
    pub(super) async fn load(shared: &Shared, blobs: Vec<Digest>) -> Result<Self, Status> {
        if blobs.is_empty() {
            return Ok(Self::default());
        }
        Ok(Self(shared.reader.read_unflushed(move |store| store.blob_readers(&blobs)).await?))
    }

    pub(super) fn is_restricted(&self, blob: &Digest) -> bool {
        self.0.contains_key(blob)
    }

    /// Whether a caller must upload the blob before a job or a report of theirs may name it.
    pub(super) fn hides(&self, blob: &Digest, caller: &Caller) -> bool {
        let object = |readers| Object::Blob { readers, is_leased: false };
        self.0.get(blob).is_some_and(|it| caller.check(rules::READ_BLOB, object(it)).is_err())
    }

    pub(super) fn into_restricted(self) -> Vec<Digest> {
        self.0.into_keys().collect()
    }
}

/// Fails as for a missing blob, unless the caller may read it.
pub(super) async fn check_read(
    shared: &Shared,
    access: &Access,
    blob: Digest,
) -> Result<(), Status> {
    let Readers(readers) = Readers::load(shared, vec![blob]).await?;
    let readers = readers.get(&blob).map_or(&[][..], Vec::as_slice);
    let may_read = |is_leased| access.grant.check(Object::Blob { readers, is_leased }).is_ok();
    if may_read(false) || may_read(is_leased(shared, access, &blob).await?) {
        return Ok(());
    }
    Err(status::blob(BlobError::NotHeld(blob)))
}

pub(super) async fn is_leased(
    shared: &Shared,
    access: &Access,
    blob: &Digest,
) -> Result<bool, Status> {
    shared.leased_blobs.contains((&shared.reader, &shared.blobs), access.engine_key(), blob).await
}

/// Whether an upload is confidential. Earlier clients mark none, so the grid's default applies to
/// scientists. The submission of an ordinary job opens its blobs again.
pub(super) fn is_confidential(shared: &Shared, access: &Access, is_marked: bool) -> bool {
    is_marked || shared.config.jobs.confidential && access.grant.caller().may(rules::SUBMIT)
}

/// Records that `uploader` has shown the content of these blobs. It must be called before they are
/// stored. A blob that is already open to members stays so, and an ordinary upload opens one.
pub(crate) async fn record_upload(
    shared: &Shared,
    uploader: Key,
    mut blobs: Vec<Digest>,
    is_confidential: bool,
) -> Result<(), Status> {
    let readers = Readers::load(shared, blobs.clone()).await?;
    if !is_confidential {
        return change(shared, &readers.into_restricted(), ReaderChange::OPEN).await;
    }
    let (store, all) = (shared.blobs.clone(), blobs.clone());
    let new = BTreeSet::from_iter(run_blocking(move || store.missing(&all)).await?);
    blobs.retain(|blob| readers.is_restricted(blob) || new.contains(blob));
    change(shared, &blobs, ReaderChange::Add(uploader)).await
}

pub(super) async fn change(
    shared: &Shared,
    blobs: &[Digest],
    change: ReaderChange,
) -> Result<(), Status> {
    for blobs in blobs.chunks(BATCH) {
        shared
            .execute(Command::SetBlobAccess(BlobAccess { blobs: blobs.to_vec(), change }))
            .await?;
    }
    Ok(())
}
