//! Types and conversions that all services use.

use manyhands_core::base::limits::PAGE_MAX;
use tonic::{Response, Status};

/// The result of a gRPC method.
pub(super) type RpcResult<T> = Result<Response<T>, Status>;

/// Clamps a requested page size. 0 means the maximum.
pub(super) fn page_size(limit: u32) -> usize {
    match usize::try_from(limit).unwrap_or(PAGE_MAX) {
        0 => PAGE_MAX,
        limit => limit.min(PAGE_MAX),
    }
}

/// Refuses a repeated field with more than `max` items.
pub(super) fn check_length(field: &str, items: usize, max: usize) -> Result<(), Status> {
    let message = || format!("{field}: has {items} items, but the limit is {max}");
    if items <= max { Ok(()) } else { Err(Status::invalid_argument(message())) }
}
