//! File utilities, and readable messages for I/O errors.

pub mod advice;
pub mod disk;
