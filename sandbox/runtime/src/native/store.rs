//! The data in a guest's wasmtime store, and the enforcement of its memory and table limits.

use manyhands_prepare::abi;
use thiserror::Error;
use wasmtime::{Memory, ResourceLimiter};

use super::events::EventSink;
use crate::host::HostState;

pub(crate) struct StoreData {
    pub(super) host: HostState,
    /// The guest's memory; `None` until instantiation is complete.
    pub(super) memory: Option<Memory>,
    pub(super) events: EventSink,
}

/// The operating system refused memory that the unit's limit allows.
#[derive(Debug, Error)]
#[error("this machine cannot provide the memory that the unit needs: {0}")]
pub(super) struct OutOfMemory(String);

impl ResourceLimiter for StoreData {
    fn memory_growing(
        &mut self,
        _current: usize,
        desired: usize,
        maximum: Option<usize>,
    ) -> wasmtime::Result<bool> {
        let is_within_limit = desired as u64 <= self.host.limits.memory_bytes;
        self.host.hit_memory_limit |= !is_within_limit;
        let is_allowed = is_within_limit && maximum.is_none_or(|maximum| desired <= maximum);
        if is_allowed {
            self.host.monitor.lock().memory_bytes = desired as u64;
        }
        Ok(is_allowed)
    }

    /// Ends the run if this machine is short of memory, because the guest must not observe that.
    fn memory_grow_failed(&mut self, error: wasmtime::Error) -> wasmtime::Result<()> {
        // Growth beyond 4 GiB fails on every machine, with a string error. Errors of other types
        // come from the operating system.
        let is_deterministic = error.is::<String>() || error.is::<&'static str>();
        self.host.hit_memory_limit |= is_deterministic;
        if is_deterministic { Ok(()) } else { Err(OutOfMemory(format!("{error:#}")).into()) }
    }

    fn table_growing(
        &mut self,
        _current: usize,
        desired: usize,
        _maximum: Option<usize>,
    ) -> wasmtime::Result<bool> {
        Ok(desired as u64 <= abi::TABLE_ENTRIES_MAX)
    }
}
