//! Access to the user's desktop: the browser, message boxes, the console and the message queue.

use std::ffi::OsStr;
use std::io;
use std::path::Path;
use std::ptr::{null, null_mut};
use std::time::Duration;

use windows_sys::Win32::System::Com::{
    COINIT_APARTMENTTHREADED, COINIT_DISABLE_OLE1DDE, CoInitializeEx,
};
use windows_sys::Win32::System::Console::{
    FreeConsole, STD_ERROR_HANDLE, STD_INPUT_HANDLE, STD_OUTPUT_HANDLE, SetStdHandle,
};
use windows_sys::Win32::System::StationsAndDesktops::{
    GetProcessWindowStation, GetUserObjectInformationW, UOI_FLAGS, USEROBJECTFLAGS,
};
use windows_sys::Win32::UI::Shell::ShellExecuteW;
use windows_sys::Win32::UI::WindowsAndMessaging::{
    DispatchMessageW, MB_ICONERROR, MB_SETFOREGROUND, MSG, MessageBoxW, MsgWaitForMultipleObjects,
    PM_REMOVE, PeekMessageW, QS_ALLINPUT, SW_HIDE, SW_SHOWNORMAL, SetProcessDPIAware,
    TranslateMessage, WSF_VISIBLE,
};
use windows_sys::core::w;

use super::{size, wide};

/// Whether this process runs on a visible desktop, unlike a service.
#[must_use]
pub fn is_interactive() -> bool {
    let mut flags = USEROBJECTFLAGS::default();
    let (buffer, bytes) = ((&raw mut flags).cast(), size::<USEROBJECTFLAGS>());
    let succeeded = unsafe {
        GetUserObjectInformationW(GetProcessWindowStation(), UOI_FLAGS, buffer, bytes, null_mut())
    };
    succeeded != 0 && flags.dwFlags & WSF_VISIBLE.cast_unsigned() != 0
}

/// Opens a web address in the default browser.
///
/// # Errors
/// If `address` is not an HTTP or HTTPS URL, or no browser is available.
pub fn open_web_page(address: &str) -> io::Result<()> {
    // `ShellExecuteW` would also run a program, so allow only web URLs.
    if !address.starts_with("http://") && !address.starts_with("https://") {
        return Err(io::Error::other("not an HTTP or HTTPS URL"));
    }
    shell_open(address.as_ref(), "", SW_SHOWNORMAL)
}

/// Starts a program as Explorer would, but hidden. It inherits no handles, so it does not keep a
/// caller's pipe open.
pub fn start_detached(program: &Path, arguments: &str) -> io::Result<()> {
    shell_open(program.as_os_str(), arguments, SW_HIDE)
}

fn shell_open(target: &OsStr, arguments: &str, show: i32) -> io::Result<()> {
    let model = (COINIT_APARTMENTTHREADED | COINIT_DISABLE_OLE1DDE).cast_unsigned();
    let (target, arguments) = (wide(target), (!arguments.is_empty()).then(|| wide(arguments)));
    let arguments = arguments.as_ref().map_or(null(), Vec::as_ptr);
    // A browser that inherited our working folder would keep it from being removed.
    let folder = wide(std::env::temp_dir());
    let result = unsafe {
        CoInitializeEx(null(), model);
        ShellExecuteW(null_mut(), w!("open"), target.as_ptr(), arguments, folder.as_ptr(), show)
    };
    // Results up to 32 are error codes.
    if result.addr() > 32 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

/// Shows an error, and waits until the user dismisses it.
pub fn show_error(text: &str) {
    let style = MB_ICONERROR | MB_SETFOREGROUND;
    unsafe { MessageBoxW(null_mut(), wide(text).as_ptr(), w!("Manyhands"), style) };
}

/// Detaches from the console and enables DPI awareness. Standard output is discarded afterwards.
pub fn leave_console() {
    unsafe {
        // Otherwise the stale handles could refer to unrelated objects that reuse their values.
        for stream in [STD_INPUT_HANDLE, STD_OUTPUT_HANDLE, STD_ERROR_HANDLE] {
            SetStdHandle(stream, null_mut());
        }
        FreeConsole();
        SetProcessDPIAware();
    }
}

/// Waits up to `timeout` for messages to this thread's windows, and dispatches them.
pub fn dispatch_messages(timeout: Duration) {
    let timeout_ms = u32::try_from(timeout.as_millis()).unwrap_or(u32::MAX);
    let mut message = MSG::default();
    unsafe {
        MsgWaitForMultipleObjects(0, null(), 0, timeout_ms, QS_ALLINPUT);
        while PeekMessageW(&raw mut message, null_mut(), 0, 0, PM_REMOVE) != 0 {
            TranslateMessage(&raw const message);
            DispatchMessageW(&raw const message);
        }
    }
}
