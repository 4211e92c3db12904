//! Memory for a process that may become a coordinator.
//!
//! Its threads hand each other small rows all the time, which the system's allocator is slow at: with mimalloc it completes a third
//! more units. Workers and slots are the same program, and stay with the system's. They must be small while they wait, and
//! what mimalloc reserves ahead would count against a slot's limit.

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::atomic::{AtomicBool, Ordering};

use libmimalloc_sys::mi_is_in_heap_region;
use mimalloc::MiMalloc;

static IS_COORDINATOR: AtomicBool = AtomicBool::new(false);

/// The system's allocator until a coordinator starts in this process, and mimalloc from then on.
#[derive(Debug)]
pub struct Allocator;

/// A coordinator starts.
pub(crate) fn change_over() {
    IS_COORDINATOR.store(true, Ordering::Relaxed);
}

/// Whoever was handed a block of mimalloc sees that this is so: its thread saw it before.
fn has_changed() -> bool {
    IS_COORDINATOR.load(Ordering::Relaxed)
}

// SAFETY: every call goes unchanged to one of two allocators, and a block always to the one that made it: mimalloc knows its own by
// their addresses, and may be asked about any.
#[expect(
    unsafe_code,
    reason = "a program has one allocator, and this one has two kinds of processes"
)]
unsafe impl GlobalAlloc for Allocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        unsafe { if has_changed() { MiMalloc.alloc(layout) } else { System.alloc(layout) } }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        unsafe {
            if has_changed() { MiMalloc.alloc_zeroed(layout) } else { System.alloc_zeroed(layout) }
        }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        unsafe {
            if has_changed() && mi_is_in_heap_region(block.cast()) {
                MiMalloc.dealloc(block, layout);
            } else {
                System.dealloc(block, layout);
            }
        }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, bytes: usize) -> *mut u8 {
        unsafe {
            if has_changed() && mi_is_in_heap_region(block.cast()) {
                MiMalloc.realloc(block, layout, bytes)
            } else {
                System.realloc(block, layout, bytes)
            }
        }
    }
}
