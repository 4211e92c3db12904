//! Containers on Linux. Only `init` and its submodules run inside one.

mod cpus;
mod init;
mod launcher;
mod layout;
mod messages;
mod runner;
mod scratch;
mod self_test;

pub(crate) use self::cpus::has_pinned_level;
pub(crate) use self::init::run_init;
pub use self::layout::unpack_image;
pub use self::runner::Runner;
