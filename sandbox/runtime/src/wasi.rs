//! A deterministic implementation of WASI preview 1.
//!
//! Each call is a method of [`HostState`](crate::host::HostState) with the name that WASI gives it.
//! Guest memory is accessed through the bounds-checked [`GuestMemory`](memory::GuestMemory), so an
//! invalid pointer or length gives an errno, never a panic.

pub(crate) mod calls;
mod directory;
mod io;
mod links;
pub(crate) mod memory;
mod path;
mod process;
mod status;
mod time;
