//! The stored encoding of a job's part in the automatic reuse of results.

use manyhands_core::base::id::JobId;
use manyhands_core::job::result_index::ReuseState;
use manyhands_core::store::StoreError;
use prost::Message;

use crate::codec::digest;

#[derive(Clone, PartialEq, Message)]
pub(super) struct ReuseBody {
    #[prost(bytes = "vec", optional, tag = "1")]
    scope: Option<Vec<u8>>,
    #[prost(bool, tag = "2")]
    has_seed: bool,
    #[prost(uint64, tag = "3")]
    memory_bytes: u64,
    #[prost(uint32, tag = "4")]
    results: u32,
    #[prost(uint32, tag = "5")]
    indexed: u32,
    #[prost(uint64, optional, tag = "6")]
    from: Option<u64>,
    #[prost(bool, tag = "7")]
    is_copying: bool,
    #[prost(uint64, optional, tag = "8")]
    adopted_seed: Option<u64>,
    /// Set only in a job with a seed.
    #[prost(bool, tag = "9")]
    has_current_index: bool,
}

impl From<ReuseState> for ReuseBody {
    fn from(state: ReuseState) -> Self {
        Self {
            scope: state.scope.map(|scope| scope.0.to_vec()),
            has_seed: state.has_seed,
            memory_bytes: state.memory_bytes,
            results: state.results,
            indexed: state.indexed,
            from: state.from.map(|job| job.0),
            is_copying: state.is_copying,
            adopted_seed: state.adopted_seed,
            has_current_index: state.has_seed && !state.is_outdated,
        }
    }
}

impl TryFrom<ReuseBody> for ReuseState {
    type Error = StoreError;

    fn try_from(body: ReuseBody) -> Result<Self, StoreError> {
        Ok(Self {
            scope: body.scope.as_deref().map(digest).transpose()?,
            has_seed: body.has_seed,
            memory_bytes: body.memory_bytes,
            results: body.results,
            indexed: body.indexed,
            from: body.from.map(JobId),
            is_copying: body.is_copying,
            adopted_seed: body.adopted_seed,
            is_outdated: body.has_seed && !body.has_current_index,
        })
    }
}
