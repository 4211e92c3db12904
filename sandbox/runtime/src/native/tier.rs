//! The optimising tier inside a process: the sampling profiler, and steps in code from LLVM.
//! `sandbox/tier/TIER.md` describes the design.

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod faults;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod optimised;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod sampler;
#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
mod unavailable;

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
pub(crate) use self::optimised::{Code, OptimisedRun, is_supported};
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
pub(crate) use self::sampler::{Sampler, Sampling};
#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
pub(crate) use self::unavailable::{Code, OptimisedRun, Sampler, Sampling, is_supported};
