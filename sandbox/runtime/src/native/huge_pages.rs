//! Asks Linux to back a large guest memory with transparent huge pages, which make page faults and
//! TLB misses much rarer.

use rustix::mm::{Advice, madvise};
use wasmtime::{Memory, Store};

use crate::unit::MEMORY_BYTES_MAX;

/// Small programs keep small pages, because zeroing a huge page would delay their start.
const SMALL_BYTES: u64 = 16 << 20;

/// Covers all that `memory` may grow to. A page is huge only if all of it is accessible, so the
/// guest still cannot occupy more than its limit.
pub(super) fn request<T>(memory: Memory, store: &Store<T>) {
    let reserved = store.engine().get_memory_reservation().min(MEMORY_BYTES_MAX);
    let range = [SMALL_BYTES, reserved.saturating_sub(SMALL_BYTES)].map(usize::try_from);
    let [Ok(skipped), Ok(length)] = range else { return };
    let start = memory.data_ptr(store).wrapping_add(skipped);
    // SAFETY: this advice changes neither the contents nor the protection of any page, and the
    // range lies in the address space that the engine has reserved for this memory.
    #[expect(unsafe_code, reason = "wasmtime has no setting for huge pages")]
    let _unsupported = unsafe { madvise(start.cast(), length, Advice::LinuxHugepage) };
}
