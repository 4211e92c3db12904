//! WASI preview 1, deterministic: the functions that a guest can import.
//!
//! Each is a method of [`Host`](crate::host::Host) named as WASI names it, and takes the
//! guest's memory as a bounds-checked [`GuestMemory`](memory::GuestMemory): a guest can pass any
//! number as a pointer or a length and gets an error code, never a panic of ours. `calls` lists them,
//! and `link` offers them to wasmtime.

pub(crate) mod calls;
mod directory;
pub(crate) mod errno;
mod io;
#[cfg(not(target_family = "wasm"))]
mod link;
mod links;
pub(crate) mod memory;
mod path;
mod process;
mod status;
mod time;

#[cfg(not(target_family = "wasm"))]
pub(crate) use self::link::link;
