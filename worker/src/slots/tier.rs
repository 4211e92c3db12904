//! The processes of the optimising tier: the *optimiser*, which compiles a module's hot functions,
//! and the *sealed* slot, which runs them. `sandbox/tier/TIER.md` describes the design.

#[cfg(target_os = "linux")]
mod broker;
pub(crate) mod code_file;
#[cfg(target_os = "linux")]
mod isolated;
#[cfg(not(target_os = "linux"))]
mod unavailable;

#[cfg(target_os = "linux")]
pub(super) use self::broker::Broker;
#[cfg(target_os = "linux")]
pub(super) use self::isolated::{become_compiler, seal};
#[cfg(not(target_os = "linux"))]
pub(super) use self::unavailable::{Broker, become_compiler, seal};
