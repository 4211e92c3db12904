//! Raised limits, in the row of a unit or of a job that is being retried.

use manyhands_core::base::time::Span;
use manyhands_core::job::raised_limits::RaisedLimits;
use prost::Message;

#[derive(Clone, Copy, PartialEq, Message)]
pub(super) struct RaisedBody {
    #[prost(uint64, optional, tag = "1")]
    memory_bytes: Option<u64>,
    #[prost(uint64, optional, tag = "2")]
    cpu_ms: Option<u64>,
}

impl From<RaisedLimits> for RaisedBody {
    fn from(raised: RaisedLimits) -> Self {
        Self { memory_bytes: raised.memory_bytes, cpu_ms: raised.cpu_ms.map(|cpu| cpu.0) }
    }
}

impl From<RaisedBody> for RaisedLimits {
    fn from(body: RaisedBody) -> Self {
        Self { memory_bytes: body.memory_bytes, cpu_ms: body.cpu_ms.map(Span) }
    }
}
