//! Embeds the sources of our C library (`toolchain/libc`) in the executable.

/// Path and text of every header and source file, from `build.rs`.
pub(crate) const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/libc.rs"));
