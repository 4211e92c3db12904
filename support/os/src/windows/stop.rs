//! The Windows equivalent of SIGTERM: messages to a hidden window.
//!
//! A process that has loaded user32 gets no console event at logoff or shutdown, only
//! `WM_ENDSESSION`. Installers and `taskkill` without `/f` also address windows.

use std::ptr::{null, null_mut};
use std::sync::{OnceLock, mpsc};
use std::time::Duration;
use std::{io, thread};

use windows_sys::Win32::Foundation::{HWND, LPARAM, LRESULT, WPARAM};
use windows_sys::Win32::System::LibraryLoader::GetModuleHandleW;
use windows_sys::Win32::System::Shutdown::{ShutdownBlockReasonCreate, ShutdownBlockReasonDestroy};
use windows_sys::Win32::System::Threading::SetProcessShutdownParameters;
use windows_sys::Win32::UI::WindowsAndMessaging::{
    CreateWindowExW, DefWindowProcW, DispatchMessageW, FindWindowW, GetMessageW, MSG, PostMessageW,
    RegisterClassW, WM_CLOSE, WM_ENDSESSION, WM_QUERYENDSESSION, WNDCLASSW,
};
use windows_sys::core::{PCWSTR, w};

use super::{check, wide};

const CLASS: PCWSTR = w!("ManyhandsStop");

/// The earliest shutdown level available to applications. Child processes keep the default level,
/// so they are still running when this process saves their state.
const SHUT_DOWN_FIRST: u32 = 0x3ff;

/// Maximum time for which logoff or shutdown is delayed while this process exits.
const SESSION_END_MAX: Duration = Duration::from_secs(30);

static HANDLER: OnceLock<fn()> = OnceLock::new();

/// Calls `handler` whenever this process is asked to stop. Later calls have no effect.
///
/// # Errors
/// If the window cannot be created.
pub fn listen(handler: fn()) -> io::Result<()> {
    if HANDLER.set(handler).is_err() {
        return Ok(());
    }
    let (result_tx, result) = mpsc::channel();
    thread::Builder::new().name("stop".to_owned()).spawn(move || {
        drop(result_tx.send(create_window()));
        let mut message = MSG::default();
        while unsafe { GetMessageW(&raw mut message, null_mut(), 0, 0) } > 0 {
            unsafe { DispatchMessageW(&raw const message) };
        }
    })?;
    result.recv().map_err(io::Error::other)?
}

/// Asks a process on this desktop to stop. Returns whether the request was delivered.
#[must_use]
pub fn request(process_id: u32) -> bool {
    let window = unsafe { FindWindowW(CLASS, title(process_id).as_ptr()) };
    !window.is_null() && unsafe { PostMessageW(window, WM_CLOSE, 0, 0) } != 0
}

fn title(process_id: u32) -> Vec<u16> {
    wide(format!("Manyhands ({process_id})"))
}

/// Creates a hidden top-level window, because message-only windows get no session messages.
fn create_window() -> io::Result<()> {
    let (module, none) = (unsafe { GetModuleHandleW(null()) }, null_mut());
    let class = WNDCLASSW {
        lpfnWndProc: Some(on_message),
        hInstance: module,
        lpszClassName: CLASS,
        ..Default::default()
    };
    check(unsafe { RegisterClassW(&raw const class) }.into())?;
    let title = title(std::process::id());
    let window = unsafe {
        CreateWindowExW(0, CLASS, title.as_ptr(), 0, 0, 0, 0, 0, none, none, module, null())
    };
    check((!window.is_null()).into())?;
    check(unsafe { SetProcessShutdownParameters(SHUT_DOWN_FIRST, 0) })
}

unsafe extern "system" fn on_message(
    window: HWND,
    message: u32,
    wparam: WPARAM,
    lparam: LPARAM,
) -> LRESULT {
    let stop = || HANDLER.get().iter().for_each(|handler| handler());
    match message {
        WM_CLOSE => stop(),
        WM_QUERYENDSESSION => {
            // Without a reason, Windows kills a process with no visible window after five seconds.
            unsafe { ShutdownBlockReasonCreate(window, w!("Saving running work")) };
            return 1;
        }
        // Another program or the user cancelled the logoff.
        WM_ENDSESSION if wparam == 0 => drop(check(unsafe { ShutdownBlockReasonDestroy(window) })),
        WM_ENDSESSION => {
            stop();
            // Windows kills the process when this returns.
            thread::sleep(SESSION_END_MAX);
        }
        _ => return unsafe { DefWindowProcW(window, message, wparam, lparam) },
    }
    0
}
