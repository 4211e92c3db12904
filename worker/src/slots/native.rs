//! Runs the units of native jobs, each in its own container. `native/NATIVE.md` has the design.
//!
//! A [`Runner`] starts bubblewrap, whose first process is our *init*. The init starts the unit's
//! command, and then measures, pauses and ends all processes of the container.

mod environment;
mod images;
#[cfg(target_os = "linux")]
mod linux;
#[cfg(not(target_os = "linux"))]
mod other;
mod spec;

pub(crate) use self::images::{ImageStore, StoreError, UnpackedImage};
#[cfg(target_os = "linux")]
use self::linux as system;
#[cfg(not(target_os = "linux"))]
use self::other as system;
pub(crate) use self::spec::without_noise;
pub use self::spec::{Control, NativeInput, NativeSpec, RunnerOptions, Unavailable, failure};
pub use self::system::{Runner, unpack_image};
pub(crate) use self::system::{has_pinned_level, run_init};
