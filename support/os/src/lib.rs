//! File utilities, readable messages for I/O errors, and safe wrappers of the Windows API.

pub mod advice;
pub mod command_line;
pub mod disk;
pub mod internal;
pub mod user_cache;
#[cfg(windows)]
pub mod windows;
