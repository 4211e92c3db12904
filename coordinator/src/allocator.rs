//! A global allocator that switches to mimalloc when the process starts a coordinator.
//!
//! A coordinator's threads constantly pass small rows to each other, which is slow with the system
//! allocator: with mimalloc it completes a third more units. Workers and slots are the same binary,
//! and keep the system allocator. They must stay small while idle, and the memory that mimalloc
//! reserves would count against a slot's limit.

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::atomic::{AtomicBool, Ordering};

use libmimalloc_sys::mi_any_heap_contains;
use mimalloc::MiMalloc;

static IS_COORDINATOR: AtomicBool = AtomicBool::new(false);

/// The system's allocator until a coordinator starts in this process, and mimalloc from then on.
#[derive(Debug)]
pub struct Allocator;

pub(crate) fn switch_to_mimalloc() {
    IS_COORDINATOR.store(true, Ordering::Relaxed);
}

/// A relaxed load is enough: a thread can only receive a mimalloc block from a thread that already
/// saw the flag.
fn has_switched() -> bool {
    IS_COORDINATOR.load(Ordering::Relaxed)
}

// SAFETY: every call is forwarded unchanged to one of the two allocators, and a block always
// returns to the allocator that created it. `mi_any_heap_contains` accepts any pointer.
#[expect(unsafe_code, reason = "`GlobalAlloc` is an unsafe trait")]
unsafe impl GlobalAlloc for Allocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        unsafe { if has_switched() { MiMalloc.alloc(layout) } else { System.alloc(layout) } }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        unsafe {
            if has_switched() { MiMalloc.alloc_zeroed(layout) } else { System.alloc_zeroed(layout) }
        }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        unsafe {
            if has_switched() && mi_any_heap_contains(block.cast()) {
                MiMalloc.dealloc(block, layout);
            } else {
                System.dealloc(block, layout);
            }
        }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, bytes: usize) -> *mut u8 {
        unsafe {
            if has_switched() && mi_any_heap_contains(block.cast()) {
                MiMalloc.realloc(block, layout, bytes)
            } else {
                System.realloc(block, layout, bytes)
            }
        }
    }
}
