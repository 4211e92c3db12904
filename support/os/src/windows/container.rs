//! AppContainers. A process in an AppContainer has no network access. It can open only objects
//! whose ACL grants access to its container, to one of its capabilities, or to all containers.

use std::io;
use std::ptr::{null, null_mut};
use std::sync::{Mutex, PoisonError};

use windows_sys::Win32::Foundation::ERROR_ALREADY_EXISTS;
use windows_sys::Win32::Security::Isolation::{
    CreateAppContainerProfile, DeleteAppContainerProfile, DeriveAppContainerSidFromAppContainerName,
};
use windows_sys::Win32::Security::{FreeSid, PSID, TokenIsAppContainer};
use windows_sys::Win32::System::StationsAndDesktops::{GetProcessWindowStation, GetThreadDesktop};
use windows_sys::Win32::System::Threading::GetCurrentThreadId;
use windows_sys::core::HRESULT;

use super::acl::{self, Sid};
use super::{desktop, wide};

/// `HRESULT_FROM_WIN32(ERROR_ALREADY_EXISTS)`.
const ALREADY_EXISTS: HRESULT = (0x8007_0000 | ERROR_ALREADY_EXISTS).cast_signed();

/// An AppContainer of the current user, and the capabilities that its processes get.
#[derive(Debug)]
pub struct Container {
    pub(super) sid: PSID,
    pub(super) capabilities: Vec<Sid>,
}

impl Container {
    /// Opens the named container, creating its profile if necessary.
    ///
    /// # Errors
    /// If the system does not support AppContainers, or rejects this one.
    pub fn open(name: &str, capabilities: Vec<Sid>) -> io::Result<Self> {
        // Microsoft documents the profile functions as not thread-safe.
        static PROFILES: Mutex<()> = Mutex::new(());
        let _serialised = PROFILES.lock().unwrap_or_else(PoisonError::into_inner);
        let (name, mut sid) = (wide(name), null_mut());
        let name = name.as_ptr();
        let mut result =
            unsafe { CreateAppContainerProfile(name, name, name, null(), 0, &raw mut sid) };
        if result == ALREADY_EXISTS {
            result = unsafe { DeriveAppContainerSidFromAppContainerName(name, &raw mut sid) };
        }
        check_result("CreateAppContainerProfile", result)?;
        let container = Self { sid, capabilities };
        // Loading user32 attaches a process to a desktop, and only the interactive desktop admits
        // containers by default. Errors are ignored: if access was needed, the spawn fails later.
        if !desktop::is_interactive() {
            // SAFETY: both handles belong to the system and stay open.
            unsafe {
                drop(acl::grant_window_object(GetProcessWindowStation(), sid));
                drop(acl::grant_window_object(GetThreadDesktop(GetCurrentThreadId()), sid));
            }
        }
        Ok(container)
    }
}

impl Drop for Container {
    fn drop(&mut self) {
        unsafe { FreeSid(self.sid) };
    }
}

/// Deletes a container's profile.
pub fn delete(name: &str) -> io::Result<()> {
    let result = unsafe { DeleteAppContainerProfile(wide(name).as_ptr()) };
    check_result("DeleteAppContainerProfile", result)
}

/// Whether this process runs in a container.
///
/// # Errors
/// If the process token cannot be read.
pub fn is_inside() -> io::Result<bool> {
    let mut flag = 0_u32;
    acl::read_token(TokenIsAppContainer, &mut flag).map(|()| flag != 0)
}

fn check_result(call: &str, result: HRESULT) -> io::Result<()> {
    if result < 0 {
        Err(io::Error::other(format!("{call} failed with {result:#x}")))
    } else {
        Ok(())
    }
}
