//! Downloads a job's signed receipt.

use manyhands_proto::document::receipt::Receipt;
use manyhands_proto::document::{DOCUMENT_BYTES_MAX, DocumentError, Signed};
use manyhands_proto::v1;
use thiserror::Error;
use tonic::Status;

use crate::session::Session;

/// A verified receipt, with its original encoding.
#[derive(Clone, Debug)]
pub struct SignedReceipt {
    /// The document's exact bytes.
    pub document: Vec<u8>,
    /// The decoded content and its signer.
    pub signed: Signed<Receipt>,
}

/// The former name of [`SignedReceipt`].
pub use self::SignedReceipt as Got;

/// An error while downloading a receipt.
#[derive(Debug, Error)]
pub enum ReceiptError {
    /// The receipt exceeds the size limit.
    #[error("the coordinator sent a receipt of more than {DOCUMENT_BYTES_MAX} bytes")]
    TooLong,
    /// The document is malformed, or its signature is invalid.
    #[error("invalid receipt from the coordinator: {0}")]
    Document(#[from] DocumentError),
    /// The request to the coordinator failed.
    #[error("{}", .0.message())]
    Refused(#[from] Status),
}

/// Downloads a job's receipt and verifies its signature.
///
/// # Errors
/// If the request fails or the receipt is invalid.
pub async fn get(session: &Session, job: u64) -> Result<SignedReceipt, ReceiptError> {
    let mut chunks = session.jobs().receipt(v1::GetJobRequest { job }).await?.into_inner();
    let mut document = Vec::new();
    while let Some(chunk) = chunks.message().await? {
        if document.len() + chunk.data.len() > DOCUMENT_BYTES_MAX {
            return Err(ReceiptError::TooLong);
        }
        document.extend_from_slice(&chunk.data);
    }
    let signed = Receipt::open(&document)?;
    Ok(SignedReceipt { document, signed })
}
