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
}

impl From<ReuseState> for ReuseBody {
    fn from(state: ReuseState) -> Self {
        let ReuseState { scope, has_seed, memory_bytes, results, indexed, from, is_copying } =
            state;
        let (scope, from) = (scope.map(|scope| scope.0.to_vec()), from.map(|job| job.0));
        Self { scope, has_seed, memory_bytes, results, indexed, from, is_copying }
    }
}

impl TryFrom<ReuseBody> for ReuseState {
    type Error = StoreError;

    fn try_from(body: ReuseBody) -> Result<Self, StoreError> {
        let ReuseBody { scope, has_seed, memory_bytes, results, indexed, from, is_copying } = body;
        let (scope, from) = (scope.as_deref().map(digest).transpose()?, from.map(JobId));
        Ok(Self { scope, has_seed, memory_bytes, results, indexed, from, is_copying })
    }
}
