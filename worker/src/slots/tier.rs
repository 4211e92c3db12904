//! Isolates the processes of the optimising tier, and passes files to its *sealed* slots.
//! `sandbox/tier/TIER.md` describes the design.

#[cfg(target_os = "linux")]
mod broker;
pub(crate) mod code_file;
#[cfg(target_os = "linux")]
mod isolated;
pub(crate) mod requirements;
#[cfg(not(target_os = "linux"))]
mod unavailable;

#[cfg(target_os = "linux")]
pub(super) use self::broker::Broker;
#[cfg(target_os = "linux")]
pub(super) use self::isolated::{become_compiler, seal};
#[cfg(not(target_os = "linux"))]
pub(super) use self::unavailable::{Broker, become_compiler, seal};
