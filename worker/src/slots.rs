//! Slots: child processes that each run one replica at a time.
//!
//! Running a guest in a separate process lets the worker pause, meter and kill it, and an engine
//! crash takes down only that slot. The process is reused between replicas and keeps their modules
//! compiled, so a short replica costs little more than one round trip.
//!
//! The worker sends a slot requests, and the slot sends replies. [`Slot`] and [`Run`] are
//! the worker's side of this protocol, and [`slot_main`] is the slot's.

#[cfg(target_os = "linux")]
mod autogroup;
mod cache;
mod cgroup;
mod child;
mod command;
mod compat;
mod connection;
mod control_channel;
mod frame;
mod handshake;
pub(crate) mod native;
pub(crate) mod optimiser;
mod process;
mod run;
mod run_folders;
mod slot;
pub(crate) mod tier;
mod wire;

#[cfg(target_os = "linux")]
pub use self::cgroup::inspect_cgroup;
pub use self::cgroup::{CgroupError, CgroupLimits, DelegatedCgroup, WorkerCgroups, current_cgroup};
pub use self::child::slot_main;
pub use self::command::{
    CompileLimits, InputFile, Priority, RunSpec, SlotCommand, SlotProgram, TierMode,
};
#[doc(hidden)]
pub use self::compat::*;
pub use self::connection::SlotError;
pub use self::frame::FRAME_BYTES_MAX;
pub use self::run::{Run, RunControl, SlotEvent, Wakeup};
pub use self::slot::Slot;
