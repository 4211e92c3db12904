//! Notifications of system sleep and wake-up, and requests to prevent sleep.

use std::ffi::c_void;
use std::io;
use std::os::windows::io::{AsRawHandle as _, OwnedHandle};
use std::ptr::null_mut;

use windows_sys::Win32::System::Power::{
    DEVICE_NOTIFY_SUBSCRIBE_PARAMETERS, PowerCreateRequest, PowerRegisterSuspendResumeNotification,
    PowerRequestSystemRequired, PowerSetRequest,
};
use windows_sys::Win32::System::SystemServices::POWER_REQUEST_CONTEXT_VERSION;
use windows_sys::Win32::System::Threading::{
    POWER_REQUEST_CONTEXT_SIMPLE_STRING, REASON_CONTEXT, REASON_CONTEXT_0,
};
use windows_sys::Win32::UI::WindowsAndMessaging::{
    DEVICE_NOTIFY_CALLBACK, PBT_APMRESUMEAUTOMATIC, PBT_APMSUSPEND,
};

use super::{check, check_code, owned, wide};

/// Calls `handler` with `true` before the machine sleeps and with `false` after it wakes, until
/// this process ends. Windows waits about two seconds for the first call.
pub fn watch_sleep(handler: fn(bool)) -> io::Result<()> {
    unsafe extern "system" fn notify(context: *const c_void, event: u32, _: *const c_void) -> u32 {
        // SAFETY: the context is the function pointer that was registered below.
        let handler = unsafe { std::mem::transmute::<*const c_void, fn(bool)>(context) };
        match event {
            PBT_APMSUSPEND => handler(true),
            PBT_APMRESUMEAUTOMATIC => handler(false),
            _ => {}
        }
        0
    }
    let subscription = Box::leak(Box::new(DEVICE_NOTIFY_SUBSCRIBE_PARAMETERS {
        Callback: Some(notify),
        Context: handler as *mut c_void,
    }));
    let (recipient, mut registration) = (std::ptr::from_mut(subscription).cast(), null_mut());
    let register = PowerRegisterSuspendResumeNotification;
    check_code(unsafe { register(DEVICE_NOTIFY_CALLBACK, recipient, &raw mut registration) })
}

/// Keeps an idle machine from sleeping until it is dropped. The display still turns off.
#[derive(Debug)]
pub struct StayAwake {
    _request: OwnedHandle,
}

impl StayAwake {
    /// Creates the request. `powercfg /requests` displays `reason`.
    pub fn new(reason: &str) -> io::Result<Self> {
        let mut reason = wide(reason);
        let context = REASON_CONTEXT {
            Version: POWER_REQUEST_CONTEXT_VERSION,
            Flags: POWER_REQUEST_CONTEXT_SIMPLE_STRING,
            Reason: REASON_CONTEXT_0 { SimpleReasonString: reason.as_mut_ptr() },
        };
        let request = unsafe { owned(PowerCreateRequest(&raw const context)) }?;
        check(unsafe { PowerSetRequest(request.as_raw_handle(), PowerRequestSystemRequired) })?;
        Ok(Self { _request: request })
    }
}
