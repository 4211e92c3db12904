//! Safe wrappers of the Windows API. They contain all of the worker's unsafe Windows calls, and
//! leave all decisions to their callers.
//!
//! Unless a comment says otherwise, a call is safe because each pointer refers to a live value of
//! the stated size, each string is null-terminated, and each handle is borrowed for the call.
#![expect(unsafe_code, reason = "the Windows API is a C interface")]

pub mod acl;
pub mod container;
pub mod desktop;
pub(crate) mod file;
pub mod job;
pub mod pipe;
pub mod power;
pub mod process;
pub mod sensors;
pub mod stop;

use std::ffi::{OsStr, c_void};
use std::io;
use std::os::windows::ffi::OsStrExt as _;
use std::os::windows::io::{FromRawHandle as _, OwnedHandle};
use std::ptr::null_mut;
use std::time::Duration;

use windows_sys::Win32::Foundation::{FILETIME, HANDLE, INVALID_HANDLE_VALUE, LocalFree};
use windows_sys::core::BOOL;

/// Encodes text as null-terminated UTF-16.
fn wide(text: impl AsRef<OsStr>) -> Vec<u16> {
    text.as_ref().encode_wide().chain([0]).collect()
}

/// Converts the result of a call that returns `FALSE` and sets the last error on failure.
fn check(succeeded: BOOL) -> io::Result<()> {
    if succeeded == 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// Converts the result of a call that returns an error code.
fn check_code(code: u32) -> io::Result<()> {
    if code == 0 { Ok(()) } else { Err(io::Error::from_raw_os_error(code.cast_signed())) }
}

/// Takes ownership of a handle that a call has just returned.
///
/// # Safety
/// Nothing else owns the handle, and `CloseHandle` closes it.
unsafe fn owned(handle: HANDLE) -> io::Result<OwnedHandle> {
    if handle.is_null() || handle == INVALID_HANDLE_VALUE {
        return Err(io::Error::last_os_error());
    }
    Ok(unsafe { OwnedHandle::from_raw_handle(handle) })
}

/// The size of a structure as a `u32`.
#[expect(clippy::cast_possible_truncation, reason = "the API's structures are small")]
const fn size<T>() -> u32 {
    size_of::<T>() as u32
}

fn duration(time: FILETIME) -> Duration {
    let ticks = u64::from(time.dwHighDateTime) << 32 | u64::from(time.dwLowDateTime);
    Duration::from_micros(ticks / 10)
}

/// Memory that the system allocated, and that `LocalFree` releases.
#[derive(Debug)]
struct LocalMemory(*mut c_void);

impl LocalMemory {
    const fn empty() -> Self {
        Self(null_mut())
    }
}

impl Drop for LocalMemory {
    fn drop(&mut self) {
        // `LocalFree` ignores a null pointer.
        unsafe { LocalFree(self.0) };
    }
}
