//! The data that optimised code shares with the sandbox. It is the only symbol that the code needs.

use std::ffi::c_void;

/// The name of the symbol.
pub(crate) const SYMBOL: &str = "context";

/// The number of values, which bounds the sum of a module's globals and a function's parameters.
pub const VALUES_MAX: usize = 512;

/// The size of a value of any type, as in wasmtime's arrays of arguments.
pub(crate) const VALUE_BYTES: usize = 16;

/// The sandbox fills in all fields before it calls the entry point.
#[derive(Debug)]
#[repr(C, align(16))]
pub struct Context {
    /// The mutable globals, the pending exception, and then the arguments or results of a call.
    pub values: [[u8; VALUE_BYTES]; VALUES_MAX],
    /// The start of the linear memory. The code may touch the following [`RESERVED_BYTES`].
    pub memory: *mut u8,
    /// The size of the linear memory.
    pub memory_bytes: u64,
    /// Calls the function that is exported as [`exit_export`](crate::exit_export) of this number,
    /// on `values`, and updates `memory_bytes`. Returns 0 if that succeeded.
    pub exit: unsafe extern "C" fn(host: *mut c_void, number: u32) -> u32,
    /// The first argument of `exit`.
    pub host: *mut c_void,
    /// The C library's `memmove`.
    pub memmove: *const c_void,
    /// The C library's `memset`.
    pub memset: *const c_void,
}

/// The reach of an address and an offset of 32 bits each, rounded up to a page. All of it that is
/// beyond the memory's size must be inaccessible.
pub const RESERVED_BYTES: u64 = (8 << 30) + (64 << 10);
